// The name of a partition's copy while the partition moves to another data directory, as Kafka
// names it:
//
//   <topic>-<n>.<32 hex digits>-future
//
// Threads: any.
#ifndef GYRE_ENGINE_STORAGE_DIRECTORY_FUTURE_NAME_H_
#define GYRE_ENGINE_STORAGE_DIRECTORY_FUTURE_NAME_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/storage/directory/topic_partition.h"

namespace gyre {

// False when the name would be too long for a file. Kafka moves no such partition either.
bool HasFutureName(absl::string_view topic, int32_t partition);
std::string FutureName(const TopicPartition& topic_partition, const Uuid& unique);
// None for any other name.
std::optional<TopicPartition> ParseFutureName(absl::string_view name);
// The path of a copy that no move needs. `suffix` is "-delete" or "-stray".
std::string RetiredFuturePath(absl::string_view future_path, absl::string_view suffix);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECTORY_FUTURE_NAME_H_
