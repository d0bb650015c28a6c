#include "engine/storage/cleaning/low_priority.h"

#include "engine/concurrent/thread.h"
#include "engine/concurrent/thread_priority.h"

namespace gyre {

absl::Status RunAtLowPriority(CleanerCpu cpu, absl::FunctionRef<absl::Status()> work) {
  absl::Status result;
  absl::StatusOr<Thread> thread = Thread::Start([&] {
    LowerToBackground(cpu == CleanerCpu::kIdle);
    result = work();
  });
  if (!thread.ok()) return work();
  thread->Join();
  return result;
}

}  // namespace gyre
