// A log statement that a peer or a failing disk can reach at any rate.
//
//   GYRE_LOG_EVERY(WARNING, 10) << "…";
//
// Each statement has a LogEvery that passes the first line, and then one line in that many seconds.
// The operands of the other lines are not evaluated. The next line says how many were held back.
//
// glog's LOG_EVERY_T logs nothing until the machine has been up for the interval. Its LOG_EVERY_N
// floods the log under load, and hides the second of two rare events.
//
// Threads: any.
#ifndef GYRE_ENGINE_BASE_LIMITED_LOG_H_
#define GYRE_ENGINE_BASE_LIMITED_LOG_H_

#include <cstdint>
#include <optional>
#include <ostream>

#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "glog/logging.h"

// The loop runs at most once. Unlike an `if`, it takes no `else` of the surrounding code.
#define GYRE_LOG_EVERY(severity, seconds)                                                     \
  for (auto gyre_held_back = ::gyre::internal::TryTakeLine([]() -> ::gyre::LogEvery& {        \
         static constinit ::gyre::LogEvery limit(1, (seconds) * std::int64_t{1'000'000'000}); \
         return limit;                                                                        \
       }());                                                                                  \
       gyre_held_back.has_value(); gyre_held_back.reset())                                    \
  ::gyre::internal::LimitedLine(LOG(severity), *gyre_held_back).stream()

namespace gyre::internal {

// The number of lines that were held back, if a line may be logged now.
inline std::optional<uint64_t> TryTakeLine(LogEvery& limit) {
  uint64_t held_back_count = 0;
  if (!limit.TryTake(Clock::Real().NowNs(), &held_back_count)) return std::nullopt;
  return held_back_count;
}

// Adds the suffix at the end of the statement, before glog's older temporary sends the line.
class LimitedLine {
 public:
  LimitedLine(std::ostream& stream, uint64_t held_back_count)
      : stream_(stream), held_back_count_(held_back_count) {}
  ~LimitedLine() { stream_ << HeldBackSuffix(held_back_count_); }
  LimitedLine(const LimitedLine&) = delete;
  LimitedLine& operator=(const LimitedLine&) = delete;

  std::ostream& stream() { return stream_; }

 private:
  std::ostream& stream_;
  const uint64_t held_back_count_;
};

}  // namespace gyre::internal

#endif  // GYRE_ENGINE_BASE_LIMITED_LOG_H_
