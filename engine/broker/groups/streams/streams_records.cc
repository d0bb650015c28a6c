#include "engine/broker/groups/streams/streams_records.h"

#include "proto/streams_group_current_member_assignment_record.h"
#include "proto/streams_group_target_assignment_member_record.h"
#include "proto/streams_group_target_assignment_metadata_record.h"

namespace gyre {

namespace {

using CurrentTaskIds = proto::StreamsGroupCurrentMemberAssignmentValue::TaskIds;

// Only active tasks have epochs, since only they commit offsets.
std::vector<CurrentTaskIds> CurrentListsOf(const TasksByRole& tasks, TaskRole role) {
  std::vector<CurrentTaskIds> lists = tasks[role].ToLists<CurrentTaskIds>();
  if (role != TaskRole::kActive) return lists;
  auto task = tasks.active.begin();
  for (CurrentTaskIds& list : lists) {
    std::vector<int32_t>& epochs = list.assignment_epochs.emplace(list.partitions.size());
    for (int32_t& epoch : epochs) epoch = (task++)->epoch;
  }
  return lists;
}

}  // namespace

GroupRecord StreamsRecords::GroupEpoch(const StreamsEpoch& epoch) const {
  return GroupRecord::Of(proto::StreamsGroupMetadataKey{group_id_}, epoch);
}

GroupRecord StreamsRecords::AssignmentEpoch(int32_t epoch, int64_t wall_time_ms) const {
  return GroupRecord::Of(proto::StreamsGroupTargetAssignmentMetadataKey{group_id_},
                         proto::StreamsGroupTargetAssignmentMetadataValue{epoch, wall_time_ms});
}

GroupRecord StreamsRecords::Topology(const StreamsTopology& topology) const {
  return GroupRecord::Of(proto::StreamsGroupTopologyKey{group_id_}, topology);
}

GroupRecord StreamsRecords::Profile(absl::string_view member_id,
                                    const StreamsProfile& profile) const {
  return GroupRecord::Of(proto::StreamsGroupMemberMetadataKey{group_id_, member_id}, profile);
}

GroupRecord StreamsRecords::Target(absl::string_view member_id, const TasksByRole& target) const {
  using Value = proto::StreamsGroupTargetAssignmentMemberValue;
  return GroupRecord::Of(
      proto::StreamsGroupTargetAssignmentMemberKey{group_id_, member_id},
      Value{target.active.ToLists<Value::TaskIds>(), target.standby.ToLists<Value::TaskIds>(),
            target.warmup.ToLists<Value::TaskIds>()});
}

GroupRecord StreamsRecords::Current(absl::string_view member_id,
                                    const CurrentTasks& current) const {
  using enum TaskRole;
  return GroupRecord::Of(
      proto::StreamsGroupCurrentMemberAssignmentKey{group_id_, member_id},
      proto::StreamsGroupCurrentMemberAssignmentValue{
          .member_epoch = current.progress.epoch,
          .previous_member_epoch = current.progress.previous_epoch,
          .state = StoredStreamsState(current.progress.state),
          .active_tasks = CurrentListsOf(current.assigned, kActive),
          .standby_tasks = CurrentListsOf(current.assigned, kStandby),
          .warmup_tasks = CurrentListsOf(current.assigned, kWarmup),
          .active_tasks_pending_revocation = CurrentListsOf(current.revoking, kActive),
          .standby_tasks_pending_revocation = CurrentListsOf(current.revoking, kStandby),
          .warmup_tasks_pending_revocation = CurrentListsOf(current.revoking, kWarmup)});
}

std::vector<GroupRecord> StreamsRecords::MemberTombstones(absl::string_view member_id) const {
  return {
      GroupRecord::Tombstone<proto::StreamsGroupCurrentMemberAssignmentKey>(group_id_, member_id),
      GroupRecord::Tombstone<proto::StreamsGroupTargetAssignmentMemberKey>(group_id_, member_id),
      GroupRecord::Tombstone<proto::StreamsGroupMemberMetadataKey>(group_id_, member_id)};
}

std::vector<GroupRecord> StreamsRecords::GroupTombstones(
    const std::vector<absl::string_view>& member_ids) const {
  std::vector<GroupRecord> records;
  const auto add_for_members = [&]<typename Key>(const Key&) {
    for (const absl::string_view member_id : member_ids) {
      records.push_back(GroupRecord::Tombstone<Key>(group_id_, member_id));
    }
  };
  add_for_members(proto::StreamsGroupCurrentMemberAssignmentKey());
  add_for_members(proto::StreamsGroupTargetAssignmentMemberKey());
  records.push_back(
      GroupRecord::Tombstone<proto::StreamsGroupTargetAssignmentMetadataKey>(group_id_));
  add_for_members(proto::StreamsGroupMemberMetadataKey());
  records.push_back(GroupRecord::Tombstone<proto::StreamsGroupMetadataKey>(group_id_));
  records.push_back(GroupRecord::Tombstone<proto::StreamsGroupTopologyKey>(group_id_));
  return records;
}

size_t StreamsRecords::MaxAssignmentBytes(absl::string_view member_id,
                                          const TasksByRole& target) const {
  constexpr size_t kFixedBytes = 64;
  constexpr size_t kListBytes = 16;  // without the id
  // A task that changes its role is in two lists, once with its epoch.
  constexpr size_t kTaskBytes = 12;
  size_t bytes = kFixedBytes + group_id_.size() + member_id.size() + kTaskBytes * target.size();
  for (const CurrentTaskIds& list : target.InAnyRole().ToLists<CurrentTaskIds>()) {
    // Each role has a list of assigned and one of revoked tasks.
    bytes += 2 * kTaskRoles.size() * (kListBytes + list.subtopology_id.size());
  }
  return bytes;
}

}  // namespace gyre
