// The steps that consumer groups and share groups have in common in their heartbeats and
// descriptions, whose messages differ in little but their types. Streams groups share the walk over
// the groups to describe.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_GROUPS_EPOCH_CALLS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_GROUPS_EPOCH_CALLS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/groups/epochs/heartbeat.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/handlers/groups/group_call.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/wire/error_code.h"

namespace gyre {

// --- Heartbeats. A `Call` is a SharedCall with a HeartbeatResult.

template <typename Request>
GroupVerdict CheckHeartbeatRights(const Rights& rights, const Request& request) {
  if (!rights.Allows(AclOperation::kRead, GroupResource(request.group_id))) {
    return {ErrorCode::kGroupAuthorizationFailed, kGroupRefusal};
  }
  const auto may_describe = [&rights](absl::string_view topic) {
    return rights.Allows(AclOperation::kDescribe, TopicResource(topic));
  };
  if (request.subscribed_topic_names.has_value() &&
      !std::ranges::all_of(*request.subscribed_topic_names, may_describe)) {
    return {ErrorCode::kTopicAuthorizationFailed, kTopicRefusal};
  }
  return {};
}

template <typename Call>
void RunHeartbeat(const BrokerServices& services, const Rights& rights,
                  const std::shared_ptr<Call>& call) {
  auto heartbeat = [call, rights, host = MemberHostOf(call->context())](GroupTable& table) {
    const auto may_describe = [&rights](absl::string_view topic) {
      return rights.WouldAllow(AclOperation::kDescribe, TopicResource(topic));
    };
    call->result =
        table.Heartbeat(call->request, {call->context().client_id(), host, may_describe});
  };
  services.groups->Run(call->request.group_id, std::move(heartbeat),
                       ReplaceOnError(call, call->result));
}

template <typename Call>
decltype(Call::request)::Response MakeHeartbeatResponse(const Call& call) {
  const auto& result = call.result;
  if (result.error == ErrorCode::kNone) {
    return {.member_id = result.member_id,
            .member_epoch = result.member_epoch,
            .heartbeat_interval_ms = result.heartbeat_interval_ms,
            .assignment = result.assignment};
  }
  if (result.message.empty()) return {.error_code = result.error};
  return {.error_code = result.error, .error_message = result.message};
}

// --- Descriptions.

struct DescribedEpochGroup {
  ErrorCode error = ErrorCode::kNone;
  std::optional<std::string> message;
  GroupDescription description;
  int32_t authorized_operations = INT32_MIN;  // the protocol's "not asked"
};

DescribedEpochGroup DescribeEpochGroup(const GroupTable& table, absl::string_view group_id,
                                       GroupType type, const Rights& rights, bool tells_operations);

template <typename Response>
Response::Assignment ToldAssignment(const std::vector<DescribedPartitions>& topics) {
  typename Response::Assignment told;
  for (const auto& [id, name, partitions] : topics) {
    told.topic_partitions.push_back({id, name, partitions});
  }
  return told;
}

// Fills the result of `call`, which may be null, with a refusal or with
// `describe(table, group id, rights, request)` for each group.
template <typename Call, typename Describe>
void DescribeEachGroup(const BrokerServices& services, const std::shared_ptr<Call>& call,
                       bool is_on, Describe describe) {
  if (call == nullptr || !call->CheckItemCount(call->request.group_ids.size())) return;
  DropRepeated(call->request.group_ids);
  call->result.resize(call->request.group_ids.size());
  const Rights rights(services, call->context());
  for (size_t i = 0; i < call->result.size(); ++i) {
    const absl::string_view id = call->request.group_ids[i];
    auto& group = call->result[i];
    if (!is_on) {
      group.error = ErrorCode::kUnsupportedVersion;
    } else if (!rights.Allows(AclOperation::kDescribe, GroupResource(id))) {
      group.error = ErrorCode::kGroupAuthorizationFailed;
    } else if (id.empty()) {
      group.error = ErrorCode::kInvalidGroupId;
    } else {
      const auto fill = [call, &group, id, rights, describe](GroupTable& table) {
        group = describe(table, id, rights, call->request);
      };
      services.groups->Run(id, fill, ReplaceOnError(call, group));
    }
  }
}

// Serves a request. `kTellMembers(description, group of the response)` adds the members.
template <typename Request, auto kTellMembers>
void DescribeGroupsOfType(const BrokerServices& services, RequestContext context, GroupType type,
                          bool is_on) {
  using Call = SharedCall<Request, std::vector<DescribedEpochGroup>>;
  const auto call = Call::Decode(std::move(context), [](const Call& finished) {
    typename Request::Response response;
    for (size_t i = 0; i < finished.result.size(); ++i) {
      const DescribedEpochGroup& group = finished.result[i];
      response.groups.push_back({.error_code = group.error,
                                 .error_message = group.message,
                                 .group_id = finished.request.group_ids[i],
                                 .authorized_operations = group.authorized_operations});
      if (group.error != ErrorCode::kNone) continue;
      auto& told = response.groups.back();
      told.group_state = GroupStateName(group.description.state);
      told.group_epoch = group.description.group_epoch;
      told.assignment_epoch = group.description.assignment_epoch;
      told.assignor_name = group.description.protocol_name;
      kTellMembers(group.description, told);
    }
    return response;
  });
  DescribeEachGroup(services, call, is_on,
                    [type](const GroupTable& table, absl::string_view id, const Rights& rights,
                           const Request& request) {
                      return DescribeEpochGroup(table, id, type, rights,
                                                request.include_authorized_operations);
                    });
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_GROUPS_EPOCH_CALLS_H_
