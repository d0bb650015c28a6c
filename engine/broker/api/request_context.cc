#include "engine/broker/api/request_context.h"

#include <utility>
#include <variant>

#include "engine/broker/quotas/quota_ticket.h"
#include "glog/logging.h"

namespace gyre {
namespace {

size_t SizeOf(const NetworkSend::Part& part) {
  if (const Buffer* block = std::get_if<Buffer>(&part)) return block->size_bytes();
  return static_cast<size_t>(std::get<FileSlice>(part).size_bytes);
}

// Cuts `buffer` at the writer's holes and puts the slices there. Precondition: the sizes of the
// slices add up, hole by hole.
NetworkSend AssembleResponse(Buffer buffer, const wire::Writer& writer,
                             absl::Span<NetworkSend::Part> slices) {
  if (writer.holes().empty()) return NetworkSend(std::move(buffer));
  NetworkSend send;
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
      filled_bytes += SizeOf(part);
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

MutationGate RequestContext::MakeMutationGate(bool may_refuse) const {
  if (quota_ == nullptr) return nullptr;
  return [quota = quota_, may_refuse](int64_t partition_count) {
    return quota->TryChargeMutations(partition_count, may_refuse);
  };
}

int32_t RequestContext::SettleQuota(size_t size_bytes, absl::Span<const NetworkSend::Part> slices) {
  for (const NetworkSend::Part& part : slices) size_bytes += SizeOf(part);
  const int32_t time_ms = quota_->Settle(size_bytes);
  request_->Throttle(int64_t{time_ms} * 1'000'000);
  return time_ms;
}

void RequestContext::Send(Buffer buffer, const wire::Writer& writer,
                          absl::Span<NetworkSend::Part> slices) {
  request_.Reply(AssembleResponse(std::move(buffer), writer, slices));
}

}  // namespace gyre
