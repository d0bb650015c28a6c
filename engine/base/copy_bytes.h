// memcpy for buffers whose positions within their pages tend to be alike.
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

}  // namespace gyre

#endif  // GYRE_ENGINE_BASE_COPY_BYTES_H_
