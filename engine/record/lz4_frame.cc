#include "engine/record/lz4_frame.h"

#include <cstdint>

#include "engine/base/endian.h"

namespace gyre {
namespace {

constexpr uint32_t kMagic = 0x184d2204;
constexpr uint32_t kSkippableMagic = 0x184d2a50;  // the last 4 bits are free
constexpr uint8_t kIndependentBlocks = 1 << 5;
constexpr uint8_t kBlockChecksums = 1 << 4;
constexpr uint8_t kContentSize = 1 << 3;
constexpr uint8_t kContentChecksum = 1 << 2;
constexpr uint8_t kDictionaryId = 1 << 0;
constexpr size_t kFlagsAt = 4;
constexpr size_t kMinHeaderBytes = 7;
constexpr uint32_t kStoredPlain = uint32_t{1} << 31;
// A compressed block of one byte is a token without literals: it holds nothing.
constexpr uint32_t kEmptyBlock = 1;

absl::Status Refused(absl::string_view why) { return absl::InvalidArgumentError(why); }

}  // namespace

absl::StatusOr<size_t> MeasureLz4Frame(absl::string_view payload, int64_t* block_count) {
  if (payload.size() < kMinHeaderBytes) return Refused("lz4: cut short in the frame's header");
  const uint32_t magic = LoadLittleEndian<uint32_t>(payload.data());
  if ((magic & ~uint32_t{0xf}) == kSkippableMagic) {
    return Refused("lz4: consumers can't read a payload that begins with a skippable frame");
  }
  if (magic != kMagic) return Refused("lz4: not an LZ4 frame");
  const auto flags = static_cast<uint8_t>(payload[kFlagsAt]);
  if ((flags & kIndependentBlocks) == 0) {
    return Refused("lz4: consumers can't read blocks that depend on each other");
  }
  if ((flags & kDictionaryId) != 0) {
    return Refused("lz4: consumers can't read a frame that needs a dictionary");
  }
  const size_t block_checksum_bytes = (flags & kBlockChecksums) != 0 ? 4 : 0;
  const size_t content_checksum_bytes = (flags & kContentChecksum) != 0 ? 4 : 0;
  size_t at = kMinHeaderBytes + ((flags & kContentSize) != 0 ? 8 : 0);
  bool has_empty_block = false;
  while (true) {
    if (at + 4 > payload.size()) return Refused("lz4: cut short in front of a block");
    const uint32_t block = LoadLittleEndian<uint32_t>(payload.data() + at);
    at += 4;
    if (block == 0) break;
    if (block_count != nullptr) ++*block_count;
    // Java's reader takes an empty block for the end.
    if (has_empty_block) return Refused("lz4: consumers can't read past an empty block");
    has_empty_block = block == kEmptyBlock;
    at += (block & ~kStoredPlain) + block_checksum_bytes;
    if (at > payload.size()) return Refused("lz4: cut short in a block");
  }
  at += content_checksum_bytes;
  if (at > payload.size()) return Refused("lz4: cut short in the frame's checksum");
  return at;
}

}  // namespace gyre
