#include "engine/broker/handlers/cluster/describe_quorum.h"

#include <cstdint>

#include "engine/base/clock.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/handlers/cluster/partition_answers.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/describe_quorum.h"

namespace gyre {
namespace {

using proto::DescribeQuorumRequest;
using proto::DescribeQuorumResponse;

bool NamesOnlyTheMetadataLog(const DescribeQuorumRequest& request) {
  if (request.topics.size() != 1) return false;
  const auto& topic = request.topics.front();
  return topic.topic_name == kMetadataTopicName && topic.partitions.size() == 1 &&
         topic.partitions.front().partition_index == 0;
}

DescribeQuorumResponse Refuse(const DescribeQuorumRequest& request) {
  if (NamesTooManyPartitions(request.topics)) {
    return {.error_code = ErrorCode::kInvalidRequest, .error_message = kTooManyPartitionsMessage};
  }
  DescribeQuorumResponse response;
  for (const auto& topic : request.topics) {
    auto& answer = response.topics.emplace_back();
    answer.topic_name = topic.topic_name;
    for (const auto& partition : topic.partitions) {
      answer.partitions.push_back({.partition_index = partition.partition_index,
                                   .error_code = ErrorCode::kUnknownTopicOrPartition,
                                   .error_message = kUnknownPartitionMessage});
    }
  }
  return response;
}

}  // namespace

void HandleDescribeQuorum(const BrokerServices& services, RequestContext context) {
  DescribeQuorumRequest request;
  if (!context.Decode(request)) return;
  if (!Rights(services, context).Allows(AclOperation::kDescribe, kClusterResource)) {
    return context.Reply(DescribeQuorumResponse{
        .error_code = ErrorCode::kClusterAuthorizationFailed, .error_message = kClusterRefusal});
  }
  if (!NamesOnlyTheMetadataLog(request)) return context.Reply(Refuse(request));
  const auto image = services.metadata.Current();
  const int64_t now_ms = services.clock.WallTimeMs();
  DescribeQuorumResponse response;
  auto& topic = response.topics.emplace_back();
  topic.topic_name = kMetadataTopicName;
  auto& log = topic.partitions.emplace_back();
  log.leader_id = services.config.node_id;
  log.leader_epoch = image->epoch();
  log.high_watermark = image->offset() + 1;
  log.current_voters.push_back({.replica_id = log.leader_id,
                                .log_end_offset = log.high_watermark,
                                .last_fetch_timestamp = now_ms,
                                .last_caught_up_timestamp = now_ms});
  // The controller has no listener of its own; clients reach it through the broker's.
  const Listener& listener = *context.session().listener;
  auto& node = response.nodes.emplace_back();
  node.node_id = log.leader_id;
  node.listeners.push_back({.name = "CONTROLLER",
                            .host = listener.advertised_host,
                            .port = static_cast<uint16_t>(listener.advertised_port)});
  context.Reply(response);
}

}  // namespace gyre
