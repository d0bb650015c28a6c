// The end of a segment that was closed or synced: found by walking its last batches, from where its
// indexes end, and whether those indexes cover it. A power loss may have taken them: an index is a
// shortcut into a log, and a short one would have lookups by time skip records.
//
// Threads: one at a time, before readers see the segment.
#ifndef GYRE_ENGINE_STORAGE_RECOVERY_SEGMENT_TAIL_H_
#define GYRE_ENGINE_STORAGE_RECOVERY_SEGMENT_TAIL_H_

#include <cstdint>

#include "absl/status/status.h"
#include "engine/storage/index/time_index.h"
#include "engine/storage/segment/log_segment.h"

namespace gyre {

enum class IndexCheck : uint8_t {
  kQuick,     // after a clean stop: what the last offset index entry leads to
  kThorough,  // after any other: also that all entries rise, and what the last timestamp leads to
};

struct SegmentTail {
  int64_t end_offset = 0;     // after the last batch; the segment's base when there is none
  int64_t end_position = 0;   // of the last whole batch
  int64_t last_position = 0;  // where that begins
  // The largest timestamp that was met, and the last offset of the batch that has it.
  TimestampOffset largest;
  // DATA_LOSS: what lies at end_position is no batch, or the indexes are out of order.
  absl::Status status;
};

// Walks `segment`, whose indexes are loaded, up to `size_bytes` or to the batch that reaches
// `next_base`.
SegmentTail ReadSegmentTail(const LogSegment& segment, int64_t size_bytes, int64_t next_base,
                            IndexCheck check);

// DATA_LOSS, saying why, when the indexes end before the segment does.
absl::Status CheckIndexesCover(const LogSegment& segment, const SegmentTail& tail,
                               int32_t index_interval_bytes);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_RECOVERY_SEGMENT_TAIL_H_
