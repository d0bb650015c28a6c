#include "engine/broker/groups/share/share_records.h"

#include "proto/share_group_current_member_assignment_record.h"
#include "proto/share_group_metadata_record.h"
#include "proto/share_group_state_partition_metadata_record.h"
#include "proto/share_group_target_assignment_member_record.h"
#include "proto/share_group_target_assignment_metadata_record.h"

namespace gyre {

GroupRecord ShareRecords::GroupEpoch(int32_t epoch, int64_t metadata_hash) const {
  return GroupRecord::Of(proto::ShareGroupMetadataKey{group_id_},
                         proto::ShareGroupMetadataValue{epoch, metadata_hash});
}

GroupRecord ShareRecords::AssignmentEpoch(int32_t epoch, int64_t wall_time_ms) const {
  return GroupRecord::Of(proto::ShareGroupTargetAssignmentMetadataKey{group_id_},
                         proto::ShareGroupTargetAssignmentMetadataValue{epoch, wall_time_ms});
}

GroupRecord ShareRecords::Profile(absl::string_view member_id,
                                  const ShareProfileValue& profile) const {
  return GroupRecord::Of(proto::ShareGroupMemberMetadataKey{group_id_, member_id}, profile);
}

GroupRecord ShareRecords::Target(absl::string_view member_id, const PartitionSet& target) const {
  using Value = proto::ShareGroupTargetAssignmentMemberValue;
  return GroupRecord::Of(proto::ShareGroupTargetAssignmentMemberKey{group_id_, member_id},
                         Value{target.ToTopics<Value::TopicPartition>()});
}

GroupRecord ShareRecords::Current(absl::string_view member_id, const MemberProgress& progress,
                                  const PartitionSet& assigned) const {
  using Value = proto::ShareGroupCurrentMemberAssignmentValue;
  return GroupRecord::Of(proto::ShareGroupCurrentMemberAssignmentKey{group_id_, member_id},
                         Value{.member_epoch = progress.epoch,
                               .previous_member_epoch = progress.previous_epoch,
                               .state = static_cast<int8_t>(MemberState::kStable),
                               .assigned_partitions = assigned.ToTopics<Value::TopicPartitions>()});
}

GroupRecord ShareRecords::Topics(const ShareTopics& topics) const {
  return GroupRecord::Of(proto::ShareGroupStatePartitionMetadataKey{group_id_},
                         ValueOfShareTopics(topics));
}

std::vector<GroupRecord> ShareRecords::MemberTombstones(absl::string_view member_id) const {
  return {GroupRecord::Tombstone<proto::ShareGroupCurrentMemberAssignmentKey>(group_id_, member_id),
          GroupRecord::Tombstone<proto::ShareGroupTargetAssignmentMemberKey>(group_id_, member_id),
          GroupRecord::Tombstone<proto::ShareGroupMemberMetadataKey>(group_id_, member_id)};
}

std::vector<GroupRecord> ShareRecords::GroupTombstones(
    const std::vector<absl::string_view>& member_ids) const {
  std::vector<GroupRecord> records;
  const auto add_for_members = [&]<typename Key>(const Key&) {
    for (const absl::string_view member_id : member_ids) {
      records.push_back(GroupRecord::Tombstone<Key>(group_id_, member_id));
    }
  };
  add_for_members(proto::ShareGroupCurrentMemberAssignmentKey());
  add_for_members(proto::ShareGroupTargetAssignmentMemberKey());
  records.push_back(
      GroupRecord::Tombstone<proto::ShareGroupTargetAssignmentMetadataKey>(group_id_));
  add_for_members(proto::ShareGroupMemberMetadataKey());
  records.push_back(GroupRecord::Tombstone<proto::ShareGroupStatePartitionMetadataKey>(group_id_));
  records.push_back(GroupRecord::Tombstone<proto::ShareGroupMetadataKey>(group_id_));
  return records;
}

}  // namespace gyre
