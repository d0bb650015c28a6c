// Takes a kind of work away from the processors for a while after that work has stalled one of
// them. A write into the page cache can stall, and ext4 offers no way to ask beforehand.
//
// Threads: any.
#ifndef GYRE_ENGINE_CONCURRENT_STALL_GUARD_H_
#define GYRE_ENGINE_CONCURRENT_STALL_GUARD_H_

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "engine/concurrent/atomic_max.h"

namespace gyre {

class StallGuard {
 public:
  static constexpr int64_t kStallNs = 2'000'000;
  // The pause is a multiple of the stall, which bounds the share of a processor's time in stalls.
  static constexpr int64_t kPausePerStall = 50;
  // A thread that loses its core for a time slice seems to stall too, and handlers would fare no
  // better. The pauses therefore add up, and only their excess over this credit applies.
  static constexpr int64_t kPauseCreditNs = kPausePerStall * 10'000'000;

  bool IsPaused(int64_t now_ns) const {
    return now_ns + kPauseCreditNs < charged_until_ns_.load(std::memory_order_relaxed);
  }

  void OnWorkDone(int64_t start_ns, int64_t end_ns) {
    const int64_t taken_ns = end_ns - start_ns;
    if (taken_ns < kStallNs) return;
    // Long stalls of several threads end together, and their pauses do not add up.
    const int64_t from_ns = std::clamp(charged_until_ns_.load(std::memory_order_relaxed), end_ns,
                                       end_ns + kPauseCreditNs);
    StoreMax(charged_until_ns_, from_ns + kPausePerStall * taken_ns, std::memory_order_relaxed);
  }

 private:
  std::atomic<int64_t> charged_until_ns_{0};  // publishes nothing else
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CONCURRENT_STALL_GUARD_H_
