// A text file of one offset per partition, in Kafka's form: "0", the number of
// entries, then "topic partition offset" per line.
//
// Threads: any; no state. Writing is atomic and durable.
#ifndef GYRE_ENGINE_STORAGE_DIRECTORY_OFFSET_CHECKPOINT_H_
#define GYRE_ENGINE_STORAGE_DIRECTORY_OFFSET_CHECKPOINT_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/fs/file_system.h"
#include "engine/storage/directory/topic_partition.h"

namespace gyre {

using OffsetMap = std::map<TopicPartition, int64_t>;

inline int64_t OffsetOr(const OffsetMap& offsets, const TopicPartition& partition,
                        int64_t otherwise) {
  const auto found = offsets.find(partition);
  return found == offsets.end() ? otherwise : found->second;
}

// A missing or empty file has no entries, as in Kafka. A damaged file gives DATA_LOSS with the
// line.
absl::StatusOr<OffsetMap> ReadOffsetCheckpoint(FileSystem& file_system, const std::string& path);
absl::Status WriteOffsetCheckpoint(FileSystem& file_system, const std::string& path,
                                   const OffsetMap& offsets);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECTORY_OFFSET_CHECKPOINT_H_
