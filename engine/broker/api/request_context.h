// A handler's view of one request: the header's fields, the body that is still to be decoded, and
// the means to answer. A delayed operation keeps the context until it answers.
//
// Threads: handoff, like the Request behind it. Views into the frame end with
// ReleaseFrame().
// Owns: the right to answer, which the first Reply…, ReplyNothing or Close uses up.
// Borrows: allocator and metrics.
#ifndef GYRE_ENGINE_BROKER_API_REQUEST_CONTEXT_H_
#define GYRE_ENGINE_BROKER_API_REQUEST_CONTEXT_H_

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/broker/metrics/broker_metrics.h"
#include "engine/broker/quotas/mutation_gate.h"
#include "engine/memory/buffer.h"
#include "engine/memory/buffer_allocator.h"
#include "engine/network/request/network_send.h"
#include "engine/network/request/request.h"
#include "proto/frame.h"
#include "proto/wire/api_key.h"
#include "proto/wire/reader.h"
#include "proto/wire/writer.h"

namespace gyre {

class QuotaTicket;

// A processor completes no answer with more partitions, since its other connections wait meanwhile.
inline constexpr size_t kMaxInlinePartitionCount = 512;

class RequestContext {
 public:
  // The most memory that the arrays of one decoded request may take.
  static constexpr size_t kMaxDecodedBytes = size_t{64} << 20;

  RequestContext(RequestPtr request, BufferAllocator* allocator, ErrorMetrics* errors, ApiKey api,
                 int16_t version, int32_t correlation_id, absl::string_view client_id,
                 absl::string_view body)
      : request_(std::move(request)),
        allocator_(allocator),
        errors_(errors),
        api_(api),
        version_(version),
        correlation_id_(correlation_id),
        client_id_(client_id),
        body_(body) {}

  ApiKey api() const { return api_; }
  int16_t version() const { return version_; }
  int32_t correlation_id() const { return correlation_id_; }
  // "" when the client sent null.
  absl::string_view client_id() const { return client_id_; }
  Session& session() const { return request_->session(); }
  Request* request() const { return &*request_; }
  // True when the client has disconnected. Precondition: the request is not answered yet.
  bool abandoned() const { return session().gone.load(std::memory_order_relaxed); }

  // A handler that starts on a processor must not wait for a lock or the disk.
  bool starts_on_processor() const { return starts_on_processor_; }
  void set_starts_on_processor(bool value) { starts_on_processor_ = value; }

  // Null when no quota applies. The context charges the answer and throttles the connection.
  const std::shared_ptr<QuotaTicket>& quota() const { return quota_; }
  void set_quota(std::shared_ptr<QuotaTicket> quota) { quota_ = std::move(quota); }
  // For MetadataController. See QuotaTicket::TryChargeMutations.
  MutationGate MakeMutationGate(bool may_refuse) const;

  // False when the body is malformed: the connection is then being closed and
  // the context is spent. Bytes after the body are ignored, as Kafka does.
  template <typename Message>
  bool Decode(Message& message) {
    wire::Reader reader(body_);
    reader.set_allocation_limit(kMaxDecodedBytes);
    if (message.Decode(reader, version_)) return true;
    Close("malformed request body");
    return false;
  }

  // `slices` fill the response's external records, in order. Buffers are the window's blocks.
  template <typename Response>
  void Reply(const Response& response, absl::Span<NetworkSend::Part> slices = {}) {
    ReplyAs(response, version_, slices);
  }
  // Answers in a version other than the request's. Only ApiVersions needs this.
  template <typename Response>
  void ReplyAs(const Response& response, int16_t version,
               absl::Span<NetworkSend::Part> slices = {}) {
    const size_t size_bytes = proto::ResponseSize(response, version);
    if (size_bytes > INT32_MAX) return Close("the answer is larger than a frame's 2 GiB");
    Buffer buffer = allocator_->Allocate(static_cast<uint32_t>(size_bytes));
    wire::Writer writer(buffer.data(), size_bytes);
    const int32_t throttle_time_ms = quota_ == nullptr ? 0 : SettleQuota(size_bytes, slices);
    if (throttle_time_ms == 0) [[likely]] {
      proto::EncodeResponse(writer, response, correlation_id_, version);
    } else {
      proto::EncodeResponse(writer, Throttled(response, throttle_time_ms), correlation_id_,
                            version);
    }
    ForEachErrorCode(response, [this](ErrorCode code) { CountError(code); });
    Send(std::move(buffer), writer, slices);
  }
  void ReplyNothing() {
    if (quota_ != nullptr) SettleQuota(0, {});
    request_.ReplyNothing();
  }
  // Counts an error that appears in no response.
  void CountError(ErrorCode code) const { errors_->Count(api_, code); }
  // `reason` has static storage.
  void Close(const char* reason) { request_.CloseConnection(reason); }

  // The client's bytes are no longer needed: their memory goes back now.
  void ReleaseFrame() {
    client_id_ = body_ = absl::string_view();
    request_->ReleaseFrame();
  }

 private:
  template <typename Response>
  static Response Throttled(Response response, [[maybe_unused]] int32_t time_ms) {
    if constexpr (requires { response.throttle_time_ms; }) response.throttle_time_ms = time_ms;
    return response;
  }
  // Charges an answer, throttles the connection, and returns the throttle time in milliseconds.
  int32_t SettleQuota(size_t size_bytes, absl::Span<const NetworkSend::Part> slices);
  void Send(Buffer buffer, const wire::Writer& writer, absl::Span<NetworkSend::Part> slices);

  RequestPtr request_;
  BufferAllocator* allocator_;
  ErrorMetrics* errors_;
  ApiKey api_;
  int16_t version_;
  int32_t correlation_id_;
  bool starts_on_processor_ = false;
  absl::string_view client_id_;
  absl::string_view body_;
  std::shared_ptr<QuotaTicket> quota_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_API_REQUEST_CONTEXT_H_
