// The observers of one log: in a broker, the log's partition and its follower.
#ifndef GYRE_ENGINE_STORAGE_LOG_LOG_LISTENER_H_
#define GYRE_ENGINE_STORAGE_LOG_LOG_LISTENER_H_

#include <algorithm>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/base/working_set.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class PartitionLog;

// A listener must not block, and must not append to the log: the call comes from log-io, from a
// processor, or from a writer that may hold the log's writer lock.
class LogListener {
 public:
  virtual ~LogListener() = default;
  // committable_offset() has moved.
  virtual void OnCommittable(PartitionLog& log) = 0;
  // The log went offline: committable_offset() rises no more.
  virtual void OnOffline(PartitionLog& log) = 0;
  // A leader's append has raised log_end_offset(), and its sync is about to be requested. Only a
  // log with a high watermark makes this call, because only followers read uncommitted records.
  virtual void OnAppended(PartitionLog& /*log*/) {}
  // log_start_offset() has risen.
  virtual void OnStartMoved(PartitionLog& /*log*/) {}
  // Adds the memory that the listener touches for each append.
  virtual void AddToWorkingSet(WorkingSet::Recorder& /*set*/) const {}
};

// Threads: any. The lock is held over the calls, so no call reaches a listener after Remove.
// Borrows: the listeners.
class LogListeners {
 public:
  // Adding a listener again changes nothing.
  void Add(LogListener* listener) {
    MutexLock lock(mutex_);
    if (std::ranges::count(listeners_, listener) == 0) listeners_.push_back(listener);
  }
  void Remove(LogListener* listener) {
    MutexLock lock(mutex_);
    std::erase(listeners_, listener);
  }
  bool empty() const {
    MutexLock lock(mutex_);
    return listeners_.empty();
  }
  void Tell(void (LogListener::*event)(PartitionLog&), PartitionLog& log) {
    MutexLock lock(mutex_);
    for (LogListener* listener : listeners_) (listener->*event)(log);
  }
  // Adds nothing while the listeners are being told, because a hint is not worth a wait.
  void AddToWorkingSet(WorkingSet::Recorder& set) const {
    if (!mutex_.TryLock()) return;
    set.Add(listeners_.data());
    for (const LogListener* listener : listeners_) listener->AddToWorkingSet(set);
    mutex_.Unlock();
  }

 private:
  mutable Mutex mutex_;
  std::vector<LogListener*> listeners_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_LOG_LISTENER_H_
