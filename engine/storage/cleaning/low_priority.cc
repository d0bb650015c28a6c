#include "engine/storage/cleaning/low_priority.h"

#include <linux/ioprio.h>
#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace gyre {
namespace {

// A tenth of a busy core. The idle classes would let a busy broker's disk run full.
constexpr int kNiceIncrement = 10;
constexpr int kLowestIoLevel = 7;

struct Job {
  absl::FunctionRef<absl::Status()> work;
  absl::Status result;
};

void* RunJob(void* context) {
  // On Linux these calls change only the calling thread. A refusal costs only latency.
  const sched_param parameters{};
  sched_setscheduler(0, SCHED_BATCH, &parameters);
  setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + kNiceIncrement);
  syscall(SYS_ioprio_set, IOPRIO_WHO_PROCESS, 0,
          IOPRIO_PRIO_VALUE(IOPRIO_CLASS_BE, kLowestIoLevel));
  Job& job = *static_cast<Job*>(context);
  job.result = job.work();
  return nullptr;
}

}  // namespace

absl::Status RunAtLowPriority(absl::FunctionRef<absl::Status()> work) {
  Job job{work, absl::OkStatus()};
  pthread_t thread;
  if (pthread_create(&thread, nullptr, &RunJob, &job) != 0) return work();
  pthread_join(thread, nullptr);
  return job.result;
}

}  // namespace gyre
