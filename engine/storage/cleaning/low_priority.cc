#include "engine/storage/cleaning/low_priority.h"

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>

namespace gyre {
namespace {

// A tenth of a busy core.
constexpr int kNiceIncrement = 10;
// From ioprio_set(2). Some versions of <linux/ioprio.h> name a parameter `class`, and are no C++.
constexpr int kIoPriorityOfThread = 1;              // IOPRIO_WHO_PROCESS
constexpr int kLowestBestEffortIo = (2 << 13) | 7;  // IOPRIO_CLASS_BE, level 7

// Since Linux 6.12 a waking thread displaces at once a thread that has a longer time slice.
constexpr uint64_t kSliceNs = 20'000'000;

// The argument of sched_setattr(2), which the C library does not declare.
struct SchedulingAttributes {
  uint32_t size = sizeof(SchedulingAttributes);
  uint32_t policy = SCHED_BATCH;
  uint64_t flags = 0;
  int32_t nice = 0;
  uint32_t priority = 0;
  uint64_t runtime_ns = kSliceNs;
  uint64_t deadline_ns = 0;
  uint64_t period_ns = 0;
};

struct Job {
  CleanerCpu cpu;
  absl::FunctionRef<absl::Status()> work;
  absl::Status result;
};

void* RunJob(void* context) {
  Job& job = *static_cast<Job*>(context);
  // On Linux these calls change only the calling thread. A refusal costs only latency.
  SchedulingAttributes attributes = {.nice = getpriority(PRIO_PROCESS, 0) + kNiceIncrement};
  if (job.cpu == CleanerCpu::kIdle) {
    attributes.policy = SCHED_IDLE;
    attributes.runtime_ns = 0;  // Every other class displaces this one anyway.
  }
  syscall(SYS_sched_setattr, 0, &attributes, 0);
  syscall(SYS_ioprio_set, kIoPriorityOfThread, 0, kLowestBestEffortIo);
  job.result = job.work();
  return nullptr;
}

}  // namespace

absl::Status RunAtLowPriority(CleanerCpu cpu, absl::FunctionRef<absl::Status()> work) {
  Job job{cpu, work, absl::OkStatus()};
  pthread_t thread;
  if (pthread_create(&thread, nullptr, &RunJob, &job) != 0) return work();
  pthread_join(thread, nullptr);
  return job.result;
}

}  // namespace gyre
