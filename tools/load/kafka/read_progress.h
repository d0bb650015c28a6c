// Tells when a reader has stopped getting records. That ends the reading of a run with acks=0,
// whose end offsets are unknown, and is the timeout of any other run's read-back.
#ifndef GYRE_TOOLS_LOAD_KAFKA_READ_PROGRESS_H_
#define GYRE_TOOLS_LOAD_KAFKA_READ_PROGRESS_H_

#include <cstdint>
#include <optional>
#include <utility>

#include "tools/load/options.h"

namespace gyre::load {

class ReadProgress {
 public:
  // `progress` is any number that changes with each record. The wait begins at the first call.
  bool HasStopped(const Options& options, int64_t progress, int64_t now_ns) {
    if (std::exchange(progress_, progress) != progress) changed_ns_ = now_ns;
    // A broker holds the last records back when they fall short of min_bytes.
    const int64_t held_ns =
        options.fetch_min_bytes > 1 ? options.fetch_max_wait_ms * int64_t{1'000'000} : 0;
    return now_ns - changed_ns_ > (options.acks == 0 ? kQuietNs : options.timeout_ns) + held_ns;
  }

 private:
  static constexpr int64_t kQuietNs = 1'000'000'000;

  std::optional<int64_t> progress_;
  int64_t changed_ns_ = 0;
};

}  // namespace gyre::load

#endif  // GYRE_TOOLS_LOAD_KAFKA_READ_PROGRESS_H_
