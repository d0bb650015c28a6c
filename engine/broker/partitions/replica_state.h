// The replication protocol of one partition, as this broker's replica sees it. Events go in; the
// high watermark and the wanted AlterPartition come out (KIP-497, KIP-966).
//
// A record is *durable* when this replica has it as safely as the flush mode demands. A record is
// *committed* when it is durable on every replica in sync. The high watermark is the end of the
// committed records.
//
// Threads: a plain value, without clock, lock or I/O. Only a change of the assignment or of the ISR
// allocates.
// Invariant: see CheckInvariants. The high watermark falls only with a truncation.
#ifndef GYRE_ENGINE_BROKER_PARTITIONS_REPLICA_STATE_H_
#define GYRE_ENGINE_BROKER_PARTITIONS_REPLICA_STATE_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "engine/storage/log/offset.h"

namespace gyre {

enum class ReplicaRole : uint8_t {
  kNone,      // The assignment gives this broker no replica.
  kFollower,  // also while the partition has no leader
  kLeader,
};

// The controller's decisions about one partition. Brokers are named by their node ids.
struct ReplicaAssignment {
  static ReplicaAssignment Alone(int32_t node_id, int32_t leader_epoch) {
    return {
        .leader = node_id, .leader_epoch = leader_epoch, .replicas = {node_id}, .isr = {node_id}};
  }

  int32_t leader = -1;  // -1: none
  int32_t leader_epoch = -1;
  int32_t partition_epoch = -1;
  std::vector<int32_t> replicas;
  std::vector<int32_t> isr;
  int32_t min_insync_replicas = 1;  // counts as at most the number of replicas
};

// The content of an AlterPartition request. The epochs name the assignment that it changes.
struct IsrChange {
  int32_t leader_epoch = -1;
  int32_t partition_epoch = -1;
  std::vector<int32_t> isr;
  // For each member, the registration under which the member has fetched (KIP-903). -1: the leader
  // itself, or a follower that has named none.
  std::vector<int64_t> broker_epochs;

  bool operator==(const IsrChange&) const = default;
};

// The facts about a follower that come with each of its fetches.
struct FollowerFacts {
  int64_t broker_epoch = -1;
  Offset log_start{-1};
  // The broker is registered under that epoch, and is neither fenced nor shutting down (KIP-841).
  bool may_join = true;
};

// The leader's judgement of a follower's fetch. Only the first two results change the state.
enum class FollowerStanding : uint8_t {
  kInSync,
  kOutOfSync,
  kOtherLeaderEpoch,  // also when this broker does not lead
  kNoReplica,
  kOldBrokerEpoch,
  kBeyondLogEnd,
};

class ReplicaState {
 public:
  // The leader's knowledge of another replica.
  struct Follower {
    int32_t id = -1;
    Offset end_offset{-1};  // -1 until its first fetch in this epoch
    FollowerFacts facts;
    // The last time at which the follower had all records of the leader. The time is not kept up
    // while the follower has them all.
    int64_t caught_up_at_ms = 0;
    int64_t fetched_at_ms = 0;
    Offset log_end_at_fetch{INT64_MAX};
    bool was_at_end = false;  // at the last lag check
    // The follower is outside the ISR and keeps pace. The high watermark waits for it, because
    // under steady appends the follower would never reach a watermark that moves on.
    bool is_joining = false;
  };

  // `high_watermark` is the last known one, or else the log start; at most `durable_offset`.
  ReplicaState(int32_t node_id, Offset durable_offset, Offset high_watermark)
      : node_id_(node_id), durable_offset_(durable_offset), high_watermark_(high_watermark) {}

  // --- Events. Times come from a monotonic clock. An event that does not fit the role or the
  // epochs is ignored, because messages may arrive late.

  // Only min_insync_replicas is taken from an assignment that IsStale.
  void OnAssignment(const ReplicaAssignment& assignment, Offset log_end, int64_t now_ms);
  // The offset falls only when a follower has truncated its log.
  void OnDurable(Offset durable_offset);
  // A follower has every record below `fetch_offset`, and may now belong into the ISR.
  FollowerStanding OnFollowerFetch(int32_t replica_id, int32_t leader_epoch, Offset fetch_offset,
                                   Offset log_end, int64_t now_ms, const FollowerFacts& facts = {});
  // The broker is fenced, shuts down or has registered anew, so it is not about to join the ISR.
  void OnBrokerLeft(int32_t broker_id);
  // Looks for followers that have not reached the log end for `max_lag_ms`. A follower at the log
  // end need not fetch, and counts as caught up until the next check.
  void OnLagCheck(Offset log_end, int64_t now_ms, int64_t max_lag_ms);
  // The controller has stored `change` under `new_partition_epoch`.
  void OnIsrChangeAccepted(const IsrChange& change, int32_t new_partition_epoch);
  // The controller has certainly not stored `change`. After any other failure the change stays
  // wanted, until an answer or a newer assignment decides it.
  void OnIsrChangeRefused(const IsrChange& change);
  // Precondition: this follower's log has been truncated to match the leader's.
  void OnLeaderHighWatermark(int32_t leader_epoch, Offset high_watermark);

  // --- Results.

  ReplicaRole role() const { return role_; }
  const ReplicaAssignment& assignment() const { return assignment_; }
  Offset durable_offset() const { return durable_offset_; }
  Offset high_watermark() const { return high_watermark_; }
  // At most one change is on its way.
  const std::optional<IsrChange>& wanted_isr_change() const { return wanted_isr_change_; }
  // A leader then commits nothing.
  bool is_under_min_isr() const;
  bool has_other_replicas() const;
  // A former leader may have told clients a higher watermark than this leader knows (KIP-207).
  bool is_watermark_behind() const;
  // Empty unless this broker leads.
  const std::vector<Follower>& followers() const { return followers_; }
  const Follower* FindFollower(int32_t id) const;
  bool IsInIsr(int32_t id) const;

  ReplicaRole RoleIn(const ReplicaAssignment& assignment) const;
  // The answer to an AlterPartition may arrive before the metadata of earlier changes.
  bool IsStale(const ReplicaAssignment& assignment) const;

  // Ends the process, in every build, if the state contradicts itself.
  void CheckInvariants() const;

 private:
  void UpdateFollowers(int64_t now_ms);
  // The controller may elect any member of the stored ISR or of the wanted ISR.
  bool IsInMaximalIsr(int32_t id) const;
  // The offset up to which every replica that the high watermark waits for has the records.
  Offset LeastEndOffset() const;
  void Want(std::vector<int32_t> isr);
  void AdvanceHighWatermark();

  int32_t node_id_;
  ReplicaRole role_ = ReplicaRole::kNone;
  ReplicaAssignment assignment_;
  Offset durable_offset_;
  Offset high_watermark_;

  // Of a follower: the highest watermark that the present leader has told.
  Offset leader_high_watermark_;

  // Of a leader.
  Offset epoch_start_offset_;
  std::vector<Follower> followers_;  // one for each other replica
  std::optional<IsrChange> wanted_isr_change_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_PARTITIONS_REPLICA_STATE_H_
