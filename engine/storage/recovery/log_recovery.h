// Finds the last whole batch of a log file that was not closed, by checking the structure and CRC
// of every batch from the start.
//
// Threads: one at a time; no state.
#ifndef GYRE_ENGINE_STORAGE_RECOVERY_LOG_RECOVERY_H_
#define GYRE_ENGINE_STORAGE_RECOVERY_LOG_RECOVERY_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/fs/file.h"
#include "engine/record/record_batch.h"
#include "engine/storage/index/leader_epoch_cache.h"
#include "engine/storage/segment/log_segment.h"

namespace gyre {

struct SegmentScan {
  int64_t valid_bytes = 0;
  int64_t end_offset = 0;  // after the last whole batch; the base when empty
  int64_t file_bytes = 0;
  int64_t first_producer_offset = INT64_MAX;  // of the first batch with a producer id
  // Describes the damage at valid_bytes; empty when the file ends there.
  std::string damage;
  // The damage is only zeros up to the end of the file.
  bool is_zeros = false;
  // Those zeros are the end of a padded write.
  bool is_padding = false;
  // The damage is only the first part of one batch and perhaps padding, as an interrupted write
  // leaves them.
  bool is_unfinished = false;
};

// Checks the batches of `file` and hands each, with its position, to `on_batch`. Offsets may leave
// gaps, as after compaction, but must rise from `base_offset` on. Messages of magic 0 and 1 count
// as batches (legacy_message.h). Only a failed read is an error; damage is reported in the result.
// The bytes before `from_position`, where a batch begins, are taken as valid.
absl::StatusOr<SegmentScan> ScanSegment(
    const File& file, int64_t base_offset,
    absl::FunctionRef<void(int64_t position, const RecordBatchView& header)> on_batch,
    int64_t from_position = 0);

// Scans `segment`, whose indexes must be reset, fills them, and adds to `epochs`
// the epochs it meets. Calls `on_first_marker` before the indexes reach the first marker.
absl::StatusOr<SegmentScan> ScanAndIndexSegment(
    LogSegment& segment, int32_t index_interval_bytes, LeaderEpochCache& epochs,
    int64_t from_position = 0,
    absl::FunctionRef<void(int64_t offset)> on_first_marker = [](int64_t) {});

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_RECOVERY_LOG_RECOVERY_H_
