// A handler's view of one request: the header's fields, the body that is still to be decoded, and
// the means to answer. A delayed operation keeps the context until it answers.
//
// Threads: handoff, like the Request behind it. Views into the frame end with
// ReleaseFrame().
// Owns: the right to answer, which the first Reply…, ReplyNothing or Close uses up.
// Borrows: allocator and metrics.
#ifndef GYRE_ENGINE_BROKER_API_REQUEST_CONTEXT_H_
#define GYRE_ENGINE_BROKER_API_REQUEST_CONTEXT_H_

#include <algorithm>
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

class ItemMemory;
class QuotaTicket;

// A request's part of the ItemMemory, which the destructor gives back.
class ItemLease {
 public:
  ItemLease() = default;
  ItemLease(ItemLease&& other) noexcept { *this = std::move(other); }
  ItemLease& operator=(ItemLease&& other) noexcept {
    std::swap(memory_, other.memory_);
    std::swap(running_bytes_, other.running_bytes_);
    std::swap(waiting_bytes_, other.waiting_bytes_);
    return *this;
  }
  ~ItemLease() {
    if (memory_ != nullptr) Release();
  }

 private:
  friend class ItemMemory;

  void Release();

  ItemMemory* memory_ = nullptr;
  int64_t running_bytes_ = 0;
  int64_t waiting_bytes_ = 0;
};

class RequestContext {
 public:
  // The most memory that the arrays of one decoded request may take.
  static constexpr size_t kMaxDecodedBytes = size_t{64} << 20;
  // The most that one request may take by the estimate of Decode, under any memory limit.
  static constexpr int64_t kMaxItemBytes = int64_t{512} << 20;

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
  // The request behind its header.
  absl::string_view body() const { return body_; }
  Session& session() const { return request_->session(); }
  Request* request() const { return &*request_; }
  // True when the client has disconnected. Precondition: the request is not answered yet.
  bool abandoned() const { return session().gone.load(std::memory_order_relaxed); }

  // A handler that starts on a processor must not wait for a lock or the disk.
  bool starts_on_processor() const { return starts_on_processor_; }
  void set_starts_on_processor(bool value) { starts_on_processor_ = value; }
  // The lane of that processor. Null for a request that starts on a handler thread.
  InlineLane* inline_lane() const {
    return starts_on_processor_ ? request_->inline_lane() : nullptr;
  }

  // Null when no quota applies. The context charges the answer and throttles the connection.
  const std::shared_ptr<QuotaTicket>& quota() const { return quota_; }
  void set_quota(std::shared_ptr<QuotaTicket> quota) { quota_ = std::move(quota); }
  // No quota counts or throttles the request. For the requests of brokers, once they have shown
  // their right.
  void ExemptFromQuotas();
  // Keeps the connection's next request waiting for at least this long. At most once.
  void Pause(int32_t time_ms);
  // For MetadataController. See QuotaTicket::TryChargeMutations.
  MutationGate MakeMutationGate(bool may_refuse) const;

  // Null, the initial value, bounds each request on its own.
  void set_item_memory(ItemMemory* memory) { item_memory_ = memory; }

  // False spends the context: the body is malformed or too large and the connection is being
  // closed, or the request is deferred (item_memory.h) and the handler will be called anew. So a
  // handler does nothing before this call. Bytes after the body are ignored, as Kafka does.
  template <typename Message>
  bool Decode(Message& message) {
    wire::Reader reader(body_);
    const size_t item_limit = SetLimits(reader);
    message.Decode(reader, version_);
    return TryAdmit(reader, item_limit, ConfigListCount(message));
  }
  // For a decoded request that proves too long for a processor, and has had no effect. True spends
  // the context as a deferral does. False: there is no ItemMemory to keep the connection's order.
  bool TryRestartOnHandler();
  // Precedes a wait for a time that the client chooses, during which the request keeps `item_count`
  // items. False: there is no room, so the handler answers now, and the connection pauses briefly.
  // A request that grows during its wait calls again with the new sum.
  bool TryWait(size_t item_count, int64_t wait_ms);
  // The decoded request is gone, and the answer does not depend on its size.
  void ReleaseItems() { lease_ = ItemLease(); }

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
    if (!CheckAnswerSize(size_bytes)) return;
    Buffer buffer = allocator_->Allocate(static_cast<uint32_t>(size_bytes));
    wire::Writer writer(buffer.data(), size_bytes);
    const int32_t throttle_time_ms = quota_ == nullptr ? 0 : ChargeQuota(size_bytes, slices);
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
    if (quota_ != nullptr) ChargeQuota(0, {});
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
  friend class ItemMemory;

  // The items of the request that are each answered with all configs of a resource.
  template <typename Message>
  static size_t ConfigListCount([[maybe_unused]] const Message& message) {
    if constexpr (Message::kApiKey == ApiKey::kDescribeConfigs) return message.resources.size();
    if constexpr (Message::kApiKey == ApiKey::kCreateTopics) return message.topics.size();
    return 0;
  }
  // Returns the reader's item limit.
  size_t SetLimits(wire::Reader& reader) const;
  bool TryAdmit(const wire::Reader& reader, size_t item_limit, size_t config_list_count);
  // False: the connection is being closed.
  bool CheckAnswerSize(size_t size_bytes);

  template <typename Response>
  static Response Throttled(Response response, [[maybe_unused]] int32_t time_ms) {
    // A forwarded answer brings the controller's throttle time.
    if constexpr (requires { response.throttle_time_ms; }) {
      response.throttle_time_ms = std::max(response.throttle_time_ms, time_ms);
    }
    return response;
  }
  // Charges an answer, throttles the connection, and returns the throttle time in milliseconds.
  int32_t ChargeQuota(size_t size_bytes, absl::Span<const NetworkSend::Part> slices);
  void Send(Buffer buffer, const wire::Writer& writer, absl::Span<NetworkSend::Part> slices);

  RequestPtr request_;
  BufferAllocator* allocator_;
  ErrorMetrics* errors_;
  ApiKey api_;
  int16_t version_;
  int32_t correlation_id_;
  bool starts_on_processor_ = false;
  bool has_turn_ = false;  // The request was deferred, and lease_ is granted.
  int32_t pause_ms_ = 0;
  int64_t text_bytes_ = 0;  // of the body, without its records
  ItemMemory* item_memory_ = nullptr;
  ItemLease lease_;
  absl::string_view client_id_;
  absl::string_view body_;
  std::shared_ptr<QuotaTicket> quota_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_API_REQUEST_CONTEXT_H_
