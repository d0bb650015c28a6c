// Chooses the Produce requests that a processor serves in its own turn. For a small batch, waking a
// handler and being woken by the handler cost more than the append. A request with many small
// batches gains only while the broker has time to spare, so such requests get a bounded share of
// the processors' time.
//
// A write into the page cache can stall, and ext4 offers no way to ask beforehand. After a stall
// the handlers therefore get every Produce for a while.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_INLINE_PRODUCES_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_INLINE_PRODUCES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace gyre {

class InlineProduces {
 public:
  static constexpr int64_t kStallNs = 2'000'000;
  // The pause is a multiple of the stall, which bounds the share of a processor's time in stalls.
  static constexpr int64_t kPausePerStall = 50;

  // After a request with many batches, the handlers get such requests for this multiple of its
  // time.
  static constexpr int64_t kPausePerLargeRequest = 3;

  // True for a frame of small, uncompressed batches, unless a pause applies.
  bool Admits(absl::string_view frame, int64_t now_ns) const;
  void OnServed(size_t frame_bytes, int64_t start_ns, int64_t end_ns);
  // The same for a frame of one small batch.
  void OnServed(int64_t start_ns, int64_t end_ns) { OnServed(0, start_ns, end_ns); }

 private:
  std::atomic<int64_t> paused_until_ns_{0};
  std::atomic<int64_t> large_paused_until_ns_{0};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_INLINE_PRODUCES_H_
