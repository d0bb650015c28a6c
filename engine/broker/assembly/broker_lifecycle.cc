#include "engine/broker/assembly/broker_lifecycle.h"

#include <algorithm>

#include "glog/logging.h"

namespace gyre {

void BrokerLifecycle::SetGoal(BrokerState goal) { goal_ = std::max(goal_, goal); }

void BrokerLifecycle::Fail(const absl::Status& failure) {
  status_.Update(failure);
  goal_ = BrokerState::kStopped;
}

void BrokerLifecycle::Abandon() {
  is_abandoned_ = true;
  goal_ = BrokerState::kStopped;
}

bool BrokerLifecycle::PassesThrough(BrokerState state) const {
  using enum BrokerState;
  const bool is_starting = goal_ <= kServing;
  switch (state) {
    case kNew:
    case kPrepared:
    case kRecovered:
    case kRegistered:
    case kServing:
      return is_starting;
    case kIdentified:
    case kCaughtUp:
    case kPublished:
    case kReady:
      return is_starting && is_member_;
    case kLeaving:
    case kLeft:
      // A broker that never asked to be unfenced leads nothing.
      return !is_abandoned_ && is_member_ && furthest_start_ >= kReady;
    case kDraining:
    case kDrained:
      return !is_abandoned_ && has_served();
    case kClosed:
      // A member that no controller has answered gets back the marker that its start took away.
      // Otherwise the controllers would conclude that the broker has lost records.
      return !is_abandoned_ && furthest_start_ >= (is_member_ ? kRecovered : kRegistered);
    case kHalted:
    case kStopped:
      return true;
  }
  return false;
}

BrokerState BrokerLifecycle::next() const {
  for (BrokerState state = state_; state < goal_;) {
    state = static_cast<BrokerState>(static_cast<int>(state) + 1);
    if (PassesThrough(state)) return state;
  }
  return state_;
}

void BrokerLifecycle::OnTransition(const absl::Status& result) {
  const BrokerState entered = next();
  CHECK(entered != state_) << "no transition was due";
  if (result.ok()) {
    state_ = entered;
    if (entered <= BrokerState::kServing) furthest_start_ = entered;
    return;
  }
  CHECK(entered != BrokerState::kHalted && entered != BrokerState::kStopped) << result;
  status_.Update(result);
  Abandon();
}

void BrokerLifecycle::CheckInvariants() const {
  using enum BrokerState;
  CHECK(state_ <= goal_);
  CHECK((status_.ok() && !is_abandoned_) || goal_ == kStopped) << status_;
  CHECK(furthest_start_ <= kServing);
  if (state_ <= kServing) CHECK(furthest_start_ == state_);
  if (state_ == kDraining || state_ == kDrained) CHECK(has_served());
  if (state_ == kClosed) CHECK(furthest_start_ >= kRecovered);
}

}  // namespace gyre
