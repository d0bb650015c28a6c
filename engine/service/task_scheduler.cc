#include "engine/service/task_scheduler.h"

#include <algorithm>
#include <utility>

#include "glog/logging.h"

namespace gyre {
namespace {

constexpr absl::Duration kShortestPeriod = absl::Milliseconds(1);  // the timer's tick
// A deadline this far ahead, and the next one, still fit into the clock's nanoseconds.
constexpr absl::Duration kLongestDelay = absl::Hours(100 * 365 * 24);

int64_t ClampedNs(absl::Duration duration, absl::Duration shortest) {
  return absl::ToInt64Nanoseconds(std::clamp(duration, shortest, kLongestDelay));
}

}  // namespace

struct TaskScheduler::Entry : TimerEntry {
  TaskScheduler* scheduler = nullptr;
  TaskId id = {};
  int64_t period_ns = 0;
  Task task;
  bool has_next_run = true;  // guarded by the scheduler's mutex
};

TaskScheduler::TaskScheduler(const Clock& clock)
    : clock_(clock), timer_(clock), thread_("timer", timer_, timer_.wakeup(), clock) {}

TaskScheduler::~TaskScheduler() { Stop(); }

TaskId TaskScheduler::After(absl::Duration delay, Task task) {
  return Add(ClampedNs(delay, absl::ZeroDuration()), /*period_ns=*/0, std::move(task));
}

TaskId TaskScheduler::Every(absl::Duration period, Task task) {
  const int64_t period_ns = ClampedNs(period, kShortestPeriod);
  return Add(period_ns, period_ns, std::move(task));
}

TaskId TaskScheduler::Add(int64_t delay_ns, int64_t period_ns, Task task) {
  auto entry = std::make_unique<Entry>();
  entry->scheduler = this;
  entry->period_ns = period_ns;
  entry->task = std::move(task);
  entry->on_expire = [](TimerEntry* expired) {
    Entry& self = *static_cast<Entry*>(expired);
    self.scheduler->OnExpire(self);
  };
  MutexLock lock(mutex_);
  if (state_ == State::kStopped) return TaskId();
  RequireThread();
  const TaskId id{++last_id_};
  entry->id = id;
  timer_.Add(entry.get(), clock_.NowNs() + delay_ns);
  entries_.emplace(id, std::move(entry));
  return id;
}

bool TaskScheduler::Cancel(TaskId id) {
  Entries::node_type removed;  // outlives the lock
  MutexLock lock(mutex_);
  const auto found = entries_.find(id);
  if (found == entries_.end() || !std::exchange(found->second->has_next_run, false)) return false;
  // OnExpire removes an entry that the timer's thread has already taken.
  if (timer_.Cancel(found->second.get())) removed = entries_.extract(found);
  return true;
}

Timer& TaskScheduler::timer() {
  MutexLock lock(mutex_);
  RequireThread();
  return timer_;
}

void TaskScheduler::RequireThread() {
  needs_thread_ = true;
  if (state_ != State::kStarted || thread_.running()) return;
  if (const absl::Status status = thread_.Start(); !status.ok()) {
    LOG_FIRST_N(ERROR, 1) << "timers wait, and each new timer tries again: " << status.message();
  }
}

absl::Status TaskScheduler::Start() {
  MutexLock lock(mutex_);
  state_ = State::kStarted;
  return needs_thread_ ? thread_.Start() : absl::OkStatus();
}

void TaskScheduler::Stop() {
  {
    MutexLock lock(mutex_);
    state_ = State::kStopped;
  }
  thread_.Stop();
  Entries removed;  // outlives the lock
  MutexLock lock(mutex_);
  removed.swap(entries_);
  for (const auto& [id, entry] : removed) timer_.Cancel(entry.get());
}

bool TaskScheduler::TryBeginRun(Entry& entry) {
  MutexLock lock(mutex_);
  if (state_ == State::kStopped || !entry.has_next_run) return false;
  entry.has_next_run = entry.period_ns != 0;
  return true;
}

void TaskScheduler::OnExpire(Entry& entry) {
  const bool runs = TryBeginRun(entry);
  if (runs) entry.task();
  Entries::node_type removed;  // outlives the lock
  MutexLock lock(mutex_);
  if (runs && entry.has_next_run) {
    // The runs keep their phase, and those that were missed are skipped.
    const int64_t missed_count = (clock_.NowNs() - entry.deadline_ns) / entry.period_ns;
    timer_.Add(&entry, entry.deadline_ns + (missed_count + 1) * entry.period_ns);
  } else {
    removed = entries_.extract(entry.id);
  }
}

}  // namespace gyre
