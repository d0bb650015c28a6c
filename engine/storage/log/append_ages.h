// Tells roughly whether a log's records were appended so recently that the page cache still has
// them, which spares the readers and writers at the log's end a probe of that cache.
//
// Threads: OnAppend by the log's writer; the other calls by any. Times are wall times.
#ifndef GYRE_ENGINE_STORAGE_LOG_APPEND_AGES_H_
#define GYRE_ENGINE_STORAGE_LOG_APPEND_AGES_H_

#include <atomic>
#include <cstdint>

namespace gyre {

class AppendAges {
 public:
  // A record is young for at least one such period, and for at most four.
  static constexpr int64_t kPeriodMs = 5000;

  void OnAppend(int64_t base_offset, int64_t now_ms) {
    if (now_ms - period_began_ms_ > kPeriodMs || now_ms < period_began_ms_) {
      young_offset_.store(IsIdle(now_ms) ? base_offset : period_offset_, std::memory_order_relaxed);
      period_offset_ = base_offset;
      period_began_ms_ = now_ms;
    }
    last_append_ms_.store(now_ms, std::memory_order_relaxed);
  }

  int64_t last_append_ms() const { return last_append_ms_.load(std::memory_order_relaxed); }
  bool IsIdle(int64_t now_ms) const { return now_ms - last_append_ms() > kPeriodMs; }
  bool IsOld(int64_t offset, int64_t now_ms) const {
    return IsIdle(now_ms) || offset < young_offset_.load(std::memory_order_relaxed);
  }

 private:
  // Relaxed: hints.
  std::atomic<int64_t> last_append_ms_{0};
  std::atomic<int64_t> young_offset_{0};
  int64_t period_began_ms_ = 0;
  int64_t period_offset_ = 0;  // of the present period's first record
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_APPEND_AGES_H_
