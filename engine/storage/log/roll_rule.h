// The conditions under which a batch begins a new segment. They are Kafka's, but for a default
// jitter.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_STORAGE_LOG_ROLL_RULE_H_
#define GYRE_ENGINE_STORAGE_LOG_ROLL_RULE_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "engine/storage/log/log_config.h"

namespace gyre {

struct NextBatch {
  int64_t size_bytes = 0;
  int64_t last_offset = 0;
  int64_t max_timestamp = -1;
  int64_t received_at_ms = 0;
};

// Bytes that are about to be appended, and are not validated yet.
struct ComingRecords {
  absl::string_view bytes;
  bool are_replicated = false;
};

// Errs on the side of no roll, because the log may still refuse or rewrite a client's records.
NextBatch EstimateNextBatch(const LogConfig& config, const ComingRecords& records, int64_t now_ms);

// The active segment, with the batches that are about to be written to it.
struct SegmentFill {
  // Assumes that the batch gets an index entry; the writer looks again before it rolls.
  void Add(const NextBatch& batch) {
    if (size_bytes == 0) first_timestamp = batch.max_timestamp;
    size_bytes += batch.size_bytes;
    --index_room;
  }

  int64_t base_offset = 0;
  int64_t size_bytes = 0;
  int64_t index_room = 0;
  int64_t first_timestamp = -1;  // the largest of the first batch; negative: none
  int64_t opened_at_ms = 0;
  uint64_t jitter_seed = 0;  // constant for a segment
};

// An empty segment takes any batch.
bool IsRollDue(const LogConfig& config, const SegmentFill& segment, const NextBatch& batch);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_ROLL_RULE_H_
