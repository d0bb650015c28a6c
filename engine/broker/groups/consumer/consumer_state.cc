#include "engine/broker/groups/consumer/consumer_state.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/groups/epochs/group_record.h"
#include "glog/logging.h"
#include "proto/consumer_group_current_member_assignment_record.h"
#include "proto/consumer_group_member_metadata_record.h"
#include "proto/consumer_group_metadata_record.h"
#include "proto/consumer_group_partition_metadata_record.h"
#include "proto/consumer_group_regular_expression_record.h"
#include "proto/consumer_group_target_assignment_member_record.h"
#include "proto/consumer_group_target_assignment_metadata_record.h"

namespace gyre {

namespace {

using CurrentValue = proto::ConsumerGroupCurrentMemberAssignmentValue;
using TargetValue = proto::ConsumerGroupTargetAssignmentMemberValue;

// Kafka before 4.3 stored no epochs, and a partition then counts as held since `member_epoch`.
PartitionSet PartitionsWithEpochs(const std::vector<CurrentValue::TopicPartitions>& topics,
                                  int32_t member_epoch) {
  std::vector<GroupPartition> partitions;
  for (const CurrentValue::TopicPartitions& topic : topics) {
    absl::Span<const int32_t> epochs;
    if (topic.assignment_epochs.has_value()) epochs = *topic.assignment_epochs;
    const bool has_epochs = epochs.size() == topic.partitions.size();
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      partitions.push_back({topic.topic_id, topic.partitions[i],
                            has_epochs ? epochs[i] : std::max(member_epoch, 0)});
    }
  }
  return PartitionSet(std::move(partitions));
}

// A state from a later Kafka is read as the state that makes the member reconcile again.
MemberState MemberStateOf(int8_t stored) {
  const auto state = static_cast<MemberState>(stored);
  const bool is_known = state == MemberState::kStable || state == MemberState::kUnrevoked;
  return is_known ? state : MemberState::kUnreleased;
}

ConsumerProfile ProfileOfValue(const ProfileValue& value, SubscriptionTable& subscriptions) {
  const ConsumerSubscription& subscription =
      subscriptions.Add({SortedTopicNames(value.subscribed_topic_names),
                         std::string(value.subscribed_topic_regex.value_or(""))});
  ConsumerProfile profile{.instance_id = std::optional<std::string>(value.instance_id),
                          .rack_id = std::optional<std::string>(value.rack_id),
                          .client_id = std::string(value.client_id),
                          .client_host = std::string(value.client_host),
                          .subscription = &subscription,
                          .rebalance_timeout_ms = value.rebalance_timeout_ms,
                          .assignor = std::optional<std::string>(value.server_assignor)};
  if (!value.classic_member_metadata.has_value()) return profile;
  profile.session_timeout_ms = value.classic_member_metadata->session_timeout_ms;
  for (const auto& protocol : value.classic_member_metadata->supported_protocols) {
    profile.protocols.push_back({std::string(protocol.name), std::string(protocol.metadata)});
  }
  return profile;
}

}  // namespace

bool ConsumerState::IsRecordType(int16_t type) {
  return (type >= proto::ConsumerGroupMetadataKey::kRecordType &&
          type <= proto::ConsumerGroupCurrentMemberAssignmentKey::kRecordType) ||
         type == proto::ConsumerGroupRegularExpressionKey::kRecordType;
}

bool ConsumerState::TryApply(int16_t type, wire::Reader& key_reader,
                             std::optional<absl::string_view> bytes) {
  using EpochKey = proto::ConsumerGroupMetadataKey;
  using TopicsKey = proto::ConsumerGroupPartitionMetadataKey;
  using ProfileKey = proto::ConsumerGroupMemberMetadataKey;
  using AssignmentKey = proto::ConsumerGroupTargetAssignmentMetadataKey;
  using TargetKey = proto::ConsumerGroupTargetAssignmentMemberKey;
  using CurrentKey = proto::ConsumerGroupCurrentMemberAssignmentKey;
  using RegexKey = proto::ConsumerGroupRegularExpressionKey;
  GroupEpochs& epochs = members_.epochs();
  switch (type) {
    case EpochKey::kRecordType:
      return DecodeGroupRecord<EpochKey, proto::ConsumerGroupMetadataValue>(
          key_reader, bytes,
          [&](const EpochKey&, const auto* value) { ApplyGroupEpoch(value, epochs); });
    case TopicsKey::kRecordType:  // The hash in the group's record has replaced this record.
      return DecodeGroupRecord<TopicsKey, proto::ConsumerGroupPartitionMetadataValue>(
          key_reader, bytes, [](const TopicsKey&, const auto*) {});
    case ProfileKey::kRecordType:
      return DecodeGroupRecord<ProfileKey, ProfileValue>(
          key_reader, bytes,
          [&](const ProfileKey& key, const auto* value) { ApplyProfile(key.member_id, value); });
    case AssignmentKey::kRecordType:
      return DecodeGroupRecord<AssignmentKey, proto::ConsumerGroupTargetAssignmentMetadataValue>(
          key_reader, bytes,
          [&](const AssignmentKey&, const auto* value) { ApplyAssignmentEpoch(value, epochs); });
    case TargetKey::kRecordType:
      return DecodeGroupRecord<TargetKey, TargetValue>(
          key_reader, bytes,
          [&](const TargetKey& key, const auto* value) { ApplyTarget(key.member_id, value); });
    case CurrentKey::kRecordType:
      return DecodeGroupRecord<CurrentKey, CurrentValue>(
          key_reader, bytes,
          [&](const CurrentKey& key, const auto* value) { ApplyCurrent(key.member_id, value); });
    case RegexKey::kRecordType:
      return DecodeGroupRecord<RegexKey, proto::ConsumerGroupRegularExpressionValue>(
          key_reader, bytes, [&](const RegexKey& key, const auto* value) {
            std::optional<TopicNames> topics;
            if (value != nullptr) topics = SortedTopicNames(value->topics);
            subscriptions_.SetMatches(key.regular_expression, std::move(topics));
          });
    default:
      return false;
  }
}

ConsumerMember& ConsumerState::FindOrAdd(absl::string_view member_id) {
  if (ConsumerMember* known = members_.Find(member_id)) return *known;
  ConsumerMember& member = members_.Add(member_id);
  member.profile.subscription = &subscriptions_.Add({});
  counts_.AddProfile(member, 1);
  return member;
}

void ConsumerState::ApplyProfile(absl::string_view member_id, const ProfileValue* value) {
  if (value == nullptr && members_.Find(member_id) == nullptr) return;
  ConsumerMember& member = FindOrAdd(member_id);
  const ConsumerSubscription& old_subscription = *member.profile.subscription;
  counts_.AddProfile(member, -1);
  if (value != nullptr) {
    members_.Change(member, [&] { member.profile = ProfileOfValue(*value, subscriptions_); });
    counts_.AddProfile(member, 1);
  } else {
    ApplyCurrent(member_id, nullptr);
    ApplyTarget(member_id, nullptr);
    members_.Remove(member);
  }
  subscriptions_.Remove(old_subscription);
}

void ConsumerState::ApplyTarget(absl::string_view member_id, const TargetValue* value) {
  if (value == nullptr && members_.Find(member_id) == nullptr) return;
  ConsumerMember& member = FindOrAdd(member_id);
  counts_.target_partitions -= std::ssize(member.target);
  member.has_target = value != nullptr;
  member.target =
      value == nullptr ? PartitionSet() : PartitionSet::FromTopics(value->topic_partitions);
  counts_.target_partitions += std::ssize(member.target);
}

void ConsumerState::ApplyCurrent(absl::string_view member_id, const CurrentValue* value) {
  if (value == nullptr && members_.Find(member_id) == nullptr) return;
  ConsumerMember& member = FindOrAdd(member_id);
  CurrentAssignment current{.progress = {.epoch = kLeaveEpoch}};
  if (value != nullptr) {
    const int32_t epoch = value->member_epoch;
    current = {{epoch, value->previous_member_epoch, MemberStateOf(value->state)},
               PartitionsWithEpochs(value->assigned_partitions, epoch),
               PartitionsWithEpochs(value->partitions_pending_revocation, epoch)};
  }
  CountHeld(member, -1, holder_counts_);
  members_.Change(member, [&] { member.progress = current.progress; });
  member.assigned = std::move(current.assigned);
  member.revoking = std::move(current.revoking);
  CountHeld(member, 1, holder_counts_);
  // The table never shrinks by itself.
  if (holder_counts_.size() < holder_counts_.capacity() / 8) holder_counts_.rehash(0);
}

void ConsumerState::CountHeld(const ConsumerMember& member, int32_t delta, HolderCounts& counts) {
  for (const PartitionSet* partitions : {&member.assigned, &member.revoking}) {
    for (const GroupPartition& partition : *partitions) {
      const auto entry = counts.try_emplace(partition).first;
      entry->second += delta;
      if (entry->second == 0) counts.erase(entry);
    }
  }
}

void ConsumerState::Counts::AddProfile(const ConsumerMember& member, int64_t delta) {
  const ConsumerProfile& profile = member.profile;
  member_bytes += delta * BytesOf(member.id, ValueOfProfile(profile));
  if (profile.assignor.has_value()) assignor_votes.Add(*profile.assignor, delta);
  if (member.is_classic()) classic_members += delta;
  std::set<absl::string_view> names;
  for (const GroupProtocol& protocol : profile.protocols) {
    if (names.insert(protocol.name).second) classic_protocols.Add(protocol.name, delta);
  }
}

int64_t ConsumerState::BytesOf(absl::string_view member_id, const ProfileValue& profile) {
  // The index of instance ids has a copy.
  size_t bytes = member_id.size() + 2 * profile.instance_id.value_or("").size() +
                 profile.rack_id.value_or("").size() + profile.client_id.size() +
                 profile.client_host.size() + profile.server_assignor.value_or("").size();
  if (profile.classic_member_metadata.has_value()) {
    for (const auto& protocol : profile.classic_member_metadata->supported_protocols) {
      bytes += 2 * sizeof(GroupProtocol) + protocol.name.size() + protocol.metadata.size();
    }
  }
  return EpochGroup<ConsumerMember>::kMemberBytes + static_cast<int64_t>(bytes);
}

int64_t ConsumerState::size_bytes() const {
  return counts_.member_bytes + counts_.assignor_votes.size_bytes() +
         counts_.classic_protocols.size_bytes() + subscriptions_.size_bytes() +
         counted_partition_count() * kPartitionBytes;
}

void ConsumerState::CheckInvariants() const {
  members_.CheckInvariants();
  Counts counts;
  HolderCounts holder_counts;
  SubscriptionTable subscriptions;
  for (const auto& [id, member] : members_) {
    counts.AddProfile(member, 1);
    counts.target_partitions += std::ssize(member.target);
    CountHeld(member, 1, holder_counts);
    subscriptions.Add(*member.profile.subscription);
  }
  for (const auto& [regex, topics] : subscriptions_.matches()) {
    subscriptions.SetMatches(regex, topics);
  }
  CHECK(counts == counts_);
  CHECK(holder_counts == holder_counts_);
  CHECK(subscriptions == subscriptions_);
}

}  // namespace gyre
