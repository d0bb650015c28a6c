// Times a pipelined run, and ends a run that keeps the processor's other connections waiting. A
// reading of the clock costs as much as a small request, so the clock is read after the first
// request, and then as seldom as the pace of the requests allows.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_RUN_CLOCK_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_RUN_CLOCK_H_

#include <algorithm>
#include <cstdint>

#include "engine/base/clock.h"

namespace gyre {

class RunClock {
 public:
  static constexpr int64_t kMaxRunNs = 50'000;
  static constexpr int64_t kMaxUntimedRequests = 32;

  explicit RunClock(const Clock& clock)
      : clock_(clock), begin_ns_(clock.NowNs()), last_ns_(begin_ns_) {}

  // A request has returned from its handler.
  void OnRequest() {
    if (++count_ < next_reading_) return;
    Read();
    const int64_t fitting = (kMaxRunNs - used_ns()) * count_ / std::max<int64_t>(1, used_ns());
    next_reading_ = count_ + std::clamp<int64_t>(fitting, 1, kMaxUntimedRequests);
  }
  // The time after the last request.
  int64_t Read() {
    if (read_count_ != count_) last_ns_ = clock_.NowNs();
    read_count_ = count_;
    return last_ns_;
  }
  int64_t last_ns() const { return last_ns_; }
  // As of the last reading.
  int64_t used_ns() const { return last_ns_ - begin_ns_; }
  bool is_over() const { return used_ns() >= kMaxRunNs; }

 private:
  const Clock& clock_;
  const int64_t begin_ns_;
  int64_t last_ns_;
  int64_t count_ = 0;
  int64_t read_count_ = 0;  // count_ at the last reading
  int64_t next_reading_ = 1;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_RUN_CLOCK_H_
