#include "engine/network/processor/receive_delays.h"

#include <utility>

namespace gyre {
namespace {

// A poll is much smaller, and this mark does not enlarge the socket's buffer.
constexpr int32_t kMarkBytes = 32 * 1024;

static_assert(ReceiveMarks::kTimeoutNs == ReceiveDelay::kMaxNs);

bool AwaitsNextRequest(const ConnectionSlot& slot) {
  return slot.connection.awaits_request() && !slot.mid_frame() && !slot.receive.has_unseen() &&
         slot.next_request == nullptr;
}

}  // namespace

// A stop abandons the connections as they are.
ReceiveDelays::~ReceiveDelays() {
  for (auto& [slot, entry] : by_slot_) {
    entry.delay->Abandon();
    entry.mark.Unlink();
  }
}

void ReceiveDelays::MaybeBegin(const ConnectionSlot& slot, RefPtr<ReceiveDelay> delay,
                               InlineLane& lane) {
  // Such a peer may hold the rest of its request back until the first part has been received.
  if (slot.gets_quick_acks) return;
  if (!AwaitsNextRequest(slot) || by_slot_.contains(slot.index)) return;
  if (!delay->TryBegin(lane, *this, slot.index)) return;
  Entry& entry = by_slot_[slot.index];
  entry.delay = std::move(delay);
  entry.mark.fd = slot.fd;
  marks_.Set(entry.mark, kMarkBytes);
  metrics_.receive_delays.Increment();
}

bool ReceiveDelays::IsDelayed(const ConnectionSlot& slot) const {
  const auto found = by_slot_.find(slot.index);
  return found != by_slot_.end() && found->second.mark.bytes > 0;
}

void ReceiveDelays::RemoveAny(uint32_t slot) {
  const auto found = by_slot_.find(slot);
  if (found == by_slot_.end()) return;
  Entry& entry = found->second;
  if (entry.mark.has_expired) metrics_.receive_delays_expired.Increment();
  entry.delay->Abandon();
  marks_.Remove(entry.mark);
  by_slot_.erase(found);
}

}  // namespace gyre
