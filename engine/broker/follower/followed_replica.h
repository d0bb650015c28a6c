// Applies a leader's answers to this broker's replica of one partition, in one leader epoch. Each
// call returns the step that the partition needs next, and LeaderFetcher schedules that step.
//
// Threads: the fetcher's, except that the log reports durability on any thread, and that ChangeLog
// may run on another thread while the fetcher waits. Calls may block on the disk.
// Owns: a reference to the partition.  Borrows: the context and the DiskWait.
// Invariant: with ReplicaAck::kDisk, a fetch offset beyond the durable offset lies below the
// leader's high watermark, where it acknowledges nothing.
#ifndef GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWED_REPLICA_H_
#define GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWED_REPLICA_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/broker/follower/fetcher_context.h"
#include "engine/broker/follower/follower_duty.h"
#include "engine/broker/follower/follower_rules.h"
#include "engine/broker/follower/follower_session.h"
#include "engine/broker/partitions/partition.h"
#include "engine/storage/log/log_listener.h"
#include "engine/storage/log/offset.h"
#include "proto/fetch.h"
#include "proto/wire/error_code.h"

namespace gyre {

// Counts the appends of one answer that are not yet durable, so that the fetcher wakes only once.
//
// Threads: any.
class DiskWait {
 public:
  explicit DiskWait(std::function<void()> on_all_durable) : wake_(std::move(on_all_durable)) {}

  void Begin() { count_.fetch_add(1, std::memory_order_relaxed); }
  void End() {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) == 1) wake_();
  }
  // End, on the fetcher's thread, which needs no wake-up.
  void Cancel() { count_.fetch_sub(1, std::memory_order_acq_rel); }
  bool is_over() const { return count_.load(std::memory_order_acquire) == 0; }

 private:
  const std::function<void()> wake_;
  std::atomic<int32_t> count_{0};
};

class FollowedReplica final : private LogListener {
 public:
  enum class Next : uint8_t {
    kFetch,       // from position(); if must_raise_start(), also the steps of kRaiseStart
    kSync,        // StartSync, and Prepare once the DiskWait is over
    kPause,       // Prepare at resume_at_ms()
    kTruncate,    // ChangeLog drops a diverged tail; OnLogChanged with the result
    kSkip,        // ChangeLog begins anew at the leader's start; OnLogChanged with the result
    kRaiseStart,  // ChangeLog raises the log start; OnLogChanged with the result
    kAskEnd,      // OnListedOffset with the leader's log end
    kAskStart,    // OnListedOffset with the leader's log start
  };

  FollowedReplica(std::shared_ptr<FollowerDuty> duty, FetcherContext& context, DiskWait& disk_wait)
      : duty_(std::move(duty)), context_(context), disk_wait_(disk_wait) {}
  ~FollowedReplica() override;

  PartitionLog& log() const { return partition_->log(); }
  const FollowerDuty& duty() const { return *duty_; }
  const FetchPosition& position() const { return position_; }
  Offset leader_high_watermark() const { return leader_high_watermark_; }
  int64_t resume_at_ms() const { return resume_at_ms_; }
  // The leader's log start lies in records that need a sync before this log may start there.
  bool must_raise_start() const { return must_raise_start_; }
  bool awaits_disk() const {
    return awaited_offset_.load(std::memory_order_relaxed) != kNotWaiting;
  }

  // Finds the replica and its position. The first call.
  Next Prepare(int64_t now_ms);
  // `has_first_records`: no earlier partition of the answer has records.
  Next OnFetched(const proto::FetchResponse::Partition& answer, bool has_first_records,
                 int64_t now_ms);
  // Starts the write that makes the appends of all partitions durable.
  void StartSync() const { partition_->log().StartWalWrite(); }
  // Does the part of `next` that waits for the disk.
  absl::Status ChangeLog(Next next);
  Next OnLogChanged(const absl::Status& changed, int64_t now_ms);
  Next OnListedOffset(Next asked, ErrorCode error, Offset offset, int64_t now_ms);
  // Whether the throttle would hold the replica back while the rate is exceeded.
  bool IsSubjectToThrottle() const;

  // Shows a problem of the whole link in the duty, unless the replica has a problem of its own. An
  // empty text ends the problem.
  void ShowLinkProblem(const std::string& problem);

  // Ends the process if the state does not fit `next`, the step that the last call has returned.
  void CheckInvariants(Next next) const;

 private:
  enum class Fault : uint8_t {
    kPassing,    // usual while metadata spreads
    kLasting,    // needs an operator
    kBadAnswer,  // lasting, and the leader's
  };
  static constexpr int64_t kNotWaiting = INT64_MAX;

  void OnCommittable(PartitionLog& log) override;
  void OnOffline(PartitionLog& log) override;
  // True for the one caller that ends the wait for the disk.
  bool TryEndWait();

  void SetPartition(PartitionRef partition);
  // The epoch to compare with the leader's, or kNoLeaderEpoch.
  int32_t ComparedEpochAt(Offset offset) const;
  Next OnError(ErrorCode error, int64_t now_ms);
  Next OnDivergence(const proto::FetchResponse::DivergingEpoch& diverging, int64_t now_ms);
  Next Append(const FetchedBatches& batches, int64_t now_ms);
  bool MustBeDurable(Offset fetch_offset) const;
  void TakeWatermark();
  Offset WantedLogStart() const;
  absl::Status FollowLogStart();
  // Drops a diverged tail, or all records if the logs differ below the log start.
  absl::Status Truncate();
  absl::Status SkipToLeadersStart();
  absl::Status RestartAt(Offset offset);

  Next PauseFor(int64_t pause_ms, int64_t now_ms);
  Next Fail(Fault fault, absl::string_view why, int64_t now_ms);
  Next FailLocally(const absl::Status& status, int64_t now_ms);
  void ClearProblem();

  const std::shared_ptr<FollowerDuty> duty_;
  FetcherContext& context_;
  DiskWait& disk_wait_;
  PartitionRef partition_;  // null until Prepare has found the replica
  FetchPosition position_;
  Offset leader_high_watermark_{-1};
  Offset leader_log_start_{-1};
  bool must_raise_start_ = false;
  // No record from this offset on may stay.
  Offset truncation_offset_{-1};
  int64_t resume_at_ms_ = 0;
  int64_t failing_since_ms_ = -1;
  int64_t unsynced_since_ms_ = -1;
  int64_t next_report_ms_ = 0;
  // The end of the append that the DiskWait counts. Stored before that append, whose locks order
  // the store before the log's report.
  std::atomic<int64_t> awaited_offset_{kNotWaiting};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FOLLOWER_FOLLOWED_REPLICA_H_
