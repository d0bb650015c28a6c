#include "engine/storage/parallel_for.h"

#include <pthread.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <ctime>
#include <utility>
#include <vector>

namespace gyre {
namespace {

constexpr int kMaxThreadGrowth = 4;
constexpr int kMaxGrownThreadCount = 64;
// Each thread holds descriptors beside the cached ones, and several requests may have threads.
constexpr size_t kOpenFilesPerThread = 32;
// Within a shorter time, the calling thread may not get its share of a busy CPU.
constexpr int64_t kMinSampleNs = 20'000'000;

class Job {
 public:
  Job(size_t count, absl::FunctionRef<void(size_t)> work) : count_(count), work_(work) {}
  ~Job() {
    for (const pthread_t thread : threads_) pthread_join(thread, nullptr);
  }

  // False when no index is left.
  bool TryRunNext() {
    const size_t index = next_.fetch_add(1, std::memory_order_relaxed);
    if (index < count_) work_(index);
    return index < count_;
  }

  // `thread_count` includes the calling thread, which is the job's owner.
  void GrowTo(int thread_count) {
    for (size_t index = next_.load(std::memory_order_relaxed) + 1;
         index < count_ && std::cmp_less(threads_.size() + 1, thread_count); ++index) {
      // Unlike std::thread, pthread_create reports a failure; the other threads then do more.
      pthread_t thread;
      if (pthread_create(&thread, nullptr, &Run, this) != 0) return;
      threads_.push_back(thread);
    }
  }

  static void* Run(void* job) {
    while (static_cast<Job*>(job)->TryRunNext()) {
    }
    return nullptr;
  }

 private:
  const size_t count_;
  const absl::FunctionRef<void(size_t)> work_;
  std::atomic<size_t> next_{0};  // Relaxed: hands out indexes; the joins order the results.
  std::vector<pthread_t> threads_;
};

int64_t ReadClockNs(clockid_t clock) {
  timespec time = {};
  clock_gettime(clock, &time);
  return int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
}

// All threads do the same kind of work, so this thread's use of the CPU stands for each of them.
void RunUntilMostlyWaiting(Job& job, int thread_count) {
  const int64_t began_ns = ReadClockNs(CLOCK_MONOTONIC);
  const int64_t cpu_before_ns = ReadClockNs(CLOCK_THREAD_CPUTIME_ID);
  while (job.TryRunNext()) {
    const int64_t elapsed_ns = ReadClockNs(CLOCK_MONOTONIC) - began_ns;
    const int64_t cpu_ns = ReadClockNs(CLOCK_THREAD_CPUTIME_ID) - cpu_before_ns;
    if (elapsed_ns >= kMinSampleNs && cpu_ns * thread_count < elapsed_ns / 2) return;
  }
}

}  // namespace

ThreadRange ThreadRange::ForSyncs(int thread_count, size_t max_open_files) {
  if (thread_count <= 1) return {thread_count, thread_count};
  const auto allowed_count = static_cast<int>(
      std::min<size_t>(max_open_files / kOpenFilesPerThread, kMaxGrownThreadCount));
  return {thread_count, std::clamp(allowed_count, thread_count, thread_count * kMaxThreadGrowth)};
}

void ParallelFor(size_t count, int thread_count, absl::FunctionRef<void(size_t index)> work) {
  ParallelFor(count, ThreadRange{thread_count, thread_count}, work);
}

void ParallelFor(size_t count, ThreadRange threads, absl::FunctionRef<void(size_t index)> work) {
  Job job(count, work);
  for (int thread_count = std::max(threads.initial_count, 1); thread_count < threads.max_count;
       thread_count *= 2) {
    job.GrowTo(thread_count);
    RunUntilMostlyWaiting(job, thread_count);
  }
  job.GrowTo(threads.max_count);
  Job::Run(&job);
}

}  // namespace gyre
