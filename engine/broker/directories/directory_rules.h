// Decides which directory the controller should record for a replica of this broker (KIP-858). The
// controller takes a replica for offline unless its directory is registered or not yet known, and
// then moves the replica's leadership away.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_DIRECTORIES_DIRECTORY_RULES_H_
#define GYRE_ENGINE_BROKER_DIRECTORIES_DIRECTORY_RULES_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

// Reserved ids. Zero stands for a replica from before KIP-858.
inline constexpr Uuid kUnassignedDirectoryId{0, 1};
inline constexpr Uuid kLostDirectoryId{0, 2};

struct ReplicaPlace {
  std::optional<Uuid> directory_id;  // null: the log could not be made
  bool has_directory_failed = false;
  bool is_log_offline = false;
};

// Null when the metadata needs no change. `broker` is this broker's current registration.
std::optional<Uuid> DirectoryToAssign(const PartitionImage& partition, const BrokerImage& broker,
                                      const ReplicaPlace& place);

// Whether cordoned.log.dirs among a broker's `configs` names the data directory at `path`.
bool IsCordoned(const TopicConfigOverrides& configs, absl::string_view path);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_DIRECTORIES_DIRECTORY_RULES_H_
