// The rules for committing, deleting and expiring offsets.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <type_traits>

#include "absl/strings/string_view.h"
#include "engine/base/limited_log.h"
#include "engine/base/uuid.h"
#include "engine/broker/coordinator/java_string.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/classic_group.h"
#include "engine/broker/groups/group_entry.h"
#include "engine/broker/groups/group_table.h"
#include "engine/broker/groups/share/share_group.h"
#include "glog/logging.h"
#include "proto/offset_commit.h"
#include "proto/offset_commit_record.h"
#include "proto/offset_delete.h"
#include "proto/txn_offset_commit.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

// Every record repeats the group's id, so a small request can ask for a large write.
size_t MaxCommitBytes(const CoordinatorMemory& memory) {
  return static_cast<size_t>(std::clamp<int64_t>(memory.share_bytes(), 8 << 20, 64 << 20));
}

// The most that the numbers and lengths of an offset's record take.
constexpr size_t kFixedOffsetRecordBytes = 56;
constexpr int64_t kDefaultRetention = -1;

template <typename Request>
bool FitsInLog(const Request& request, size_t max_record_bytes, size_t max_bytes) {
  size_t total_bytes = 0;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      const size_t size_bytes = kFixedOffsetRecordBytes + request.group_id.size() +
                                topic.name.size() +
                                partition.committed_metadata.value_or("").size();
      if (size_bytes > max_record_bytes) return false;
      total_bytes += size_bytes;
    }
  }
  return total_bytes <= max_bytes;
}

struct KnownTopic {
  Uuid id;  // zero: the topic does not exist
  int64_t partition_count = 0;

  bool Has(int32_t partition) const { return partition >= 0 && partition < partition_count; }
};

KnownTopic FindKnownTopic(const GroupContext& context, absl::string_view name) {
  const MetadataImage::TopicPtr topic = context.metadata.Current()->FindTopic(name);
  if (topic == nullptr) return {};
  return {topic->id, std::ssize(topic->partitions)};
}

int64_t ExpireTimeMs(int64_t now_ms, int64_t retention_ms) {
  if (retention_ms == kDefaultRetention) return kNoExpireTime;
  return now_ms + std::clamp<int64_t>(retention_ms, 0, INT64_MAX - now_ms);
}

CommitKind CommitKindOf(bool is_transactional, int16_t version) {
  constexpr int16_t kFirstVersionWithMemberEpoch = 9;
  using enum CommitKind;
  if (is_transactional) return kTransactional;
  return version >= kFirstVersionWithMemberEpoch ? kPlain : kPlainBeforeVersion9;
}

// One partition that the member may not commit refuses the whole request.
template <typename Group, typename Request>
ErrorCode AdmitCommitTo(const Group& group, const GroupContext& context, const MemberClaim& claim,
                        CommitKind kind, const Request& request) {
  const ErrorCode of_member = group.AdmitCommit(claim, kind);
  if (of_member != ErrorCode::kNone) return of_member;
  for (const auto& topic : request.topics) {
    const KnownTopic known = FindKnownTopic(context, topic.name);
    for (const auto& partition : topic.partitions) {
      if (!known.Has(partition.partition_index)) continue;
      const ErrorCode error = group.AdmitCommitOf(claim, known.id, partition.partition_index);
      if (error != ErrorCode::kNone) return error;
    }
  }
  return ErrorCode::kNone;
}

template <typename Partition>
proto::OffsetCommitValue RecordOf(const Partition& partition, const Uuid& topic_id,
                                  int64_t now_ms) {
  return {.offset = partition.committed_offset,
          .leader_epoch = partition.committed_leader_epoch,
          .metadata = partition.committed_metadata.value_or(""),
          .commit_timestamp = now_ms,
          .expire_timestamp = kNoExpireTime,
          .topic_id = topic_id};
}

bool AdmitsMetadata(const GroupConfig& config, absl::string_view group_id,
                    absl::string_view metadata) {
  if (JavaStringLength(metadata) <= static_cast<size_t>(config.offset_metadata_max_bytes))
    return true;
  GYRE_LOG_EVERY(WARNING, 10) << "group " << QuotedForLog(group_id) << " refuses an offset with "
                              << metadata.size()
                              << " bytes of metadata; raise offset_metadata_max_bytes="
                              << config.offset_metadata_max_bytes;
  return false;
}

// These two return false when the memory of groups has no room for the offset.
bool TryCommit(const proto::OffsetCommitRequest& request, absl::string_view topic,
               int32_t partition, proto::OffsetCommitValue value, GroupOffsets& offsets,
               CoordinatorMemory& memory) {
  // The first question spares a commit the search while there is room.
  if (!memory.HasRoomFor(GroupOffsets::BytesOfFirst(topic, value.metadata)) &&
      !memory.AdmitsGrowth(request.group_id,
                           offsets.BytesAddedBy(topic, partition, value.metadata))) {
    return false;
  }
  value.expire_timestamp = ExpireTimeMs(value.commit_timestamp, request.retention_time_ms);
  offsets.Commit(topic, partition, value);
  return true;
}

bool TryCommit(const proto::TxnOffsetCommitRequest& request, absl::string_view topic,
               int32_t partition, const proto::OffsetCommitValue& value, GroupOffsets& offsets,
               CoordinatorMemory& memory) {
  if (!memory.AdmitsGrowth(request.group_id, PendingOffsets::BytesOf(topic, value.metadata)))
    return false;
  offsets.CommitInTransaction({request.producer_id, request.producer_epoch}, topic, partition,
                              value);
  return true;
}

}  // namespace

const GroupOffsets* GroupTable::FindOffsets(absl::string_view group_id) const {
  const GroupEntry* group = Find(group_id);
  return group == nullptr ? nullptr : &group->offsets();
}

GroupTable::PartitionErrors GroupTable::CommitOffsets(const proto::OffsetCommitRequest& request,
                                                      int16_t version) {
  return Commit(request, version);
}

GroupTable::PartitionErrors GroupTable::CommitOffsets(
    const proto::TxnOffsetCommitRequest& request) {
  return Commit(request, proto::TxnOffsetCommitRequest::kMaxVersion);
}

template <typename Request>
GroupTable::PartitionErrors GroupTable::Commit(const Request& request, int16_t version) {
  GroupEntry* group = Find(request.group_id);
  PartitionErrors errors{.of_group = AdmitCommit(group, request, version)};
  for (const auto& topic : request.topics) {
    const KnownTopic known = FindKnownTopic(context_, topic.name);
    const auto commit = [&](const auto& partition) {
      // The topic may have been deleted, and created again, since its id was resolved.
      if (!topic.topic_id.is_zero() && topic.topic_id != known.id)
        return ErrorCode::kUnknownTopicId;
      if (!known.Has(partition.partition_index)) return ErrorCode::kUnknownTopicOrPartition;
      if (errors.of_group != ErrorCode::kNone) return errors.of_group;
      const proto::OffsetCommitValue value =
          RecordOf(partition, known.id, context_.host.wall_time_ms());
      if (!AdmitsMetadata(context_.config, request.group_id, value.metadata)) {
        return ErrorCode::kOffsetMetadataTooLarge;
      }
      if (group == nullptr) group = &FindOrAdd(request.group_id);
      return TryCommit(request, topic.name, partition.partition_index, value, group->offsets(),
                       context_.counts.memory)
                 ? ErrorCode::kNone
                 : ErrorCode::kInvalidCommitOffsetSize;
    };
    for (const auto& partition : topic.partitions)
      errors.of_partitions.push_back(commit(partition));
  }
  context_.counts.offset_commits.Add(std::ranges::count(errors.of_partitions, ErrorCode::kNone));
  return errors;
}

template <typename Request>
ErrorCode GroupTable::AdmitCommit(GroupEntry* group, const Request& request, int16_t version) {
  if (context_.host.lacks_replicas()) return ErrorCode::kCoordinatorNotAvailable;
  const size_t max_bytes = MaxCommitBytes(context_.counts.memory);
  if (!FitsInLog(request, context_.host.max_record_bytes(), max_bytes)) {
    GYRE_LOG_EVERY(WARNING, 10) << "group " << QuotedForLog(request.group_id)
                                << " refuses a commit of more than " << max_bytes
                                << " bytes, or more than " << context_.host.max_record_bytes()
                                << " for one partition; commit less at a time";
    return ErrorCode::kInvalidCommitOffsetSize;
  }
  const int32_t generation = request.generation_id_or_member_epoch;
  constexpr bool kIsTransactional = std::is_same_v<Request, proto::TxnOffsetCommitRequest>;
  const CommitKind kind = CommitKindOf(kIsTransactional, version);
  if (group == nullptr) {
    if (generation >= 0) {
      return kind == CommitKind::kPlainBeforeVersion9 ? ErrorCode::kIllegalGeneration
                                                      : ErrorCode::kGroupIdNotFound;
    }
    return context_.counts.memory.AdmitsNewEntry(request.group_id)
               ? ErrorCode::kNone
               : ErrorCode::kInvalidCommitOffsetSize;
  }
  const MemberClaim claim{request.member_id, request.group_instance_id, generation};
  return group->Visit([&]<typename Group>(Group& membership) {
    if constexpr (Group::kType == GroupType::kShare) {
      return ErrorCode::kGroupIdNotFound;
    } else if constexpr (FollowsEpochs<Group>) {
      return AdmitCommitTo(membership, context_, claim, kind, request);
    } else if constexpr (kIsTransactional) {
      return membership.AdmitTransactionalCommit(claim);
    } else {
      const ErrorCode error = membership.AdmitCommit(claim);
      AfterChange(*group);
      return error;
    }
  });
}

ErrorCode GroupTable::AdmitFetch(absl::string_view group_id, const MemberClaim& claim) const {
  const GroupEntry* group = Find(group_id);
  if (group == nullptr) return ErrorCode::kNone;
  return group->Visit([&](const auto& membership) {
    if constexpr (requires { membership.AdmitFetch(claim); }) return membership.AdmitFetch(claim);
    return ErrorCode::kNone;
  });
}

GroupTable::PartitionErrors GroupTable::DeleteOffsets(const proto::OffsetDeleteRequest& request) {
  GroupEntry* group = Find(request.group_id);
  if (group == nullptr || group->type() == GroupType::kShare) {
    return {.of_group = ErrorCode::kGroupIdNotFound};
  }
  if (context_.host.lacks_replicas()) return {.of_group = ErrorCode::kCoordinatorNotAvailable};
  if (group->type() == GroupType::kClassic && group->state() != GroupState::kEmpty &&
      group->protocol_type() != kConsumerProtocolType) {
    return {.of_group = ErrorCode::kNonEmptyGroup};
  }
  const GroupSubscription subscription = group->ReadSubscription();
  PartitionErrors errors;
  for (const auto& topic : request.topics) {
    const KnownTopic known = FindKnownTopic(context_, topic.name);
    for (const auto& partition : topic.partitions) {
      ErrorCode& error = errors.of_partitions.emplace_back(ErrorCode::kNone);
      if (!known.Has(partition.partition_index)) {
        error = ErrorCode::kUnknownTopicOrPartition;
      } else if (subscription.MayInclude(topic.name)) {
        error = ErrorCode::kGroupSubscribedToTopic;
      } else {
        context_.counts.offset_deletions.Add(
            group->offsets().Delete(topic.name, partition.partition_index));
      }
    }
  }
  return errors;
}

void GroupTable::DeleteOffsetsOfDeletedTopics() {
  for (const auto& [id, group] : groups_) {
    if (ShareGroup* share = group->As<ShareGroup>()) {
      share->ForgetDeletedTopics();
      AfterChange(*group);
    }
    context_.counts.offset_deletions.Add(group->offsets().DeleteThoseOfDeletedTopics());
    context_.host.EndAtomicWrite();
  }
}

void GroupTable::ExpireOffsets(GroupEntry& group) {
  const bool is_empty = group.state() == GroupState::kEmpty;
  // A classic group learns its subscription anew in a rebalance.
  if (group.type() == GroupType::kClassic && !is_empty && group.state() != GroupState::kStable)
    return;
  const int64_t now_ms = context_.host.wall_time_ms();
  const int64_t horizon_ms = now_ms - int64_t{context_.config.offsets_retention_minutes} * 60'000;
  const int64_t state_time_ms =
      group.Visit([](const auto& membership) { return membership.state_time_ms(); });
  const bool had_members_lately =
      is_empty && !group.protocol_type().empty() && state_time_ms > horizon_ms;
  const GroupSubscription subscription = group.ReadSubscription();
  const int64_t count =
      group.offsets().DeleteExpired([&](absl::string_view topic, const CommittedOffset& committed) {
        if (subscription.MayInclude(topic)) return false;
        if (committed.expire_time_ms != kNoExpireTime) return committed.expire_time_ms <= now_ms;
        return !had_members_lately && committed.commit_time_ms <= horizon_ms;
      });
  context_.counts.offset_expirations.Add(count);
  LOG_IF(INFO, count > 0) << "group " << QuotedForLog(group.id()) << ": " << count
                          << " offsets have expired";
}

void GroupTable::ExpireOffsetsAndGroups() {
  for (auto next = groups_.begin(); next != groups_.end();) {
    GroupEntry& group = *(next++)->second;
    ExpireOffsets(group);
    const ClassicGroup* classic = group.As<ClassicGroup>();
    // A share group never expires, and Delete refuses a group that has members.
    const bool stays =
        group.type() == GroupType::kShare || (classic != nullptr && classic->expects_members());
    if (group.offsets().empty() && !stays) Delete(group.id());
    context_.host.EndAtomicWrite();
  }
}

}  // namespace gyre
