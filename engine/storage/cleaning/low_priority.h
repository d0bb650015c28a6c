// Runs work that must not take the CPU or the disk from clients. The work gets a thread of its own,
// because an unprivileged thread cannot raise its priority again before it takes a writer's lock.
//
// Threads: any.
#ifndef GYRE_ENGINE_STORAGE_CLEANING_LOW_PRIORITY_H_
#define GYRE_ENGINE_STORAGE_CLEANING_LOW_PRIORITY_H_

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/storage/cleaning/cleaner_config.h"

namespace gyre {

// Waits for `work`. When the system allows no more threads, the caller's thread does the work.
absl::Status RunAtLowPriority(CleanerCpu cpu, absl::FunctionRef<absl::Status()> work);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_CLEANING_LOW_PRIORITY_H_
