// The way in which the broker's own state changes: an owner adds batches of records to a
// partition, and hears in log order when each batch is committed. Only then may the owner show the
// change.
//
//   Add (under the owner's lock) -> AppendQueued -> committed -> `done` on a handler, or in
//   the inline lane
//
// A batch may rest on the batches before it. So when the log refuses a batch, every later entry
// fails too, until the owner has gone back to its committed state and calls TryResume. A
// batch that was written but is not known to be committed ends the journal: the owner must replay
// the log to learn the outcome.
//
// Too few replicas in sync fail nothing. As long as this broker leads, its log keeps what was
// written, so the entries wait for the replicas. The owner bounds what it adds meanwhile.
//
// Threads: any. Only AwaitAll waits. Callbacks run one at a time, with no lock held.
// Owns: the entries on their way, and a reference to the partition.  Borrows: the lane.
// Invariant: the log holds the batches in the order of Add, and none behind a refused batch.
#ifndef GYRE_ENGINE_BROKER_JOURNAL_JOURNAL_H_
#define GYRE_ENGINE_BROKER_JOURNAL_JOURNAL_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "engine/base/fifo.h"
#include "engine/broker/partitions/partition.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/inline_lane.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/ballast.h"
#include "engine/storage/log/append_request.h"
#include "engine/storage/log/offset.h"
#include "engine/storage/log/partition_log.h"

namespace gyre {

// Made by std::make_shared: work in the lane or in the log keeps the journal alive.
class Journal final : public std::enable_shared_from_this<Journal>, private PartitionListener {
 public:
  // Not `committed`: the entry failed, and its records may or may not be on the disk.
  using Done = absl::AnyInvocable<void(bool committed)>;

  // The space that a batch may take on a full disk (decision 0040).
  enum class Priority : uint8_t {
    kOrdinary,      // half of the reserve
    kHighWhenFull,  // as kHigh, but the disk is not measured while kOrdinary finds room
    kHigh,          // the reserve and half of the ballast
    kEssential,     // the reserve and the ballast
  };

  Journal(PartitionRef partition, ContinuationLane& lane);
  ~Journal() override;

  Partition& partition() const { return *partition_; }
  PartitionLog& log() const { return partition_->log(); }
  // The offset that the first record of the next batch will get. If another writer takes that
  // offset, the batch fails.
  Offset next_offset() const;
  // True when every callback has returned and is destroyed.
  bool idle() const;
  bool failed() const;

  // Queues one whole batch, which names its leader epoch. Touches no file and runs no callback, so
  // the owner may hold the lock that orders its changes. AppendQueued or AwaitAll must follow.
  void Add(std::string batch, Done done, Priority priority = Priority::kOrdinary);
  // As Add, without records: for an answer that only read what earlier batches changed.
  void AddWaiter(Done done) { Add({}, std::move(done)); }

  // Callbacks that become due from now on may run in `lane`, and must not block there. Null leaves
  // them to the handlers. The lane outlives the partition's appends.
  void set_inline_lane(InlineLane* lane) { inline_lane_.store(lane, std::memory_order_release); }

  // Writes the queued batches, unless another thread is doing so. They share one write of the
  // write-ahead log. The caller holds no lock. A caller that must not block leaves to a handler
  // what is large or might wait for the disk.
  void AppendQueued();
  // Runs the callbacks that are due on this thread instead of leaving them to a handler.
  void RunDue();
  // Appends, and runs callbacks on this thread until the journal is idle: for a start or a stop,
  // when no handler runs. The log must not use the write-ahead log, whose backlog needs a handler.
  void AwaitAll();

  // Ends a failure, if every entry was answered and the journal has not ended (a full disk may have
  // room again). True: the owner must now forget the changes of the entries that failed.
  bool TryResume();

  // Ends the process, in every build, if the entries are out of order.
  void CheckInvariants() const override;

 private:
  struct Entry {
    enum class State : uint8_t { kQueued, kAppending, kWritten, kFailed };
    // The bytes lie on the heap, so append_.records stays valid when the queue moves its entries.
    std::string batch;
    Done done;
    int32_t leader_epoch = 0;
    Offset end_offset;
    Priority priority = Priority::kOrdinary;
    State state = State::kQueued;
  };
  struct Turn : Continuation {
    std::shared_ptr<Journal> journal;  // set while the turn is in the lane
  };

  void OnPartitionChanged(const Partition& partition) override { MaybePostTurn(); }
  static void OnAppended(AppendRequest* append);
  static void RunTurn(Continuation* turn);
  static void DropTurn(Continuation* turn);
  // Releases the lock for each callback.
  void RunDueLocked() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // Fills append_ from the next queued batch; false when there is none to write now.
  bool TryBeginAppend() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool TryClaimSpaceWithoutBlocking(const Entry& entry) const;
  // False when append_ holds a refusal instead.
  bool TryClaimSpace();
  void MaybePostTurn();
  // The argument of the first entry's callback; none while that callback must wait.
  std::optional<bool> FirstOutcome() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool LacksReplicas() const;
  bool CanAppend() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool HasWork() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return CanAppend() || FirstOutcome().has_value();
  }

  const PartitionRef partition_;
  ContinuationLane& lane_;
  // The log gets one batch at a time: of two, it could refuse the first and write the second.
  AppendRequest append_;
  Priority append_priority_ = Priority::kOrdinary;
  Ballast::Permit append_permit_;
  Turn turn_;
  std::atomic<InlineLane*> inline_lane_{nullptr};

  // Never held over I/O or a callback, since log-io takes this lock.
  mutable Mutex mutex_;
  CondVar progress_;
  // In log order. An entry stays until its callback has returned and is destroyed.
  Fifo<Entry> entries_ ABSL_GUARDED_BY(mutex_){/*max_kept_count=*/8};
  size_t begun_count_ ABSL_GUARDED_BY(mutex_) = 0;  // the first entries, no longer kQueued
  Offset next_offset_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<Journal> held_by_log_ ABSL_GUARDED_BY(mutex_);  // set while the log has append_
  int awaiting_count_ ABSL_GUARDED_BY(mutex_) = 0;
  bool runs_callback_ ABSL_GUARDED_BY(mutex_) = false;
  bool refused_ ABSL_GUARDED_BY(mutex_) = false;
  // The partition turned the next batch away for lack of replicas.
  bool awaits_replicas_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_ended_ ABSL_GUARDED_BY(mutex_) = false;
  // The latest batch's epoch. A waiter fails once this broker no longer leads in that epoch.
  std::optional<int32_t> leader_epoch_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_JOURNAL_JOURNAL_H_
