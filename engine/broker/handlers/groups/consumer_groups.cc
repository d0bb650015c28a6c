#include "engine/broker/handlers/groups/consumer_groups.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "engine/base/limited_log.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/consumer/consumer_group.h"
#include "engine/broker/groups/consumer/consumer_messages.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/handlers/groups/epoch_calls.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "proto/consumer_group_describe.h"
#include "proto/consumer_group_heartbeat.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr char kConsumerProtocolIsOff[] =
    "The consumer protocol is off, because group.version is 0. Set group.protocol=classic, or run: "
    "kafka-features.sh --bootstrap-server HOST:PORT upgrade --feature group.version=1";

bool IsConsumerProtocolOn(const BrokerServices& services) {
  return services.metadata.Current()->FeatureLevel(kGroupVersionFeature) > 0;
}

// --- Heartbeats.

using ConsumerHeartbeatCall =
    SharedCall<proto::ConsumerGroupHeartbeatRequest, ConsumerHeartbeatResult>;

size_t HeartbeatItemCount(const proto::ConsumerGroupHeartbeatRequest& request) {
  size_t count =
      request.subscribed_topic_names.has_value() ? request.subscribed_topic_names->size() : 0;
  if (!request.topic_partitions.has_value()) return count;
  for (const auto& topic : *request.topic_partitions) count += 1 + topic.partitions.size();
  return count;
}

// All that needs no shard, in Kafka's order.
ConsumerHeartbeatResult CheckConsumerHeartbeat(const BrokerServices& services, const Rights& rights,
                                               const ConsumerHeartbeatCall& call) {
  const proto::ConsumerGroupHeartbeatRequest& request = call.request;
  if (!IsConsumerProtocolOn(services)) {
    GYRE_LOG_EVERY(WARNING, 10) << "group " << QuotedForLog(request.group_id) << " refuses client "
                                << QuotedForLog(call.context().client_id()) << ". "
                                << kConsumerProtocolIsOff;
    return {ErrorCode::kUnsupportedVersion, kConsumerProtocolIsOff};
  }
  if (const GroupVerdict verdict = CheckHeartbeatRights(rights, request); verdict.refuses())
    return verdict;
  return ConsumerGroup::CheckHeartbeat(services.config.groups, request, call.version());
}

// --- Descriptions.

using ConsumerDescribeResponse = proto::ConsumerGroupDescribeResponse;

void TellConsumerMembers(const GroupDescription& group, ConsumerDescribeResponse::Group& answer) {
  for (const MemberDescription& member : group.members) {
    answer.members.push_back(
        {.member_id = member.member_id,
         .instance_id = member.instance_id,
         .rack_id = member.rack_id,
         .member_epoch = member.epoch,
         .client_id = member.client_id,
         .client_host = member.client_host,
         .subscribed_topic_names = {member.topic_names.begin(), member.topic_names.end()},
         .subscribed_topic_regex = member.topic_regex,
         .assignment = ToldAssignment<ConsumerDescribeResponse>(member.assigned),
         .target_assignment = ToldAssignment<ConsumerDescribeResponse>(member.target),
         .member_type = static_cast<int8_t>(member.type == GroupType::kClassic ? 0 : 1)});
  }
}

}  // namespace

void HandleConsumerGroupHeartbeat(const BrokerServices& services, RequestContext context) {
  const auto call = ConsumerHeartbeatCall::Decode(std::move(context),
                                                  MakeHeartbeatResponse<ConsumerHeartbeatCall>);
  if (call == nullptr || !call->CheckItemCount(HeartbeatItemCount(call->request))) return;
  const Rights rights(services, call->context());
  call->result = CheckConsumerHeartbeat(services, rights, *call);
  if (call->result.error != ErrorCode::kNone) return;
  RunHeartbeat(services, rights, call);
}

void HandleConsumerGroupDescribe(const BrokerServices& services, RequestContext context) {
  // After UNSUPPORTED_VERSION the client asks DescribeGroups.
  DescribeGroupsOfType<proto::ConsumerGroupDescribeRequest, TellConsumerMembers>(
      services, std::move(context), GroupType::kConsumer, IsConsumerProtocolOn(services));
}

}  // namespace gyre
