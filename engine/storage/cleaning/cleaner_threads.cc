#include "engine/storage/cleaning/cleaner_threads.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "engine/base/status_macros.h"
#include "engine/concurrent/event_count.h"
#include "engine/concurrent/thread_runner.h"

namespace gyre {

// Runs a turn that may block, then sleeps until the time that the turn returned.
class CleanerThreads::Loop final : public ThreadBody {
 public:
  Loop(const char* name, int64_t first_ms, std::function<int64_t()> turn)
      : name_(name), turn_(std::move(turn)), next_ms_(first_ms) {}

  absl::Status Start(ThreadFactory& threads) {
    GYRE_ASSIGN_OR_RETURN(thread_, threads.Start(name_, *this, wakeup_));
    return absl::OkStatus();
  }
  void Stop() { thread_.reset(); }

  bool RunOnce(int64_t now_ns) override {
    if (now_ns < NextDeadlineNs()) return false;
    next_ms_ = turn_();
    return true;
  }
  int64_t NextDeadlineNs() const override { return next_ms_ * 1'000'000; }

 private:
  const char* const name_;
  const std::function<int64_t()> turn_;
  int64_t next_ms_;
  EventCount wakeup_;
  std::unique_ptr<RunningThread> thread_;
};

CleanerThreads::CleanerThreads(LogCleaner& cleaner, const Clock& clock)
    : cleaner_(cleaner),
      clock_(clock),
      throttle_(cleaner.config().io_max_bytes_per_second),
      next_retention_ms_(clock.NowMs() + std::min(cleaner.config().retention_check_interval_ms,
                                                  cleaner.config().initial_delay_ms)) {}

CleanerThreads::~CleanerThreads() {
  {
    MutexLock lock(mutex_);
    is_stopping_ = true;
  }
  stopping_.NotifyAll();
  for (const auto& loop : loops_) loop->Stop();
}

absl::Status CleanerThreads::Start() {
  KernelThreadFactory threads(clock_);
  return Start(threads);
}

absl::Status CleanerThreads::Start(ThreadFactory& threads) {
  const int64_t now_ms = clock_.NowMs();
  loops_.push_back(
      std::make_unique<Loop>("log-retention", now_ms, [this] { return RunRetention(); }));
  if (cleaner_.config().compacts) {
    loops_.push_back(std::make_unique<Loop>("log-cleaner", now_ms + cleaner_.config().backoff_ms,
                                            [this] { return RunCompaction(); }));
  }
  for (const auto& loop : loops_) GYRE_RETURN_IF_ERROR(loop->Start(threads));
  return absl::OkStatus();
}

int64_t CleanerThreads::RunRetention() {
  if (clock_.NowMs() >= next_retention_ms_) {
    cleaner_.ApplyRetention([this](int64_t) { return SleepUntil(0); });
    next_retention_ms_ = clock_.NowMs() + cleaner_.config().retention_check_interval_ms;
  }
  DeletedFiles& files = cleaner_.deleted_files();
  // On a busy CPU, compaction may add files faster than this loop removes them.
  while (SleepUntil(0).ok() && files.TryRemoveOne(cleaner_.config().cpu) &&
         clock_.NowMs() < next_retention_ms_) {
  }
  // Compaction adds files without waking this thread.
  return std::min(
      {next_retention_ms_, files.next_due_ms(), clock_.NowMs() + cleaner_.config().backoff_ms});
}

int64_t CleanerThreads::RunCompaction() {
  const bool has_compacted = cleaner_.CompactDueLogs([this](int64_t size_bytes) {
    return SleepUntil(throttle_.Charge(size_bytes, clock_.NowNs()));
  });
  return clock_.NowMs() + (has_compacted ? 0 : cleaner_.config().backoff_ms);
}

absl::Status CleanerThreads::SleepUntil(int64_t deadline_ns) {
  MutexLock lock(mutex_);
  while (!is_stopping_) {
    const int64_t left_ns = deadline_ns - clock_.NowNs();
    if (left_ns <= 0) return absl::OkStatus();
    stopping_.WaitFor(mutex_, left_ns);
  }
  return absl::AbortedError("the broker is stopping");
}

}  // namespace gyre
