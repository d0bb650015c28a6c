#include "engine/broker/coordinator/java_string.h"

#include <bit>

namespace gyre {

namespace {

constexpr uint32_t kReplacementCharacter = 0xfffd;
constexpr uint32_t kFirstWithTwoUnits = 0x10000;

// Precondition: `text` is not empty.
uint32_t TakeCodePoint(absl::string_view& text) {
  const auto first = static_cast<uint8_t>(text.front());
  text.remove_prefix(1);
  const int size_bytes = std::countl_one(first);
  if (size_bytes == 0) return first;
  if (size_bytes == 1 || size_bytes > 4) return kReplacementCharacter;
  uint32_t code_point = first & (0x7f >> size_bytes);
  for (int i = 1; i < size_bytes; ++i) {
    if (text.empty() || (text.front() & 0xc0) != 0x80) return kReplacementCharacter;
    code_point = (code_point << 6) | (text.front() & 0x3f);
    text.remove_prefix(1);
  }
  return code_point;
}

template <typename Visit>
void ForEachUtf16Unit(absl::string_view text, Visit visit) {
  while (!text.empty()) {
    const uint32_t code_point = TakeCodePoint(text);
    if (code_point < kFirstWithTwoUnits) {
      visit(code_point);
    } else {
      visit(0xd800 + ((code_point - kFirstWithTwoUnits) >> 10));
      visit(0xdc00 + (code_point & 0x3ff));
    }
  }
}

}  // namespace

std::u16string JavaString(absl::string_view utf8) {
  std::u16string units;
  ForEachUtf16Unit(utf8, [&](uint32_t unit) { units += static_cast<char16_t>(unit); });
  return units;
}

size_t JavaStringLength(absl::string_view utf8) {
  size_t length = 0;
  ForEachUtf16Unit(utf8, [&](uint32_t) { ++length; });
  return length;
}

int32_t PartitionOfKey(absl::string_view key, int32_t partition_count) {
  uint32_t bits = 0;
  ForEachUtf16Unit(key, [&](uint32_t unit) { bits = 31 * bits + unit; });
  const auto hash = static_cast<int32_t>(bits);
  if (hash == INT32_MIN) return 0;
  return (hash < 0 ? -hash : hash) % partition_count;
}

}  // namespace gyre
