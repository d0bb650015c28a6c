#include "engine/broker/handlers/logs/alter_replica_log_dirs.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/directories/replica_mover.h"
#include "engine/broker/handlers/logs/listed_directories.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/storage/directory/future_name.h"
#include "proto/alter_replica_log_dirs.h"

namespace gyre {
namespace {

// Null when `path` is no data directory. Kafka takes no other spelling than its own either.
const ListedDirectory* FindListed(const std::vector<ListedDirectory>& listed,
                                  absl::string_view path) {
  for (const ListedDirectory& each : listed) {
    if (path == each.path || path == absl::StripSuffix(each.path, "/")) return &each;
  }
  return nullptr;
}

// The checks come in Kafka's order.
ErrorCode MoveReplica(const BrokerServices& services, absl::string_view topic, int32_t index,
                      const ListedDirectory* target) {
  if (!HasFutureName(topic, index)) return ErrorCode::kInvalidTopic;
  if (target == nullptr) return ErrorCode::kLogDirNotFound;
  if (target->directory == nullptr) return ErrorCode::kKafkaStorageError;
  if (target->is_cordoned) return ErrorCode::kInvalidReplicaAssignment;
  ReplicaManager& replicas = services.replicas;
  const PartitionRef partition = replicas.Find(topic, index);
  const ErrorCode error = partition ? partition->CheckUsable() : replicas.WhyMissing(topic, index);
  if (error == ErrorCode::kKafkaStorageError) return error;
  if (error != ErrorCode::kNone) {
    // A reassignment names the directory before the replica has come to this broker.
    if (!replicas.is_standalone()) {
      replicas.logs().PreferDirectory({std::string(topic), index},
                                      target->directory->directory_id());
    }
    return error == ErrorCode::kNotLeaderOrFollower ? ErrorCode::kReplicaNotAvailable : error;
  }
  const bool has_begun = services.mover->Move(partition, *target->directory).ok();
  return has_begun ? ErrorCode::kNone : ErrorCode::kKafkaStorageError;
}

}  // namespace

void HandleAlterReplicaLogDirs(const BrokerServices& services, RequestContext context) {
  proto::AlterReplicaLogDirsRequest request;
  if (!context.Decode(request)) return;
  const bool is_allowed = Rights(services, context).Allows(AclOperation::kAlter, kClusterResource);
  const std::vector<ListedDirectory> listed =
      is_allowed ? ListDirectories(services) : std::vector<ListedDirectory>();
  // The last directory that a request names for a partition counts.
  std::map<absl::string_view, std::map<int32_t, const ListedDirectory*>> targets;
  for (const auto& directory : request.dirs) {
    const ListedDirectory* const target = FindListed(listed, directory.path);
    for (const auto& topic : directory.topics) {
      if (topic.partitions.empty()) continue;
      auto& of_topic = targets[topic.name];
      for (const int32_t index : topic.partitions) of_topic[index] = target;
    }
  }
  proto::AlterReplicaLogDirsResponse response;
  for (const auto& [topic, partitions] : targets) {
    auto& result = response.results.emplace_back();
    result.topic_name = topic;
    for (const auto& [index, target] : partitions) {
      result.partitions.push_back({index, is_allowed ? MoveReplica(services, topic, index, target)
                                                     : ErrorCode::kClusterAuthorizationFailed});
    }
  }
  context.Reply(response);
}

}  // namespace gyre
