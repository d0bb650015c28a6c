// The name under which a partition's directory is put out of the way, as Kafka names it:
//
//   <topic>-<n>.<unique>-delete
//
// A file system takes 255 bytes. Where that is too few the topic loses its last letters, as
// with Kafka, and <unique> has a checksum of the whole topic, by which the partition is known.
//
// Threads: any.
#ifndef GYRE_ENGINE_STORAGE_DIRECTORY_RETIRED_NAME_H_
#define GYRE_ENGINE_STORAGE_DIRECTORY_RETIRED_NAME_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/storage/directory/topic_partition.h"

namespace gyre {

// `number` keeps apart what several lives of one topic id leave behind. `suffix` is "-delete"
// or "-stray".
std::string RetiredName(const TopicPartition& topic_partition, const Uuid& topic_id,
                        uint64_t number, absl::string_view suffix);

// Whether `name` was made for `topic_partition`.
bool IsRetiredNameOf(absl::string_view name, const TopicPartition& topic_partition);

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECTORY_RETIRED_NAME_H_
