// The checkpoint files of a log's data directory, as a truncation sees them.
//
// Threads: any. The call blocks on the disk.
#ifndef GYRE_ENGINE_STORAGE_LOG_LOG_CHECKPOINTS_H_
#define GYRE_ENGINE_STORAGE_LOG_LOG_CHECKPOINTS_H_

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/storage/directory/topic_partition.h"

namespace gyre {

class LogCheckpoints {
 public:
  virtual ~LogCheckpoints() = default;

  // Lowers the partition's recovery point, high watermark and cleaned offset to at most
  // `kept_offset`, durably. Then runs `remove_records`, during which no checkpoint is written, and
  // then writes the partition's log start.
  virtual absl::Status LowerAround(const TopicPartition& topic_partition, int64_t kept_offset,
                                   absl::FunctionRef<absl::Status()> remove_records) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_LOG_CHECKPOINTS_H_
