#include "engine/record/ordinary_records.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "proto/wire/varint.h"

namespace gyre {
namespace {

// More than the bytes that are read between two checks of a record's end.
constexpr ptrdiff_t kSlackBytes = 16;
constexpr char kNull = 1;  // -1 as a varint

// Reads without checks of bounds; the caller keeps kSlackBytes behind every `end`.
class WordCursor {
 public:
  explicit WordCursor(const char* at) : at_(at) {}

  const char* at() const { return at_; }
  // After a number of more than four bytes, all values are meaningless.
  bool met_long_number() const { return met_long_number_; }

  void SkipByte() { ++at_; }
  bool TrySkipByte(char byte) {
    if (*at_ != byte) return false;
    ++at_;
    return true;
  }

  [[gnu::always_inline]] int32_t ReadVarint() {
    static_assert(std::endian::native == std::endian::little);
    uint32_t word = 0;
    std::memcpy(&word, at_, sizeof word);
    // Lengths of one and two bytes mix at random, so no branch tells those two apart.
    if ((word & 0x8080) != 0x8080) [[likely]] {
      const uint32_t has_second = word >> 7 & 1;
      at_ += 1 + has_second;
      return wire::ZigZagDecode((word & 0x7f) | (word >> 1 & 0x3f80 & -has_second));
    }
    const uint32_t last_bytes = ~word & 0x80808080;
    met_long_number_ |= last_bytes == 0;
    at_ += (std::countr_zero(last_bytes | 0x80000000) + 1) / 8;
    // Drop the bytes behind the number, then close the gaps between its groups of seven bits.
    word &= last_bytes ^ (last_bytes - 1);
    word = (word & 0x007f007f) | (word & 0x7f007f00) >> 1;
    word = (word & 0x00003fff) | (word & 0x3fff0000) >> 2;
    return wire::ZigZagDecode(word);
  }

  // Skips a size and that many bytes.
  [[gnu::always_inline]] bool SkipField(const char* end, bool nullable) {
    if (TrySkipByte(kNull)) return nullable && at_ <= end;
    const int32_t bytes = ReadVarint();
    if (bytes < 0 || bytes > end - at_) return false;
    at_ += bytes;
    return true;
  }

  // True when the headers end exactly at `end`.
  [[gnu::always_inline]] bool SkipHeaders(const char* end) {
    int32_t count = TrySkipByte(0) ? 0 : ReadVarint();
    for (; count > 0; --count) {
      if (!SkipField(end, /*nullable=*/false) || !SkipField(end, /*nullable=*/true)) return false;
    }
    return count == 0 && at_ == end;
  }

 private:
  const char* at_;
  bool met_long_number_ = false;
};

}  // namespace

OrdinaryRun PassOrdinaryRecords(const RecordBatchView& batch, absl::string_view records,
                                int32_t first_index, const OrdinaryLimits& limits) {
  if (batch.is_log_append_time() || records.size() <= kSlackBytes) return {};
  const auto base_timestamp = static_cast<uint64_t>(batch.base_timestamp());
  const int32_t record_count = batch.record_count();
  const char* const last_end = records.end() - kSlackBytes;
  const char* at = records.begin();
  int64_t max_timestamp = kNoTimestamp;
  int32_t index = first_index;
  // The next record's place depends on the length alone, so a CPU checks several records at once.
  for (; index < record_count; ++index) {
    WordCursor cursor(at);
    const int32_t length = cursor.ReadVarint();
    if (length < 0 || length > limits.max_record_bytes || length > last_end - cursor.at()) break;
    const char* const end = cursor.at() + length;
    cursor.SkipByte();  // attributes: none are in use
    const auto timestamp =
        static_cast<int64_t>(base_timestamp + static_cast<uint64_t>(cursor.ReadVarint()));
    const bool is_ordinary = timestamp >= limits.min_timestamp &&
                             timestamp <= limits.max_timestamp && cursor.ReadVarint() == index &&
                             cursor.SkipField(end, /*nullable=*/!limits.needs_key) &&
                             cursor.SkipField(end, /*nullable=*/true) && cursor.SkipHeaders(end) &&
                             !cursor.met_long_number();
    if (!is_ordinary) break;
    max_timestamp = std::max(max_timestamp, timestamp);
    at = end;
  }
  return {index - first_index, static_cast<size_t>(at - records.begin()), max_timestamp};
}

}  // namespace gyre
