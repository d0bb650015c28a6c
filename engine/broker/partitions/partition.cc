#include "engine/broker/partitions/partition.h"

#include <algorithm>
#include <utility>

#include "engine/base/status_macros.h"
#include "engine/record/record_batch.h"
#include "glog/logging.h"

namespace gyre {
namespace {

static_assert(std::atomic<Partition::Leader>::is_always_lock_free);
static_assert(std::atomic<Offset>::is_always_lock_free);

// The checkpoint may be missing, older than the log start, or beyond a log that lost its end.
ReplicaState StateAtOpening(int32_t node_id, const PartitionLog& log) {
  const Offset durable(log.committable_offset());
  const Offset known(std::max(log.high_watermark().value_or(0), log.log_start_offset()));
  return {node_id, durable, std::min(known, durable)};
}

void RefuseAppend(AppendRequest* request, ErrorCode error, const char* message) {
  request->error = error;
  request->needs_verification = false;
  request->message = message;
  request->base_offset = request->last_offset = -1;
  request->on_done(request);
}

ErrorCode CompareLeaderEpochs(int32_t of_client, int32_t known) {
  if (of_client == kNoLeaderEpoch || of_client == known) return ErrorCode::kNone;
  return of_client < known ? ErrorCode::kFencedLeaderEpoch : ErrorCode::kUnknownLeaderEpoch;
}

// The caller is the only writer of `copy`.
template <typename T>
bool StoreIfChanged(std::atomic<T>& copy, T value) {
  if (copy.load(std::memory_order_relaxed) == value) return false;
  copy.store(value, std::memory_order_release);
  return true;
}

}  // namespace

Partition::Partition(const Uuid& topic_id, LogRef log, int32_t node_id)
    : log_(std::move(log)),
      topic_id_(topic_id),
      node_id_(node_id),
      state_(StateAtOpening(node_id, *log_)) {
  high_watermark_.store(state_.high_watermark(), std::memory_order_relaxed);
  log_->AddListener(this);
}

Partition::~Partition() {
  if (why_deleted_.load(std::memory_order_relaxed) == ErrorCode::kNone) log_->RemoveListener(this);
}

void Partition::AddListener(PartitionListener* listener) {
  MutexLock lock(mutex_);
  listeners_.push_back(listener);
}

void Partition::RemoveListener(PartitionListener* listener) {
  MutexLock lock(mutex_);
  listeners_.erase(std::remove(listeners_.begin(), listeners_.end(), listener), listeners_.end());
}

// --- The role.

absl::Status Partition::Assign(const ReplicaAssignment& assignment, int64_t now_ms) {
  MutexLock role_lock(role_mutex_);
  bool is_current = false;
  bool is_elected = false;
  {
    MutexLock lock(mutex_);
    is_current = !state_.IsStale(assignment);
    is_elected = is_current && state_.RoleIn(assignment) == ReplicaRole::kLeader &&
                 !LeadsIn(assignment.leader_epoch);
  }
  // The fence waits for a running write, so a change of the ISR or of a config does without it.
  if (is_current && assignment.leader_epoch != leader_epoch()) {
    log_->FenceEpochsBelow(assignment.leader_epoch);
  }
  absl::Status started = is_elected ? StartEpoch(assignment) : absl::OkStatus();
  ReplicaAssignment taken = assignment;
  if (!started.ok()) taken.leader = -1;
  Update([&](ReplicaState& state) {
    state.OnAssignment(taken, Offset(log_->log_end_offset()), now_ms);
  });
  return started;
}

absl::Status Partition::StartEpoch(const ReplicaAssignment& assignment) {
  if (log_->is_offline()) return absl::OkStatus();
  // With other replicas, a higher epoch in the log may be that of a leader which this broker's
  // metadata does not show yet.
  if (assignment.replicas.size() == 1 && log_->latest_leader_epoch() > assignment.leader_epoch) {
    GYRE_RETURN_IF_ERROR(log_->DropLeaderEpochsAbove(assignment.leader_epoch));
  }
  if (log_->latest_leader_epoch() == assignment.leader_epoch) return absl::OkStatus();
  return log_->StartLeaderEpoch(assignment.leader_epoch);
}

void Partition::Update(absl::FunctionRef<void(ReplicaState&)> event) {
  MutexLock lock(mutex_);
  const int32_t old_partition_epoch = state_.assignment().partition_epoch;
  const bool had_wanted_change = state_.wanted_isr_change().has_value();
  state_.OnDurable(durable_offset());
  event(state_);
  const bool has_role_changed = PublishRole();
  const bool is_reassigned =
      has_role_changed || state_.assignment().partition_epoch != old_partition_epoch;
  if (PublishHighWatermark() || is_reassigned) TellListeners();
  if (is_reassigned) TellFollowers();
  if (state_.wanted_isr_change().has_value() && (!had_wanted_change || is_reassigned)) {
    TellIsrChange();
  }
}

void Partition::Inspect(absl::FunctionRef<void(const ReplicaState&)> visit) const {
  MutexLock lock(mutex_);
  visit(state_);
}

void Partition::MarkDeleted() {
  MutexLock role_lock(role_mutex_);
  // A listener may drop the last reference from here on. The destructor must not then wait for the
  // log's call in which it runs.
  log_->RemoveListener(this);
  MutexLock lock(mutex_);
  why_deleted_.store(state_.role() == ReplicaRole::kNone ? ErrorCode::kNotLeaderOrFollower
                                                         : ErrorCode::kUnknownTopicOrPartition,
                     std::memory_order_release);
  TellListeners();
  TellFollowers();
}

bool Partition::PublishRole() {
  const ReplicaAssignment& assignment = state_.assignment();
  const bool is_removed_leader =
      assignment.leader == node_id_ && state_.role() == ReplicaRole::kNone;
  StoreIfChanged(has_followers_, !state_.followers().empty());
  if (state_.is_watermark_behind()) StoreIfChanged(is_watermark_behind_, true);
  const bool has_new_leader = StoreIfChanged(
      leader_, Leader{is_removed_leader ? -1 : assignment.leader, assignment.leader_epoch});
  return StoreIfChanged(is_under_min_isr_, state_.is_under_min_isr()) || has_new_leader;
}

bool Partition::PublishHighWatermark() {
  const Offset offset = state_.high_watermark();
  const std::optional<int64_t> for_log =
      state_.has_other_replicas() ? std::optional(offset.value()) : std::nullopt;
  // The checkpoint's value stays until an assignment says whether there are other replicas.
  if (state_.role() != ReplicaRole::kNone && log_->high_watermark() != for_log) {
    log_->set_high_watermark(for_log);
  }
  // A writer that finds its marker committed also finds the last stable offset beyond it.
  log_->OnCommitted(offset.value());
  const bool has_moved = StoreIfChanged(high_watermark_, offset);
  StoreIfChanged(is_watermark_behind_, state_.is_watermark_behind());
  return has_moved;
}

void Partition::TellListeners() const {
  for (PartitionListener* listener : listeners_) listener->OnPartitionChanged(*this);
}

void Partition::TellFollowers() const {
  for (PartitionListener* listener : listeners_) listener->OnNewsForFollowers(*this);
}

void Partition::TellIsrChange() {
  for (PartitionListener* listener : listeners_) listener->OnIsrChangeWanted(*this);
}

void Partition::OnAppended(PartitionLog& /*log*/) {
  if (!has_followers()) return;
  MutexLock lock(mutex_);
  TellFollowers();
}

void Partition::OnCommittable(PartitionLog& log) {
  MutexLock lock(mutex_);
  state_.OnDurable(Offset(log.committable_offset()));
  if (PublishHighWatermark()) TellListeners();
}

void Partition::OnOffline(PartitionLog& /*log*/) {
  MutexLock lock(mutex_);
  TellListeners();
  TellFollowers();
}

void Partition::OnStartMoved(PartitionLog& /*log*/) {
  MutexLock lock(mutex_);
  TellListeners();
  TellFollowers();
}

void Partition::AddToWorkingSet(WorkingSet::Recorder& set) const {
  set.Add(this);
  watches_->AddToWorkingSet(set);
  if (!mutex_.TryLock()) return;
  set.Add(state_.assignment().replicas.data());
  mutex_.Unlock();
}

// --- Requests.

ErrorCode Partition::CheckUsable() const {
  const ErrorCode why_deleted = why_deleted_.load(std::memory_order_acquire);
  if (why_deleted != ErrorCode::kNone) return why_deleted;
  return log_->is_offline() ? ErrorCode::kKafkaStorageError : ErrorCode::kNone;
}

ErrorCode Partition::CheckLeader(int32_t current_leader_epoch) const {
  if (const ErrorCode error = CheckUsable(); error != ErrorCode::kNone) return error;
  const Leader known = leader();
  const ErrorCode error = CompareLeaderEpochs(current_leader_epoch, known.epoch);
  return error != ErrorCode::kNone || known.id == node_id_ ? error
                                                           : ErrorCode::kNotLeaderOrFollower;
}

ErrorCode Partition::CheckReplica(int32_t current_leader_epoch) const {
  if (const ErrorCode error = CheckUsable(); error != ErrorCode::kNone) return error;
  const Leader known = leader();
  const ErrorCode error = CompareLeaderEpochs(current_leader_epoch, known.epoch);
  return error != ErrorCode::kNone || known.id >= 0 ? error : ErrorCode::kNotLeaderOrFollower;
}

void Partition::AppendAsLeader(AppendRequest* request) {
  DCHECK(request->origin != AppendOrigin::kReplication);
  if (!LeadsIn(request->leader_epoch)) {
    return RefuseAppend(request, ErrorCode::kNotLeaderOrFollower,
                        "this broker no longer leads the partition");
  }
  if (!request->may_sync_later && is_under_min_isr_.load(std::memory_order_acquire)) {
    return RefuseAppend(request, ErrorCode::kNotEnoughReplicas,
                        "fewer replicas are in sync than min.insync.replicas demands");
  }
  log_->Append(request);
}

std::optional<ErrorCode> Partition::CheckCommitted(int32_t epoch, Offset end_offset) const {
  const bool is_below_watermark = end_offset <= high_watermark();  // first; see leader_
  if (!LeadsIn(epoch)) return ErrorCode::kNotLeaderOrFollower;
  if (is_below_watermark) return ErrorCode::kNone;
  if (const ErrorCode error = CheckUsable(); error != ErrorCode::kNone) return error;
  if (is_under_min_isr_.load(std::memory_order_acquire)) {
    return ErrorCode::kNotEnoughReplicasAfterAppend;
  }
  return std::nullopt;
}

ErrorCode Partition::DeleteRecordsBefore(Offset offset) {
  if (const ErrorCode error = CheckLeader(); error != ErrorCode::kNone) return error;
  if (is_only_compacted_.load(std::memory_order_relaxed)) return ErrorCode::kPolicyViolation;
  if (offset < Offset() || offset > high_watermark()) return ErrorCode::kOffsetOutOfRange;
  if (log_->DeleteRecordsBefore(offset.value()).ok()) return ErrorCode::kNone;
  const ErrorCode error = CheckUsable();
  return error != ErrorCode::kNone ? error : ErrorCode::kKafkaStorageError;
}

FollowerStanding Partition::OnFollowerFetch(int32_t replica_id, int32_t epoch, Offset fetch_offset,
                                            int64_t now_ms, const FollowerFacts& facts) {
  MutexLock lock(mutex_);
  const ReplicaState::Follower* const follower = state_.FindFollower(replica_id);
  const bool has_new_start = follower != nullptr && follower->facts.log_start != facts.log_start;
  const bool had_wanted_change = state_.wanted_isr_change().has_value();
  const FollowerStanding standing = state_.OnFollowerFetch(
      replica_id, epoch, fetch_offset, Offset(log_->log_end_offset()), now_ms, facts);
  const bool has_committed = state_.high_watermark() != high_watermark() && PublishHighWatermark();
  if (has_committed || has_new_start) TellListeners();
  if (!had_wanted_change && state_.wanted_isr_change().has_value()) TellIsrChange();
  return standing;
}

// --- Following.

void Partition::AppendAsFollower(AppendRequest* request) {
  DCHECK(request->origin == AppendOrigin::kReplication);
  if (!FollowsIn(request->leader_epoch)) {
    return RefuseAppend(request, ErrorCode::kFencedLeaderEpoch,
                        "this broker no longer follows that leader");
  }
  log_->Append(request);
}

void Partition::OnLeaderHighWatermark(int32_t epoch, Offset high_watermark) {
  MutexLock lock(mutex_);
  state_.OnLeaderHighWatermark(epoch, high_watermark);
  if (state_.high_watermark() != this->high_watermark() && PublishHighWatermark()) TellListeners();
}

absl::Status Partition::ChangeLogAsFollower(int32_t epoch,
                                            absl::FunctionRef<absl::Status(PartitionLog&)> change) {
  MutexLock role_lock(role_mutex_);
  if (!FollowsIn(epoch) || why_deleted_.load(std::memory_order_acquire) != ErrorCode::kNone) {
    return absl::AbortedError("this broker no longer follows that leader");
  }
  absl::Status changed = change(*log_);
  // A leader removes only committed records.
  Update([&](ReplicaState& state) {
    state.OnLeaderHighWatermark(epoch, Offset(log_->log_start_offset()));
  });
  return changed;
}

void Partition::CheckInvariants() const {
  log_->CheckInvariants();
  MutexLock lock(mutex_);
  state_.CheckInvariants();
  const TopicPartition& name = topic_partition();
  const bool leads = state_.role() == ReplicaRole::kLeader;
  CHECK_EQ(LeadsIn(state_.assignment().leader_epoch), leads) << name.ToString();
  CHECK_EQ(high_watermark(), state_.high_watermark()) << name.ToString();
  CHECK_EQ(is_under_min_isr_.load(std::memory_order_relaxed), state_.is_under_min_isr());
  CHECK_EQ(is_watermark_behind(), state_.is_watermark_behind()) << name.ToString();
  CHECK_EQ(has_followers(), !state_.followers().empty()) << name.ToString();
  for (const PartitionListener* listener : listeners_) listener->CheckInvariants();
  if (CheckUsable() != ErrorCode::kNone) return;
  CHECK_EQ(state_.durable_offset(), Offset(log_->committable_offset())) << name.ToString();
  if (leads) CHECK_EQ(log_->latest_leader_epoch(), leader_epoch()) << name.ToString();
}

}  // namespace gyre
