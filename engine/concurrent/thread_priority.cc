#include "engine/concurrent/thread_priority.h"

#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace gyre {
namespace {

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

}  // namespace gyre
