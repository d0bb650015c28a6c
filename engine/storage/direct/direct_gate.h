// Admits runs to direct writing. A direct write holds its handler until the disk answers, so the
// gate closes while half of the handlers write, while a write is overdue, and for a while after
// such a stall. A refused run goes through the page cache.
//
// Threads: any.
// Borrows: the clock.
#ifndef GYRE_ENGINE_STORAGE_DIRECT_DIRECT_GATE_H_
#define GYRE_ENGINE_STORAGE_DIRECT_DIRECT_GATE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/base/clock.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class DirectGate {
 public:
  // The pause after a stall, as a multiple of the slow write's time. The short pause lets the
  // page cache take the backlog. Stalls come in bursts and consumers feel each of them, so logs
  // with a reader at their end stay away for longer.
  static constexpr int64_t kPauseFactor = 1;
  static constexpr int64_t kPauseFactorWithReader = 10;
  static constexpr int64_t kMaxPauseNs = 5'000'000'000;

  struct Pass {
    int64_t start_ns = 0;
    int64_t due_ns = 0;
  };

  // See WriteConfig::direct_stall_ms.
  DirectGate(const Clock& clock, int64_t stall_ms)
      : clock_(clock), stall_ns_(stall_ms * 1'000'000) {}

  // A single handler may write direct too.
  void SetHandlerCount(int count) ABSL_LOCKS_EXCLUDED(mutex_);

  // Each pass must be returned by Leave.
  std::optional<Pass> TryEnter(int64_t size_bytes, bool has_reader) ABSL_LOCKS_EXCLUDED(mutex_);
  void Leave(const Pass& pass) ABSL_LOCKS_EXCLUDED(mutex_);

  int64_t stall_count() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  const Clock& clock_;
  const int64_t stall_ns_;

  mutable Mutex mutex_;
  size_t max_passes_ ABSL_GUARDED_BY(mutex_) = 1;
  std::vector<int64_t> due_ns_ ABSL_GUARDED_BY(mutex_);  // of the passes that are out
  int64_t opens_ns_ ABSL_GUARDED_BY(mutex_) = INT64_MIN;
  int64_t opens_with_reader_ns_ ABSL_GUARDED_BY(mutex_) = INT64_MIN;
  int64_t stall_count_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECT_DIRECT_GATE_H_
