// This broker's replica of one partition: its log, its role, and the difference between durable and
// committed records (replica_state.h, decision 0043). Writers append through the partition, and ask
// the partition whether their records are committed.
//
// Threads: any; Assign and MarkDeleted one at a time. Clients read atomic copies of the state; only
// commits and the replication take the lock.
// Lock order: role_mutex_, the log's locks, mutex_, a listener's own locks.
// Owns: the replica's state, and a reference to the log.  Borrows: the listeners.
// Invariant: a leader's high watermark never falls, and never passes the log's committable offset.
#ifndef GYRE_ENGINE_BROKER_PARTITIONS_PARTITION_H_
#define GYRE_ENGINE_BROKER_PARTITIONS_PARTITION_H_

#include <atomic>
#include <cstdint>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/base/ref_ptr.h"
#include "engine/base/uuid.h"
#include "engine/base/working_set.h"
#include "engine/broker/partitions/partition_counts.h"
#include "engine/broker/partitions/partition_watch.h"
#include "engine/broker/partitions/replica_state.h"
#include "engine/concurrent/mutex.h"
#include "engine/purgatory/delayed_operation.h"
#include "engine/storage/directory/topic_partition.h"
#include "engine/storage/log/append_request.h"
#include "engine/storage/log/offset.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/log_manager.h"
#include "proto/wire/error_code.h"

namespace gyre {

class Partition;

// The calls hold the partition's lock, so none arrives after RemoveListener. A listener must not
// block or append, and may use only the partition's getters and its Check functions.
class PartitionListener {
 public:
  virtual ~PartitionListener() = default;
  // The high watermark, the last stable offset, the log start of any replica, the assignment or
  // the result of a Check function may have changed.
  virtual void OnPartitionChanged(const Partition& partition) = 0;
  // The log end, the log start, the ISR or the result of CheckLeader may have changed.
  virtual void OnNewsForFollowers(const Partition& /*partition*/) {}
  // ReplicaState::wanted_isr_change has a new value.
  virtual void OnIsrChangeWanted(Partition& /*partition*/) {}
  // A part of Partition::CheckInvariants.
  virtual void CheckInvariants() const {}
};

class Partition final : public RefCounted, private LogListener {
 public:
  // One word, so that no reader pairs a leader with another leader's epoch.
  struct alignas(8) Leader {
    int32_t id = -1;  // -1: none
    int32_t epoch = -1;

    bool operator==(const Leader&) const = default;
  };

  // The replica has no role until Assign.
  Partition(const Uuid& topic_id, LogRef log, int32_t node_id);

  const TopicPartition& topic_partition() const { return log_->topic_partition(); }
  const Uuid& topic_id() const { return topic_id_; }
  PartitionLog& log() const { return *log_; }
  // Prefetches the members that most requests read, and the count of references before them.
  void PrefetchForLookup() const {
    __builtin_prefetch(this);
    __builtin_prefetch(&watches_);
  }
  // The purgatory key of requests that wait for this partition.
  WatchKey watch_key() const { return {kWatchKind, reinterpret_cast<uintptr_t>(this)}; }
  // Fired by each change that checks watch_key().
  PartitionWatchList& watches() const { return *watches_; }
  // The same two for the fetches of followers; see OnNewsForFollowers.
  WatchKey follower_watch_key() const {
    return {kFollowerWatchKind, reinterpret_cast<uintptr_t>(this)};
  }
  PartitionWatchList& follower_watches() const { return *follower_watches_; }
  void AddListener(PartitionListener* listener) ABSL_LOCKS_EXCLUDED(mutex_);
  void RemoveListener(PartitionListener* listener) ABSL_LOCKS_EXCLUDED(mutex_);

  // --- The role.

  // Takes the role that `assignment` gives this broker. Afterwards no append of an earlier epoch
  // reaches the log. Blocks on the disk. After an error the replica does not lead, and the call may
  // be repeated. Lag counts from `now_ms`, which a partition without followers does not need.
  absl::Status Assign(const ReplicaAssignment& assignment, int64_t now_ms = 0);
  // Lets `event` pass the state a message of the replication, under the lock.
  void Update(absl::FunctionRef<void(ReplicaState&)> event) ABSL_LOCKS_EXCLUDED(mutex_);
  void Inspect(absl::FunctionRef<void(const ReplicaState&)> visit) const
      ABSL_LOCKS_EXCLUDED(mutex_);
  // The replica's log is about to be deleted. The partition hears no more from the log.
  void MarkDeleted();

  Leader leader() const { return leader_.load(std::memory_order_acquire); }
  int32_t leader_epoch() const { return leader().epoch; }
  Offset high_watermark() const { return high_watermark_.load(std::memory_order_acquire); }
  // ReplicaState::is_watermark_behind. Load it after the leader and before the high watermark.
  bool is_watermark_behind() const { return is_watermark_behind_.load(std::memory_order_acquire); }
  // Whether this broker leads and the partition has other replicas.
  bool has_followers() const { return has_followers_.load(std::memory_order_acquire); }
  // Whether this broker leads, and commits nothing because too few replicas are in sync.
  bool is_under_min_isr() const {
    return leader().id == node_id_ && is_under_min_isr_.load(std::memory_order_acquire);
  }
  Offset durable_offset() const { return Offset(log_->committable_offset()); }
  // Every transaction with a record below this offset has a marker that is committed, or that the
  // log had at its opening. The offset rises with the high watermark or the log start, and falls
  // only by a truncation. Load it before the high watermark and before
  // log().aborted_transactions().
  Offset last_stable_offset() const {
    return Offset(log_->LastStableOffsetBelow(high_watermark().value()));
  }
  std::optional<OpenTransaction> oldest_open_transaction() const {
    return log_->oldest_open_transaction();
  }

  // --- Requests.

  // kNone; kKafkaStorageError when the log is offline; kUnknownTopicOrPartition once the topic was
  // deleted; kNotLeaderOrFollower once the replica has moved to another broker.
  ErrorCode CheckUsable() const;
  // CheckUsable; then kFencedLeaderEpoch when the client's epoch is older than ours and
  // kUnknownLeaderEpoch when it is newer (-1 is not checked); then kNotLeaderOrFollower.
  ErrorCode CheckLeader(int32_t current_leader_epoch = -1) const;
  // CheckLeader, except that a follower passes too (KIP-392).
  ErrorCode CheckReplica(int32_t current_leader_epoch = -1) const;
  // Whether this broker still leads in `epoch`. Otherwise another leader may replace the records
  // that were appended in that epoch.
  bool LeadsIn(int32_t epoch) const { return leader() == Leader{node_id_, epoch}; }

  // PartitionLog::Append, if this broker leads in the request's epoch; else kNotLeaderOrFollower.
  // A writer that awaits the commit (not may_sync_later) gets kNotEnoughReplicas while fewer than
  // min.insync.replicas are in sync.
  void AppendAsLeader(AppendRequest* request);
  // The answer for the records below `end_offset` that were appended in `epoch`; none while they
  // wait. kNone: the records are committed. After an error they may or may not stay in the log.
  std::optional<ErrorCode> CheckCommitted(int32_t epoch, Offset end_offset) const;

  // PartitionLog::DeleteRecordsBefore for a client: CheckLeader, kPolicyViolation when the topic is
  // only compacted, kOffsetOutOfRange outside [0, high watermark]. Blocks on the disk.
  ErrorCode DeleteRecordsBefore(Offset offset);
  void SetOnlyCompacted(bool value) { is_only_compacted_.store(value, std::memory_order_relaxed); }

  // ReplicaState::OnFollowerFetch at the present log end.
  FollowerStanding OnFollowerFetch(int32_t replica_id, int32_t epoch, Offset fetch_offset,
                                   int64_t now_ms, const FollowerFacts& facts = {});

  // --- Following. `epoch` is the leader epoch under which the caller has fetched.

  bool FollowsIn(int32_t epoch) const { return IsFollowing(leader(), epoch); }
  // PartitionLog::Append of the leader's batches, if this broker follows in the request's epoch;
  // else kFencedLeaderEpoch.
  void AppendAsFollower(AppendRequest* request);
  // Precondition: the leader has found no divergence in this epoch since the last truncation.
  void OnLeaderHighWatermark(int32_t epoch, Offset high_watermark);
  // Runs `change`, which truncates the log or raises its start, while the role cannot change. The
  // high watermark then lies within the log again. ABORTED unless this broker follows in `epoch`.
  // Blocks on the disk.
  absl::Status ChangeLogAsFollower(int32_t epoch,
                                   absl::FunctionRef<absl::Status(PartitionLog&)> change)
      ABSL_LOCKS_EXCLUDED(role_mutex_);

  // Counts of this partition's requests, since it was made or the broker started.
  PartitionCounts& counts() { return counts_; }
  const PartitionCounts& counts() const { return counts_; }

  // Checks the state, the listeners, the log and its producers, and ends the process on a fault, in
  // every build. Precondition: no other thread works on the partition.
  void CheckInvariants() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  static constexpr uint32_t kWatchKind = 1;
  static constexpr uint32_t kFollowerWatchKind = 3;

  ~Partition() override;

  void OnAppended(PartitionLog& log) override;
  void OnCommittable(PartitionLog& log) override;
  void OnOffline(PartitionLog& log) override;
  void OnStartMoved(PartitionLog& log) override;
  void AddToWorkingSet(WorkingSet::Recorder& set) const override;

  bool IsFollowing(Leader leader, int32_t epoch) const {
    return leader.epoch == epoch && leader.id >= 0 && leader.id != node_id_;
  }
  absl::Status StartEpoch(const ReplicaAssignment& assignment);
  // Both calls store the copies, and return whether a copy has changed.
  bool PublishRole() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool PublishHighWatermark() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void TellListeners() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void TellFollowers() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void TellIsrChange() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // The members up to watches_ lie in the first two cache lines (PrefetchForLookup).
  const LogRef log_;
  // Copies of state_, stored with release under mutex_. leader_ is stored before high_watermark_,
  // so a thread that loads them the other way round never takes a later leader's commit for ours.
  std::atomic<Leader> leader_{Leader()};
  std::atomic<Offset> high_watermark_;
  std::atomic<bool> is_under_min_isr_{false};
  // These two are raised before leader_ is stored. The first falls after high_watermark_ is stored.
  std::atomic<bool> is_watermark_behind_{false};
  std::atomic<bool> has_followers_{false};
  // kNone until MarkDeleted; then the answer to every request.
  std::atomic<ErrorCode> why_deleted_{ErrorCode::kNone};
  std::atomic<bool> is_only_compacted_{false};
  const Uuid topic_id_;
  const int32_t node_id_;
  const RefPtr<PartitionWatchList> watches_ = MakeRef<PartitionWatchList>();
  const RefPtr<PartitionWatchList> follower_watches_ = MakeRef<PartitionWatchList>();

  // Held over a change of the role, and over a follower's change of the log.
  Mutex role_mutex_;
  mutable Mutex mutex_;
  ReplicaState state_ ABSL_GUARDED_BY(mutex_);
  absl::InlinedVector<PartitionListener*, 2> listeners_ ABSL_GUARDED_BY(mutex_);
  PartitionCounts counts_;
};

using PartitionRef = RefPtr<Partition>;

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_PARTITIONS_PARTITION_H_
