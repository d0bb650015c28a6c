#include "engine/concurrent/thread_priority.h"

#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace gyre {
namespace {

constexpr int kBackgroundNiceIncrement = 10;
// Waking threads displace the thread at once. Under SCHED_IDLE they do so with any slice.
constexpr uint64_t kBackgroundSliceNs = 20'000'000;
// From ioprio_set(2). Some versions of <linux/ioprio.h> name a parameter `class`, and are no C++.
constexpr int kIoPriorityOfThread = 1;              // IOPRIO_WHO_PROCESS
constexpr int kLowestBestEffortIo = (2 << 13) | 7;  // IOPRIO_CLASS_BE, level 7

// The argument of sched_setattr(2), which the C library does not declare.
struct SchedulingAttributes {
  uint32_t size = sizeof(SchedulingAttributes);
  uint32_t policy = 0;
  uint64_t flags = 0;
  int32_t nice = 0;
  uint32_t priority = 0;
  uint64_t slice_ns = 0;
  uint64_t deadline_ns = 0;
  uint64_t period_ns = 0;
};

}  // namespace

bool TryLowerThreadPriority(uint32_t policy, int nice_increment, uint64_t slice_ns) {
  SchedulingAttributes attributes = {.policy = policy,
                                     .nice = getpriority(PRIO_PROCESS, 0) + nice_increment,
                                     .slice_ns = slice_ns};
  return syscall(SYS_sched_setattr, 0, &attributes, 0) == 0;
}

void LowerToBackground(bool is_idle) {
  TryLowerThreadPriority(is_idle ? SCHED_IDLE : SCHED_BATCH, kBackgroundNiceIncrement,
                         is_idle ? 0 : kBackgroundSliceNs);
  syscall(SYS_ioprio_set, kIoPriorityOfThread, 0, kLowestBestEffortIo);
}

}  // namespace gyre
