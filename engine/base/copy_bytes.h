// Copies between buffers whose positions within their pages tend to be alike, or that are cold.
#ifndef GYRE_ENGINE_BASE_COPY_BYTES_H_
#define GYRE_ENGINE_BASE_COPY_BYTES_H_

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "engine/base/limits.h"

namespace gyre {

// Returns the end of the copy. The two ranges must not overlap.
//
// glibc copies more than about 2 KiB with `rep movsb`. On AMD's Zen 3 that instruction takes 5 to
// 20 times as long if the target lies 1 to 31 bytes further into its page than the source.
inline char* CopyBytes(const char* from, size_t size_bytes, char* to) {
  constexpr size_t kMostSlowDistanceBytes = 31;
  constexpr size_t kMostVectorCopyBytes = 2048;
  const size_t distance_bytes =
      (std::bit_cast<uintptr_t>(to) - std::bit_cast<uintptr_t>(from)) % kPageBytes;
  const bool is_slow = distance_bytes > 0 && distance_bytes <= kMostSlowDistanceBytes;
  const size_t step_bytes = is_slow ? kMostVectorCopyBytes : size_bytes;
  for (size_t done_bytes = 0; done_bytes < size_bytes; done_bytes += step_bytes) {
    to = std::copy_n(from + done_bytes, std::min(step_bytes, size_bytes - done_bytes), to);
  }
  return to;
}

// Starts loading the target of the next copy into a buffer that is filled piece by piece, between
// other work. That copy is taken to be a little longer than the last one. `room_bytes` are left in
// the buffer.
inline void PrefetchNextTarget(const char* to, int64_t last_size_bytes, int64_t room_bytes) {
  constexpr int64_t kSurplusBytes = 512;
  // More prefetches than these wait for each other as long as the copy would.
  constexpr int64_t kMostBytes = 4096;
  const int64_t size_bytes = std::min({last_size_bytes + kSurplusBytes, kMostBytes, room_bytes});
  // A prefetch for writing gains no more, and is not among the instructions of every x86-64.
  for (int64_t at = 0; at < size_bytes; at += kCacheLineBytes) {
    __builtin_prefetch(to + at, /*rw=*/0, /*locality=*/2);
  }
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BASE_COPY_BYTES_H_
