#include "engine/network/request/request.h"

#include <algorithm>
#include <variant>

#include "engine/base/limited_log.h"
#include "engine/memory/buffer_allocator.h"
#include "engine/network/request/request_channel.h"
#include "engine/network/request/request_run.h"
#include "glog/logging.h"

namespace gyre {

void Request::ReleaseFrame() {
  frame_.Reset();
  if (parse_ != nullptr) parse_->ClearFields();
  if (charged_bytes_ == 0) return;
  channel_->memory().Release(charged_bytes_, MemoryUse::kWhole);
  charged_bytes_ = 0;
}

InlineLane* Request::inline_lane() const {
  return static_cast<const ConnectionRequest*>(this)->sink()->inline_lane();
}

bool Request::begins_run() const {
  const ConnectionRequest* const first = static_cast<const ConnectionRequest*>(this)->first_in_run;
  return first == nullptr || first == this;
}

bool Request::SendThrottleStart(int64_t assigned_ns, int64_t end_ns) {
  DCHECK(!throttled_) << "the larger of several throttle times applies, once";
  if (throttled_) return false;
  DCHECK(!is_replied()) << "a throttling of a request that was answered";
  if (is_replied()) [[unlikely]]
    return false;
  ConnectionRequest* self = static_cast<ConnectionRequest*>(this);
  throttled_ = true;
  times_.throttle_ns = assigned_ns;
  throttle_start_.kind = ResponseKind::kStartThrottling;
  throttle_start_.slot = self->slot();
  throttle_start_.generation = self->generation();
  throttle_start_.end_ns = end_ns;
  self->sink()->EnqueueThrottle(&throttle_start_);
  return true;
}

void Request::Throttle(int64_t duration_ns) {
  if (duration_ns <= 0) return;
  const int64_t now_ns = channel_->clock().NowNs();
  const int64_t longest_ns = ThrottleSignal::kUntilEnded - 1 - now_ns;
  SendThrottleStart(duration_ns, now_ns + std::min(duration_ns, longest_ns));
}

ThrottleToken Request::StartThrottling(int64_t assigned_ns) {
  // A token that is made ends something, so only for what has begun.
  if (!SendThrottleStart(assigned_ns, ThrottleSignal::kUntilEnded)) return ThrottleToken();
  ConnectionRequest* self = static_cast<ConnectionRequest*>(this);
  return ThrottleToken(self->sink(), self->slot(), self->generation());
}

void Request::WatchPeer(RefPtr<RefCounted> watcher, void (*on_finished)(RefCounted&)) {
  DCHECK(!is_replied() && peer_state_.load(std::memory_order_relaxed) != PeerState::kWatched);
  peer_watcher_ = std::move(watcher);
  on_peer_finished_ = on_finished;
  PeerState expected = PeerState::kUnwatched;
  // Releases the two fields to EndWatch.
  if (peer_state_.compare_exchange_strong(expected, PeerState::kWatched, std::memory_order_acq_rel))
    return;
  on_finished(*std::exchange(peer_watcher_, nullptr));
}

void Request::MarkForYield(uint8_t mark) {
  const uint8_t marks = yield_marks_.fetch_or(mark, std::memory_order_relaxed) | mark;
  if (marks == (kYields | kHoldsUpNext)) EndWatch();
}

void Request::EndWatch() {
  if (peer_state_.exchange(PeerState::kFinished, std::memory_order_acq_rel) != PeerState::kWatched)
    return;
  on_peer_finished_(*std::exchange(peer_watcher_, nullptr));
}

bool Request::TryCopyToSendBuffer(const NetworkSend& send) {
  // A larger copy costs more than the request's way back.
  constexpr int64_t kMaxCopiedBytes = 2048;
  if (!SendBuffer::IsOpenFor(this) || send.size_bytes() > kMaxCopiedBytes) return false;
  for (const NetworkSend::Part& part : send.parts()) {
    if (!std::holds_alternative<Buffer>(part)) return false;
  }
  char* to = nullptr;
  if (!TryAnswerInSendBuffer(static_cast<size_t>(send.size_bytes()), &to)) return false;
  for (const NetworkSend::Part& part : send.parts()) {
    const Buffer& bytes = std::get<Buffer>(part);
    to = std::copy_n(bytes.data(), bytes.size_bytes(), to);
  }
  return true;
}

void Request::Respond(ResponseKind response_kind, NetworkSend send, Ending ending) {
  const bool closes =
      response_kind == ResponseKind::kCloseConnection || ending.closes_after || !send.valid();
  if (!closes && TryCopyToSendBuffer(send)) return;
  // The watcher usually owns this request's RequestPtr, and so goes last.
  RefPtr<RefCounted> watcher;
  if (peer_state_.load(std::memory_order_relaxed) == PeerState::kWatched &&
      peer_state_.exchange(PeerState::kFinished, std::memory_order_acq_rel) ==
          PeerState::kWatched) {
    watcher = std::move(peer_watcher_);
  }
  if (!send.valid()) [[unlikely]] {
    response_kind = ResponseKind::kCloseConnection;
    send = NetworkSend();
    ending.close_reason = "an answer with a file slice that is none";
  }
  kind = response_kind;
  closes_after_ = ending.closes_after;
  close_reason_ = ending.close_reason;
  response_ = std::move(send);
  times_.response_ready_ns = channel_->clock().NowNs();
  ConnectionRequest* self = static_cast<ConnectionRequest*>(this);
  ResponseSink* sink = self->sink();
  if (self->MarkReplied()) sink->EnqueueResponse(self);
}

void RequestPtr::Respond(ResponseKind response_kind, NetworkSend send, Request::Ending ending) {
  DCHECK(request_ != nullptr) << "a request was answered twice";
  if (request_ == nullptr) [[unlikely]] {
    GYRE_LOG_EVERY(ERROR, 10) << "a request was answered twice: the second answer is dropped";
    return;
  }
  std::exchange(request_, nullptr)->Respond(response_kind, std::move(send), ending);
}

void RequestPtr::RespondWithCopy(std::initializer_list<absl::string_view> pieces,
                                 Request::Ending ending) {
  size_t size_bytes = 0;
  for (const absl::string_view piece : pieces) size_bytes += piece.size();
  if (size_bytes > UINT32_MAX) return CloseConnection("an answer of 4 GiB or more in one buffer");
  BufferAllocator* const buffers = request_ != nullptr ? request_->answer_buffers_ : nullptr;
  Buffer bytes = (buffers != nullptr ? *buffers : BufferAllocator::Heap())
                     .Allocate(static_cast<uint32_t>(size_bytes));
  char* to = bytes.data();
  for (const absl::string_view piece : pieces) to = std::copy_n(piece.data(), piece.size(), to);
  Respond(ResponseKind::kSend, NetworkSend(std::move(bytes)), ending);
}

void RequestPtr::Forget() {
  GYRE_LOG_EVERY(ERROR, 10) << "a handler forgot to answer a request of api " << request_->api
                            << " of " << request_->session().peer.ToString()
                            << ": its connection is closed";
  CloseConnection("a handler forgot to answer");
}

ThrottleToken::ThrottleToken(ResponseSink* sink, uint32_t slot, uint32_t generation)
    : sink_(sink), end_(std::make_unique<ThrottleSignal>()) {
  sink->throttle_tokens.fetch_add(1, std::memory_order_relaxed);
  end_->kind = ResponseKind::kEndThrottling;
  end_->slot = slot;
  end_->generation = generation;
}

void ThrottleToken::End() {
  if (end_ == nullptr) return;
  sink_->EnqueueThrottle(end_.release());
  sink_->throttle_tokens.fetch_sub(1, std::memory_order_release);
}

}  // namespace gyre
