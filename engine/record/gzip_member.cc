#include "engine/record/gzip_member.h"

#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/strings/match.h"
#include "engine/base/endian.h"

namespace gyre {
namespace {

// Reads from the lowest bit of each byte on, as deflate does. The last three bytes, which belong to
// a gzip trailer, and all bytes behind them read as zeros.
class DeflateBits {
 public:
  explicit DeflateBits(absl::string_view bytes) : bytes_(bytes) {}

  uint32_t Peek(uint32_t count) const {
    if (has_reached_trailer()) return 0;
    const size_t at = position_ / 8;
    return (LoadLittleEndian<uint32_t>(bytes_.data() + at) >> position_ % 8) & ((1U << count) - 1);
  }
  void Skip(uint32_t count) { position_ += count; }
  uint32_t Take(uint32_t count) {
    const uint32_t value = Peek(count);
    Skip(count);
    return value;
  }
  bool has_reached_trailer() const { return position_ / 8 + sizeof(uint32_t) > bytes_.size(); }

 private:
  const absl::string_view bytes_;
  size_t position_ = 0;  // in bits
};

// The Kraft sum of a complete Huffman code, in units of deflate's longest code word.
constexpr uint32_t kCompleteKraftSum = 1 << 15;

// Length 0 marks an unused symbol.
uint32_t KraftTerm(uint32_t length) { return (kCompleteKraftSum >> length) % kCompleteKraftSum; }

// The Huffman code in which a block gives the lengths of its other codes (RFC 1951, 3.2.7).
class CodeLengthCode {
 public:
  // False if the code is not complete.
  bool Read(DeflateBits& bits) {
    constexpr std::array<uint8_t, kSymbolCount> kOrder = {16, 17, 18, 0, 8,  7, 9,  6, 10, 5,
                                                          11, 4,  12, 3, 13, 2, 14, 1, 15};
    const uint32_t given_count = 4 + bits.Take(4);
    uint32_t sum = 0;
    for (uint32_t i = 0; i < given_count; ++i) {
      lengths_[kOrder[i]] = bits.Take(3);
      sum += KraftTerm(lengths_[kOrder[i]]);
    }
    if (sum != kCompleteKraftSum) return false;
    AssignWords();
    return true;
  }

  uint32_t TakeSymbol(DeflateBits& bits) const {
    const uint8_t symbol = symbols_[bits.Peek(kMaxLength)];
    bits.Skip(lengths_[symbol]);
    return symbol;
  }

 private:
  static constexpr uint8_t kSymbolCount = 19;
  static constexpr uint32_t kMaxLength = 7;

  void AssignWords() {
    std::array<uint32_t, kMaxLength + 1> counts = {};
    for (const uint32_t length : lengths_) ++counts[length];
    std::array<uint32_t, kMaxLength + 1> next_word = {};
    for (uint32_t length = 1; length < kMaxLength; ++length) {
      next_word[length + 1] = 2 * (next_word[length] + counts[length]);
    }
    for (uint8_t symbol = 0; symbol < kSymbolCount; ++symbol) {
      const uint32_t length = lengths_[symbol];
      if (length == 0) continue;
      // The stream gives a word's highest bit first.
      const uint32_t word = next_word[length]++;
      uint32_t reversed = 0;
      for (uint32_t bit = 0; bit < length; ++bit) reversed = 2 * reversed + ((word >> bit) & 1);
      for (uint32_t at = reversed; at < symbols_.size(); at += 1U << length) symbols_[at] = symbol;
    }
  }

  std::array<uint32_t, kSymbolCount> lengths_ = {};
  std::array<uint8_t, 1 << kMaxLength> symbols_ = {};  // by the next bits of the stream
};

// The format lets a run of equal lengths pass from one code into the next. zlib writes no such run,
// and this function takes none.
bool TakeCompleteCode(DeflateBits& bits, const CodeLengthCode& code, uint32_t symbol_count) {
  constexpr uint32_t kRepeat = 16;
  constexpr uint32_t kFewZeros = 17;
  uint32_t taken_count = 0;
  uint32_t length = 0;
  uint32_t sum = 0;
  while (taken_count < symbol_count) {
    const uint32_t symbol = code.TakeSymbol(bits);
    uint32_t run = 1;
    if (symbol < kRepeat) {
      length = symbol;
    } else if (symbol == kRepeat) {
      if (taken_count == 0) return false;
      run = 3 + bits.Take(2);
    } else {
      length = 0;
      run = symbol == kFewZeros ? 3 + bits.Take(3) : 11 + bits.Take(7);
    }
    taken_count += run;
    sum += run * KraftTerm(length);
  }
  return taken_count == symbol_count && sum == kCompleteKraftSum;
}

}  // namespace

bool StartsWithGzipMember(absl::string_view bytes) {
  constexpr size_t kMinMemberBytes = 20;
  return bytes.size() >= kMinMemberBytes && absl::StartsWith(bytes, "\x1f\x8b\x08");
}

uint32_t AnnouncedGzipBytes(absl::string_view payload) {
  if (!StartsWithGzipMember(payload)) return 0;
  return LoadLittleEndian<uint32_t>(&payload[payload.size() - sizeof(uint32_t)]);
}

bool StartsWithSimpleGzipMember(absl::string_view bytes) {
  constexpr size_t kFlagsAt = 3;
  constexpr size_t kFirstBlockAt = 10;
  constexpr uint32_t kFinalWithOwnCodes = 0b101;
  constexpr uint32_t kMaxLiteralCount = 286;
  constexpr uint32_t kMaxDistanceCount = 30;
  if (!StartsWithGzipMember(bytes) || bytes[kFlagsAt] != 0) return false;
  DeflateBits bits(bytes.substr(kFirstBlockAt));
  if (bits.Take(3) != kFinalWithOwnCodes) return false;
  const uint32_t literal_count = 257 + bits.Take(5);
  const uint32_t distance_count = 1 + bits.Take(5);
  CodeLengthCode code;
  return literal_count <= kMaxLiteralCount && distance_count <= kMaxDistanceCount &&
         code.Read(bits) && TakeCompleteCode(bits, code, literal_count) &&
         TakeCompleteCode(bits, code, distance_count) && !bits.has_reached_trailer();
}

}  // namespace gyre
