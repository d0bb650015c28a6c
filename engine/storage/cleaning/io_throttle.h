// Spreads reads and writes so that they keep a rate.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_STORAGE_CLEANING_IO_THROTTLE_H_
#define GYRE_ENGINE_STORAGE_CLEANING_IO_THROTTLE_H_

#include <algorithm>
#include <cstdint>

namespace gyre {

class IoThrottle {
 public:
  // 0: no limit.
  explicit IoThrottle(int64_t bytes_per_second) : bytes_per_second_(bytes_per_second) {}

  // Returns the time at which the caller may move `size_bytes`, which is below 2^33.
  int64_t Charge(int64_t size_bytes, int64_t now_ns) {
    if (bytes_per_second_ == 0) return now_ns;
    paid_at_ns_ =
        std::max(paid_at_ns_, now_ns - kBurstNs) + size_bytes * 1'000'000'000 / bytes_per_second_;
    return paid_at_ns_;
  }

 private:
  // A sleep that took too long is made up for, but idle time earns no more credit than this.
  static constexpr int64_t kBurstNs = 50'000'000;

  const int64_t bytes_per_second_;
  int64_t paid_at_ns_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_CLEANING_IO_THROTTLE_H_
