#include "engine/storage/recovery/segment_tail.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/storage/segment/batch_cursor.h"

namespace gyre {
namespace {

// The least distance that is tolerated between the last offset index entry and the last batch. A
// Kafka follower before 4.0 made only one entry per fetch. A lost page of entries covers more bytes
// than this.
constexpr int64_t kMaxUnindexedBytes = 2 << 20;

}  // namespace

SegmentTail ReadSegmentTail(const LogSegment& segment, int64_t size_bytes, int64_t next_base,
                            IndexCheck check) {
  const OffsetIndex& index = segment.offset_index();
  int64_t start = index.Last().position;
  if (check == IndexCheck::kThorough) {
    // No earlier batch has a timestamp above the last entry of the time index.
    start = std::min(start, index.Lookup(segment.time_index().Last().offset).position);
  }
  SegmentTail tail;
  tail.end_offset = segment.base_offset();
  tail.end_position = tail.last_position = start;
  tail.largest = {-1, segment.base_offset()};
  BatchCursor cursor(*segment.file(), start, size_bytes);
  while (tail.end_offset < next_base && cursor.Next()) {
    const RecordBatchView header = cursor.header();
    tail.end_offset = header.next_offset();
    tail.end_position = cursor.end_position();
    tail.last_position = cursor.position();
    if (header.max_timestamp() > tail.largest.timestamp) {
      tail.largest = {header.max_timestamp(), header.last_offset()};
    }
  }
  tail.status = cursor.status();
  return tail;
}

absl::Status CheckIndexesCover(const LogSegment& segment, const SegmentTail& tail,
                               int32_t index_interval_bytes) {
  const OffsetIndex& index = segment.offset_index();
  const int64_t allowed_bytes = index.entry_count() == 0
                                    ? index_interval_bytes
                                    : std::max<int64_t>(index_interval_bytes, kMaxUnindexedBytes);
  const int64_t unindexed_bytes = tail.last_position - index.Last().position;
  if (unindexed_bytes > allowed_bytes) {
    return absl::DataLossError(
        absl::StrCat("the offset index ends ", unindexed_bytes, " bytes before the last batch"));
  }
  if (tail.largest.timestamp > segment.time_index().Last().timestamp) {
    return absl::DataLossError("the time index lacks the largest timestamp");
  }
  return absl::OkStatus();
}

}  // namespace gyre
