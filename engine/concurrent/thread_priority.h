// Lowers a thread's share of the CPU. An unprivileged thread cannot raise its priority again.
//
// Threads: any; only the calling thread changes.
#ifndef GYRE_ENGINE_CONCURRENT_THREAD_PRIORITY_H_
#define GYRE_ENGINE_CONCURRENT_THREAD_PRIORITY_H_

#include <cstdint>

namespace gyre {

// `policy` is SCHED_BATCH or SCHED_IDLE. Since Linux 6.12 a waking thread preempts a thread with a
// longer time slice; older kernels ignore `slice_ns`, and 0 keeps the default of at most 3 ms.
// Returns false, with errno set, if the kernel refuses.
bool TryLowerThreadPriority(uint32_t policy, int nice_increment, uint64_t slice_ns);

// Gives the thread a tenth of a busy core, or with `is_idle` only spare time, and the lowest
// best-effort priority for I/O. A refusal by the kernel costs only the latency of other threads.
void LowerToBackground(bool is_idle);

}  // namespace gyre

#endif  // GYRE_ENGINE_CONCURRENT_THREAD_PRIORITY_H_
