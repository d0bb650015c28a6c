// The bytes that consumers of one topic exchange through JoinGroup and SyncGroup, in the format of
// Kafka's consumers, so that tools can show the group's assignment.
//
// Threads: any.
#ifndef GYRE_ENGINE_CLIENT_CONSUMER_PROTOCOL_H_
#define GYRE_ENGINE_CLIENT_CONSUMER_PROTOCOL_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace gyre {

std::string EncodeSubscription(absl::string_view topic);
std::string EncodeAssignment(absl::string_view topic, const std::vector<int32_t>& partitions);

// Empty bytes assign nothing. DATA_LOSS for malformed bytes, another topic, or a partition outside
// [0, partition_count).
absl::StatusOr<std::vector<int32_t>> DecodeAssignment(absl::string_view bytes,
                                                      absl::string_view topic,
                                                      int32_t partition_count);

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_CONSUMER_PROTOCOL_H_
