// Finds the batches from which one share fetch acquires. The search ends as soon as the batches
// hold enough offsets, so its cost follows the answer and not the client's max_bytes.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_SHARE_LEADER_BATCH_RUN_H_
#define GYRE_ENGINE_BROKER_SHARE_LEADER_BATCH_RUN_H_

#include <cstdint>
#include <optional>

#include "absl/container/inlined_vector.h"
#include "engine/broker/share/partition/share_partition_messages.h"
#include "engine/fs/file.h"
#include "engine/fs/file_slice.h"
#include "engine/storage/direct/tail_window.h"
#include "engine/storage/log/partition_log.h"
#include "proto/wire/error_code.h"

namespace gyre {

struct BatchRunLimits {
  int64_t from_offset = 0;
  int64_t bound_offset = 0;  // All batches lie below it.
  int64_t offset_count = 0;  // The run ends with the batch that reaches this count.
  int64_t max_bytes = 0;
  bool min_one_batch = false;  // whatever its size
  bool marks_aborted = false;
  // The caller will acquire the whole run as one range, so the run may pose as one batch. The log's
  // index then finds its end, and the headers in between are not read.
  bool may_join = false;
};

// Consecutive batches of one segment.
struct BatchRun {
  LogExcerpt excerpt() const { return {from_offset, end_offset, batches}; }
  // The whole batches that hold the offsets. Precondition: batches of the run hold both offsets.
  FileSlice SliceOf(int64_t first_offset, int64_t last_offset) const;

  ErrorCode error = ErrorCode::kNone;  // as ReadResult's
  // The two are equal if the first batch is larger than max_bytes.
  int64_t from_offset = 0;
  int64_t end_offset = 0;
  absl::InlinedVector<LogBatch, 8> batches;
  absl::InlinedVector<int64_t, 9> positions;  // of each batch, then of the last one's end
  FileRef file = {};
  RecentBytes recent = {};
};

// Unless MayBlock(), there is a result only for a run that may be joined and needs no search.
std::optional<BatchRun> TryReadBatchRun(const PartitionLog& log, const BatchRunLimits& limits);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_LEADER_BATCH_RUN_H_
