// Where delayed operations wait. Events name a key; every operation that
// watches it is asked to look again, on a handler or a processor. Kafka's purgatory in
// its rules, with two differences: a completed operation leaves all its lists
// at once (there is nothing to purge), and whoever reports an event only posts
// (an event may be reported under a partition or group lock, or from the
// thread that syncs files).
//
// Threads: CheckAndComplete and the gauges any; TryCompleteElseWatch a handler, or the
// processor that runs one inline.
// The threads of the timer and of the lane have stopped before it is destroyed, and it is
// destroyed before who has the lane (SocketServer says in which order all of it ends).
// Owns: the watch lists.  Borrows: clock, timer, lane.
// Lock order: a shard's lock is innermost; nothing is called under it.
#ifndef GYRE_ENGINE_PURGATORY_DELAYED_OPERATION_PURGATORY_H_
#define GYRE_ENGINE_PURGATORY_DELAYED_OPERATION_PURGATORY_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/types/span.h"
#include "engine/base/clock.h"
#include "engine/base/intrusive_list.h"
#include "engine/base/limits.h"
#include "engine/base/ref_ptr.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/mutex.h"
#include "engine/purgatory/delayed_operation.h"
#include "engine/timer/timer.h"

namespace gyre {

class DelayedOperationPurgatory {
 public:
  // `cpu_count` says how many threads can run at once, and only affects the speed.
  DelayedOperationPurgatory(const Clock& clock, Timer& timer, ContinuationLane& lane,
                            int64_t cpu_count = INT64_MAX);
  DelayedOperationPurgatory(const DelayedOperationPurgatory&) = delete;
  DelayedOperationPurgatory& operator=(const DelayedOperationPurgatory&) = delete;
  // Shuts down.
  ~DelayedOperationPurgatory();

  // Tries at once; if that fails, watches every key, tries once more (an event
  // may have come between the two), and starts the deadline. True when the operation was
  // completed by the time it returned. Once per operation: a second time is a bug, which
  // ends a debug build and else is logged and does nothing.
  bool TryCompleteElseWatch(RefPtr<DelayedOperation> operation, absl::Span<const WatchKey> keys);

  // Something happened to `key`: has every operation that watches it try again,
  // oldest first. Returns how many there are. What the caller wrote before is
  // visible to them.
  size_t CheckAndComplete(WatchKey key);
  // Has every operation that watches `key` complete, whatever its condition.
  size_t CompleteAll(WatchKey key);
  // The same two for all keys, oldest first.
  void CheckEveryOperation();
  void CompleteEveryOperation();

  // Drops every operation (OnDrop) and, from now on, those that would wait.
  void Shutdown();

  // Operations that wait.
  int64_t pending_count() const { return pending_count_.load(std::memory_order_relaxed); }
  // Their places in watch lists; an operation has one per key.
  int64_t watched_count() const;
  // Keys that are watched.
  int64_t key_count() const;
  // CHECK-fails unless the lists hold exactly the operations that wait. Checks nothing while no
  // operation waits. No other thread may use the purgatory meanwhile.
  void CheckInvariants() const;

 private:
  friend class DelayedOperation;
  using WatchLink = DelayedOperation::WatchLink;
  using WatchList = IntrusiveList<WatchLink, DelayedOperationPurgatory>;

  static constexpr uint32_t kNoKeyKind = UINT32_MAX;

  struct alignas(kCacheLineBytes) Shard {
    mutable Mutex mutex;
    bool closed ABSL_GUARDED_BY(mutex) = false;
    int64_t link_count ABSL_GUARDED_BY(mutex) = 0;
    // No empty lists.
    absl::flat_hash_map<WatchKey, std::unique_ptr<WatchList>> lists ABSL_GUARDED_BY(mutex);
    // Lists for keys to come, so that a key that comes and goes allocates none.
    std::vector<std::unique_ptr<WatchList>> spare ABSL_GUARDED_BY(mutex);

    // False when closed.
    bool Link(WatchLink* link) ABSL_LOCKS_EXCLUDED(mutex);
    void Unlink(WatchLink* link, size_t max_spare_count) ABSL_LOCKS_EXCLUDED(mutex);
  };

  Shard& ShardOf(const WatchKey& key) const;
  void CheckWaiting(DelayedOperation& operation) const;
  // False when the purgatory is closed.
  bool Watch(DelayedOperation* operation, absl::Span<const WatchKey> keys);
  void StartDeadline(DelayedOperation* operation);
  size_t RequestForKey(const WatchKey& key, uint32_t flag);
  // Oldest first. The tables' order depends on addresses, so a simulation could not repeat it.
  std::vector<RefPtr<DelayedOperation>> Waiting();
  // Takes a completed operation out of its lists and the timer. Idempotent.
  void Retire(DelayedOperation* operation);
  void Drop(DelayedOperation* operation);
  static void OnTimer(TimerEntry* entry);

  const Clock& clock_;
  Timer& timer_;
  ContinuationLane& lane_;
  const size_t shard_count_;  // a power of two
  const std::unique_ptr<Shard[]> shards_;
  std::atomic<int64_t> pending_count_{0};
  std::atomic<uint64_t> next_arrival_{0};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_PURGATORY_DELAYED_OPERATION_PURGATORY_H_
