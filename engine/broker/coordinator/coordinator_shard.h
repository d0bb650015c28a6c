// Runs the state machine of one partition of an internal topic. Operations, news from the journal
// and the timer all arrive in a mailbox. One thread at a time takes a turn at the mailbox, and no
// thread waits for another. A processor takes a turn only if all of the turn's work is brief
// (decision 0073); handlers take the other turns.
//
//   kWaiting -> kLoading -> kActive      a failed write leads back to kWaiting
//                  \-> kBroken           the log is unreadable; the load is tried again later
//
// A shard serves in one leader epoch, and stops when the partition has another. The load reads to
// the log's end, which may lie above the high watermark, so the first answers wait for that commit.
//
// Threads: any, unless a method says otherwise.
// Owns: the state machine.  Borrows: clock, timer and lane.
// Invariant: the `done` of every operation runs exactly once.
#ifndef GYRE_ENGINE_BROKER_COORDINATOR_COORDINATOR_SHARD_H_
#define GYRE_ENGINE_BROKER_COORDINATOR_COORDINATOR_SHARD_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "engine/base/clock.h"
#include "engine/base/fifo.h"
#include "engine/broker/coordinator/replayer.h"
#include "engine/broker/coordinator/shard_operation.h"
#include "engine/broker/coordinator/shard_transactions.h"
#include "engine/broker/coordinator/shard_writer.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/journal/journal_reader.h"
#include "engine/broker/partitions/partition.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/inline_lane.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/stall_guard.h"
#include "engine/record/transaction_marker.h"
#include "engine/timer/timer.h"

namespace gyre {

struct ShardOptions {
  const Clock* clock = nullptr;
  Timer* timer = nullptr;
  ContinuationLane* lane = nullptr;
  // An answer that has waited this long for its commit becomes COORDINATOR_NOT_AVAILABLE.
  int64_t write_timeout_ms = 0;
  // Called for each load, by several shards at a time.
  std::function<std::unique_ptr<StateMachine>(StateMachineHost& host, int32_t partition,
                                              int32_t partition_count)>
      make_state_machine;
  // False makes a loading shard give its memory back and try again later. May be empty.
  std::function<bool()> has_room_to_load;
  // This broker's id. Without an id, the broker counts as the leader of all its replicas.
  std::optional<int32_t> node_id;
  // True lets every record through on a full disk. The state machine then refuses by itself what
  // can wait; see StateMachineHost::is_disk_full. Markers always get through.
  bool writes_on_full_disk = false;
  // Shared by the shards, since a disk stalls them all.
  std::shared_ptr<StallGuard> stall_guard = std::make_shared<StallGuard>();
};

// Made by std::make_shared: the lane and the timer keep the shard alive until it has stopped.
class CoordinatorShard final : public std::enable_shared_from_this<CoordinatorShard>,
                               private Continuation,
                               private TimerEntry {
 public:
  enum class Phase : uint8_t { kWaiting, kLoading, kActive, kBroken, kStopped };

  CoordinatorShard(ShardOptions options, PartitionRef partition, int32_t partition_count);

  // Has a handler begin the load.
  void Start();
  // Has a handler stop the shard.
  void Resign();
  // Answers all that waits and drops the state. Precondition: no other thread takes a turn.
  void Stop();

  // If the shard is idle, the caller takes the turn, or else leaves the turn to a handler because
  // the caller must not block. The caller holds no lock.
  void Run(ShardOperation operation);
  // As Run, but always posts the turn.
  void Enqueue(ShardOperation operation);
  // As Run, for an operation that calls WriteInTransaction. Unless the producer's transaction is
  // open in this partition, the shard first has the transaction's coordinator verify it. In place
  // of the run, `done` may get an error of TransactionChannel::Verify; INVALID_PRODUCER_EPOCH for a
  // fenced producer; or INVALID_TXN_STATE when the transaction ended during the verification.
  void RunInTransaction(ShardTransaction transaction, ShardOperation operation);
  // Has a handler end the producer's transaction in this partition. `done` gets kNone once the
  // state machine has heard of the marker and the marker is committed; INVALID_PRODUCER_EPOCH or
  // TRANSACTION_COORDINATOR_FENCED for a fenced marker; or an error of ShardOperation.
  //
  // A marker waits for a load and then goes first. On a full disk other writes fail the shard again
  // and again, and a marker that was turned away might never find it active.
  void WriteMarker(const TransactionMarker& marker, StateMachineHost::Done done);

  Phase phase() const { return phase_.load(std::memory_order_relaxed); }
  // The trouble that the last load found, and the fix.
  absl::Status Health() const;
  // The partition's epoch when the shard was made.
  int32_t leader_epoch() const { return writer_.leader_epoch(); }

  // Ends the process if the shard or its state machine is inconsistent. Precondition: no turn runs.
  void CheckInvariants() const;

 private:
  struct PostedStep {
    int64_t load_count;  // of the state machine that the step belongs to
    StateMachineHost::Step step;
  };
  struct PostedMarker {
    TransactionMarker marker;
    StateMachineHost::Done done;
    int64_t deadline_ms;
  };
  // The mail whose order among the operations does not matter.
  struct OtherMail {
    std::vector<PostedMarker> markers;
    std::vector<PostedStep> steps;
    std::vector<std::pair<ShardTransaction, ShardOperation>> transactional_operations;

    bool empty() const {
      return markers.empty() && steps.empty() && transactional_operations.empty();
    }
  };
  struct News {
    int64_t committed_count = 0;
    int64_t failed_count = 0;
    bool must_stop = false;
    bool wants_turn = false;
  };
  struct Load {
    JournalReader reader;
    Replayer replayer;
  };

  // True: the shard was idle, and the caller must take or post the turn.
  bool TryClaimTurn() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Wake() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Null, or a closed lane: a handler takes the turn.
  void PostTurn(InlineLane* inline_lane = nullptr);
  // The lane of the processor that waits for the next turn. Null if a handler calls: that handler
  // is awake, and may have left long work. Precondition: the caller has claimed the turn.
  InlineLane* WaitingLane() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OnBatchEnded(bool committed);
  void OnTimer();
  void PostStep(PostedStep step);

  void TakeTurn();
  // False: the turn needs a handler, and all mail is still in the mailbox.
  bool TryTakeBriefTurn();
  bool HasOnlyBriefMail() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Moves at most `max_count` operations to taken_, and all other mail to taken_others_.
  News TakeMail(size_t max_count);
  void TakeOperations(size_t max_count) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void RunTaken();
  void WriteTakenMarkers();
  void RunTakenOthers();
  bool Serves() const { return phase() == Phase::kActive && !writer_.is_backed_up(); }
  // The answer to an operation that the shard does not run.
  ErrorCode Refusal() const;
  void EndTurn();
  int64_t NextDeadlineMs() const;
  void SetTimer(int64_t deadline_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  void BeginLoad();
  absl::Status LoadSlice();
  void ContinueLoad();
  void FinishLoad();
  void Unload(Phase next, int64_t reload_at_ms);
  void SetHealth(absl::Status health);
  std::string name() const { return partition_->topic_partition().ToString(); }

  const ShardOptions options_;
  const PartitionRef partition_;
  const int32_t partition_count_;

  // Only the thread that has the turn changes these.
  std::atomic<Phase> phase_{Phase::kWaiting};  // publishes nothing else
  ShardWriter writer_;
  ShardTransactions transactions_;
  std::unique_ptr<StateMachine> machine_;
  std::unique_ptr<Load> load_;
  int64_t load_at_ms_ = INT64_MIN;
  int64_t load_count_ = 0;
  std::vector<ShardOperation> taken_;
  OtherMail taken_others_;  // Between turns it holds only the markers that wait for a load.
  std::shared_ptr<CoordinatorShard> held_by_lane_;

  // Never held over an operation or I/O. Taken before the timer's lock.
  mutable Mutex mutex_;
  // This queue and the writer's keep less room than a turn may need, because shards are many.
  Fifo<ShardOperation> operations_ ABSL_GUARDED_BY(mutex_){/*max_kept_count=*/32};
  OtherMail others_ ABSL_GUARDED_BY(mutex_);
  News news_ ABSL_GUARDED_BY(mutex_);
  bool is_turn_claimed_ ABSL_GUARDED_BY(mutex_) = false;
  std::shared_ptr<CoordinatorShard> held_by_timer_ ABSL_GUARDED_BY(mutex_);
  int64_t timer_deadline_ms_ ABSL_GUARDED_BY(mutex_) = kNoDeadline;
  absl::Status health_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_COORDINATOR_COORDINATOR_SHARD_H_
