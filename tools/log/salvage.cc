#include "tools/log/salvage.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>

#include "engine/base/crc32c.h"
#include "engine/base/status_macros.h"
#include "engine/record/legacy_message.h"
#include "engine/record/record_batch.h"
#include "engine/storage/direct/padding.h"
#include "tools/log/file_window.h"

namespace gyre::log_tool {
namespace {

using Kind = Stretch::Kind;

// A header whose fields are possible. The batch may end beyond the file.
struct Header {
  Stretch claim;
  uint32_t crc = 0;
  bool is_legacy = false;

  int64_t crc_start() const {
    return claim.position +
           static_cast<int64_t>(is_legacy ? batch::kMagicAt : batch::kAttributesAt);
  }
};

class Scanner {
 public:
  Scanner(FileWindow& window, const FileEnd& end, int64_t base_offset, int64_t limit_offset)
      : window_(window), end_(end), base_offset_(base_offset), limit_offset_(limit_offset) {}

  // One batch, or all damage up to the next batch.
  Stretch StretchAt(int64_t position) {
    const int64_t file_bytes = window_.file_bytes();
    if (position >= end_.zeros_position) return {Kind::kPadding, position, file_bytes};
    const std::optional<Header> header = HeaderAt(position);
    if (!header.has_value()) {
      const int64_t next = FindBatch(position + 1);
      const bool is_short =
          next == file_bytes && end_.written_end - position < int64_t{batch::kHeaderBytes};
      return {is_short ? Kind::kCutShort : Kind::kNoBatch, position, next};
    }
    const int64_t claimed_end = header->claim.end_position;
    if (IsWhole(*header)) {
      searches_legacy_ = header->is_legacy;
      return IsInRange(*header) ? header->claim
                                : Stretch{Kind::kWrongOffsets, position, claimed_end};
    }
    if (!IsInRange(*header)) return {Kind::kNoBatch, position, FindBatch(position + 1)};
    const int64_t next = FindBatchBehind(*header);
    const bool is_short = next == file_bytes && claimed_end > end_.written_end;
    return {is_short ? Kind::kCutShort : Kind::kWrongCrc, position, next};
  }

 private:
  std::optional<Header> HeaderAt(int64_t position) {
    const absl::string_view bytes = window_.At(position, batch::kHeaderBytes);
    if (bytes.size() < legacy::kMinBytes) return std::nullopt;
    const BatchShape shape = CheckBatchShape(bytes);
    char made[batch::kHeaderBytes];
    const bool is_legacy = shape == BatchShape::kOldMagic && MakeHeaderOfLegacyMessage(bytes, made);
    if (!is_legacy && shape != BatchShape::kOk && shape != BatchShape::kIncomplete) {
      return std::nullopt;
    }
    const RecordBatchView view(is_legacy ? made : bytes.data());
    if (view.last_offset_delta() < 0 || view.record_count() < 0) return std::nullopt;
    return Header{{Kind::kBatches, position, position + view.size_bytes(), view.base_offset(),
                   view.next_offset(), 1, view.record_count(), view.is_transactional()},
                  view.crc(),
                  is_legacy};
  }

  bool IsInRange(const Header& header) const {
    const Stretch& claim = header.claim;
    return base_offset_ <= claim.base_offset && claim.base_offset < claim.end_offset &&
           claim.end_offset <= limit_offset_ && claim.end_offset - 1 - base_offset_ <= INT32_MAX;
  }

  uint32_t ExtendCrc(const Header& header, uint32_t crc, int64_t position, int64_t end) {
    window_.ForEachPiece(position, end, [&](absl::string_view piece) {
      crc = header.is_legacy ? ExtendLegacyCrc(crc, piece)
                             : ExtendCrc32c(crc, piece.data(), piece.size());
    });
    return crc;
  }

  bool IsWhole(const Header& header) {
    const int64_t end = header.claim.end_position;
    return end <= window_.file_bytes() &&
           ExtendCrc(header, 0, header.crc_start(), end) == header.crc;
  }

  // The position of the first whole batch from `position` on, else the file's size.
  int64_t FindBatch(int64_t position) {
    for (; position < end_.zeros_position && window_.status().ok(); ++position) {
      const std::optional<Header> header = HeaderAt(position);
      if (!header.has_value() || (header->is_legacy && !searches_legacy_)) continue;
      if (IsInRange(*header) && IsWhole(*header)) return position;
    }
    return window_.file_bytes();
  }

  // Follows the lengths of adjacent headers from `position` until they break off or reach `goal`.
  int64_t FollowLengths(int64_t position, int64_t goal) {
    while (position < goal) {
      const std::optional<Header> header = HeaderAt(position);
      if (!header.has_value() || !IsInRange(*header)) break;
      position = header->claim.end_position;
    }
    return position;
  }

  // FindBatch, but without the batches inside the values of `damaged`. The claimed length of
  // `damaged` holds until its CRC matches at an earlier end, or adjacent batches run up to its end.
  int64_t FindBatchBehind(const Header& damaged) {
    const int64_t claimed_end = damaged.claim.end_position;
    const int64_t end = claimed_end <= end_.written_end ? claimed_end : end_.zeros_position;
    uint32_t crc = 0;
    int64_t crc_end = damaged.crc_start();
    int64_t found = FindBatch(damaged.claim.position + 1);
    // Partly zeroed headers look like old messages, so the length of an old message proves nothing.
    while (found < end && !damaged.is_legacy) {
      crc = ExtendCrc(damaged, crc, crc_end, found);
      crc_end = found;
      if (crc == damaged.crc) break;
      const int64_t reached = FollowLengths(found, end);
      if (reached >= end) break;
      found = FindBatch(reached);
    }
    return found;
  }

  FileWindow& window_;
  const FileEnd end_;
  const int64_t base_offset_;
  const int64_t limit_offset_;
  // Many bytes look like the header of an old message, and each such look costs a CRC.
  bool searches_legacy_ = true;
};

void Append(const Stretch& next, std::vector<Stretch>& stretches) {
  if (stretches.empty() || !next.is_whole() || !stretches.back().is_whole() ||
      stretches.back().end_offset != next.base_offset) {
    stretches.push_back(next);
    return;
  }
  Stretch& last = stretches.back();
  last.end_position = next.end_position;
  last.end_offset = next.end_offset;
  last.batch_count += next.batch_count;
  last.record_count += next.record_count;
  last.has_transactions |= next.has_transactions;
}

// Rejects each batch that would exactly fill the gap between its neighbours, but claims other
// offsets.
void RejectShiftedBatches(int64_t base_offset, std::vector<Stretch>& stretches) {
  for (size_t i = 0; i + 1 < stretches.size(); ++i) {
    Stretch& stretch = stretches[i];
    if (stretch.batch_count != 1 || !stretches[i + 1].is_whole()) continue;
    if (i > 0 && !stretches[i - 1].is_whole()) continue;
    const int64_t gap_start = i == 0 ? base_offset : stretches[i - 1].end_offset;
    if (stretches[i + 1].base_offset - gap_start == stretch.end_offset - stretch.base_offset) {
      stretch.kind = Kind::kWrongOffsets;
    }
  }
}

// Keeps the sequence of rising stretches that has the most batches; of two equals, the earlier.
void RejectFallingOffsets(std::vector<Stretch>& stretches) {
  constexpr size_t kNone = SIZE_MAX;
  struct Sequence {
    int64_t batch_count = 0;
    size_t last = kNone;
  };
  // The best sequence that ends at or below each offset. The counts rise with the offsets.
  std::map<int64_t, Sequence> best = {{INT64_MIN, Sequence()}};
  const auto best_up_to = [&](int64_t offset) {
    return std::prev(best.upper_bound(offset))->second;
  };
  std::vector<size_t> previous(stretches.size(), kNone);
  Sequence winner;
  for (size_t i = 0; i < stretches.size(); ++i) {
    Stretch& stretch = stretches[i];
    if (!stretch.is_whole()) continue;
    stretch.kind = Kind::kWrongOffsets;
    const Sequence before = best_up_to(stretch.base_offset);
    const Sequence longer = {before.batch_count + stretch.batch_count, i};
    if (best_up_to(stretch.end_offset).batch_count >= longer.batch_count) continue;
    previous[i] = before.last;
    if (longer.batch_count > winner.batch_count) winner = longer;
    auto above = std::next(best.insert_or_assign(stretch.end_offset, longer).first);
    while (above != best.end() && above->second.batch_count <= longer.batch_count) {
      above = best.erase(above);
    }
  }
  for (size_t i = winner.last; i != kNone; i = previous[i]) stretches[i].kind = Kind::kBatches;
}

}  // namespace

absl::string_view Describe(Stretch::Kind kind) {
  switch (kind) {
    case Kind::kBatches:
      return "the batches are whole";
    case Kind::kPadding:
      return "the file ends with zeros";
    case Kind::kCutShort:
      return "the file ends inside a batch";
    case Kind::kWrongCrc:
      return "a batch does not match its CRC";
    case Kind::kWrongOffsets:
      return "the offsets do not fit this place in the log";
    case Kind::kNoBatch:
      return "no batch begins here";
  }
  return "unknown";
}

absl::StatusOr<std::vector<Stretch>> Salvage(const File& file, int64_t base_offset,
                                             int64_t limit_offset) {
  FileWindow window(file);
  GYRE_ASSIGN_OR_RETURN(const FileEnd end, ReadFileEnd(file, window.file_bytes()));
  Scanner scanner(window, end, base_offset, limit_offset);
  std::vector<Stretch> stretches;
  for (int64_t at = 0; at < window.file_bytes(); at = stretches.back().end_position) {
    Append(scanner.StretchAt(at), stretches);
  }
  GYRE_RETURN_IF_ERROR(window.status());
  RejectShiftedBatches(base_offset, stretches);
  RejectFallingOffsets(stretches);
  return stretches;
}

}  // namespace gyre::log_tool
