#include "engine/broker/handlers/logs/describe_log_dirs.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "engine/broker/api/rights.h"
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

std::string AbsolutePath(const std::string& path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  return error ? path : absolute.string();
}

// The result points into `partitions`.
proto::DescribeLogDirsResponse::Result Describe(const LogManager& logs, const DirectoryState& state,
                                                const std::vector<PartitionRef>& partitions) {
  if (!state.status.ok()) return {.error_code = ErrorCode::kKafkaStorageError};
  const DataDirectory& directory = *state.directory;
  proto::DescribeLogDirsResponse::Result result;
  if (const auto space = directory.file_system().Space(directory.path()); space.ok()) {
    result.total_bytes = space->total_bytes;
    result.usable_bytes = space->usable_bytes;
  }
  for (const PartitionRef& partition : partitions) {
    if (logs.DirectoryOf(partition->log()) != &directory) continue;
    const auto& [topic, index] = partition->topic_partition();
    if (result.topics.empty() || result.topics.back().name != topic) {
      result.topics.emplace_back().name = topic;
    }
    result.topics.back().partitions.push_back(
        {.partition_index = index, .partition_size = partition->log().size_bytes()});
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
  std::vector<DirectoryState> states = logs.DirectoryStates();
  for (DirectoryState& state : states) {
    state.path = AbsolutePath(state.path);
    response.results.push_back(Describe(logs, state, partitions));
    response.results.back().log_dir = state.path;
  }
  context.Reply(response);
}

}  // namespace gyre
