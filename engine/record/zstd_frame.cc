#include "engine/record/zstd_frame.h"

#include <zstd.h>

#include <algorithm>

#include "absl/strings/match.h"

namespace gyre {
namespace {

constexpr absl::string_view kZstdMagic = "\x28\xb5\x2f\xfd";
constexpr uint32_t kOldestLegacyZstdMagic = 0xfd2fb525;
constexpr uint32_t kZstdSingleSegment = 1 << 5;
constexpr uint32_t kZstdChecksum = 1 << 2;
constexpr size_t kZstdBlockHeaderBytes = 3;
enum class ZstdBlock : uint8_t { kRaw, kRepeatedByte, kCompressed };

// Removes a little-endian number from `rest`. Missing bytes count as zeros.
uint64_t TakeNumber(absl::string_view& rest, size_t size_bytes) {
  uint64_t number = 0;
  for (size_t i = 0; i < size_bytes && !rest.empty(); ++i, rest.remove_prefix(1)) {
    number |= uint64_t{static_cast<uint8_t>(rest[0])} << (8 * i);
  }
  return number;
}

uint64_t ZstdWindowOf(uint64_t code) { return (8 + (code & 7)) << (7 + (code >> 3)); }

// Removes the header's fields after the descriptor.
ZstdFrame TakeZstdHeader(absl::string_view& rest, uint64_t descriptor) {
  const bool is_single_segment = (descriptor & kZstdSingleSegment) != 0;
  constexpr size_t kDictionaryIdBytes[] = {0, 1, 2, 4};
  const size_t content_size_bytes[] = {is_single_segment ? 1U : 0U, 2, 4, 8};
  const uint64_t window_bytes = is_single_segment ? UINT64_MAX : ZstdWindowOf(TakeNumber(rest, 1));
  TakeNumber(rest, kDictionaryIdBytes[descriptor & 3]);
  const size_t field_bytes = content_size_bytes[descriptor >> 6];
  if (field_bytes == 0) return {.window_bytes = window_bytes};
  const uint64_t content_bytes = TakeNumber(rest, field_bytes) + (field_bytes == 2 ? 256 : 0);
  return {.content_bytes = content_bytes,
          .window_bytes = std::min(window_bytes, content_bytes),
          .is_read_by_all = is_single_segment || window_bytes <= kMaxZstdWindowBytes};
}

}  // namespace

std::optional<ZstdFrame> MeasureZstdFrame(absl::string_view payload) {
  if (!absl::StartsWith(payload, kZstdMagic)) return std::nullopt;
  absl::string_view rest = payload.substr(kZstdMagic.size());
  const uint64_t descriptor = TakeNumber(rest, 1);
  ZstdFrame frame = TakeZstdHeader(rest, descriptor);
  // The most content if each compressed block keeps to the window. By max_content_bytes, every tiny
  // batch of Go's encoder would seem to exceed its window.
  uint64_t allowed_bytes = 0;
  for (bool is_last = false; !is_last;) {
    if (rest.size() < kZstdBlockHeaderBytes) return std::nullopt;
    const auto header = static_cast<uint32_t>(TakeNumber(rest, kZstdBlockHeaderBytes));
    is_last = (header & 1) != 0;
    const auto type = static_cast<ZstdBlock>(header >> 1 & 3);
    const uint32_t size_bytes = header >> 3;
    frame.max_content_bytes += type == ZstdBlock::kCompressed ? ZSTD_BLOCKSIZE_MAX : size_bytes;
    allowed_bytes += type == ZstdBlock::kCompressed
                         ? std::min<uint64_t>(frame.window_bytes, ZSTD_BLOCKSIZE_MAX)
                         : size_bytes;
    if (type == ZstdBlock::kCompressed && size_bytes == 0) frame.is_read_by_all = false;
    size_t stored_bytes = type == ZstdBlock::kRepeatedByte ? 1 : size_bytes;
    if (is_last && (descriptor & kZstdChecksum) != 0) stored_bytes += 4;
    if (rest.size() < stored_bytes) return std::nullopt;
    rest.remove_prefix(stored_bytes);
  }
  frame.size_bytes = payload.size() - rest.size();
  frame.may_exceed_window = frame.content_bytes.value_or(allowed_bytes) > frame.window_bytes;
  return frame;
}

bool StartsWithSkippableZstdFrame(absl::string_view payload) {
  return (TakeNumber(payload, 4) & ZSTD_MAGIC_SKIPPABLE_MASK) == ZSTD_MAGIC_SKIPPABLE_START;
}

bool StartsWithLegacyZstdFrame(absl::string_view payload) {
  const uint64_t magic = TakeNumber(payload, 4);
  return magic >= kOldestLegacyZstdMagic && magic < ZSTD_MAGICNUMBER;
}

std::array<char, 6> ZstdHeadWithWindow(absl::string_view frame, uint64_t window_bytes) {
  std::array<char, 6> head = {};
  frame.copy(head.data(), head.size());
  auto code = static_cast<uint8_t>(head.back());
  while (code > 0 && ZstdWindowOf(code - 1) >= window_bytes) --code;
  head.back() = static_cast<char>(code);
  return head;
}

}  // namespace gyre
