// The deadline of appends whose sync nobody waits for. All logs share one timer entry, which runs
// only while a log has such appends.
//
// Threads: any. The timer's thread must have stopped before the gatherer is destroyed.
// Borrows: the timer and the clock. Keeps no log alive.
#ifndef GYRE_ENGINE_STORAGE_LOG_SYNC_GATHERER_H_
#define GYRE_ENGINE_STORAGE_LOG_SYNC_GATHERER_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/base/clock.h"
#include "engine/concurrent/mutex.h"
#include "engine/storage/log/flusher.h"
#include "engine/timer/timer.h"
#include "engine/timer/timing_wheel.h"

namespace gyre {

class SyncGatherer : private TimerEntry {
 public:
  SyncGatherer(Timer& timer, const Clock& clock, int64_t bound_ms);
  ~SyncGatherer();

  // Calls the log's SyncGathered within the bound.
  void Add(std::weak_ptr<Flushable> log) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void SyncAll() ABSL_LOCKS_EXCLUDED(mutex_);

  Timer& timer_;
  const Clock& clock_;
  const int64_t bound_ns_;
  Mutex mutex_;  // before the timer's mutex
  std::vector<std::weak_ptr<Flushable>> logs_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_SYNC_GATHERER_H_
