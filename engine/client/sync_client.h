// A blocking Kafka client with one request at a time, for set-up and administration. No call waits
// longer than the timeout.
//
// Threads: the thread that made the client.
#ifndef GYRE_ENGINE_CLIENT_SYNC_CLIENT_H_
#define GYRE_ENGINE_CLIENT_SYNC_CLIENT_H_

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/client/client_options.h"
#include "engine/network/connector.h"
#include "proto/frame.h"

namespace gyre {

class SyncClient final : public ConnectorEvents {
 public:
  static absl::StatusOr<std::unique_ptr<SyncClient>> Make(std::unique_ptr<uring::Ring> ring,
                                                          const ClientOptions& options,
                                                          const Clock& clock,
                                                          const std::atomic<bool>& interrupted);

  // Closes the previous connection, if any.
  absl::Status ConnectTo(const SocketAddress& peer);

  // Views in the response last until the next call.
  template <typename Request>
  absl::StatusOr<typename Request::Response> Call(const Request& request, int16_t version) {
    std::string bytes(proto::RequestSize(request, options_.client_id, version), '\0');
    wire::Writer writer(bytes.data(), bytes.size());
    proto::EncodeRequest(writer, request, options_.client_id, ++correlation_id_, version);
    const absl::string_view api = ApiKeyName(Request::kApiKey);
    GYRE_RETURN_IF_ERROR(Exchange(std::move(bytes), api));
    wire::Reader reader(frame_);
    reader.set_allocation_limit(kMaxDecodedBytes);
    proto::ResponseHeader header;
    typename Request::Response response;
    if (!proto::DecodeResponseHeader(reader, Request::kApiKey, version, header) ||
        header.correlation_id != correlation_id_ || !response.Decode(reader, version)) {
      return absl::DataLossError(absl::StrCat(peer_.ToString(), ": what it answered to ", api,
                                              " is not what a Kafka broker answers"));
    }
    return response;
  }

  void OnConnected(ConnectionHandle connection) override;
  void OnFrame(ConnectionHandle connection, absl::string_view payload) override;
  void OnClosed(ConnectionHandle connection, const absl::Status& why) override;

 private:
  static constexpr size_t kMaxDecodedBytes = 64 << 20;

  SyncClient(const ClientOptions& options, const Clock& clock, const std::atomic<bool>& interrupted)
      : clock_(clock), interrupted_(interrupted), options_(options) {}

  absl::Status Exchange(std::string request, absl::string_view api);
  // Turns the connector until `done` or the deadline.
  template <typename Done>
  absl::Status Await(Done done, absl::string_view what);

  const Clock& clock_;
  const std::atomic<bool>& interrupted_;
  const ClientOptions options_;
  const Int32LengthPrefixed decoder_{64 << 20};
  std::unique_ptr<uring::Ring> ring_;
  std::unique_ptr<Connector> connector_;
  SocketAddress peer_;
  std::optional<ConnectionHandle> connection_;
  bool connected_ = false;
  bool answered_ = false;
  absl::Status closed_;
  int32_t correlation_id_ = 0x67790000;
  std::string frame_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_SYNC_CLIENT_H_
