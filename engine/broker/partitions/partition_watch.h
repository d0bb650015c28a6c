// Tells a reader of many partitions which of them have changed, so that the reader need not look at
// the others. A watch fires once and must then be armed again. A reader that has gone away
// therefore costs each partition one notice. A writer of many partitions waits with a MovingWatch.
//
// Lock order: a PartitionWatchList, then a PartitionWatcher, the purgatory or an InlineLane.
#ifndef GYRE_ENGINE_BROKER_PARTITIONS_PARTITION_WATCH_H_
#define GYRE_ENGINE_BROKER_PARTITIONS_PARTITION_WATCH_H_

#include <cstdint>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "engine/base/intrusive_list.h"
#include "engine/base/ref_ptr.h"
#include "engine/base/working_set.h"
#include "engine/concurrent/mutex.h"
#include "engine/network/request/receive_delay.h"
#include "engine/purgatory/delayed_operation.h"

namespace gyre {

class PartitionWatcher;
class PartitionWatchList;

// One reader's or writer's interest in one partition.
//
// Threads: those of the owner, one at a time.
// Borrows: the watcher.
class PartitionWatch : public IntrusiveListNode<PartitionWatchList>,
                       public IntrusiveListNode<PartitionWatcher> {
 public:
  // A partition fires its writers' watches before its readers', so that acknowledgements lead.
  enum class Role : uint8_t { kReader, kWriter };

  explicit PartitionWatch(PartitionWatcher& watcher, Role role = Role::kReader);
  ~PartitionWatch();

  // The next change of the list's partition fires the watch. Arm before reading the partition.
  void Arm(PartitionWatchList& list);
  bool was_ever_armed() const { return static_cast<bool>(list_); }
  // True from Arm until the owner takes the watch as fired.
  bool is_unchanged() const { return is_unchanged_; }

 private:
  friend class PartitionWatcher;
  friend class PartitionWatchList;

  void Disarm();

  PartitionWatcher& watcher_;
  RefPtr<PartitionWatchList> list_;
  const Role role_;
  bool is_unchanged_ = false;
};

// The fired watches of one owner.
//
// Threads: any.
class PartitionWatcher {
 public:
  // Returns the key for the owner's operation. From now on, a watch that fires while no fired watch
  // waits to be taken checks that key in `purgatory`.
  WatchKey ReportTo(DelayedOperationPurgatory& purgatory);
  // Returns whether any watch had fired. `visit` runs under the watcher's lock.
  bool TakeFired(absl::FunctionRef<void(PartitionWatch&)> visit);
  // Ends `delay` as soon as a fired watch waits to be taken.
  void EndWhenFired(RefPtr<ReceiveDelay> delay);

 private:
  friend class PartitionWatch;
  friend class PartitionWatchList;

  static constexpr uint32_t kWatchKind = 2;

  WatchKey watch_key() const { return {kWatchKind, reinterpret_cast<uintptr_t>(this)}; }
  void AddFired(PartitionWatch& watch);

  Mutex mutex_;
  DelayedOperationPurgatory* purgatory_ ABSL_GUARDED_BY(mutex_) = nullptr;
  IntrusiveList<PartitionWatch, PartitionWatcher> fired_ ABSL_GUARDED_BY(mutex_);
  RefPtr<ReceiveDelay> delay_ ABSL_GUARDED_BY(mutex_);
};

// The only watch of a writer, which needs all of its partitions and so can wait for one at a time.
//
// Threads: those of the writer's operation, one at a time.
class MovingWatch {
 public:
  WatchKey ReportTo(DelayedOperationPurgatory& purgatory) { return watcher_.ReportTo(purgatory); }
  // Returns `is_done()`. After false, the next change of the list's partition checks the key.
  bool TryElseWatch(PartitionWatchList& list, absl::FunctionRef<bool()> is_done);

 private:
  PartitionWatcher watcher_;
  PartitionWatch watch_{watcher_, PartitionWatch::Role::kWriter};
};

// The armed watches of one partition. Watches hold this list instead of the partition, so that an
// idle reader keeps no file of a deleted topic open.
//
// Threads: any.
class PartitionWatchList final : public RefCounted {
 public:
  // Call after the change is visible.
  void Fire();
  // Adds the list and, unless another thread holds the lock, the first reader's watch.
  void AddToWorkingSet(WorkingSet::Recorder& set);

 private:
  friend class PartitionWatch;

  ~PartitionWatchList() override = default;

  Mutex mutex_;
  IntrusiveList<PartitionWatch, PartitionWatchList> writers_ ABSL_GUARDED_BY(mutex_);
  IntrusiveList<PartitionWatch, PartitionWatchList> readers_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_PARTITIONS_PARTITION_WATCH_H_
