#include "engine/broker/api/request_context.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "engine/broker/api/item_memory.h"
#include "engine/broker/quotas/quota_ticket.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The estimate of a request's memory; tests/interop/memory_limit.py holds every API against it.
constexpr int64_t kBytesPerItem = 1024;
constexpr int64_t kBytesPerWaitingItem = 512;
constexpr int64_t kBytesPerConfigList = 10 << 10;
// Handlers copy names, quote them in errors and repeat them in the answer.
constexpr int64_t kCopiesOfText = 4;
// Keeps a consumer that may not wait from asking thousands of times a second.
constexpr int64_t kPauseWithoutWaitMs = 100;

// Cuts `buffer` at the writer's holes and puts the slices there. Precondition: the sizes of the
// slices add up, hole by hole.
NetworkSend AssembleResponse(Buffer buffer, const wire::Writer& writer,
                             absl::Span<NetworkSend::Part> slices) {
  if (writer.holes().empty()) return NetworkSend(std::move(buffer));
  NetworkSend send;
  if (slices.size() > 1) send.parts().reserve(writer.holes().size() + slices.size() + 1);
  uint32_t sent_bytes = 0;
  size_t next_slice = 0;
  for (const wire::Writer::Hole& hole : writer.holes()) {
    const uint32_t end = static_cast<uint32_t>(hole.position);
    send.Append(buffer.Slice(sent_bytes, end - sent_bytes));
    sent_bytes = end;
    size_t filled_bytes = 0;
    while (filled_bytes < hole.size) {
      CHECK_LT(next_slice, slices.size()) << "a hole of the response has no slice";
      NetworkSend::Part& part = slices[next_slice++];
      filled_bytes += static_cast<size_t>(NetworkSend::SizeOf(part));
      if (Buffer* const block = std::get_if<Buffer>(&part)) {
        send.AppendCached(std::move(*block));
      } else {
        send.Append(std::get<FileSlice>(std::move(part)));
      }
    }
    CHECK_EQ(filled_bytes, hole.size) << "a slice does not fit its hole";
  }
  buffer.RemovePrefix(sent_bytes);
  send.Append(std::move(buffer));
  return send;
}

}  // namespace

void ItemLease::Release() { memory_->Release(*this); }

size_t RequestContext::SetLimits(wire::Reader& reader) const {
  int64_t bytes = kMaxItemBytes;
  if (item_memory_ != nullptr) {
    bytes = has_turn_ ? item_memory_->limits().max_request_bytes : item_memory_->decodable_bytes();
  }
  reader.set_allocation_limit(kMaxDecodedBytes);
  reader.set_item_limit(static_cast<size_t>(bytes / kBytesPerItem));
  return reader.items_left();
}

bool RequestContext::TryAdmit(const wire::Reader& reader, size_t item_limit,
                              size_t config_list_count) {
  if (!reader.ok() && reader.error() != wire::ReadError::kTooLarge) {
    Close("malformed request body");
    return false;
  }
  const int64_t max_bytes =
      item_memory_ == nullptr ? kMaxItemBytes : item_memory_->limits().max_request_bytes;
  if (!reader.ok() && item_memory_ != nullptr &&
      static_cast<int64_t>(item_limit) < max_bytes / kBytesPerItem) {
    item_memory_->Defer(std::move(*this), max_bytes);  // The size is not known yet.
    return false;
  }
  const auto item_count = static_cast<int64_t>(item_limit - reader.items_left());
  // An item's own estimate covers its numbers and a short name.
  constexpr int64_t kFixedWireBytesPerItem = 40;
  text_bytes_ = std::max<int64_t>(
      static_cast<int64_t>(body_.size() - reader.remaining() - reader.records_bytes()) -
          item_count * kFixedWireBytesPerItem,
      0);
  const int64_t bytes = item_count * kBytesPerItem + text_bytes_ * kCopiesOfText +
                        static_cast<int64_t>(config_list_count) * kBytesPerConfigList;
  if (!reader.ok() || bytes > max_bytes) {
    Close(
        "a request with too many items or too much text for memory_limit_bytes; ask in parts, or "
        "raise the limit");
    return false;
  }
  if (item_memory_ == nullptr) return true;
  if (has_turn_) {
    item_memory_->Shrink(lease_, bytes);
    return true;
  }
  if (item_memory_->TryAdmit(session(), bytes, lease_)) return true;
  item_memory_->Defer(std::move(*this), bytes);
  return false;
}

bool RequestContext::TryRestartOnHandler() {
  if (item_memory_ == nullptr) return false;
  item_memory_->Restart(std::move(*this));
  return true;
}

bool RequestContext::TryWait(size_t item_count, int64_t wait_ms) {
  const int64_t bytes = static_cast<int64_t>(item_count) * kBytesPerWaitingItem + text_bytes_;
  if (item_memory_ == nullptr || item_memory_->TryWait(bytes, lease_)) return true;
  Pause(static_cast<int32_t>(std::min(wait_ms, kPauseWithoutWaitMs)));
  return false;
}

void RequestContext::Pause(int32_t time_ms) {
  pause_ms_ = time_ms;
  // With a quota, ChargeQuota throttles the connection.
  if (quota_ == nullptr) request_->Throttle(int64_t{pause_ms_} * 1'000'000);
}

void RequestContext::ExemptFromQuotas() {
  if (quota_ != nullptr) std::exchange(quota_, nullptr)->Exempt();
}

bool RequestContext::CheckAnswerSize(size_t size_bytes) {
  if (size_bytes > INT32_MAX) {
    Close("the answer is larger than a frame's 2 GiB");
    return false;
  }
  if (item_memory_ != nullptr &&
      static_cast<int64_t>(size_bytes) > item_memory_->limits().max_answer_bytes) {
    Close("the answer is too large for memory_limit_bytes; ask in parts, or raise the limit");
    return false;
  }
  return true;
}

MutationGate RequestContext::MakeMutationGate(bool may_refuse) const {
  if (quota_ == nullptr) return nullptr;
  return [quota = quota_, may_refuse](int64_t partition_count) {
    return quota->TryChargeMutations(partition_count, may_refuse);
  };
}

int32_t RequestContext::ChargeQuota(size_t size_bytes, absl::Span<const NetworkSend::Part> slices) {
  for (const NetworkSend::Part& part : slices)
    size_bytes += static_cast<size_t>(NetworkSend::SizeOf(part));
  const int32_t time_ms = quota_->ChargeResponse(size_bytes);
  request_->Throttle(int64_t{std::max(time_ms, pause_ms_)} * 1'000'000);
  return time_ms;
}

void RequestContext::Send(Buffer buffer, const wire::Writer& writer,
                          absl::Span<NetworkSend::Part> slices) {
  request_.Reply(AssembleResponse(std::move(buffer), writer, slices));
}

}  // namespace gyre
