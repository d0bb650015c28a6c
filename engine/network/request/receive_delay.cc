#include "engine/network/request/receive_delay.h"

namespace gyre {

void ReceiveDelay::End() {
  // Acquires lane_ from TryBegin.
  if (state_.exchange(State::kEnded, std::memory_order_acquire) != State::kBegun) return;
  run = [](Continuation* self) {
    const auto delay = RefPtr<ReceiveDelay>::Adopt(static_cast<ReceiveDelay*>(self));
    if (delay->owner_ != nullptr) delay->owner_->OnDelayEnded(delay->slot_);
  };
  AddReference();
  // The lane has closed if the processor has stopped meanwhile.
  if (!lane_->TryPost(this)) ReleaseReference();
}

bool ReceiveDelay::TryBegin(InlineLane& lane, Owner& owner, uint32_t slot) {
  lane_ = &lane;
  owner_ = &owner;
  slot_ = slot;
  State expected = State::kWanted;
  return state_.compare_exchange_strong(expected, State::kBegun, std::memory_order_acq_rel);
}

void ReceiveDelay::Abandon() {
  owner_ = nullptr;
  // Relaxed: this store only saves a needless post.
  state_.store(State::kEnded, std::memory_order_relaxed);
}

}  // namespace gyre
