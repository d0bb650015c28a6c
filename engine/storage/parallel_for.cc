#include "engine/storage/parallel_for.h"

#include <pthread.h>

#include <atomic>
#include <utility>
#include <vector>

namespace gyre {
namespace {

struct Job {
  size_t count;
  absl::FunctionRef<void(size_t)> work;
  std::atomic<size_t> next{0};  // Relaxed: hands out indexes; the joins order the results.
};

void* Run(void* argument) {
  Job& job = *static_cast<Job*>(argument);
  while (true) {
    const size_t index = job.next.fetch_add(1, std::memory_order_relaxed);
    if (index >= job.count) return nullptr;
    job.work(index);
  }
}

}  // namespace

void ParallelFor(size_t count, int thread_count, absl::FunctionRef<void(size_t index)> work) {
  Job job{count, work};
  std::vector<pthread_t> threads;
  for (int i = 1; i < thread_count && std::cmp_less(i, count); ++i) {
    // Unlike std::thread, pthread_create reports a failure; the other threads then do more.
    pthread_t thread;
    if (pthread_create(&thread, nullptr, &Run, &job) != 0) break;
    threads.push_back(thread);
  }
  Run(&job);
  for (const pthread_t thread : threads) pthread_join(thread, nullptr);
}

}  // namespace gyre
