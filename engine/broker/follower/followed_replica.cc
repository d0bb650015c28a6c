#include "engine/broker/follower/followed_replica.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "engine/base/log_every.h"
#include "engine/storage/log/append_request.h"
#include "engine/storage/log/partition_log.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr int64_t kFaultReportIntervalMs = 60'000;
// No log gets this far, and sums of such offsets would overflow.
constexpr Offset kLargestFollowedOffset(INT64_MAX / 2);

}  // namespace

FollowedReplica::~FollowedReplica() {
  SetPartition(PartitionRef());
  if (TryEndWait()) disk_wait_.Cancel();
}

void FollowedReplica::SetPartition(PartitionRef partition) {
  if (partition_) partition_->log().RemoveListener(this);
  partition_ = std::move(partition);
  if (partition_) partition_->log().AddListener(this);
}

// --- The wait for the disk.

void FollowedReplica::OnCommittable(PartitionLog& log) {
  // The fetcher may have given up this wait, and begun the next.
  int64_t awaited = awaited_offset_.load(std::memory_order_relaxed);
  if (log.committable_offset() >= awaited &&
      awaited_offset_.compare_exchange_strong(awaited, kNotWaiting, std::memory_order_acq_rel)) {
    disk_wait_.End();
  }
}

void FollowedReplica::OnOffline(PartitionLog& /*log*/) {
  if (TryEndWait()) disk_wait_.End();
}

bool FollowedReplica::TryEndWait() {
  return awaited_offset_.exchange(kNotWaiting, std::memory_order_acq_rel) != kNotWaiting;
}

bool FollowedReplica::MustBeDurable(Offset fetch_offset) const {
  // A fetch below the leader's high watermark commits nothing and joins no ISR. A replica that
  // catches up therefore fetches while its disk works.
  return context_.replication().ack == ReplicaAck::kDisk && fetch_offset >= leader_high_watermark_;
}

// --- Fetching.

FollowedReplica::Next FollowedReplica::Prepare(int64_t now_ms) {
  if (TryEndWait()) disk_wait_.Cancel();
  if (!partition_ || partition_->CheckUsable() != ErrorCode::kNone) {
    // A deletion removes the replica a moment before it ends this duty, which is no lasting fault.
    PartitionRef found = context_.find_replica(duty_->key().topic_id, duty_->key().partition);
    if (found) SetPartition(std::move(found));
  }
  if (!partition_) {
    return Fail(Fault::kLasting, "this broker could not make the replica; its log says why",
                now_ms);
  }
  PartitionLog& log = partition_->log();
  if (log.is_offline()) return FailLocally(log.offline_reason(), now_ms);
  if (partition_->CheckUsable() != ErrorCode::kNone ||
      !partition_->FollowsIn(duty_->leader_epoch())) {
    return Fail(Fault::kPassing, "the replica's role is changing", now_ms);
  }
  must_raise_start_ = WantedLogStart() > Offset(log.synced_offset());
  if (!must_raise_start_) {
    if (const absl::Status raised = FollowLogStart(); !raised.ok())
      return FailLocally(raised, now_ms);
  }

  const int64_t max_pause_ms = context_.replication().fetch_backoff_ms;
  const int64_t end_offset = log.log_end_offset();
  if (MustBeDurable(Offset(end_offset)) && log.committable_offset() < end_offset) {
    // A former leader may have records whose sync nobody has asked for.
    log.SyncGathered();
    if (unsynced_since_ms_ < 0) unsynced_since_ms_ = now_ms;
    const int64_t waited_ms = now_ms - unsynced_since_ms_;
    if (waited_ms < kQuietFetchFaultMs)
      return PauseFor(FetchPauseMs(waited_ms, max_pause_ms), now_ms);
    return Fail(Fault::kLasting, "the disk does not finish a write; check the device", now_ms);
  }
  unsynced_since_ms_ = -1;
  if (IsSubjectToThrottle() && context_.throttle.AllowanceBytes() <= 0) {
    // An operator may lift the throttle meanwhile.
    return PauseFor(std::min(context_.throttle.WaitMs(), max_pause_ms), now_ms);
  }
  position_ = {.leader_epoch = duty_->leader_epoch(),
               .last_fetched_epoch = ComparedEpochAt(Offset(end_offset - 1)),
               .fetch_offset = Offset(end_offset),
               .log_start_offset = Offset(log.log_start_offset())};
  // DeleteRecords may not wait for a replica outside the ISR, so such a replica must have its new
  // start before the fetch with which it joins.
  return must_raise_start_ && !duty_->is_in_sync() ? Next::kRaiseStart : Next::kFetch;
}

bool FollowedReplica::IsSubjectToThrottle() const {
  return !duty_->is_in_sync() && duty_->lag() != 0 && context_.throttle.IsThrottled(duty_->name());
}

FollowedReplica::Next FollowedReplica::OnFetched(const proto::FetchResponse::Partition& answer,
                                                 bool has_first_records, int64_t now_ms) {
  if (answer.error_code == ErrorCode::kOffsetOutOfRange) return Next::kAskEnd;
  if (answer.error_code != ErrorCode::kNone) return OnError(answer.error_code, now_ms);
  if (answer.diverging_epoch.epoch != kNoLeaderEpoch) {
    return OnDivergence(answer.diverging_epoch, now_ms);
  }
  // Only the latest value counts: one that was too high would end all waits for the disk.
  leader_high_watermark_ = Offset(answer.high_watermark);
  leader_log_start_ = Offset(answer.log_start_offset);
  const absl::string_view records = answer.records.bytes();
  const FetchedBatches batches = TakeBatches(records, duty_->leader_epoch());
  if (batches.end_offset > kLargestFollowedOffset) {
    return Fail(Fault::kBadAnswer, absl::StrCat("a batch ends at ", batches.end_offset.value()),
                now_ms);
  }
  if (!batches.bytes.empty()) return Append(batches, now_ms);
  if (!records.empty() && batches.rest == BatchShape::kOk) {
    return Fail(Fault::kPassing, "the leader sent a batch of a later leader epoch", now_ms);
  }
  // Only the first batch of an answer is whole whatever its size (KIP-74).
  if (!records.empty() && (batches.rest != BatchShape::kIncomplete || has_first_records)) {
    return Fail(Fault::kBadAnswer, absl::StrCat("a damaged batch: ", BatchShapeName(batches.rest)),
                now_ms);
  }
  TakeWatermark();
  return Prepare(now_ms);
}

FollowedReplica::Next FollowedReplica::Append(const FetchedBatches& batches, int64_t now_ms) {
  const bool is_empty = position_.log_start_offset == position_.fetch_offset;
  if (is_empty && batches.base_offset < position_.fetch_offset &&
      batches.end_offset > position_.fetch_offset) {
    // DeleteRecords has left the leader's log start within this batch.
    const absl::Status restarted = RestartAt(batches.base_offset);
    if (!restarted.ok()) return FailLocally(restarted, now_ms);
  }
  const bool is_awaited = MustBeDurable(batches.end_offset);
  if (is_awaited) {
    disk_wait_.Begin();
    awaited_offset_.store(batches.end_offset.value(), std::memory_order_release);
  }
  AppendRequest request;
  request.origin = AppendOrigin::kReplication;
  request.records = batches.bytes;
  request.leader_epoch = duty_->leader_epoch();
  request.may_sync_later = !is_awaited;
  request.is_one_of_many = true;
  request.on_done = [](AppendRequest*) {};  // A replicated append ends within the call.
  partition_->AppendAsFollower(&request);
  if (request.error != ErrorCode::kNone) {
    if (TryEndWait()) disk_wait_.Cancel();
    if (request.error == ErrorCode::kKafkaStorageError) {
      return FailLocally(absl::UnavailableError(request.message), now_ms);
    }
    const bool is_leaders_fault = request.error == ErrorCode::kCorruptMessage ||
                                  request.error == ErrorCode::kOffsetOutOfRange;
    return Fail(is_leaders_fault ? Fault::kBadAnswer : Fault::kPassing, request.message, now_ms);
  }
  if (context_.throttle.IsThrottled(duty_->name())) {
    context_.throttle.Record(std::ssize(batches.bytes));
  }
  TakeWatermark();
  if (uint64_t ignored = 0;
      duty_->lag() > 0 && context_.progress_log.TryTake(context_.clock.NowNs(), &ignored)) {
    LOG(INFO) << duty_->name().ToString() << ": catching up with broker " << duty_->leader_id()
              << ", " << duty_->lag() << " offsets behind";
  }
  return Next::kSync;
}

void FollowedReplica::TakeWatermark() {
  ClearProblem();
  if (leader_high_watermark_ < Offset(0)) return;
  partition_->OnLeaderHighWatermark(duty_->leader_epoch(), leader_high_watermark_);
  duty_->set_lag(
      std::max<int64_t>(leader_high_watermark_.value() - partition_->log().log_end_offset(), 0));
}

Offset FollowedReplica::WantedLogStart() const {
  return std::min(
      {leader_log_start_, leader_high_watermark_, Offset(partition_->log().log_end_offset())});
}

absl::Status FollowedReplica::FollowLogStart() {
  const Offset offset = WantedLogStart();
  if (offset <= Offset(partition_->log().log_start_offset())) return absl::OkStatus();
  return partition_->ChangeLogAsFollower(
      duty_->leader_epoch(), [&](PartitionLog& log) { return log.RaiseStartTo(offset.value()); });
}

absl::Status FollowedReplica::ChangeLog(Next next) {
  if (next == Next::kTruncate) return Truncate();
  if (next == Next::kSkip) return SkipToLeadersStart();
  DCHECK(must_raise_start_);
  return FollowLogStart();
}

FollowedReplica::Next FollowedReplica::OnLogChanged(const absl::Status& changed, int64_t now_ms) {
  return changed.ok() ? Prepare(now_ms) : FailLocally(changed, now_ms);
}

// --- Divergence.

// A stale tail goes unnoticed if the leader has deleted its offsets, so the epoch of a deleted
// record may differ after clean elections too. An electable replica must not drop its log for that,
// and an unclean election leaves no follower electable.
int32_t FollowedReplica::ComparedEpochAt(Offset offset) const {
  const PartitionLog& log = partition_->log();
  const bool is_deleted = offset < Offset(log.log_start_offset());
  return is_deleted && duty_->began_electable() ? kNoLeaderEpoch
                                                : log.LeaderEpochAt(offset.value());
}

FollowedReplica::Next FollowedReplica::OnDivergence(
    const proto::FetchResponse::DivergingEpoch& diverging, int64_t now_ms) {
  truncation_offset_ =
      Offset(TruncationOffset({diverging.epoch, diverging.end_offset},
                              partition_->log().EndOffsetForEpoch(diverging.epoch)));
  // No epoch is said to end below the log start, but the logs may differ there too.
  if (const Offset last_deleted(position_.log_start_offset.value() - 1);
      ComparedEpochAt(last_deleted) > diverging.epoch) {
    truncation_offset_ = std::min(truncation_offset_, last_deleted);
  }
  if (diverging.epoch >= 0 && diverging.epoch <= position_.last_fetched_epoch &&
      diverging.end_offset >= 0 && truncation_offset_ < position_.fetch_offset) {
    return truncation_offset_ < position_.log_start_offset ? Next::kAskStart : Next::kTruncate;
  }
  return Fail(
      Fault::kBadAnswer,
      absl::StrCat("epoch ", diverging.epoch, " is said to diverge at offset ",
                   diverging.end_offset, ", which contradicts a fetch of offset ",
                   position_.fetch_offset.value(), " after epoch ", position_.last_fetched_epoch),
      now_ms);
}

absl::Status FollowedReplica::Truncate() {
  const int64_t old_end = partition_->log().log_end_offset();
  const Offset committed_offset = partition_->high_watermark();
  absl::Status truncated =
      truncation_offset_ < Offset(partition_->log().log_start_offset())
          ? RestartAt(truncation_offset_)
          : partition_->ChangeLogAsFollower(
                duty_->leader_epoch(),
                [&](PartitionLog& log) { return log.TruncateTo(truncation_offset_.value()); });
  if (!truncated.ok()) return truncated;
  context_.truncation_count.fetch_add(1, std::memory_order_relaxed);
  const std::string done =
      absl::StrCat(duty_->name().ToString(), ": truncated from offset ", old_end, " to ",
                   partition_->log().log_end_offset(), ", where the log of leader ",
                   duty_->leader_id(), " differs");
  if (truncation_offset_ >= committed_offset) {
    LOG(INFO) << done;
  } else {
    context_.committed_truncation_count.fetch_add(1, std::memory_order_relaxed);
    LOG(WARNING) << done << "; records up to offset " << committed_offset << " were committed and "
                 << "are lost. Check unclean.leader.election.enable and min.insync.replicas";
  }
  return absl::OkStatus();
}

FollowedReplica::Next FollowedReplica::OnListedOffset(Next asked, ErrorCode error, Offset offset,
                                                      int64_t now_ms) {
  if (error != ErrorCode::kNone) return OnError(error, now_ms);
  if (offset < Offset(0) || offset > kLargestFollowedOffset) {
    return Fail(Fault::kBadAnswer, absl::StrCat("ListOffsets gave the offset ", offset.value()),
                now_ms);
  }
  if (asked == Next::kAskEnd) {
    truncation_offset_ = offset;
    const bool is_in_log = position_.log_start_offset <= offset && offset < position_.fetch_offset;
    return is_in_log ? Next::kTruncate : Next::kAskStart;
  }
  // After an unclean election the logs may differ below this log's start. This log cannot tell from
  // where on, and so copies all that the leader has.
  if (truncation_offset_ < position_.log_start_offset) {
    truncation_offset_ = std::min(truncation_offset_, offset);
    return Next::kTruncate;
  }
  if (offset <= position_.fetch_offset) {
    return Fail(Fault::kPassing, "the leader refuses an offset that its log has", now_ms);
  }
  leader_log_start_ = offset;
  return Next::kSkip;
}

absl::Status FollowedReplica::SkipToLeadersStart() {
  if (absl::Status restarted = RestartAt(leader_log_start_); !restarted.ok()) return restarted;
  context_.restart_count.fetch_add(1, std::memory_order_relaxed);
  LOG(INFO) << duty_->name().ToString() << ": the log ended at offset " << position_.fetch_offset
            << " and begins anew at " << leader_log_start_ << ", where the log of leader "
            << duty_->leader_id() << " starts";
  return absl::OkStatus();
}

absl::Status FollowedReplica::RestartAt(Offset offset) {
  return partition_->ChangeLogAsFollower(duty_->leader_epoch(), [&](PartitionLog& log) {
    return log.ClearAndStartAt(offset.value());
  });
}

// --- Faults.

FollowedReplica::Next FollowedReplica::OnError(ErrorCode error, int64_t now_ms) {
  const auto fail = [&](Fault fault, absl::string_view remedy) {
    return Fail(fault, absl::StrCat("the leader answers ", ErrorCodeName(error), "; ", remedy),
                now_ms);
  };
  switch (error) {
    case ErrorCode::kFencedLeaderEpoch:
      return fail(Fault::kPassing, "check that this broker receives metadata from the controllers");
    case ErrorCode::kUnknownLeaderEpoch:
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kUnknownTopicId:
    case ErrorCode::kInconsistentTopicId:
    case ErrorCode::kReplicaNotAvailable:
      return fail(Fault::kPassing,
                  "check that both brokers receive metadata from the controllers, and that no two "
                  "brokers advertise one address");
    case ErrorCode::kNetworkException:
      return Fail(Fault::kPassing, "the leader does not answer ListOffsets; see its log", now_ms);
    case ErrorCode::kKafkaStorageError:
      return fail(Fault::kPassing, "check the leader's disks");
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kClusterAuthorizationFailed:
      return fail(Fault::kLasting, "give this broker's principal ClusterAction on the cluster");
    case ErrorCode::kOffsetMovedToTieredStorage:
      return fail(Fault::kLasting, "Gyre has no tiered storage, so move this replica to Kafka");
    default:
      return fail(Fault::kLasting, "see the leader's log");
  }
}

FollowedReplica::Next FollowedReplica::FailLocally(const absl::Status& status, int64_t now_ms) {
  return Fail(absl::IsAborted(status) ? Fault::kPassing : Fault::kLasting, status.message(),
              now_ms);
}

FollowedReplica::Next FollowedReplica::Fail(Fault fault, absl::string_view why, int64_t now_ms) {
  if (failing_since_ms_ < 0) failing_since_ms_ = now_ms;
  const int64_t failing_for_ms = now_ms - failing_since_ms_;
  std::string problem(why);
  if (fault == Fault::kBadAnswer) {
    context_.bad_answer_count.fetch_add(1, std::memory_order_relaxed);
    problem = absl::StrCat("the leader's answer at offset ", position_.fetch_offset.value(),
                           " is refused (", why,
                           "); check the leader's files and the network, or elect another "
                           "leader");
  }
  const bool is_lasting = fault != Fault::kPassing;
  if (uint64_t held_back = 0; (is_lasting || failing_for_ms >= kQuietFetchFaultMs) &&
                              now_ms >= next_report_ms_ &&
                              context_.problem_log.TryTake(context_.clock.NowNs(), &held_back)) {
    next_report_ms_ = now_ms + kFaultReportIntervalMs;
    LOG(WARNING) << duty_->name().ToString() << " cannot follow broker " << duty_->leader_id()
                 << ": " << problem << HeldBackSuffix(held_back);
  }
  duty_->SetProblem(std::move(problem), is_lasting);
  // Each try of a lasting fault may fetch many bytes in vain.
  const int64_t max_pause_ms = context_.replication().fetch_backoff_ms;
  return PauseFor(is_lasting ? max_pause_ms : FetchPauseMs(failing_for_ms, max_pause_ms), now_ms);
}

FollowedReplica::Next FollowedReplica::PauseFor(int64_t pause_ms, int64_t now_ms) {
  resume_at_ms_ = now_ms + std::max<int64_t>(pause_ms, 1);
  return Next::kPause;
}

void FollowedReplica::ClearProblem() {
  if (std::exchange(failing_since_ms_, -1) >= 0) duty_->SetProblem("", false);
}

void FollowedReplica::ShowLinkProblem(const std::string& problem) {
  if (failing_since_ms_ < 0) duty_->SetProblem(problem, false);
}

void FollowedReplica::CheckInvariants(Next next) const {
  CHECK(!awaits_disk() || next == Next::kSync);
  if (next == Next::kPause) return;
  CHECK(partition_);
  CHECK_EQ(position_.leader_epoch, duty_->leader_epoch());
  CHECK_LE(position_.log_start_offset, position_.fetch_offset);
  if (next == Next::kTruncate) CHECK_LT(truncation_offset_, position_.fetch_offset);
  if (next == Next::kSkip) CHECK_GT(leader_log_start_, position_.fetch_offset);
  // After a change of role the log has another writer, and the leader refuses the old epoch.
  if (next != Next::kFetch || !partition_->FollowsIn(duty_->leader_epoch())) return;
  const PartitionLog& log = partition_->log();
  CHECK_EQ(position_.fetch_offset, Offset(log.log_end_offset()));
  CHECK(!MustBeDurable(position_.fetch_offset) || log.committable_offset() == log.log_end_offset())
      << "a fetch would acknowledge records that are not durable";
}

}  // namespace gyre
