// The outer form of a zstd payload (RFC 8878, section 3.1.1). Java's clients leave the content size
// out, and the stable API of libzstd has no other bound.
#ifndef GYRE_ENGINE_RECORD_ZSTD_FRAME_H_
#define GYRE_ENGINE_RECORD_ZSTD_FRAME_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"

namespace gyre {

inline constexpr uint64_t kMaxZstdWindowBytes = 128 << 20;  // libzstd's default limit

struct ZstdFrame {
  size_t size_bytes = 0;
  std::optional<uint64_t> content_bytes;  // as announced
  uint64_t window_bytes = 0;              // as announced, but at most the content size
  int64_t max_content_bytes = 0;          // of intact blocks, each compressed one as 128 KiB
  // The content may be longer than the window, so a match can reach beyond the window.
  bool may_exceed_window = false;
  // Java's reader may refuse a window above the limit however short the content is, and librdkafka
  // refuses a compressed block without bytes.
  bool is_read_by_all = true;
};

// Empty unless `payload` begins with a whole frame of blocks. The blocks are not opened.
std::optional<ZstdFrame> MeasureZstdFrame(absl::string_view payload);

bool StartsWithSkippableZstdFrame(absl::string_view payload);
// True for the formats of zstd 0.5 to 0.7, which libzstd still reads.
bool StartsWithLegacyZstdFrame(absl::string_view payload);

// The first bytes of a measured frame without a content size, changed to announce the smallest
// window of at least `window_bytes`.
std::array<char, 6> ZstdHeadWithWindow(absl::string_view frame, uint64_t window_bytes);

}  // namespace gyre

#endif  // GYRE_ENGINE_RECORD_ZSTD_FRAME_H_
