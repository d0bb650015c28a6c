#include "engine/broker/handlers/logs/describe_log_dirs.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/directories/replica_mover.h"
#include "engine/broker/handlers/logs/listed_directories.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/fs/file_system.h"
#include "proto/describe_log_dirs.h"

namespace gyre {
namespace {

// The requested partitions that this broker has, each once, sorted by name.
std::vector<PartitionRef> Select(const ReplicaManager& replicas,
                                 const proto::DescribeLogDirsRequest& request) {
  std::vector<PartitionRef> selected;
  if (request.topics.has_value()) {
    absl::flat_hash_set<const Partition*> seen;
    for (const auto& topic : *request.topics) {
      for (const int32_t index : topic.partitions) {
        PartitionRef found = replicas.Find(topic.topic, index);
        if (found && seen.insert(found.get()).second) selected.push_back(std::move(found));
      }
    }
  } else {
    selected = replicas.All();
  }
  std::sort(selected.begin(), selected.end(), [](const PartitionRef& a, const PartitionRef& b) {
    return a->topic_partition() < b->topic_partition();
  });
  return selected;
}

// Adds a partition to the result of `directory`, unless that directory is offline.
void AddTo(const DataDirectory* directory, const std::vector<ListedDirectory>& listed,
           const TopicPartition& name, proto::DescribeLogDirsResponse::Partition partition,
           proto::DescribeLogDirsResponse& response) {
  const auto found = std::ranges::find(listed, directory, &ListedDirectory::directory);
  if (directory == nullptr || found == listed.end()) return;
  auto& topics = response.results[static_cast<size_t>(found - listed.begin())].topics;
  if (topics.empty() || topics.back().name != name.topic) topics.emplace_back().name = name.topic;
  partition.partition_index = name.partition;
  topics.back().partitions.push_back(partition);
}

proto::DescribeLogDirsResponse::Result Describe(const ListedDirectory& listed) {
  proto::DescribeLogDirsResponse::Result result;
  result.log_dir = listed.path;
  const DataDirectory* const directory = listed.directory;
  if (directory == nullptr) {
    result.error_code = ErrorCode::kKafkaStorageError;
    return result;
  }
  result.is_cordoned = listed.is_cordoned;
  if (const auto space = directory->file_system().Space(directory->path()); space.ok()) {
    result.total_bytes = space->total_bytes;
    result.usable_bytes = space->usable_bytes;
  }
  return result;
}

}  // namespace

void HandleDescribeLogDirs(const BrokerServices& services, RequestContext context) {
  proto::DescribeLogDirsRequest request;
  if (!context.Decode(request)) return;
  if (!Rights(services, context).Allows(AclOperation::kDescribe, kClusterResource)) {
    return context.Reply(
        proto::DescribeLogDirsResponse{.error_code = ErrorCode::kClusterAuthorizationFailed});
  }
  proto::DescribeLogDirsResponse response;
  const LogManager& logs = services.replicas.logs();
  const std::vector<PartitionRef> partitions = Select(services.replicas, request);
  const std::vector<ListedDirectory> listed = ListDirectories(services);
  for (const ListedDirectory& each : listed) response.results.push_back(Describe(each));
  // The copies are read first, or a move that ends meanwhile would look cancelled.
  const std::map<TopicPartition, FutureReplica> futures = services.mover->Futures();
  for (const PartitionRef& partition : partitions) {
    const TopicPartition& name = partition->topic_partition();
    const DataDirectory* const home = logs.DirectoryOf(partition->log());
    AddTo(home, listed, name, {.partition_size = partition->log().size_bytes()}, response);
    const auto found = futures.find(name);
    if (found == futures.end() || found->second.directory == home) continue;
    const FutureReplica& future = found->second;
    AddTo(future.directory, listed, name,
          {.partition_size = future.size_bytes,
           .offset_lag = future.offset_lag,
           .is_future_key = true},
          response);
  }
  context.Reply(response);
}

}  // namespace gyre
