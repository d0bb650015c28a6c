// The rules about members that hold in every group with epochs: for whom a heartbeat speaks, who
// may commit and fetch offsets, and when a member has timed out.
//
// Threads: the shard's turn; WhyMemberIsMalformed any.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_MEMBER_RULES_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_MEMBER_RULES_H_

#include <cstdint>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/epochs/heartbeat.h"
#include "engine/broker/groups/group_messages.h"
#include "glog/logging.h"
#include "proto/wire/error_code.h"

namespace gyre {

// Checks the fields that the heartbeats with instance ids share. Empty when those are well-formed.
template <typename Request>
absl::string_view WhyMemberIsMalformed(const Request& request) {
  const int32_t epoch = request.member_epoch;
  if (IsBlankField(request.group_id)) return "The group id is empty. Set group.id.";
  if (IsBlankField(request.instance_id)) return "group.instance.id is empty. Set or omit it.";
  if (IsBlankField(request.rack_id)) return "client.rack is empty. Set or omit it.";
  if (epoch < kStaticLeaveEpoch) return "The member epoch is below -2.";
  if (epoch == kStaticLeaveEpoch && !request.instance_id.has_value()) {
    return "The member epoch -2 needs an instance id.";
  }
  if (epoch == kJoinEpoch && request.rebalance_timeout_ms == -1) {
    return "A joining member must give a rebalance timeout.";
  }
  return "";
}

template <typename Member>
struct Heartbeater {
  GroupVerdict verdict;
  // Null for a new member. Has another id, or the same, when `takes_over`.
  Member* known = nullptr;
  bool takes_over = false;  // A static member's instance has started again.
};

// Finds the member of a heartbeat that does not leave; the claim's generation is the member epoch.
// `owns_only_assigned(member)` is that of CheckMemberEpoch. Changes nothing.
template <typename Member, typename Function>
Heartbeater<Member> IdentifyHeartbeater(const EpochGroup<Member>& members,
                                        absl::string_view group_id, GroupType type,
                                        int32_t max_size, const MemberClaim& claim,
                                        Function owns_only_assigned) {
  Member* known = members.Find(claim.member_id);
  Member* holder = members.FindInstance(claim.instance_id);
  if (known == nullptr && holder == nullptr) {
    GroupVerdict room = CheckGroupSize(group_id, type, members.size(), max_size);
    if (room.refuses()) return {room};
  }
  if (claim.generation != kJoinEpoch) {
    const auto found = members.Identify(claim.member_id, claim.instance_id);
    if (found.member == nullptr) return {RefuseStranger(group_id, found.error)};
    return {CheckMemberEpoch(found.member->progress, claim.generation,
                             [&] { return owns_only_assigned(*found.member); }),
            found.member};
  }
  if (holder == nullptr) return {.known = known};
  // A member of the classic protocol has no way to release its instance id.
  if (holder->progress.epoch != kStaticLeaveEpoch && !holder->is_classic()) {
    return {RefuseMember(
        group_id, ErrorCode::kUnreleasedInstanceId,
        absl::StrCat("Member ", QuotedForLog(holder->id), " still has the group.instance.id ",
                     QuotedForLog(claim.instance_id.value_or("")),
                     ". Close that consumer, or wait for its session to time out."))};
  }
  if (known != nullptr && known != holder) {
    return {RefuseStranger(group_id, ErrorCode::kFencedInstanceId)};
  }
  return {.known = holder, .takes_over = true};
}

template <typename Member>
ErrorCode ErrorForWrongEpoch(const Member& member) {
  return member.is_classic() ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
}

// Admits an older epoch too. The group must then check that the member has held each partition.
template <typename Member>
ErrorCode AdmitMemberCommit(const EpochGroup<Member>& members, const MemberClaim& claim,
                            CommitKind kind) {
  if (claim.generation < 0 && members.empty()) return ErrorCode::kNone;
  // TxnOffsetCommit names no member before version 3.
  const bool is_anonymous =
      claim.generation < 0 && claim.member_id.empty() && !claim.instance_id.has_value();
  if (kind == CommitKind::kTransactional && is_anonymous) return ErrorCode::kNone;
  const Member* member = members.Find(claim.member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  if (kind == CommitKind::kPlainBeforeVersion9 && !member->is_classic()) {
    return ErrorCode::kUnsupportedVersion;
  }
  return claim.generation > member->progress.epoch ? ErrorForWrongEpoch(*member) : ErrorCode::kNone;
}

// An empty member id with a negative epoch is an administrator's.
template <typename Member>
ErrorCode AdmitMemberFetch(const EpochGroup<Member>& members, const MemberClaim& claim) {
  if (claim.member_id.empty() && claim.generation < 0) return ErrorCode::kNone;
  const Member* member = members.Find(claim.member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  return claim.generation == member->progress.epoch ? ErrorCode::kNone
                                                    : ErrorForWrongEpoch(*member);
}

// Logs each member that has missed a deadline. `remove(member, event)` must remove the member.
template <typename Member, typename Function>
void RemoveExpiredMembers(EpochGroup<Member>& members, absl::string_view group_id, int64_t now_ms,
                          Function remove) {
  while (Member* member = members.FindExpired(now_ms)) {
    const absl::string_view event =
        member->session_deadline_ms <= now_ms ? "sent no heartbeat within the session timeout"
        : member->is_classic()                ? "did not join and sync within its rebalance timeout"
                               : "did not give up partitions within its rebalance timeout";
    LOG(INFO) << "group " << QuotedForLog(group_id) << " removes member "
              << QuotedForLog(member->id) << " of client "
              << QuotedForLog(member->profile.client_id) << ", which " << event;
    remove(*member, event);
  }
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_MEMBER_RULES_H_
