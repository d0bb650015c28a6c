// Finds the end of a closed or synced segment by walking from its last index entry, and checks that
// the indexes cover the segment. A power loss may have shortened an index, and lookups by time
// would then skip records.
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
  kQuick,     // after a clean stop: walks from the last offset index entry
  kThorough,  // after a crash: walks from the last time index entry, and checks all entries' order
};

struct SegmentTail {
  int64_t end_offset = 0;     // after the last batch; the segment's base when there is none
  int64_t end_position = 0;   // of the last whole batch
  int64_t last_position = 0;  // the start of that batch
  // The largest timestamp that was met, and the last offset of the batch that has it.
  TimestampOffset largest;
  // Not OK when the bytes at end_position are unreadable or no batch.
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
