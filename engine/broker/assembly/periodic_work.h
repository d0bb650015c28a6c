// Work that repeats. The interval begins when the last run has ended, so runs never overlap.
//
// Threads: one controlling thread; the work runs on the lane's threads, or on the timer's thread.
// Borrows: timer, lane and clock.
#ifndef GYRE_ENGINE_BROKER_ASSEMBLY_PERIODIC_WORK_H_
#define GYRE_ENGINE_BROKER_ASSEMBLY_PERIODIC_WORK_H_

#include <cstdint>
#include <functional>

#include "engine/base/clock.h"
#include "engine/concurrent/continuation.h"
#include "engine/timer/timer.h"

namespace gyre {

class PeriodicWork final : private Continuation, private TimerEntry {
 public:
  // The first run comes after one interval. With a null `lane` the timer's thread runs `work`,
  // which must then not block.
  PeriodicWork(Timer& timer, ContinuationLane* lane, const Clock& clock, int64_t interval_ms,
               std::function<void()> work);
  // Precondition: the threads of timer and lane have stopped, and the lane has dropped its queue.
  ~PeriodicWork();
  PeriodicWork(const PeriodicWork&) = delete;
  PeriodicWork& operator=(const PeriodicWork&) = delete;

 private:
  void Schedule();
  void Run();

  Timer& timer_;
  ContinuationLane* const lane_;
  const Clock& clock_;
  const int64_t interval_ms_;
  const std::function<void()> work_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_ASSEMBLY_PERIODIC_WORK_H_
