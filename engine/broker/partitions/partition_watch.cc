#include "engine/broker/partitions/partition_watch.h"

#include <utility>

#include "engine/purgatory/delayed_operation_purgatory.h"

namespace gyre {

PartitionWatch::PartitionWatch(PartitionWatcher& watcher) : watcher_(watcher) {}

PartitionWatch::~PartitionWatch() {
  Disarm();
  MutexLock lock(watcher_.mutex_);
  IntrusiveListNode<PartitionWatcher>::Unlink();
}

void PartitionWatch::Arm(PartitionWatchList& list) {
  if (list_.get() != &list) {
    Disarm();
    list_ = RefPtr<PartitionWatchList>(&list);
  }
  is_unchanged_ = true;
  MutexLock lock(list.mutex_);
  if (!IntrusiveListNode<PartitionWatchList>::linked()) list.armed_.PushBack(this);
}

void PartitionWatch::Disarm() {
  if (!list_) return;
  MutexLock lock(list_->mutex_);
  IntrusiveListNode<PartitionWatchList>::Unlink();
}

bool PartitionWatcher::AddFired(PartitionWatch& watch) {
  bool is_first = false;
  RefPtr<ReceiveDelay> delay;
  {
    MutexLock lock(mutex_);
    is_first = fired_.empty();
    if (!watch.IntrusiveListNode<PartitionWatcher>::linked()) fired_.PushBack(&watch);
    delay = std::move(delay_);
  }
  if (delay) delay->End();
  return is_first;
}

void PartitionWatcher::EndWhenFired(RefPtr<ReceiveDelay> delay) {
  {
    MutexLock lock(mutex_);
    if (fired_.empty()) std::swap(delay_, delay);
  }
  if (delay) delay->End();
}

bool PartitionWatcher::TakeFired(absl::FunctionRef<void(PartitionWatch&)> visit) {
  MutexLock lock(mutex_);
  const bool has_fired = !fired_.empty();
  while (PartitionWatch* watch = fired_.PopFront()) {
    watch->is_unchanged_ = false;
    visit(*watch);
  }
  return has_fired;
}

void PartitionWatchList::Fire(DelayedOperationPurgatory& purgatory) {
  // The lock keeps each watch and its watcher alive.
  MutexLock lock(mutex_);
  while (PartitionWatch* watch = armed_.PopFront()) {
    PartitionWatcher& watcher = watch->watcher_;
    if (watcher.AddFired(*watch)) purgatory.CheckAndComplete(watcher.watch_key());
  }
}

void PartitionWatchList::AddToWorkingSet(WorkingSet::Recorder& set) {
  set.Add(this);
  if (!mutex_.TryLock()) return;
  set.Add(armed_.front());
  mutex_.Unlock();
}

}  // namespace gyre
