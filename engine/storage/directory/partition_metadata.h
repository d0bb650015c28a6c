// The file `partition.metadata`, which names the topic id of a partition's directory.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_STORAGE_DIRECTORY_PARTITION_METADATA_H_
#define GYRE_ENGINE_STORAGE_DIRECTORY_PARTITION_METADATA_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/fs/file_system.h"

namespace gyre {

// Zero when the file is missing or empty.
absl::StatusOr<Uuid> ReadTopicId(FileSystem& file_system, absl::string_view directory);
// Atomic and durable; also syncs `directory`.
absl::Status WriteTopicId(FileSystem& file_system, absl::string_view directory,
                          const Uuid& topic_id);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECTORY_PARTITION_METADATA_H_
