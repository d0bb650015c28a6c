#include "engine/broker/api/request_context.h"

#include <utility>

#include "engine/broker/quotas/quota_ticket.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Cuts `buffer` at the writer's holes and puts the slices there. Precondition: the sizes of the
// slices add up, hole by hole.
NetworkSend AssembleResponse(Buffer buffer, const wire::Writer& writer,
                             absl::Span<FileSlice> slices) {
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
      filled_bytes += static_cast<size_t>(slices[next_slice].size_bytes);
      send.Append(std::move(slices[next_slice++]));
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

int32_t RequestContext::SettleQuota(size_t size_bytes, absl::Span<const FileSlice> slices) {
  for (const FileSlice& slice : slices) size_bytes += static_cast<size_t>(slice.size_bytes);
  const int32_t time_ms = quota_->Settle(size_bytes);
  request_->Throttle(int64_t{time_ms} * 1'000'000);
  return time_ms;
}

void RequestContext::Send(Buffer buffer, const wire::Writer& writer, absl::Span<FileSlice> slices) {
  request_.Reply(AssembleResponse(std::move(buffer), writer, slices));
}

}  // namespace gyre
