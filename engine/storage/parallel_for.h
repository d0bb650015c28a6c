// Spreads the blocking work of many logs over short-lived threads. A file system commits the syncs
// of several threads together, so more threads than cores still help.
#ifndef GYRE_ENGINE_STORAGE_PARALLEL_FOR_H_
#define GYRE_ENGINE_STORAGE_PARALLEL_FOR_H_

#include <cstddef>

#include "absl/functional/function_ref.h"

namespace gyre {

// Calls `work` with every index below `count` on at most `thread_count` threads, the calling thread
// among them, and returns when all calls have returned.
void ParallelFor(size_t count, int thread_count, absl::FunctionRef<void(size_t index)> work);

struct ThreadRange {
  int initial_count = 0;
  int max_count = 0;
};

// Beyond their initial counts, for all calls of the process together.
inline constexpr int kMaxAddedThreadCount = 48;

// Doubles the number of threads while they mostly wait (decision 0090).
void ParallelFor(size_t count, ThreadRange threads, absl::FunctionRef<void(size_t index)> work);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_PARALLEL_FOR_H_
