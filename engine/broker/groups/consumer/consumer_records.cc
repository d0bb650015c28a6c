#include "engine/broker/groups/consumer/consumer_records.h"

#include "proto/consumer_group_current_member_assignment_record.h"
#include "proto/consumer_group_metadata_record.h"
#include "proto/consumer_group_partition_metadata_record.h"
#include "proto/consumer_group_regular_expression_record.h"
#include "proto/consumer_group_target_assignment_member_record.h"
#include "proto/consumer_group_target_assignment_metadata_record.h"

namespace gyre {

namespace {

auto TopicsWithEpochs(const PartitionSet& partitions) {
  using Topic = proto::ConsumerGroupCurrentMemberAssignmentValue::TopicPartitions;
  std::vector<Topic> topics = partitions.ToTopics<Topic>();
  auto partition = partitions.begin();
  for (Topic& topic : topics) {
    std::vector<int32_t>& epochs = topic.assignment_epochs.emplace(topic.partitions.size());
    for (int32_t& epoch : epochs) epoch = (partition++)->epoch;
  }
  return topics;
}

}  // namespace

ProfileValue BlankProfileValue() {
  return {.instance_id = std::nullopt,
          .rack_id = std::nullopt,
          .server_assignor = std::nullopt,
          .classic_member_metadata = std::nullopt};
}

ProfileValue::ClassicMemberMetadata ClassicMetadataOf(int32_t session_timeout_ms,
                                                      const std::vector<GroupProtocol>& protocols) {
  ProfileValue::ClassicMemberMetadata classic{.session_timeout_ms = session_timeout_ms};
  for (const GroupProtocol& protocol : protocols) {
    classic.supported_protocols.push_back({protocol.name, protocol.metadata});
  }
  return classic;
}

ProfileValue ValueOfProfile(const ConsumerProfile& profile) {
  const TopicNames& names = profile.subscription->topic_names;
  ProfileValue value{.instance_id = profile.instance_id,
                     .rack_id = profile.rack_id,
                     .client_id = profile.client_id,
                     .client_host = profile.client_host,
                     .subscribed_topic_names = {names.begin(), names.end()},
                     .subscribed_topic_regex = profile.subscription->regex,
                     .rebalance_timeout_ms = profile.rebalance_timeout_ms,
                     .server_assignor = profile.assignor,
                     .classic_member_metadata = std::nullopt};
  if (!profile.protocols.empty()) {
    value.classic_member_metadata =
        ClassicMetadataOf(profile.session_timeout_ms, profile.protocols);
  }
  return value;
}

GroupRecord ConsumerRecords::GroupEpoch(int32_t epoch, int64_t metadata_hash) const {
  return GroupRecord::Of(proto::ConsumerGroupMetadataKey{group_id_},
                         proto::ConsumerGroupMetadataValue{epoch, metadata_hash});
}

GroupRecord ConsumerRecords::AssignmentEpoch(int32_t epoch, int64_t wall_time_ms) const {
  return GroupRecord::Of(proto::ConsumerGroupTargetAssignmentMetadataKey{group_id_},
                         proto::ConsumerGroupTargetAssignmentMetadataValue{epoch, wall_time_ms});
}

GroupRecord ConsumerRecords::Profile(absl::string_view member_id,
                                     const ProfileValue& profile) const {
  return GroupRecord::Of(proto::ConsumerGroupMemberMetadataKey{group_id_, member_id}, profile);
}

GroupRecord ConsumerRecords::Target(absl::string_view member_id, const PartitionSet& target) const {
  using Value = proto::ConsumerGroupTargetAssignmentMemberValue;
  return GroupRecord::Of(proto::ConsumerGroupTargetAssignmentMemberKey{group_id_, member_id},
                         Value{target.ToTopics<Value::TopicPartition>()});
}

GroupRecord ConsumerRecords::Current(absl::string_view member_id,
                                     const CurrentAssignment& current) const {
  return GroupRecord::Of(proto::ConsumerGroupCurrentMemberAssignmentKey{group_id_, member_id},
                         proto::ConsumerGroupCurrentMemberAssignmentValue{
                             .member_epoch = current.progress.epoch,
                             .previous_member_epoch = current.progress.previous_epoch,
                             .state = static_cast<int8_t>(current.progress.state),
                             .assigned_partitions = TopicsWithEpochs(current.assigned),
                             .partitions_pending_revocation = TopicsWithEpochs(current.revoking)});
}

GroupRecord ConsumerRecords::Matches(absl::string_view regex, const TopicNames& topics,
                                     int64_t image_offset, int64_t wall_time_ms) const {
  return GroupRecord::Of(
      proto::ConsumerGroupRegularExpressionKey{group_id_, regex},
      proto::ConsumerGroupRegularExpressionValue{.topics = {topics.begin(), topics.end()},
                                                 .version = image_offset,
                                                 .timestamp = wall_time_ms});
}

GroupRecord ConsumerRecords::MatchesTombstone(absl::string_view regex) const {
  return GroupRecord::Tombstone<proto::ConsumerGroupRegularExpressionKey>(group_id_, regex);
}

std::vector<GroupRecord> ConsumerRecords::MemberTombstones(absl::string_view member_id) const {
  return {
      GroupRecord::Tombstone<proto::ConsumerGroupCurrentMemberAssignmentKey>(group_id_, member_id),
      GroupRecord::Tombstone<proto::ConsumerGroupTargetAssignmentMemberKey>(group_id_, member_id),
      GroupRecord::Tombstone<proto::ConsumerGroupMemberMetadataKey>(group_id_, member_id)};
}

std::vector<GroupRecord> ConsumerRecords::GroupTombstones(
    const std::vector<absl::string_view>& member_ids,
    const std::vector<absl::string_view>& regexes) const {
  std::vector<GroupRecord> records;
  const auto add_for_members = [&]<typename Key>(const Key&) {
    for (const absl::string_view member_id : member_ids) {
      records.push_back(GroupRecord::Tombstone<Key>(group_id_, member_id));
    }
  };
  add_for_members(proto::ConsumerGroupCurrentMemberAssignmentKey());
  add_for_members(proto::ConsumerGroupTargetAssignmentMemberKey());
  records.push_back(
      GroupRecord::Tombstone<proto::ConsumerGroupTargetAssignmentMetadataKey>(group_id_));
  add_for_members(proto::ConsumerGroupMemberMetadataKey());
  for (const absl::string_view regex : regexes) records.push_back(MatchesTombstone(regex));
  records.push_back(GroupRecord::Tombstone<proto::ConsumerGroupPartitionMetadataKey>(group_id_));
  records.push_back(GroupRecord::Tombstone<proto::ConsumerGroupMetadataKey>(group_id_));
  return records;
}

size_t ConsumerRecords::MaxAssignmentBytes(absl::string_view member_id,
                                           const PartitionSet& target) const {
  constexpr size_t kFixedBytes = 32;
  // A topic may appear among the assigned and among the revoked partitions.
  constexpr size_t kTopicBytes = 2 * (Uuid::kSize + 12);
  constexpr size_t kPartitionBytes = 8;  // the index and the epoch
  size_t bytes = kFixedBytes + group_id_.size() + member_id.size();
  const GroupPartition* previous = nullptr;
  for (const GroupPartition& partition : target) {
    if (previous == nullptr || previous->topic_id != partition.topic_id) bytes += kTopicBytes;
    bytes += kPartitionBytes;
    previous = &partition;
  }
  return bytes;
}

}  // namespace gyre
