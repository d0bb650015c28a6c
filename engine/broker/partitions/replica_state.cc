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
    if (id == node_id_ || std::ranges::count(followers_, id, &Follower::id) > 0) continue;
    followers_.push_back({.id = id, .caught_up_at_ms = now_ms});
  }
}

void ReplicaState::OnDurable(Offset durable_offset) {
  durable_offset_ = durable_offset;
  high_watermark_ = std::min(high_watermark_, durable_offset);
  AdvanceHighWatermark();
}

void ReplicaState::OnFollowerFetch(int32_t replica_id, int32_t leader_epoch, Offset fetch_offset,
                                   Offset log_end, int64_t now_ms) {
  const auto follower = std::ranges::find(followers_, replica_id, &Follower::id);
  if (follower == followers_.end() || leader_epoch != assignment_.leader_epoch ||
      fetch_offset > log_end) {
    return;
  }
  // Under steady appends a follower never meets the log end, but does reach the end that the log
  // had at its previous fetch.
  if (fetch_offset == log_end) {
    follower->caught_up_at_ms = now_ms;
  } else if (fetch_offset >= follower->log_end_at_fetch) {
    follower->caught_up_at_ms = std::max(follower->caught_up_at_ms, follower->fetched_at_ms);
  }
  follower->end_offset = fetch_offset;
  follower->fetched_at_ms = now_ms;
  follower->log_end_at_fetch = log_end;
  // A former leader may have committed everything below the epoch's start.
  if (!wanted_isr_change_.has_value() && !IsInIsr(replica_id) &&
      fetch_offset >= std::max(high_watermark_, epoch_start_offset_)) {
    // The time outside the ISR must not count as lag.
    follower->caught_up_at_ms = now_ms;
    std::vector<int32_t> isr = assignment_.isr;
    isr.push_back(replica_id);
    Want(std::move(isr));
  }
  AdvanceHighWatermark();
}

void ReplicaState::OnLagCheck(Offset log_end, int64_t now_ms, int64_t max_lag_ms) {
  if (role_ != ReplicaRole::kLeader || wanted_isr_change_.has_value()) return;
  const auto lags = [&](int32_t id) {
    const auto follower = std::ranges::find(followers_, id, &Follower::id);
    return follower != followers_.end() && follower->end_offset != log_end &&
           now_ms - follower->caught_up_at_ms > max_lag_ms;
  };
  if (absl::c_none_of(assignment_.isr, lags)) return;
  std::vector<int32_t> isr = assignment_.isr;
  std::erase_if(isr, lags);
  Want(std::move(isr));
}

void ReplicaState::Want(std::vector<int32_t> isr) {
  wanted_isr_change_ = {assignment_.leader_epoch, assignment_.partition_epoch, std::move(isr)};
}

void ReplicaState::OnIsrChangeAccepted(const IsrChange& change, int32_t new_partition_epoch) {
  if (wanted_isr_change_ != change) return;
  assignment_.isr = change.isr;
  assignment_.partition_epoch = new_partition_epoch;
  wanted_isr_change_.reset();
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

void ReplicaState::AdvanceHighWatermark() {
  Offset committed = durable_offset_;
  if (role_ != ReplicaRole::kLeader) {
    committed = std::min(committed, leader_high_watermark_);
  } else if (is_under_min_isr()) {
    return;
  }
  for (const Follower& follower : followers_) {
    if (IsInMaximalIsr(follower.id)) committed = std::min(committed, follower.end_offset);
  }
  high_watermark_ = std::max(high_watermark_, committed);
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
  Offset committed = durable_offset_;
  for (const Follower& follower : followers_) {
    CHECK(absl::c_linear_search(assignment_.replicas, follower.id));
    if (IsInMaximalIsr(follower.id)) committed = std::min(committed, follower.end_offset);
  }
  if (!is_under_min_isr()) CHECK_GE(high_watermark_, committed) << "an event moved no watermark";
  if (!wanted_isr_change_.has_value()) return;
  CHECK_EQ(wanted_isr_change_->leader_epoch, assignment_.leader_epoch);
  CHECK_EQ(wanted_isr_change_->partition_epoch, assignment_.partition_epoch);
  CHECK(wanted_isr_change_->isr != assignment_.isr);
}

}  // namespace gyre
