#include "engine/storage/cleaning/low_priority.h"

#include <pthread.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>

#include "engine/concurrent/thread_priority.h"

namespace gyre {
namespace {

// A tenth of a busy core.
constexpr int kNiceIncrement = 10;
// From ioprio_set(2). Some versions of <linux/ioprio.h> name a parameter `class`, and are no C++.
constexpr int kIoPriorityOfThread = 1;              // IOPRIO_WHO_PROCESS
constexpr int kLowestBestEffortIo = (2 << 13) | 7;  // IOPRIO_CLASS_BE, level 7

// Waking threads displace the cleaner at once. Under SCHED_IDLE they do so with any slice.
constexpr uint64_t kSliceNs = 20'000'000;

struct LowPriorityJob {
  CleanerCpu cpu;
  absl::FunctionRef<absl::Status()> work;
  absl::Status result;
};

void* RunJob(void* context) {
  LowPriorityJob& job = *static_cast<LowPriorityJob*>(context);
  // On Linux these calls change only the calling thread. A refusal costs only latency.
  const bool is_idle = job.cpu == CleanerCpu::kIdle;
  TryLowerThreadPriority(is_idle ? SCHED_IDLE : SCHED_BATCH, kNiceIncrement,
                         is_idle ? 0 : kSliceNs);
  syscall(SYS_ioprio_set, kIoPriorityOfThread, 0, kLowestBestEffortIo);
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
