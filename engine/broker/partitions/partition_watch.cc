#include "engine/broker/partitions/partition_watch.h"

#include <utility>

#include "engine/purgatory/delayed_operation_purgatory.h"

namespace gyre {

PartitionWatch::PartitionWatch(PartitionWatcher& watcher, Role role)
    : watcher_(watcher), role_(role) {}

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
  if (IntrusiveListNode<PartitionWatchList>::linked()) return;
  (role_ == Role::kWriter ? list.writers_ : list.readers_).PushBack(this);
}

void PartitionWatch::Disarm() {
  if (!list_) return;
  MutexLock lock(list_->mutex_);
  IntrusiveListNode<PartitionWatchList>::Unlink();
}

WatchKey PartitionWatcher::ReportTo(DelayedOperationPurgatory& purgatory) {
  MutexLock lock(mutex_);
  purgatory_ = &purgatory;
  return watch_key();
}

void PartitionWatcher::AddFired(PartitionWatch& watch) {
  DelayedOperationPurgatory* to_check = nullptr;
  RefPtr<ReceiveDelay> delay;
  {
    MutexLock lock(mutex_);
    if (fired_.empty()) to_check = purgatory_;
    if (!watch.IntrusiveListNode<PartitionWatcher>::linked()) fired_.PushBack(&watch);
    delay = std::move(delay_);
  }
  if (delay) delay->End();
  if (to_check != nullptr) to_check->CheckAndComplete(watch_key());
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

bool MovingWatch::TryElseWatch(PartitionWatchList& list, absl::FunctionRef<bool()> is_done) {
  if (is_done()) return true;
  // A watch that is still listed as fired would not check the key again.
  watcher_.TakeFired([](PartitionWatch& /*watch*/) {});
  watch_.Arm(list);
  return is_done();  // A change before Arm has fired no watch.
}

void PartitionWatchList::Fire() {
  // The lock keeps each watch and its watcher alive.
  MutexLock lock(mutex_);
  for (auto* const armed : {&writers_, &readers_}) {
    while (PartitionWatch* watch = armed->PopFront()) watch->watcher_.AddFired(*watch);
  }
}

void PartitionWatchList::AddToWorkingSet(WorkingSet::Recorder& set) {
  set.Add(this);
  if (!mutex_.TryLock()) return;
  set.Add(readers_.front());
  mutex_.Unlock();
}

}  // namespace gyre
