#include "engine/broker/handlers/cluster/reassignments.h"

#include <cstdint>
#include <optional>

#include "engine/broker/api/rights.h"
#include "engine/broker/handlers/cluster/partition_answers.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/alter_partition_reassignments.h"
#include "proto/list_partition_reassignments.h"

namespace gyre {
namespace {

using AlterRequest = proto::AlterPartitionReassignmentsRequest;
using AlterResponse = proto::AlterPartitionReassignmentsResponse;

AlterResponse::Partition Reassign(const TopicImage* topic, const AlterRequest::Partition& wanted) {
  const int32_t index = wanted.partition_index;
  const PartitionImage* const partition = PartitionOf(topic, index);
  if (partition == nullptr) {
    return {index, ErrorCode::kUnknownTopicOrPartition, kUnknownPartitionMessage};
  }
  // Null replicas cancel a reassignment.
  if (!wanted.replicas.has_value()) {
    return {index, ErrorCode::kNoReassignmentInProgress, std::nullopt};
  }
  if (*wanted.replicas != partition->replicas) {
    return {index, ErrorCode::kInvalidReplicaAssignment,
            "This cluster has one broker, so a partition must keep its present list of replicas."};
  }
  return {index, ErrorCode::kNone, std::nullopt};
}

}  // namespace

void HandleAlterPartitionReassignments(const BrokerServices& services, RequestContext context) {
  AlterRequest request;
  if (!context.Decode(request)) return;
  if (!Rights(services, context).Allows(AclOperation::kAlter, kClusterResource)) {
    return context.Reply(AlterResponse{.error_code = ErrorCode::kClusterAuthorizationFailed,
                                       .error_message = kClusterRefusal});
  }
  if (NamesTooManyPartitions(request.topics)) {
    return context.Reply(AlterResponse{.error_code = ErrorCode::kInvalidRequest,
                                       .error_message = kTooManyPartitionsMessage});
  }
  AlterResponse response;
  response.allow_replication_factor_change = request.allow_replication_factor_change;
  response.error_message.reset();
  const auto image = services.metadata.Current();
  for (const auto& named : request.topics) {
    const MetadataImage::TopicPtr topic = image->FindTopic(named.name);
    auto& answer = response.responses.emplace_back();
    answer.name = named.name;
    for (const auto& wanted : named.partitions) {
      answer.partitions.push_back(Reassign(topic.get(), wanted));
    }
  }
  context.Reply(response);
}

void HandleListPartitionReassignments(const BrokerServices& services, RequestContext context) {
  proto::ListPartitionReassignmentsRequest request;
  if (!context.Decode(request)) return;
  if (!Rights(services, context).Allows(AclOperation::kDescribe, kClusterResource)) {
    return context.Reply(proto::ListPartitionReassignmentsResponse{
        .error_code = ErrorCode::kClusterAuthorizationFailed, .error_message = kClusterRefusal});
  }
  context.Reply(proto::ListPartitionReassignmentsResponse{.error_message = std::nullopt});
}

}  // namespace gyre
