#include "engine/broker/groups/share/stored_share_group.h"

#include <cstddef>

#include "engine/broker/groups/epochs/group_record.h"
#include "glog/logging.h"
#include "proto/share_group_current_member_assignment_record.h"
#include "proto/share_group_metadata_record.h"
#include "proto/share_group_state_partition_metadata_record.h"
#include "proto/share_group_target_assignment_member_record.h"
#include "proto/share_group_target_assignment_metadata_record.h"

namespace gyre {

ShareProfileValue ShareProfile::ToValue() const {
  const TopicNames& names = subscription->topic_names;
  return {rack_id, client_id, client_host, {names.begin(), names.end()}};
}

bool StoredShareGroup::IsRecordType(int16_t type) {
  return type >= proto::ShareGroupMemberMetadataKey::kRecordType &&
         type <= proto::ShareGroupStatePartitionMetadataKey::kRecordType;
}

template <typename Function>
void StoredShareGroup::ChangeMember(absl::string_view member_id, bool is_tombstone,
                                    Function change) {
  ShareMember* member = members_.Find(member_id);
  if (member != nullptr) {
    counts_.Add(*member, -1);
  } else if (is_tombstone) {
    return;
  } else {
    member = &members_.Add(member_id);
    member->profile.subscription = &subscriptions_.Add({});
  }
  members_.Change(*member, [&] { change(*member); });
  counts_.Add(*member, 1);
}

bool StoredShareGroup::TryApply(int16_t type, wire::Reader& key_reader,
                                std::optional<absl::string_view> bytes) {
  using ProfileKey = proto::ShareGroupMemberMetadataKey;
  using EpochKey = proto::ShareGroupMetadataKey;
  using AssignmentKey = proto::ShareGroupTargetAssignmentMetadataKey;
  using TargetKey = proto::ShareGroupTargetAssignmentMemberKey;
  using CurrentKey = proto::ShareGroupCurrentMemberAssignmentKey;
  using TopicsKey = proto::ShareGroupStatePartitionMetadataKey;
  switch (type) {
    case ProfileKey::kRecordType:
      return DecodeGroupRecord<ProfileKey, ShareProfileValue>(
          key_reader, bytes,
          [&](const ProfileKey& key, const auto* value) { ApplyProfile(key.member_id, value); });
    case EpochKey::kRecordType:
      return DecodeGroupRecord<EpochKey, proto::ShareGroupMetadataValue>(
          key_reader, bytes,
          [&](const EpochKey&, const auto* value) { ApplyGroupEpoch(value, members_.epochs()); });
    case AssignmentKey::kRecordType:
      return DecodeGroupRecord<AssignmentKey, proto::ShareGroupTargetAssignmentMetadataValue>(
          key_reader, bytes, [&](const AssignmentKey&, const auto* value) {
            ApplyAssignmentEpoch(value, members_.epochs());
          });
    case TargetKey::kRecordType:
      return DecodeGroupRecord<TargetKey, proto::ShareGroupTargetAssignmentMemberValue>(
          key_reader, bytes, [&](const TargetKey& key, const auto* value) {
            ChangeMember(key.member_id, value == nullptr, [&](ShareMember& member) {
              member.has_target = value != nullptr;
              member.target = value == nullptr ? PartitionSet()
                                               : PartitionSet::FromTopics(value->topic_partitions);
            });
          });
    case CurrentKey::kRecordType:
      return DecodeGroupRecord<CurrentKey, proto::ShareGroupCurrentMemberAssignmentValue>(
          key_reader, bytes, [&](const CurrentKey& key, const auto* value) {
            ChangeMember(key.member_id, value == nullptr, [&](ShareMember& member) {
              member.progress = {.epoch = kLeaveEpoch};
              member.assigned = {};
              if (value == nullptr) return;
              member.progress = {value->member_epoch, value->previous_member_epoch};
              member.assigned = PartitionSet::FromTopics(value->assigned_partitions);
            });
          });
    case TopicsKey::kRecordType:
      return DecodeGroupRecord<TopicsKey, proto::ShareGroupStatePartitionMetadataValue>(
          key_reader, bytes, [&](const TopicsKey&, const auto* value) {
            topics_ = value == nullptr ? ShareTopics() : ShareTopicsOf(*value);
            topics_bytes_ = BytesOfShareTopics(topics_);
          });
    default:
      return false;
  }
}

void StoredShareGroup::ApplyProfile(absl::string_view member_id, const ShareProfileValue* value) {
  if (value != nullptr) {
    return ChangeMember(member_id, /*is_tombstone=*/false, [&](ShareMember& member) {
      const ConsumerSubscription& old_subscription = *member.profile.subscription;
      member.profile = {std::optional<std::string>(value->rack_id), std::string(value->client_id),
                        std::string(value->client_host),
                        &subscriptions_.Add({SortedTopicNames(value->subscribed_topic_names)})};
      subscriptions_.Remove(old_subscription);
    });
  }
  ShareMember* member = members_.Find(member_id);
  if (member == nullptr) return;
  counts_.Add(*member, -1);
  subscriptions_.Remove(*member->profile.subscription);
  members_.Remove(*member);
}

void StoredShareGroup::Counts::Add(const ShareMember& member, int64_t delta) {
  const ShareProfile& profile = member.profile;
  member_bytes +=
      delta * BytesOf(member.id, {profile.rack_id, profile.client_id, profile.client_host});
  targeted += delta * std::ssize(member.target);
  assigned += delta * std::ssize(member.assigned);
}

int64_t StoredShareGroup::BytesOf(absl::string_view member_id, const ShareProfileValue& profile) {
  const size_t bytes = member_id.size() + profile.rack_id.value_or("").size() +
                       profile.client_id.size() + profile.client_host.size();
  return EpochGroup<ShareMember>::kMemberBytes + static_cast<int64_t>(bytes);
}

int64_t StoredShareGroup::size_bytes() const {
  return counts_.member_bytes + subscriptions_.size_bytes() + topics_bytes_ +
         counted_partition_count() * kPartitionBytes;
}

void StoredShareGroup::CheckInvariants() const {
  members_.CheckInvariants();
  Counts counts;
  SubscriptionTable subscriptions;
  for (const auto& [id, member] : members_) {
    counts.Add(member, 1);
    subscriptions.Add(*member.profile.subscription);
  }
  CHECK(counts == counts_);
  CHECK(subscriptions == subscriptions_);
  CHECK_EQ(topics_bytes_, BytesOfShareTopics(topics_));
}

}  // namespace gyre
