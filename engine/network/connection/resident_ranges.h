// Finds out how much of a file slice can be sent without waiting for the disk. A probe of the page
// cache costs a tenth of sending 64 KiB, so the responses that were ready before a turn share that
// turn's probes. No response relies on a probe that is older than the response (decision 0065).
//
// Threads: owner (the processor).
// Borrows: nothing. A file's address is only compared, and the files of responses that were all
// ready at one moment have different addresses.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_RESIDENT_RANGES_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_RESIDENT_RANGES_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "engine/fs/file.h"

namespace gyre {

class ResidentRanges {
 public:
  // A long turn forgets its probes after so many bytes, which take about a millisecond to send.
  static constexpr int64_t kTrustedBytes = int64_t{4} << 20;

  // The count of bytes from `position` on, up to `size_bytes`, that may be sent now; 0: the range
  // begins cold. `turn` is the current turn's number if the response was ready before that turn.
  int64_t Find(const File& file, int64_t position, int64_t size_bytes,
               std::optional<uint32_t> turn);

 private:
  struct Range {
    const File* file = nullptr;
    int64_t begin = 0;
    int64_t end = 0;
  };

  int64_t FindShared(const File& file, int64_t position, int64_t size_bytes);

  std::array<Range, 8> ranges_;
  size_t probe_count_ = 0;  // since the ranges were forgotten; a new range replaces the oldest
  uint32_t turn_ = 0;
  int64_t found_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_RESIDENT_RANGES_H_
