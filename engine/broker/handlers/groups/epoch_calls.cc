#include "engine/broker/handlers/groups/epoch_calls.h"

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"

namespace gyre {

namespace {

bool MayDescribeTopicsOf(const GroupDescription& group, const Rights& rights) {
  absl::flat_hash_set<absl::string_view> topics;
  for (const MemberDescription& member : group.members) {
    for (const DescribedPartitions& assigned : member.assigned) topics.insert(assigned.topic);
    for (const DescribedPartitions& target : member.target) topics.insert(target.topic);
  }
  return std::ranges::all_of(topics, [&rights](absl::string_view topic) {
    return rights.Allows(AclOperation::kDescribe, TopicResource(topic));
  });
}

}  // namespace

DescribedEpochGroup DescribeEpochGroup(const GroupTable& table, absl::string_view group_id,
                                       GroupType type, const Rights& rights,
                                       bool tells_operations) {
  const std::optional<GroupType> found = table.TypeOf(group_id);
  if (!found.has_value())
    return {ErrorCode::kGroupIdNotFound, absl::StrCat("Group ", group_id, " not found.")};
  if (found != type) {
    return {ErrorCode::kGroupIdNotFound,
            absl::StrCat("Group ", group_id, " is not a ", GroupTypeName(type), " group.")};
  }
  DescribedEpochGroup group{.description = table.Describe(group_id)};
  if (!MayDescribeTopicsOf(group.description, rights)) {
    return {ErrorCode::kTopicAuthorizationFailed,
            "The group reads a topic that the client has no right to describe."};
  }
  if (tells_operations) group.authorized_operations = rights.OperationsOn(GroupResource(group_id));
  return group;
}

}  // namespace gyre
