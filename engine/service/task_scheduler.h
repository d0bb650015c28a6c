// Runs functions after a delay or once a period, for Service::After and Service::Every. The thread
// starts only when Start has been called and the timer has a user.
//
// Threads: Start and Stop on one; the rest on any. Tasks run one at a time on the `timer` thread.
// No lock is held while a task runs or is destroyed, so a task may schedule and cancel.
// Owns: the tasks, the timer and its thread.  Borrows: the clock.
// Invariant: every entry is pending in the timer, or the timer's thread has taken it.
#ifndef GYRE_ENGINE_SERVICE_TASK_SCHEDULER_H_
#define GYRE_ENGINE_SERVICE_TASK_SCHEDULER_H_

#include <cstdint>
#include <memory>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/base/clock.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/timer/timer.h"

namespace gyre {

// Names a scheduled task. An id is never used again, and TaskId() names no task.
enum class TaskId : uint64_t {};

class TaskScheduler {
 public:
  using Task = absl::AnyInvocable<void()>;

  explicit TaskScheduler(const Clock& clock);
  ~TaskScheduler();

  // Service documents these four.
  TaskId After(absl::Duration delay, Task task);
  TaskId Every(absl::Duration period, Task task);
  bool Cancel(TaskId id);
  Timer& timer();

  // Lets tasks run. Fails when a thread is needed and the system allows no more.
  absl::Status Start();
  // Waits for the running task and destroys the others. A later task is destroyed at once.
  void Stop();

 private:
  enum class State { kWaiting, kStarted, kStopped };
  struct Entry;
  using Entries = absl::flat_hash_map<TaskId, std::unique_ptr<Entry>>;

  // With a `period_ns` of 0 the task runs once.
  TaskId Add(int64_t delay_ns, int64_t period_ns, Task task) ABSL_LOCKS_EXCLUDED(mutex_);
  void RequireThread() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OnExpire(Entry& entry) ABSL_LOCKS_EXCLUDED(mutex_);
  // False when the entry was cancelled after the timer had taken it, or the scheduler has stopped.
  bool TryBeginRun(Entry& entry) ABSL_LOCKS_EXCLUDED(mutex_);

  const Clock& clock_;
  Timer timer_;
  ThreadRunner thread_;  // started under mutex_, and never after kStopped
  Mutex mutex_;
  State state_ ABSL_GUARDED_BY(mutex_) = State::kWaiting;
  bool needs_thread_ ABSL_GUARDED_BY(mutex_) = false;
  uint64_t last_id_ ABSL_GUARDED_BY(mutex_) = 0;
  Entries entries_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_SERVICE_TASK_SCHEDULER_H_
