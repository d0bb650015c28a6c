// Reads a request's header and sends it to the handler of its api. On a SASL listener, every
// frame first passes sasl/login_gate.h.
//
// A request that cannot be served is not answered with an error: clients would
// read the answer with the wrong schema. The connection is closed, with one
// exception that is the protocol's own: ApiVersions of an unknown version.
//
// Threads: any, after Attach.
// Borrows: the services and the allocator; they outlive every request.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_APIS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_APIS_H_

#include <array>
#include <cstdint>

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"
#include "engine/broker/handlers/records/inline_produces.h"
#include "engine/network/request/request_handler.h"

namespace gyre {

class ApiRequestHandler : public RequestHandler {
 public:
  // A server needs its handler first, and a broker needs the server's lane and allocator. Attach
  // must follow before the first request, and takes the APIs that `services` lists at that time.
  ApiRequestHandler() = default;
  ApiRequestHandler(const BrokerServices& services, BufferAllocator& allocator) {
    Attach(services, allocator);
  }
  void Attach(const BrokerServices& services, BufferAllocator& allocator);

  void Start(RequestPtr request) override;
  // Forbids blocking (concurrent/blocking.h) while it serves the request.
  void StartInline(RequestPtr request) override;
  // The next four answer from the API's row (served_apis.h). A frame of no served API runs inline,
  // because Start only closes its connection. InlineProduces decides for a Produce, IsBriefFetch
  // for a Fetch, and the GroupCoordinator for a small OffsetCommit.
  bool RunsInline(const Request& request) const override;
  int LaneOf(const Request& request) const override;
  int16_t ApiOf(const Request& request) const override;
  bool RunsAlone(const Request& request) const override;
  // Only connections that open share sessions have tags.
  void OnTaggedConnectionClosed(uint32_t close_tag) override;
  bool EndsEarlierWait(absl::string_view next_bytes) const override;

  // Calls the handler of a request that ItemMemory has deferred.
  void Resume(RequestContext context) const;

 private:
  // Both are null for an API that is not served.
  const ServedApi* FindApi(int16_t key) const;
  const ServedApi* ServedApiOf(const Request& request) const;
  void Serve(RequestPtr request, bool on_processor);

  const BrokerServices* services_ = nullptr;
  BufferAllocator* allocator_ = nullptr;
  std::array<const ServedApi*, kApiKeyCount> apis_by_key_ = {};
  InlineProduces inline_produces_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_APIS_H_
