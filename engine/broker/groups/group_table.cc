#include "engine/broker/groups/group_table.h"

#include <algorithm>
#include <cstddef>

#include "engine/broker/groups/classic_group.h"
#include "engine/broker/groups/group_entry.h"
#include "engine/broker/groups/share/share_group.h"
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
  Reschedule(group, kNoDeadline);
  groups_.erase(groups_.find(group.id()));
}

void GroupTable::AfterChange(GroupEntry& group) {
  group.AfterChange();
  Reschedule(group, NextDeadlineOf(group));
}

void GroupTable::Reschedule(GroupEntry& group, int64_t deadline_ms) {
  if (deadline_ms == group.scheduled_ms) return;
  deadlines_.erase({group.scheduled_ms, group.id()});
  group.scheduled_ms = deadline_ms;
  if (deadline_ms != kNoDeadline) deadlines_.emplace(deadline_ms, group.id());
  first_deadline_ms_ = deadlines_.empty() ? kNoDeadline : deadlines_.begin()->first;
}

// --- Members.

void GroupTable::Join(absl::string_view group_id, JoinRequest request, JoinAnswer answer) {
  const GroupEntry* known = Find(group_id);
  const GroupType type = known == nullptr ? GroupType::kClassic : known->type();
  const bool replaces = (type == GroupType::kConsumer || type == GroupType::kStreams) &&
                        known->state() == GroupState::kEmpty;
  const bool is_new = known == nullptr || replaces;
  ErrorCode error = ClassicGroup::CheckJoin(context_, group_id, request);
  // Kafka checks the session timeout first, then the member id, then the protocols.
  if (error != ErrorCode::kInvalidSessionTimeout && is_new && !request.member_id.empty()) {
    error = ErrorCode::kUnknownMemberId;
  }
  if (error == ErrorCode::kNone && !replaces &&
      (type == GroupType::kShare || type == GroupType::kStreams)) {
    error = RefuseMember(group_id, ErrorCode::kInconsistentGroupProtocol,
                         OtherTypeMessage(group_id, type, GroupType::kClassic))
                .error;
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
  if (is_new) group.As<ClassicGroup>()->TryStore();  // CheckJoin has made sure of the room.
  group.TryVisitForClassicMember(
      [&](auto& membership) { membership.Join(std::move(request), std::move(answer)); });
  AfterChange(group);
}

void GroupTable::Sync(absl::string_view group_id, SyncRequest request, SyncAnswer answer) {
  GroupEntry* group = Find(group_id);
  if (group == nullptr) return answer({.error = ErrorCode::kUnknownMemberId});
  const auto sync = [&](auto& membership) {
    membership.Sync(std::move(request), std::move(answer));
  };
  if (group->TryVisitForClassicMember(sync)) return AfterChange(*group);
  answer({.error = ErrorCode::kUnknownMemberId});
}

ErrorCode GroupTable::Heartbeat(absl::string_view group_id, const MemberClaim& claim) {
  GroupEntry* group = Find(group_id);
  if (group == nullptr) return ErrorCode::kUnknownMemberId;
  ErrorCode error = ErrorCode::kUnknownMemberId;
  group->TryVisitForClassicMember([&](auto& membership) { error = membership.Heartbeat(claim); });
  AfterChange(*group);
  return error;
}

std::vector<ErrorCode> GroupTable::Leave(const proto::LeaveGroupRequest& request) {
  GroupEntry* group = Find(request.group_id);
  std::vector<ErrorCode> errors(request.members.size(), ErrorCode::kUnknownMemberId);
  if (group == nullptr) return errors;
  group->TryVisitForClassicMember([&](auto& membership) { errors = membership.Leave(request); });
  AfterChange(*group);
  return errors;
}

void GroupTable::DismissWaiting() {
  for (const auto& [id, group] : groups_) {
    // Requests wait only in a classic group.
    ClassicGroup* classic = group->As<ClassicGroup>();
    if (classic == nullptr) continue;
    classic->RefuseAllWaiting(ErrorCode::kNotCoordinator);
    AfterChange(*group);
  }
}

// --- Administration.

std::vector<GroupDescription> GroupTable::List() const {
  std::vector<GroupDescription> listed;
  listed.reserve(groups_.size());
  for (const auto& [id, group] : groups_) {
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
  if (group == nullptr) return std::nullopt;
  return group->type();
}

ErrorCode GroupTable::Delete(absl::string_view group_id) {
  GroupEntry* group = Find(group_id);
  if (group == nullptr) return ErrorCode::kGroupIdNotFound;
  if (group->state() != GroupState::kEmpty) return ErrorCode::kNonEmptyGroup;
  const ShareGroup* share = group->As<ShareGroup>();
  if (share != nullptr && !share->topics().empty()) return ErrorCode::kNonEmptyGroup;
  if (context_.host.lacks_replicas()) return ErrorCode::kCoordinatorNotAvailable;
  context_.counts.offset_deletions.Add(group->offsets().DeleteAll());
  group->WriteTombstones();
  Erase(*group);
  return ErrorCode::kNone;
}

// --- Time.

int64_t GroupTable::next_deadline_ms() const {
  return std::min(next_expiry_ms_, first_deadline_ms_);
}

void GroupTable::OnDeadline() {
  const int64_t now_ms = context_.host.now_ms();
  while (first_deadline_ms_ <= now_ms) {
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
  CHECK_EQ(first_deadline_ms_, deadlines_.empty() ? kNoDeadline : deadlines_.begin()->first);
  CHECK_EQ(producer_count, groups_by_producer_.size());
}

}  // namespace gyre
