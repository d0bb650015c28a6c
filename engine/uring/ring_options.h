// The sizes of one ring, on either back end.
#ifndef GYRE_ENGINE_URING_RING_OPTIONS_H_
#define GYRE_ENGINE_URING_RING_OPTIONS_H_

#include <cstdint>

namespace gyre::uring {

inline constexpr int32_t kMaxBusyPollUs = 10'000;

struct RingOptions {
  // Powers of two. The completion queue takes at least four times the
  // submission queue; give it one entry for each operation that may complete
  // at once (about two per connection).
  uint32_t submission_entries = 512;
  uint32_t completion_entries = 4096;
  // Kernel worker threads for what cannot be done without blocking (cold
  // reads, splices, syncs). The kernel's own bound is the process limit.
  uint32_t bounded_workers = 4;
  uint32_t unbounded_workers = 4;
  // A wait polls the network card's queues for this long before it sleeps (NAPI, Linux 6.9), which
  // spends CPU to save the latency of an interrupt. Loopback has no such queue. 0: no polling.
  int32_t busy_poll_us = 0;  // [0, kMaxBusyPollUs]
};

// The bytes that one ring counts against the limit of locked memory, from Linux 6.14 on: the
// entries of its queues (64 and 16 bytes) and what the kernel puts beside them.
constexpr int64_t LockedRingBytes(const RingOptions& options) {
  return int64_t{options.submission_entries} * (64 + 4) + int64_t{options.completion_entries} * 16 +
         4096;
}

}  // namespace gyre::uring

#endif  // GYRE_ENGINE_URING_RING_OPTIONS_H_
