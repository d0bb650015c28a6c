// The checkpoint files of a log's data directory, as a truncation sees them.
//
// Threads: any. The call blocks on the disk.
#ifndef GYRE_ENGINE_STORAGE_LOG_LOG_CHECKPOINTS_H_
#define GYRE_ENGINE_STORAGE_LOG_LOG_CHECKPOINTS_H_

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/storage/directory/topic_partition.h"

namespace gyre {

class LogCheckpoints {
 public:
  // Returns the log's new start.
  using RemoveRecords = absl::FunctionRef<absl::StatusOr<int64_t>()>;

  virtual ~LogCheckpoints() = default;

  // Lowers the partition's recovery point, high watermark and cleaned offset to at most
  // `kept_offset`, and its log start to at most `max_start_offset`, durably. Then runs
  // `remove_records`, during which no checkpoint raises those offsets, and then writes the
  // partition's log start. Several partitions may be in this call.
  virtual absl::Status LowerAround(const TopicPartition& topic_partition, int64_t kept_offset,
                                   int64_t max_start_offset, RemoveRecords remove_records) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_LOG_CHECKPOINTS_H_
