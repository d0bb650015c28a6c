// Gives thread bodies their threads. A program uses the kernel's threads; a simulation calls the
// bodies itself.
//
// Threads: one controlling thread.
#ifndef GYRE_ENGINE_CONCURRENT_THREAD_FACTORY_H_
#define GYRE_ENGINE_CONCURRENT_THREAD_FACTORY_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "engine/base/clock.h"
#include "engine/concurrent/event_count.h"
#include "engine/concurrent/thread_runner.h"

namespace gyre {

// The destructor stops the thread, and returns after the body's OnThreadStop.
class RunningThread {
 public:
  virtual ~RunningThread() = default;
};

class ThreadFactory {
 public:
  using Started = absl::StatusOr<std::unique_ptr<RunningThread>>;

  virtual ~ThreadFactory() = default;
  // The arguments and errors are those of ThreadRunner.
  virtual Started Start(std::string name, ThreadBody& body, EventCount& wakeup) = 0;
  virtual Started Start(std::string name, ThreadBody& body, ThreadWaiter& waiter) = 0;
};

// Runs each body in a ThreadRunner. The threads borrow the clock, but not the factory.
class KernelThreadFactory final : public ThreadFactory {
 public:
  explicit KernelThreadFactory(const Clock& clock) : clock_(clock) {}

  Started Start(std::string name, ThreadBody& body, EventCount& wakeup) override;
  Started Start(std::string name, ThreadBody& body, ThreadWaiter& waiter) override;

 private:
  const Clock& clock_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CONCURRENT_THREAD_FACTORY_H_
