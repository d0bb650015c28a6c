#include "engine/broker/assembly/broker_lifecycle.h"

#include <algorithm>

#include "glog/logging.h"

namespace gyre {

void BrokerLifecycle::SetGoal(BrokerState goal) { goal_ = std::max(goal_, goal); }

void BrokerLifecycle::Abandon() {
  is_abandoned_ = true;
  goal_ = BrokerState::kStopped;
}

BrokerState BrokerLifecycle::next() const {
  using enum BrokerState;
  if (state_ >= goal_) return state_;
  const auto following = static_cast<BrokerState>(static_cast<int>(state_) + 1);
  if (goal_ <= kServing) return following;
  if (!is_abandoned_ && (state_ == kServing || state_ == kDraining)) return following;
  if (state_ < kHalted) return goal_ < kHalted ? state_ : kHalted;
  if (state_ == kHalted && has_registered_ && !is_abandoned_) return kClosed;
  return goal_ < kStopped ? state_ : kStopped;
}

void BrokerLifecycle::OnTransition(const absl::Status& result) {
  const BrokerState entered = next();
  CHECK(entered != state_) << "no transition was due";
  if (result.ok()) {
    state_ = entered;
    has_registered_ = has_registered_ || entered == BrokerState::kRegistered;
    return;
  }
  CHECK(entered != BrokerState::kHalted && entered != BrokerState::kStopped) << result;
  status_.Update(result);
  Abandon();
}

void BrokerLifecycle::CheckInvariants() const {
  using enum BrokerState;
  CHECK(state_ <= goal_);
  CHECK(status_.ok() || is_abandoned_) << status_;
  CHECK(!is_abandoned_ || goal_ == kStopped);
  if (state_ < kHalted) CHECK_EQ(has_registered_, state_ >= kRegistered);
  if (state_ == kClosed) CHECK(has_registered_ && status_.ok());
}

}  // namespace gyre
