#include "engine/broker/groups/group_table.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/classic_group.h"
#include "engine/broker/groups/group_entry.h"
#include "glog/logging.h"

namespace gyre {

namespace {

int64_t NextDeadlineOf(const GroupEntry& group) {
  return group.Visit([](const auto& membership) { return membership.next_deadline_ms(); });
}

}  // namespace

GroupTable::GroupTable(const GroupContext& context) : context_(context) {}
GroupTable::~GroupTable() = default;

GroupEntry* GroupTable::Find(absl::string_view group_id) const {
  const auto found = groups_.find(group_id);
  return found == groups_.end() ? nullptr : found->second.get();
}

GroupEntry& GroupTable::FindOrAdd(absl::string_view group_id) {
  if (GroupEntry* known = Find(group_id)) return *known;
  auto group = std::make_unique<GroupEntry>(context_, groups_by_producer_, group_id);
  const absl::string_view key = group->id();
  return *groups_.emplace(key, std::move(group)).first->second;
}

void GroupTable::Erase(GroupEntry& group) {
  deadlines_.erase({group.scheduled_ms, group.id()});
  groups_.erase(groups_.find(group.id()));
}

void GroupTable::AfterChange(GroupEntry& group) {
  group.AfterChange();
  const int64_t deadline_ms = NextDeadlineOf(group);
  if (deadline_ms == group.scheduled_ms) return;
  deadlines_.erase({group.scheduled_ms, group.id()});
  group.scheduled_ms = deadline_ms;
  if (deadline_ms != kNoDeadline) deadlines_.emplace(deadline_ms, group.id());
}

// --- Members.

void GroupTable::Join(absl::string_view group_id, JoinRequest request, JoinAnswer answer) {
  if (foreign_groups_.Refuses(group_id)) {
    return answer({.error = ErrorCode::kInconsistentGroupProtocol, .member_id = request.member_id});
  }
  const GroupEntry* known = Find(group_id);
  const bool replaces =
      known != nullptr && known->consumer() != nullptr && known->consumer()->empty();
  const bool is_new = known == nullptr || replaces;
  ErrorCode error = ClassicGroup::CheckJoin(context_, group_id, request);
  // Kafka checks the session timeout first, then the member id, then the protocols.
  if (error != ErrorCode::kInvalidSessionTimeout && is_new && !request.member_id.empty()) {
    error = ErrorCode::kUnknownMemberId;
  }
  if (error == ErrorCode::kNone && known == nullptr &&
      !context_.counts.memory.AdmitsNewEntry(group_id)) {
    error = ErrorCode::kGroupMaxSizeReached;
  }
  if (error == ErrorCode::kNone && is_new && context_.host.lacks_replicas()) {
    error = ErrorCode::kCoordinatorNotAvailable;
  }
  if (error != ErrorCode::kNone) return answer({.error = error, .member_id = request.member_id});
  GroupEntry& group = FindOrAdd(group_id);
  if (replaces) group.ReplaceByClassic();
  if (is_new) group.classic()->TryStore();  // CheckJoin has made sure of the room.
  group.Visit([&](auto& membership) { membership.Join(std::move(request), std::move(answer)); });
  AfterChange(group);
}

void GroupTable::Sync(absl::string_view group_id, SyncRequest request, SyncAnswer answer) {
  GroupEntry* group = Find(group_id);
  if (group == nullptr) return answer({.error = ErrorCode::kUnknownMemberId});
  group->Visit([&](auto& membership) { membership.Sync(std::move(request), std::move(answer)); });
  AfterChange(*group);
}

ErrorCode GroupTable::Heartbeat(absl::string_view group_id, const MemberClaim& claim) {
  GroupEntry* group = Find(group_id);
  if (group == nullptr) return ErrorCode::kUnknownMemberId;
  const ErrorCode error =
      group->Visit([&](auto& membership) { return membership.Heartbeat(claim); });
  AfterChange(*group);
  return error;
}

std::vector<ErrorCode> GroupTable::Leave(const proto::LeaveGroupRequest& request) {
  GroupEntry* group = Find(request.group_id);
  std::vector<ErrorCode> errors(request.members.size(), ErrorCode::kUnknownMemberId);
  if (group == nullptr) return errors;
  errors = group->Visit([&](auto& membership) { return membership.Leave(request); });
  AfterChange(*group);
  return errors;
}

ConsumerHeartbeatResult GroupTable::Heartbeat(const proto::ConsumerGroupHeartbeatRequest& request,
                                              const HeartbeatSender& sender) {
  if (foreign_groups_.Refuses(request.group_id)) {
    return {ErrorCode::kGroupIdNotFound,
            absl::StrCat("The group ", QuotedForLog(request.group_id),
                         " is a share group or a streams group; choose another group.id")};
  }
  if (request.member_epoch == 0 && context_.host.lacks_replicas()) {
    return {ErrorCode::kCoordinatorNotAvailable,
            "The group's partition of __consumer_offsets has too few replicas in sync."};
  }
  const std::optional<GroupType> type = TypeOf(request.group_id);
  if (type == GroupType::kClassic && request.member_epoch != 0) {
    // The group may have turned classic because this member timed out. Kafka answers
    // GROUP_ID_NOT_FOUND, which is fatal to a Java consumer.
    return {ErrorCode::kUnknownMemberId,
            "The group is now a classic group. The member must join again."};
  }
  const bool is_new = !type.has_value();
  if (is_new && request.member_epoch != 0) {
    return {ErrorCode::kGroupIdNotFound,
            absl::StrCat("There is no consumer group ", QuotedForLog(request.group_id),
                         "; join with the member epoch 0")};
  }
  if (is_new && !context_.counts.memory.AdmitsNewEntry(request.group_id)) {
    return {ErrorCode::kGroupMaxSizeReached,
            "The broker has no memory for another group; delete unused groups, or raise "
            "memory_limit_bytes"};
  }
  GroupEntry& group = FindOrAdd(request.group_id);
  ConsumerHeartbeatResult result = type == GroupType::kConsumer
                                       ? group.consumer()->Heartbeat(request, sender)
                                       : group.Upgrade(request, sender, is_new);
  if (is_new && group.is_blank()) {
    Erase(group);
  } else {
    AfterChange(group);
  }
  return result;
}

void GroupTable::DismissWaiting() {
  for (const auto& [id, group] : groups_) {
    // No request waits in a consumer group.
    if (group->classic() == nullptr) continue;
    group->classic()->RefuseAllWaiting(ErrorCode::kNotCoordinator);
    AfterChange(*group);
  }
}

// --- Administration.

std::vector<GroupDescription> GroupTable::List() const {
  std::vector<GroupDescription> listed;
  listed.reserve(groups_.size());
  for (const auto& [id, group] : groups_) {
    if (foreign_groups_.Contains(id)) continue;
    listed.push_back(
        {group->id(), group->state(), std::string(group->protocol_type()), group->type()});
  }
  return listed;
}

GroupDescription GroupTable::Describe(absl::string_view group_id) const {
  const GroupEntry* group = Find(group_id);
  if (group == nullptr) return {.group_id = std::string(group_id)};
  return group->Visit([](const auto& membership) { return membership.Describe(); });
}

std::optional<GroupType> GroupTable::TypeOf(absl::string_view group_id) const {
  const GroupEntry* group = Find(group_id);
  if (group == nullptr || foreign_groups_.Contains(group_id)) return std::nullopt;
  return group->type();
}

ErrorCode GroupTable::Delete(absl::string_view group_id) {
  if (foreign_groups_.Refuses(group_id)) return ErrorCode::kNonEmptyGroup;
  GroupEntry* group = Find(group_id);
  if (group == nullptr) return ErrorCode::kGroupIdNotFound;
  if (group->state() != GroupState::kEmpty) return ErrorCode::kNonEmptyGroup;
  if (context_.host.lacks_replicas()) return ErrorCode::kCoordinatorNotAvailable;
  context_.counts.offset_deletions.Add(group->offsets().DeleteAll());
  group->WriteTombstones();
  Erase(*group);
  return ErrorCode::kNone;
}

// --- Time.

int64_t GroupTable::next_deadline_ms() const {
  return std::min(next_expiry_ms_, deadlines_.empty() ? kNoDeadline : deadlines_.begin()->first);
}

void GroupTable::OnDeadline() {
  const int64_t now_ms = context_.host.now_ms();
  while (!deadlines_.empty() && deadlines_.begin()->first <= now_ms) {
    GroupEntry& group = *groups_.at(deadlines_.begin()->second);
    group.Visit([](auto& membership) { membership.OnDeadline(); });
    AfterChange(group);
    context_.host.EndAtomicWrite();
  }
  if (next_expiry_ms_ <= now_ms) {
    if (!context_.host.lacks_replicas()) ExpireOffsetsAndGroups();
    next_expiry_ms_ = now_ms + context_.config.offsets_retention_check_interval_ms;
  }
}

void GroupTable::CheckInvariants() const {
  size_t scheduled_count = 0;
  size_t producer_count = 0;
  for (const auto& [id, group] : groups_) {
    CHECK(id.data() == group->id().data() && id.size() == group->id().size()) << group->id();
    group->CheckInvariants();
    producer_count += group->offsets().PendingProducers().size();
    // The deadlines begin with OnLoaded.
    if (next_expiry_ms_ != kNoDeadline) CHECK_EQ(group->scheduled_ms, NextDeadlineOf(*group)) << id;
    if (group->scheduled_ms == kNoDeadline) continue;
    CHECK(deadlines_.contains({group->scheduled_ms, id})) << id;
    ++scheduled_count;
  }
  CHECK_EQ(scheduled_count, deadlines_.size());
  CHECK_EQ(producer_count, groups_by_producer_.size());
}

}  // namespace gyre
