// Chooses the Produce requests that a processor serves in its own turn. For a small batch, waking a
// handler and being woken by the handler cost more than the append. A request with many small
// batches, or with compressed ones, gains only while the broker has time to spare, so such requests
// get a bounded share of the processors' time.
//
// After stalls the handlers get every Produce for a while; see StallGuard.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_INLINE_PRODUCES_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_INLINE_PRODUCES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/concurrent/stall_guard.h"
#include "engine/record/record_batch.h"

namespace gyre {

class InlineProduces {
 public:
  // After a large request, the handlers get large and compressed ones for this multiple of its
  // time. Requests come in bursts, so the pauses add up, and apply once they exceed the credit.
  static constexpr int64_t kPausePerLargeRequest = 3;
  static constexpr int64_t kPauseCreditNs = 4'000'000;
  // A small frame that took this long counts as a large request.
  static constexpr int64_t kLargeRequestNs = 20'000;

  // The request has either the name or the id of the topic.
  struct Batch {
    absl::string_view topic;
    Uuid topic_id;
    int32_t partition = 0;
    Codec codec = Codec::kNone;
  };
  // Of a topic's consecutive batches with one codec, the filter sees only the first.
  using BatchFilter = absl::FunctionRef<bool(const Batch&)>;

  // True for a frame of small batches that `allows` passes, unless a pause applies.
  bool Admits(absl::string_view frame, int64_t now_ns, BatchFilter allows) const;
  // The same for uncompressed batches only.
  bool Admits(absl::string_view frame, int64_t now_ns) const;
  void OnServed(size_t frame_bytes, int64_t start_ns, int64_t end_ns);
  // The same for a frame of one small batch.
  void OnServed(int64_t start_ns, int64_t end_ns) { OnServed(0, start_ns, end_ns); }

 private:
  StallGuard stall_guard_;
  std::atomic<int64_t> large_paused_until_ns_{0};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_INLINE_PRODUCES_H_
