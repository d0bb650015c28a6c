#include "engine/purgatory/delayed_operation.h"

#include <utility>

#include "engine/concurrent/blocking.h"
#include "engine/concurrent/inline_lane.h"
#include "engine/purgatory/delayed_operation_purgatory.h"

namespace gyre {

DelayedOperation::DelayedOperation(int64_t timeout_ms) : timeout_ms_(timeout_ms) {
  Continuation::run = [](Continuation* self) {
    const auto operation = RefPtr<DelayedOperation>::Adopt(static_cast<DelayedOperation*>(self));
    operation->RunTurns();
  };
  Continuation::drop = [](Continuation* self) {
    static_cast<DelayedOperation*>(self)->ReleaseReference();
  };
}

DelayedOperation::~DelayedOperation() = default;

bool DelayedOperation::Want(uint32_t flag) {
  uint32_t state = state_.load(std::memory_order_relaxed);
  do {
    if ((state & kCompleted) != 0) return false;
    // acq_rel: what the event's reporter wrote is seen by the turn that clears
    // the flag; who gets the turn sees what the turn before it wrote.
  } while (!state_.compare_exchange_weak(state, state | flag | kRunning, std::memory_order_acq_rel,
                                         std::memory_order_relaxed));
  return (state & kRunning) == 0;
}

void DelayedOperation::RequestTurn(uint32_t flag) {
  if (!Want(flag)) return;
  AddReference();
  PostAdopted();
}

void DelayedOperation::PostAdopted() {
  const bool may_be_inline = !std::exchange(needs_handler_, false) &&
                             (state_.load(std::memory_order_relaxed) & (kExpired | kForced)) == 0;
  PostPreferringInline(may_be_inline ? inline_lane_ : nullptr, purgatory_->lane_, this);
}

bool DelayedOperation::RetryOnHandler() {
  state_.fetch_or(kCheck, std::memory_order_relaxed);
  needs_handler_ = true;
  return false;
}

bool DelayedOperation::RunTurns() {
  for (;;) {
    uint32_t state = state_.load(std::memory_order_acquire);
    while ((state & kCompleted) != 0 || (state & kWanted) == 0) {
      if (state_.compare_exchange_weak(state, state & ~kRunning, std::memory_order_acq_rel,
                                       std::memory_order_acquire)) {
        return (state & kCompleted) != 0;
      }
    }
    if (needs_handler_) {
      // The turn goes along with the operation.
      AddReference();
      PostAdopted();
      return false;
    }
    RunTurn();
  }
}

void DelayedOperation::RunTurn() {
  const uint32_t wanted = state_.fetch_and(~kCheck, std::memory_order_acq_rel);
  if ((wanted & (kExpired | kForced)) == 0) {
    TryComplete();
  } else if (!MayBlock()) {
    RetryOnHandler();
  } else if (ForceComplete() && (wanted & kForced) == 0) {
    OnExpiration();
  }
}

bool DelayedOperation::ForceComplete() {
  if ((state_.fetch_or(kCompleted, std::memory_order_acq_rel) & kCompleted) != 0) return false;
  purgatory_->Retire(this);
  OnComplete();
  return true;
}

absl::Span<DelayedOperation::WatchLink> DelayedOperation::MakeLinks(
    absl::Span<const WatchKey> keys) {
  link_count_ = keys.size();
  if (link_count_ > kInlineLinkCount) more_links_ = std::make_unique<WatchLink[]>(link_count_);
  const absl::Span<WatchLink> made = links();
  for (size_t i = 0; i < keys.size(); ++i) {
    made[i].operation = this;
    made[i].key = keys[i];
  }
  return made;
}

absl::Span<DelayedOperation::WatchLink> DelayedOperation::links() {
  return {link_count_ > kInlineLinkCount ? more_links_.get() : inline_links_, link_count_};
}

}  // namespace gyre
