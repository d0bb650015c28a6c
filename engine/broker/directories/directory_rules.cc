#include "engine/broker/directories/directory_rules.h"

#include <cstddef>
#include <cstdint>

#include "absl/algorithm/container.h"
#include "absl/strings/strip.h"
#include "engine/broker/config/topic_config_keys.h"

namespace gyre {

namespace {

bool CanAnotherReplicaLead(const PartitionImage& partition, int32_t broker_id) {
  const auto is_other = [broker_id](int32_t replica) { return replica != broker_id; };
  return absl::c_any_of(partition.isr, is_other) ||
         absl::c_any_of(partition.eligible_leader_replicas, is_other);
}

}  // namespace

std::optional<Uuid> DirectoryToAssign(const PartitionImage& partition, const BrokerImage& broker,
                                      const ReplicaPlace& place) {
  const auto index =
      static_cast<size_t>(absl::c_find(partition.replicas, broker.id) - partition.replicas.begin());
  if (index >= partition.replicas.size() || index >= partition.directories.size() ||
      broker.directories.empty()) {
    return std::nullopt;
  }
  const Uuid& recorded = partition.directories[index];
  const auto unless_recorded = [&recorded](const Uuid& id) {
    return id == recorded ? std::nullopt : std::optional(id);
  };
  const auto is_registered = [&broker](const Uuid& id) {
    return absl::c_linear_search(broker.directories, id);
  };
  // The heartbeat names a failed directory, so the replica is offline by that directory's id.
  if (place.directory_id && place.has_directory_failed) return unless_recorded(*place.directory_id);
  if (place.directory_id && !place.is_log_offline) {
    // An id that the controller does not know would take a healthy replica offline.
    return is_registered(*place.directory_id) ? unless_recorded(*place.directory_id) : std::nullopt;
  }
  // An offline replica keeps the id of its absent directory, where its records may be. The last
  // replica keeps its leadership, since a leader is elected again only at a restart or a rebalance.
  const bool counts_as_online =
      recorded.is_zero() || recorded == kUnassignedDirectoryId || is_registered(recorded);
  if (!counts_as_online || !CanAnotherReplicaLead(partition, broker.id)) return std::nullopt;
  return kLostDirectoryId;
}

bool IsCordoned(const TopicConfigOverrides& configs, absl::string_view path) {
  const auto cordoned = configs.find("cordoned.log.dirs");
  return cordoned != configs.end() &&
         absl::c_any_of(SplitConfigList(cordoned->second), [&](absl::string_view each) {
           return each == "*" || absl::StripSuffix(each, "/") == absl::StripSuffix(path, "/");
         });
}

}  // namespace gyre
