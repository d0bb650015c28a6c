#include "engine/broker/handlers/logs/offset_for_leader_epoch.h"

#include "engine/broker/api/rights.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/offset_for_leader_epoch.h"

namespace gyre {
namespace {

proto::OffsetForLeaderEpochResponse::Partition FindEnd(
    const ReplicaManager& replicas, absl::string_view topic,
    const proto::OffsetForLeaderEpochRequest::Partition& asked) {
  const PartitionRef partition = replicas.Find(topic, asked.partition);
  const ErrorCode error = partition ? partition->CheckLeader(asked.current_leader_epoch)
                                    : replicas.WhyMissing(topic, asked.partition);
  if (error != ErrorCode::kNone) return {.error_code = error, .partition = asked.partition};
  const EpochEndOffset end = partition->log().EndOffsetForEpoch(asked.leader_epoch);
  return {
      .partition = asked.partition, .leader_epoch = end.leader_epoch, .end_offset = end.end_offset};
}

}  // namespace

void HandleOffsetForLeaderEpoch(const BrokerServices& services, RequestContext context) {
  proto::OffsetForLeaderEpochRequest request;
  if (!context.Decode(request)) return;
  const Rights rights(services, context);
  proto::OffsetForLeaderEpochResponse response;
  for (const auto& topic : request.topics) {
    auto& out = response.topics.emplace_back();
    out.topic = topic.topic;
    const bool is_allowed = rights.AllowsOnClusterOrTopic(AclOperation::kClusterAction,
                                                          AclOperation::kDescribe, topic.topic);
    for (const auto& asked : topic.partitions) {
      if (is_allowed) {
        out.partitions.push_back(FindEnd(services.replicas, topic.topic, asked));
      } else {
        out.partitions.push_back(
            {.error_code = ErrorCode::kTopicAuthorizationFailed, .partition = asked.partition});
      }
    }
  }
  context.Reply(response);
}

}  // namespace gyre
