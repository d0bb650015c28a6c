#include "engine/broker/handlers/groups/streams_groups.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/groups/epochs/heartbeat.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/groups/streams/streams_group.h"
#include "engine/broker/groups/streams/streams_messages.h"
#include "engine/broker/groups/streams/topology/topology.h"
#include "engine/broker/handlers/groups/epoch_calls.h"
#include "engine/broker/handlers/groups/group_call.h"
#include "engine/broker/handlers/groups/topology_topics.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/streams_group_describe.h"
#include "proto/streams_group_heartbeat.h"
#include "proto/streams_group_topology_description_update.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr char kStreamsProtocolIsOff[] =
    "Streams groups are off, because streams.version is 0. Set group.protocol=classic, or run: "
    "kafka-features.sh --bootstrap-server HOST:PORT upgrade --feature streams.version=1";

bool IsStreamsProtocolOn(const BrokerServices& services) {
  return services.metadata.Current()->FeatureLevel(kStreamsVersionFeature) != 0;
}

// The checks with which a member's requests begin.
GroupVerdict CheckStreamsAccess(const BrokerServices& services, const Rights& rights,
                                AclOperation operation, absl::string_view group_id) {
  if (!IsStreamsProtocolOn(services))
    return {ErrorCode::kUnsupportedVersion, kStreamsProtocolIsOff};
  if (rights.Allows(operation, GroupResource(group_id))) return {};
  return {ErrorCode::kGroupAuthorizationFailed, kGroupRefusal};
}

bool MayDescribeAll(const Rights& rights, const std::vector<absl::string_view>& topics) {
  return std::ranges::all_of(topics, [&rights](absl::string_view topic) {
    return rights.Allows(AclOperation::kDescribe, TopicResource(topic));
  });
}

// --- Heartbeats.

using StreamsHeartbeatCall =
    SharedCall<proto::StreamsGroupHeartbeatRequest, StreamsHeartbeatResult>;

size_t ReportedTaskCount(const proto::StreamsGroupHeartbeatRequest& request) {
  size_t count = 0;
  for (const auto* lists : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    if (!lists->has_value()) continue;
    for (const auto& list : **lists) count += 1 + list.partitions.size();
  }
  for (const auto* offsets : {&request.task_offsets, &request.task_end_offsets}) {
    if (offsets->has_value()) count += (*offsets)->size();
  }
  return count;
}

// All that needs no shard, in Kafka's order.
GroupVerdict CheckStreamsHeartbeat(const BrokerServices& services,
                                   const StreamsHeartbeatCall& call) {
  const proto::StreamsGroupHeartbeatRequest& request = call.request;
  const Rights rights(services, call.context());
  GroupVerdict access = CheckStreamsAccess(services, rights, AclOperation::kRead, request.group_id);
  if (access.error == ErrorCode::kUnsupportedVersion) {
    return RefuseMember(request.group_id, access.error, access.message);
  }
  if (access.refuses()) return access;
  if (request.topology.has_value()) {
    const StreamsTopology topology = TopologyOfRequest(*request.topology);
    if (std::string why = WhyTopicNamesAreInvalid(topology); !why.empty()) {
      return RefuseMember(request.group_id, ErrorCode::kStreamsInvalidTopology, std::move(why));
    }
    if (!MayDescribeAll(rights, TopicsOfTopology(topology))) {
      return {ErrorCode::kTopicAuthorizationFailed, kTopicRefusal};
    }
  }
  return StreamsGroup::CheckHeartbeat(request);
}

// The member learns the outcome from the status of its heartbeats.
void CreateMissingTopics(const BrokerServices& services, StreamsHeartbeatCall& call) {
  StreamsHeartbeatResult& result = call.result;
  if (result.missing_topics.empty()) return;
  const std::string obstacle =
      CreateTopologyTopics(services, call.context(), std::move(result.missing_topics));
  if (obstacle.empty() || !result.response.status.has_value()) return;
  for (auto& status : *result.response.status) {
    if (status.status_code != static_cast<int8_t>(StreamsStatus::kMissingInternalTopics)) continue;
    status.status_detail = result.strings.Keep(absl::StrCat(status.status_detail, ". ", obstacle));
  }
}

proto::StreamsGroupHeartbeatResponse MakeStreamsHeartbeatResponse(
    const StreamsHeartbeatCall& call) {
  const StreamsHeartbeatResult& result = call.result;
  if (result.error == ErrorCode::kNone) return result.response;
  if (result.message.empty()) return {.error_code = result.error};
  return {.error_code = result.error, .error_message = result.message};
}

// --- Descriptions.

using StreamsDescribeCall =
    SharedCall<proto::StreamsGroupDescribeRequest, std::vector<StreamsDescription>>;

StreamsDescription DescribeStreamsGroup(const GroupTable& table, absl::string_view group_id,
                                        const Rights& rights,
                                        const proto::StreamsGroupDescribeRequest& request) {
  constexpr int8_t kDescriptionNotStored = 1;
  const auto* group = table.FindAs<StreamsGroup>(group_id);
  if (group == nullptr) {
    const bool exists = table.TypeOf(group_id).has_value();
    return {ErrorCode::kGroupIdNotFound,
            absl::StrCat("Group ", group_id, exists ? " is not a streams group." : " not found.")};
  }
  StreamsDescription described = group->DescribeStreams();
  if (!MayDescribeAll(rights, described.topics)) {
    return {ErrorCode::kTopicAuthorizationFailed,
            "The group uses a topic that the client has no right to describe."};
  }
  if (request.include_authorized_operations) {
    described.group.authorized_operations = rights.OperationsOn(GroupResource(group_id));
  }
  if (request.include_topology_description) {
    described.group.topology_description_status = kDescriptionNotStored;
  }
  return described;
}

proto::StreamsGroupDescribeResponse MakeStreamsDescribeResponse(const StreamsDescribeCall& call) {
  proto::StreamsGroupDescribeResponse response;
  for (size_t i = 0; i < call.result.size(); ++i) {
    const StreamsDescription& described = call.result[i];
    auto& group = response.groups.emplace_back(described.group);
    group.group_id = call.request.group_ids[i];
    group.error_code = described.error;
    if (!described.message.empty()) group.error_message = described.message;
  }
  return response;
}

}  // namespace

void HandleStreamsGroupHeartbeat(const BrokerServices& services, RequestContext context) {
  const auto call = StreamsHeartbeatCall::Decode(std::move(context), MakeStreamsHeartbeatResponse);
  if (call == nullptr || !call->CheckItemCount(ReportedTaskCount(call->request))) return;
  if (const GroupVerdict verdict = CheckStreamsHeartbeat(services, *call); verdict.refuses()) {
    call->result = {verdict.error, verdict.message};
    return;
  }
  auto heartbeat = [call, host = MemberHostOf(call->context())](GroupTable& table) {
    call->result = table.Heartbeat(
        call->request, StreamsSender{call->context().client_id(), host, call->version()});
  };
  services.groups->Run(call->request.group_id, std::move(heartbeat),
                       [&services, call](ErrorCode error) {
                         if (error != ErrorCode::kNone) call->result = {error};
                         CreateMissingTopics(services, *call);
                       });
}

void HandleStreamsGroupDescribe(const BrokerServices& services, RequestContext context) {
  const auto call = StreamsDescribeCall::Decode(std::move(context), MakeStreamsDescribeResponse);
  DescribeEachGroup(services, call, IsStreamsProtocolOn(services), DescribeStreamsGroup);
}

void HandleStreamsGroupTopologyDescriptionUpdate(const BrokerServices& services,
                                                 RequestContext context) {
  proto::StreamsGroupTopologyDescriptionUpdateRequest request;
  if (!context.Decode(request)) return;
  GroupVerdict verdict = CheckStreamsAccess(services, Rights(services, context),
                                            AclOperation::kRead, request.group_id);
  if (!verdict.refuses()) {
    verdict = {ErrorCode::kUnsupportedVersion,
               "The broker stores no descriptions of topologies, and asks for none."};
  }
  context.Reply(proto::StreamsGroupTopologyDescriptionUpdateResponse{
      .error_code = verdict.error, .error_message = verdict.message});
}

}  // namespace gyre
