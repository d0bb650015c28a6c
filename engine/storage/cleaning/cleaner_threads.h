// The threads `log-retention` and `log-cleaner`. They are two, so that a long or throttled
// compaction never delays retention.
//
// Threads: one controlling thread.
// Owns: the threads.  Borrows: the cleaner and the clock.
#ifndef GYRE_ENGINE_STORAGE_CLEANING_CLEANER_THREADS_H_
#define GYRE_ENGINE_STORAGE_CLEANING_CLEANER_THREADS_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "engine/base/clock.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread_factory.h"
#include "engine/storage/cleaning/io_throttle.h"
#include "engine/storage/cleaning/log_cleaner.h"

namespace gyre {

class CleanerThreads {
 public:
  CleanerThreads(LogCleaner& cleaner, const Clock& clock);
  // Interrupts a compaction at its next read or write, and joins the threads.
  ~CleanerThreads();
  CleanerThreads(const CleanerThreads&) = delete;
  CleanerThreads& operator=(const CleanerThreads&) = delete;

  // Once. Without a factory, the threads are the kernel's.
  absl::Status Start();
  absl::Status Start(ThreadFactory& threads);

 private:
  class Loop;

  // Each returns the time of its next turn, by Clock::NowMs.
  int64_t RunRetention();
  int64_t RunCompaction();
  // ABORTED once the threads are stopping.
  absl::Status SleepUntil(int64_t deadline_ns);

  LogCleaner& cleaner_;
  const Clock& clock_;
  IoThrottle throttle_;
  int64_t next_retention_ms_;
  Mutex mutex_;
  CondVar stopping_;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<std::unique_ptr<Loop>> loops_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_CLEANING_CLEANER_THREADS_H_
