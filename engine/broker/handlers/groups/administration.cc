#include "engine/broker/handlers/groups/administration.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/coordinator/shard_operation.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/groups/share/share_messages.h"
#include "engine/broker/handlers/groups/group_call.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/delete_groups.h"
#include "proto/describe_groups.h"
#include "proto/list_groups.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr int16_t kFirstDescribeWithGroupIdNotFound = 6;

struct ListedShard {
  ErrorCode error = ErrorCode::kNone;
  std::vector<GroupDescription> groups;
};
struct DescribedGroup {
  ErrorCode error = ErrorCode::kNone;
  std::optional<std::string> message;
  std::optional<GroupDescription> description;
  int32_t authorized_operations = 0;
};
using ListCall = SharedCall<proto::ListGroupsRequest, std::vector<ListedShard>>;
using DescribeCall = SharedCall<proto::DescribeGroupsRequest, std::vector<DescribedGroup>>;
using DeleteGroupsCall = SharedCall<proto::DeleteGroupsRequest, std::vector<ErrorCode>>;

bool Passes(const std::vector<absl::string_view>& filter, absl::string_view word) {
  return filter.empty() || std::ranges::any_of(filter, [&](absl::string_view wanted) {
           return absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(wanted), word);
         });
}

std::vector<GroupDescription> ListVisible(const GroupTable& table, const Rights& rights) {
  std::vector<GroupDescription> groups = table.List();
  if (rights.WouldAllow(AclOperation::kDescribe, kClusterResource)) return groups;
  std::erase_if(groups, [&rights](const GroupDescription& group) {
    return !rights.WouldAllow(AclOperation::kDescribe, GroupResource(group.group_id));
  });
  return groups;
}

proto::ListGroupsResponse MakeListResponse(const ListCall& call) {
  proto::ListGroupsResponse response;
  absl::flat_hash_set<absl::string_view> wanted_types;
  for (absl::string_view type : kGroupTypeNames) {
    if (Passes(call.request.types_filter, type)) wanted_types.insert(type);
  }
  absl::flat_hash_set<absl::string_view> wanted_states;
  for (absl::string_view state : kGroupStateNames) {
    if (Passes(call.request.states_filter, state)) wanted_states.insert(state);
  }
  for (const ListedShard& shard : call.result) {
    if (shard.error == ErrorCode::kNotCoordinator) continue;
    if (shard.error != ErrorCode::kNone) return {.error_code = shard.error};
    for (const GroupDescription& group : shard.groups) {
      const absl::string_view state = GroupStateName(group.state);
      const absl::string_view type = GroupTypeName(group.type);
      if (!wanted_types.contains(type) || !wanted_states.contains(state)) continue;
      response.groups.push_back({group.group_id, group.protocol_type, state, type});
    }
  }
  return response;
}

DescribedGroup Describe(const GroupTable& table, absl::string_view group_id, int16_t version) {
  const std::optional<GroupType> type = table.TypeOf(group_id);
  if (type == GroupType::kClassic) return {.description = table.Describe(group_id)};
  if (version < kFirstDescribeWithGroupIdNotFound) return {.description = GroupDescription()};
  return {ErrorCode::kGroupIdNotFound,
          absl::StrCat("Group ", group_id,
                       type.has_value() ? " is not a classic group." : " not found."),
          GroupDescription()};
}

void Tell(const GroupDescription& group, proto::DescribeGroupsResponse::Group& answer) {
  answer.group_state = GroupStateName(group.state);
  answer.protocol_type = group.protocol_type;
  answer.protocol_data = group.protocol_name;
  for (const MemberDescription& member : group.members) {
    answer.members.push_back({member.member_id, member.instance_id, member.client_id,
                              member.client_host, member.metadata, member.assignment});
  }
}

proto::DescribeGroupsResponse MakeDescribeResponse(const DescribeCall& call) {
  proto::DescribeGroupsResponse response;
  for (size_t i = 0; i < call.result.size(); ++i) {
    const DescribedGroup& group = call.result[i];
    response.groups.push_back({group.error, group.message, call.request.groups[i]});
    if (group.description.has_value()) Tell(*group.description, response.groups.back());
    if (call.request.include_authorized_operations && group.error == ErrorCode::kNone) {
      response.groups.back().authorized_operations = group.authorized_operations;
    }
  }
  return response;
}

std::optional<absl::string_view> WhyNotDeleted(ErrorCode error) {
  if (error == ErrorCode::kGroupAuthorizationFailed) return kGroupRefusal;
  if (error == ErrorCode::kGroupIdNotFound) return "The group does not exist.";
  if (error == ErrorCode::kNonEmptyGroup) return "The group has members. Stop them first.";
  return std::nullopt;
}

proto::DeleteGroupsResponse MakeDeleteResponse(const DeleteGroupsCall& call) {
  proto::DeleteGroupsResponse response;
  for (size_t i = 0; i < call.result.size(); ++i) {
    response.results.push_back(
        {call.request.groups_names[i], call.result[i], WhyNotDeleted(call.result[i])});
  }
  return response;
}

}  // namespace

void HandleListGroups(const BrokerServices& services, RequestContext context) {
  const auto call = ListCall::Decode(std::move(context), MakeListResponse);
  if (call == nullptr) return;
  const std::vector<CoordinatorRuntime::ShardPtr> shards = services.groups->runtime().All();
  call->result.resize(shards.size());
  const Rights rights(services, call->context());
  for (size_t i = 0; i < shards.size(); ++i) {
    const auto list = [call, i, rights](GroupTable& table) {
      call->result[i].groups = ListVisible(table, rights);
    };
    shards[i]->Run(ShardOperation::Of<GroupTable>(list, ReplaceOnError(call, call->result[i])));
  }
}

void HandleDescribeGroups(const BrokerServices& services, RequestContext context) {
  const auto call = DescribeCall::Decode(std::move(context), MakeDescribeResponse);
  if (call == nullptr || !call->CheckItemCount(call->request.groups.size())) return;
  DropRepeated(call->request.groups);
  call->result.resize(call->request.groups.size());
  const Rights rights(services, call->context());
  for (size_t i = 0; i < call->result.size(); ++i) {
    const absl::string_view id = call->request.groups[i];
    if (!CheckGroupRight(rights, AclOperation::kDescribe, id, call->result[i])) continue;
    const int32_t operations =
        call->request.include_authorized_operations ? rights.OperationsOn(GroupResource(id)) : 0;
    services.groups->Run(
        id,
        [call, i, id, operations](GroupTable& table) {
          call->result[i] = Describe(table, id, call->version());
          call->result[i].authorized_operations = operations;
        },
        ReplaceOnError(call, call->result[i]));
  }
}

void HandleDeleteGroups(const BrokerServices& services, RequestContext context) {
  const auto call = DeleteGroupsCall::Decode(std::move(context), MakeDeleteResponse);
  if (call == nullptr || !call->CheckItemCount(call->request.groups_names.size())) return;
  DropRepeated(call->request.groups_names);
  call->result.resize(call->request.groups_names.size());
  const Rights rights(services, call->context());
  for (size_t i = 0; i < call->result.size(); ++i) {
    const absl::string_view id = call->request.groups_names[i];
    if (!CheckGroupRight(rights, AclOperation::kDelete, id, call->result[i])) continue;
    services.groups->DeleteWithState(
        id, [call, i](const ShareOutcome& outcome) { call->result[i] = outcome.error; });
  }
}

}  // namespace gyre
