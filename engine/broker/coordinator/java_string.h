// Kafka hashes and measures some strings as Java does: in UTF-16 units. A byte that is not part of
// a UTF-8 sequence counts as U+FFFD here.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_COORDINATOR_JAVA_STRING_H_
#define GYRE_ENGINE_BROKER_COORDINATOR_JAVA_STRING_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace gyre {

std::u16string JavaString(absl::string_view utf8);

size_t JavaStringLength(absl::string_view utf8);

// The partition of an internal topic that holds `key`: |String.hashCode| mod `partition_count`.
int32_t PartitionOfKey(absl::string_view key, int32_t partition_count);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_COORDINATOR_JAVA_STRING_H_
