#include "engine/storage/cleaning/low_priority.h"

#include <pthread.h>

#include "engine/concurrent/thread_priority.h"

namespace gyre {
namespace {

struct LowPriorityJob {
  CleanerCpu cpu;
  absl::FunctionRef<absl::Status()> work;
  absl::Status result;
};

void* RunJob(void* context) {
  LowPriorityJob& job = *static_cast<LowPriorityJob*>(context);
  LowerToBackground(job.cpu == CleanerCpu::kIdle);
  job.result = job.work();
  return nullptr;
}

}  // namespace

absl::Status RunAtLowPriority(CleanerCpu cpu, absl::FunctionRef<absl::Status()> work) {
  LowPriorityJob job{cpu, work, absl::OkStatus()};
  pthread_t thread;
  if (pthread_create(&thread, nullptr, &RunJob, &job) != 0) return work();
  pthread_join(thread, nullptr);
  return job.result;
}

}  // namespace gyre
