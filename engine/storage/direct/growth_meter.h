// Tells whether a file grows quickly enough for padding. The zeros of a slower file would reach the
// disk before batches have replaced them.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_STORAGE_DIRECT_GROWTH_METER_H_
#define GYRE_ENGINE_STORAGE_DIRECT_GROWTH_METER_H_

#include <algorithm>
#include <cstdint>

namespace gyre {

// The file is busy if its last sample of bytes kept both bounds, and the present one still does.
// The bounds follow the two clocks of the lazy syncs: the time, and the appends of all logs.
class GrowthMeter {
 public:
  static constexpr int64_t kMaxSampleMs = 2000;
  static constexpr int64_t kMaxBusyFiles = 128;

  struct Reading {
    int64_t file_bytes = 0;
    int64_t all_files_bytes = 0;
    int64_t time_ms = 0;
  };

  void Add(const Reading& now, int64_t sample_bytes) {
    const int64_t grown_bytes = now.file_bytes - start_.file_bytes;
    const bool is_slow = !has_start_ || now.time_ms - start_.time_ms > kMaxSampleMs ||
                         now.all_files_bytes - start_.all_files_bytes >
                             kMaxBusyFiles * std::max(sample_bytes, grown_bytes);
    if (!is_slow && grown_bytes < sample_bytes) return;
    is_busy_ = !is_slow;
    has_start_ = true;
    start_ = now;
  }
  void Reset() { has_start_ = is_busy_ = false; }
  bool is_busy() const { return is_busy_; }

 private:
  Reading start_;  // of the present sample
  bool has_start_ = false;
  bool is_busy_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECT_GROWTH_METER_H_
