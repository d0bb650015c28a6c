// The name under which a partition's directory is put out of the way, as Kafka names it:
//
//   <topic>-<n>.<unique>-delete
//
// A file name has at most 255 bytes. A topic that is too long is shortened, as in Kafka, and
// <unique> then holds a checksum of the whole topic, which identifies the partition.
//
// Threads: any.
#ifndef GYRE_ENGINE_STORAGE_DIRECTORY_RETIRED_NAME_H_
#define GYRE_ENGINE_STORAGE_DIRECTORY_RETIRED_NAME_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/storage/directory/topic_partition.h"

namespace gyre {

// `number` keeps several retired directories of one topic id apart. `suffix` is "-delete" or
// "-stray".
std::string RetiredName(const TopicPartition& topic_partition, const Uuid& topic_id,
                        uint64_t number, absl::string_view suffix);

struct RetiredLog {
  Uuid topic_id;
  int32_t partition = 0;
};
// The names that Kafka makes hold no topic id, and give none or a random one.
std::optional<RetiredLog> ParseRetiredName(absl::string_view name);

// Whether `name` was made for `topic_partition`.
bool IsRetiredNameOf(absl::string_view name, const TopicPartition& topic_partition);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECTORY_RETIRED_NAME_H_
