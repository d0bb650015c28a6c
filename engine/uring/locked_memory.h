// Whether the locked-memory limit has room for a program's rings. Some kernels, the first being
// Linux 6.14, count rings against the limit, over all processes of a user that lack CAP_IPC_LOCK.
// No call reports the count, so the answer comes from trying.
//
// Threads: any.
#ifndef GYRE_ENGINE_URING_LOCKED_MEMORY_H_
#define GYRE_ENGINE_URING_LOCKED_MEMORY_H_

#include <cstdint>

namespace gyre::uring {

// The locked memory that a start needs for so many rings of the default size, with their
// provided-buffer rings and the probe of features.
int64_t LockedBytesForRings(int64_t ring_count);

// False only when the limit refuses. A process without any io_uring gets true.
bool HasLockedMemoryForRings(int64_t ring_count);

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_LOCKED_MEMORY_H_
