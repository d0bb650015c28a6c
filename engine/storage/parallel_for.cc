#include "engine/storage/parallel_for.h"

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/concurrent/thread.h"

namespace gyre {
namespace {

// Within a shorter time, the calling thread may not get its share of a busy CPU.
constexpr absl::Duration kMinSample = absl::Milliseconds(20);

class Job {
 public:
  Job(size_t count, absl::FunctionRef<void(size_t)> work) : count_(count), work_(work) {}

  // False when no index is left.
  bool TryRunNext() {
    const size_t index = next_.fetch_add(1, std::memory_order_relaxed);
    if (index < count_) work_(index);
    return index < count_;
  }

  // How many of `thread_count` further threads would find an index. The job's owner takes one.
  int ClampToIndexesLeft(int thread_count) const {
    const size_t left = count_ - std::min(count_, next_.load(std::memory_order_relaxed) + 1);
    return static_cast<int>(std::min(left, static_cast<size_t>(thread_count)));
  }

  void AddThreads(int count) {
    for (int i = 0; i < count; ++i) {
      absl::StatusOr<Thread> thread = Thread::Start([this] { RunAll(); });
      if (!thread.ok()) return;  // The other threads then do more.
      threads_.push_back(*std::move(thread));
    }
  }

  void RunAll() {
    while (TryRunNext()) {
    }
  }

 private:
  const size_t count_;
  const absl::FunctionRef<void(size_t)> work_;
  std::atomic<size_t> next_{0};  // Relaxed: hands out indexes; the joins order the results.
  std::vector<Thread> threads_;  // last, so that they end before the other members
};

// One job's part of the threads that all jobs may add. Descriptors and tasks are the process's too.
class AddedThreads {
 public:
  AddedThreads() = default;
  AddedThreads(const AddedThreads&) = delete;
  AddedThreads& operator=(const AddedThreads&) = delete;
  ~AddedThreads() { left_count_.fetch_add(taken_count_, std::memory_order_relaxed); }

  int TakeUpTo(int wanted_count) {
    int left = left_count_.load(std::memory_order_relaxed);
    int count = 0;
    do {
      count = std::min(left, wanted_count);
    } while (!left_count_.compare_exchange_weak(left, left - count, std::memory_order_relaxed));
    taken_count_ += count;
    return count;
  }

 private:
  static inline std::atomic<int> left_count_{kMaxAddedThreadCount};  // Relaxed: guards no data.
  int taken_count_ = 0;
};

struct ThreadUsage {
  std::chrono::steady_clock::time_point time;
  absl::Duration cpu;
  int64_t sleep_count = 0;
};

ThreadUsage UsageOfThisThread() {
  rusage usage = {};
  getrusage(RUSAGE_THREAD, &usage);
  return {std::chrono::steady_clock::now(),
          absl::DurationFromTimeval(usage.ru_utime) + absl::DurationFromTimeval(usage.ru_stime),
          usage.ru_nvcsw};
}

// All threads do the same kind of work, so this thread's usage stands for each of them.
// False when no index is left.
bool TryRunUntilMostlyWaiting(Job& job, int thread_count) {
  const ThreadUsage first = UsageOfThisThread();
  for (int64_t call_count = 1; job.TryRunNext(); ++call_count) {
    const ThreadUsage now = UsageOfThisThread();
    const absl::Duration elapsed = absl::FromChrono(now.time - first.time);
    // A thread that only waits for a busy CPU uses little of it too, but does not sleep.
    if (elapsed >= kMinSample && (now.cpu - first.cpu) * thread_count < elapsed / 2 &&
        now.sleep_count - first.sleep_count >= call_count) {
      return true;
    }
  }
  return false;
}

}  // namespace

void ParallelFor(size_t count, int thread_count, absl::FunctionRef<void(size_t index)> work) {
  ParallelFor(count, ThreadRange{thread_count, thread_count}, work);
}

void ParallelFor(size_t count, ThreadRange threads, absl::FunctionRef<void(size_t index)> work) {
  AddedThreads added;  // outlives the job's threads
  Job job(count, work);
  int thread_count = std::max(threads.initial_count, 1);
  job.AddThreads(job.ClampToIndexesLeft(thread_count - 1));
  while (thread_count < threads.max_count && TryRunUntilMostlyWaiting(job, thread_count)) {
    const int wanted_count = std::min(thread_count, threads.max_count - thread_count);
    const int added_count = added.TakeUpTo(job.ClampToIndexesLeft(wanted_count));
    job.AddThreads(added_count);
    thread_count += added_count;
  }
  job.RunAll();
}

}  // namespace gyre
