#include "engine/network/connection/resident_ranges.h"

#include <algorithm>

namespace gyre {
namespace {

// File::IsResident may look closely only at a range's last page, so no longer range is needed
// whole.
constexpr int64_t kProbeNeededBytes = 256 * 1024;
// A range that continues a known range is probed this many times the known range's length ahead.
constexpr int64_t kProbeAheadFactor = 8;

int64_t ProbePageCache(const File& file, int64_t position, int64_t size_bytes,
                       int64_t ahead_bytes) {
  const int64_t needed_bytes = std::min(size_bytes, kProbeNeededBytes);
  return static_cast<int64_t>(file.ResidentBytes(position, static_cast<size_t>(needed_bytes),
                                                 static_cast<size_t>(size_bytes + ahead_bytes)));
}

}  // namespace

int64_t ResidentRanges::Find(const File& file, int64_t position, int64_t size_bytes,
                             std::optional<uint32_t> turn) {
  if (!turn.has_value()) return ProbePageCache(file, position, size_bytes, 0);
  if (*turn != turn_ || found_bytes_ >= kTrustedBytes) {
    turn_ = *turn;
    probe_count_ = 0;
    found_bytes_ = 0;
  }
  const int64_t bytes = FindShared(file, position, size_bytes);
  found_bytes_ += bytes;
  return bytes;
}

int64_t ResidentRanges::FindShared(const File& file, int64_t position, int64_t size_bytes) {
  int64_t ahead_bytes = 0;
  for (size_t i = 0; i < std::min(probe_count_, ranges_.size()); ++i) {
    const Range& known = ranges_[i];
    if (known.file != &file || position < known.begin || position > known.end) continue;
    const int64_t known_bytes = std::min(known.end - position, size_bytes);
    if (known_bytes >= std::min(size_bytes, kProbeNeededBytes)) return known_bytes;
    ahead_bytes = kProbeAheadFactor * (known.end - known.begin);
  }
  const int64_t bytes = ProbePageCache(file, position, size_bytes, ahead_bytes);
  if (bytes > 0) ranges_[probe_count_++ % ranges_.size()] = {&file, position, position + bytes};
  return std::min(bytes, size_bytes);
}

}  // namespace gyre
