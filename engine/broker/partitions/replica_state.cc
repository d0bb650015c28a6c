#include "engine/broker/partitions/replica_state.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "glog/logging.h"

namespace gyre {

ReplicaRole ReplicaState::RoleIn(const ReplicaAssignment& assignment) const {
  if (!absl::c_linear_search(assignment.replicas, node_id_)) return ReplicaRole::kNone;
  return assignment.leader == node_id_ ? ReplicaRole::kLeader : ReplicaRole::kFollower;
}

bool ReplicaState::IsStale(const ReplicaAssignment& assignment) const {
  return std::tie(assignment.leader_epoch, assignment.partition_epoch) <
         std::tie(assignment_.leader_epoch, assignment_.partition_epoch);
}

bool ReplicaState::is_under_min_isr() const {
  return std::ssize(assignment_.isr) <
         std::min<int64_t>(assignment_.min_insync_replicas, std::ssize(assignment_.replicas));
}

bool ReplicaState::has_other_replicas() const {
  return absl::c_any_of(assignment_.replicas, [this](int32_t id) { return id != node_id_; });
}

bool ReplicaState::is_watermark_behind() const {
  return !followers_.empty() && high_watermark_ < epoch_start_offset_;
}

const ReplicaState::Follower* ReplicaState::FindFollower(int32_t id) const {
  const auto follower = std::ranges::find(followers_, id, &Follower::id);
  return follower == followers_.end() ? nullptr : &*follower;
}

bool ReplicaState::IsInIsr(int32_t id) const { return absl::c_linear_search(assignment_.isr, id); }

bool ReplicaState::IsInMaximalIsr(int32_t id) const {
  return IsInIsr(id) ||
         (wanted_isr_change_.has_value() && absl::c_linear_search(wanted_isr_change_->isr, id));
}

void ReplicaState::OnAssignment(const ReplicaAssignment& assignment, Offset log_end,
                                int64_t now_ms) {
  if (IsStale(assignment)) {
    assignment_.min_insync_replicas = assignment.min_insync_replicas;
    return AdvanceHighWatermark();
  }
  const ReplicaRole role = RoleIn(assignment);
  if (role != role_ || assignment.leader_epoch != assignment_.leader_epoch) {
    // The followers and the former leader may have held other records under the same offsets.
    followers_.clear();
    leader_high_watermark_ = Offset();
    epoch_start_offset_ = log_end;
    wanted_isr_change_.reset();
  }
  if (assignment.partition_epoch != assignment_.partition_epoch) wanted_isr_change_.reset();
  role_ = role;
  assignment_ = assignment;
  if (role_ == ReplicaRole::kLeader) UpdateFollowers(now_ms);
  AdvanceHighWatermark();
}

void ReplicaState::UpdateFollowers(int64_t now_ms) {
  std::erase_if(followers_, [this](const Follower& follower) {
    return !absl::c_linear_search(assignment_.replicas, follower.id);
  });
  for (const int32_t id : assignment_.replicas) {
    if (id == node_id_ || FindFollower(id) != nullptr) continue;
    followers_.push_back({.id = id, .caught_up_at_ms = now_ms});
  }
  for (Follower& follower : followers_) follower.is_joining &= !IsInIsr(follower.id);
}

void ReplicaState::OnDurable(Offset durable_offset) {
  // The records that replace a truncated end need the leader's word again.
  if (durable_offset < durable_offset_) {
    leader_high_watermark_ = std::min(leader_high_watermark_, durable_offset);
  }
  durable_offset_ = durable_offset;
  high_watermark_ = std::min(high_watermark_, durable_offset);
  AdvanceHighWatermark();
}

FollowerStanding ReplicaState::OnFollowerFetch(int32_t replica_id, int32_t leader_epoch,
                                               Offset fetch_offset, Offset log_end, int64_t now_ms,
                                               const FollowerFacts& facts) {
  if (role_ != ReplicaRole::kLeader || leader_epoch != assignment_.leader_epoch) {
    return FollowerStanding::kOtherLeaderEpoch;
  }
  const auto follower = std::ranges::find(followers_, replica_id, &Follower::id);
  if (follower == followers_.end()) return FollowerStanding::kNoReplica;
  if (facts.broker_epoch >= 0 && facts.broker_epoch < follower->facts.broker_epoch) {
    return FollowerStanding::kOldBrokerEpoch;
  }
  if (fetch_offset > log_end) return FollowerStanding::kBeyondLogEnd;
  // Under steady appends a follower never meets the log end, but does reach the end that the log
  // had at its previous fetch.
  const bool keeps_pace = fetch_offset >= std::min(log_end, follower->log_end_at_fetch);
  if (keeps_pace) {
    follower->caught_up_at_ms = std::max(
        follower->caught_up_at_ms, fetch_offset == log_end ? now_ms : follower->fetched_at_ms);
  }
  follower->end_offset = fetch_offset;
  follower->facts = facts;
  follower->fetched_at_ms = now_ms;
  follower->log_end_at_fetch = log_end;
  const bool is_in_sync = IsInIsr(replica_id);
  const bool is_candidate = !is_in_sync && facts.may_join;
  follower->is_joining = is_candidate && (keeps_pace || follower->is_joining);
  // A former leader may have committed everything below the epoch's start.
  if (is_candidate && !wanted_isr_change_.has_value() &&
      fetch_offset >= std::max(high_watermark_, epoch_start_offset_)) {
    // The time outside the ISR must not count as lag.
    follower->caught_up_at_ms = now_ms;
    follower->is_joining = false;
    std::vector<int32_t> isr = assignment_.isr;
    isr.push_back(replica_id);
    Want(std::move(isr));
  }
  AdvanceHighWatermark();
  return is_in_sync ? FollowerStanding::kInSync : FollowerStanding::kOutOfSync;
}

void ReplicaState::OnBrokerLeft(int32_t broker_id) {
  for (Follower& follower : followers_) follower.is_joining &= follower.id != broker_id;
  AdvanceHighWatermark();
}

void ReplicaState::OnLagCheck(Offset log_end, int64_t now_ms, int64_t max_lag_ms) {
  const auto lags = [&](int32_t id) {
    const Follower* const follower = FindFollower(id);
    return follower != nullptr && now_ms - follower->caught_up_at_ms > max_lag_ms;
  };
  for (Follower& follower : followers_) {
    const bool is_at_end = follower.end_offset == log_end;
    if (std::exchange(follower.was_at_end, is_at_end) || is_at_end) {
      follower.caught_up_at_ms = now_ms;
    }
    follower.is_joining &= !lags(follower.id);
    // One fetch under an epoch that no controller gave must not lock the real broker out for good.
    if (!IsInIsr(follower.id) && now_ms - follower.fetched_at_ms > max_lag_ms) {
      follower.facts.broker_epoch = -1;
    }
  }
  AdvanceHighWatermark();
  if (wanted_isr_change_.has_value() || absl::c_none_of(assignment_.isr, lags)) return;
  std::vector<int32_t> isr = assignment_.isr;
  std::erase_if(isr, lags);
  Want(std::move(isr));
}

void ReplicaState::Want(std::vector<int32_t> isr) {
  std::vector<int64_t> broker_epochs;
  broker_epochs.reserve(isr.size());
  for (const int32_t id : isr) {
    const Follower* const follower = FindFollower(id);
    broker_epochs.push_back(follower == nullptr ? -1 : follower->facts.broker_epoch);
  }
  wanted_isr_change_ = {assignment_.leader_epoch, assignment_.partition_epoch, std::move(isr),
                        std::move(broker_epochs)};
}

void ReplicaState::OnIsrChangeAccepted(const IsrChange& change, int32_t new_partition_epoch) {
  if (wanted_isr_change_ != change) return;
  assignment_.isr = change.isr;
  assignment_.partition_epoch = new_partition_epoch;
  wanted_isr_change_.reset();
  for (Follower& follower : followers_) follower.is_joining &= !IsInIsr(follower.id);
  AdvanceHighWatermark();
}

void ReplicaState::OnIsrChangeRefused(const IsrChange& change) {
  if (wanted_isr_change_ != change) return;
  wanted_isr_change_.reset();
  AdvanceHighWatermark();
}

void ReplicaState::OnLeaderHighWatermark(int32_t leader_epoch, Offset high_watermark) {
  if (role_ != ReplicaRole::kFollower || leader_epoch != assignment_.leader_epoch) return;
  leader_high_watermark_ = std::max(leader_high_watermark_, high_watermark);
  AdvanceHighWatermark();
}

Offset ReplicaState::LeastEndOffset() const {
  Offset least = durable_offset_;
  for (const Follower& follower : followers_) {
    if (follower.is_joining || IsInMaximalIsr(follower.id)) {
      least = std::min(least, follower.end_offset);
    }
  }
  return least;
}

void ReplicaState::AdvanceHighWatermark() {
  if (role_ != ReplicaRole::kLeader) {
    high_watermark_ = std::max(high_watermark_, std::min(durable_offset_, leader_high_watermark_));
  } else if (!is_under_min_isr()) {
    high_watermark_ = std::max(high_watermark_, LeastEndOffset());
  }
}

void ReplicaState::CheckInvariants() const {
  CHECK(role_ == RoleIn(assignment_));
  CHECK_LE(Offset(), high_watermark_);
  CHECK_LE(high_watermark_, durable_offset_);
  if (role_ != ReplicaRole::kLeader) {
    CHECK(followers_.empty());
    CHECK(!wanted_isr_change_.has_value());
    return;
  }
  for (const int32_t id : assignment_.replicas) {
    CHECK_EQ(std::ranges::count(followers_, id, &Follower::id), id == node_id_ ? 0 : 1);
  }
  for (const Follower& follower : followers_) {
    CHECK(absl::c_linear_search(assignment_.replicas, follower.id));
    CHECK(!follower.is_joining || !IsInIsr(follower.id));
  }
  if (!is_under_min_isr()) {
    CHECK_GE(high_watermark_, LeastEndOffset()) << "an event moved no watermark";
  }
  if (!wanted_isr_change_.has_value()) return;
  CHECK_EQ(wanted_isr_change_->leader_epoch, assignment_.leader_epoch);
  CHECK_EQ(wanted_isr_change_->partition_epoch, assignment_.partition_epoch);
  CHECK(wanted_isr_change_->isr != assignment_.isr);
  CHECK_EQ(wanted_isr_change_->broker_epochs.size(), wanted_isr_change_->isr.size());
}

}  // namespace gyre
