// The sessions of members: heartbeats, leaving and timeouts.
#include "engine/broker/groups/classic_group.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/groups/log_words.h"
#include "glog/logging.h"

namespace gyre {

namespace {

// A member cannot send heartbeats while its connection waits for the group.
int64_t DeadlineOf(const GroupMember& member) {
  const bool is_excused = !member.is_new && (member.waiting_join || member.waiting_sync);
  return is_excused ? kNoDeadline : member.deadline_ms;
}

}  // namespace

void ClassicGroup::SetState(GroupState state) {
  state_ = state;
  state_time_ms_ = context_.host.wall_time_ms();
}

ClassicGroup::Identified ClassicGroup::Identify(const MemberClaim& claim) {
  GroupMember* member = claim.instance_id.has_value() ? members_.FindInstance(claim.instance_id)
                                                      : members_.Find(claim.member_id);
  if (member == nullptr) return {nullptr, ErrorCode::kUnknownMemberId};
  if (claim.instance_id.has_value() && member->id != claim.member_id)
    return {nullptr, ErrorCode::kFencedInstanceId};
  return {member, ErrorCode::kNone};
}

ClassicGroup::Identified ClassicGroup::IdentifyInGeneration(const MemberClaim& claim) {
  const Identified identified = Identify(claim);
  if (identified.member == nullptr || claim.generation == generation_) return identified;
  return {nullptr, ErrorCode::kIllegalGeneration};
}

ErrorCode ClassicGroup::Heartbeat(const MemberClaim& claim) {
  const auto [member, error] = IdentifyInGeneration(claim);
  if (member == nullptr) return error;
  RestartSession(*member);
  return state_ == GroupState::kPreparingRebalance ? ErrorCode::kRebalanceInProgress
                                                   : ErrorCode::kNone;
}

ErrorCode ClassicGroup::AdmitCommit(const MemberClaim& claim) {
  if (claim.generation < 0 && state_ == GroupState::kEmpty) return ErrorCode::kNone;
  const auto [member, error] = IdentifyInGeneration(claim);
  if (member == nullptr) return error;
  // PreparingRebalance admits commits, because consumers commit while they give up partitions.
  if (state_ == GroupState::kCompletingRebalance) return ErrorCode::kRebalanceInProgress;
  RestartSession(*member);
  return ErrorCode::kNone;
}

ErrorCode ClassicGroup::AdmitTransactionalCommit(const MemberClaim& claim) {
  const bool names_member = !claim.member_id.empty() || claim.instance_id.has_value();
  if (claim.generation < 0 && (state_ == GroupState::kEmpty || !names_member))
    return ErrorCode::kNone;
  return IdentifyInGeneration(claim).error;
}

std::vector<ErrorCode> ClassicGroup::Leave(const proto::LeaveGroupRequest& request) {
  std::vector<ErrorCode> errors;
  std::string reason;
  for (const auto& leaver : request.members) {
    auto [member, error] = Identify({leaver.member_id, leaver.group_instance_id});
    // An administrator removes a static member by its instance id alone.
    if (leaver.member_id.empty()) member = members_.FindInstance(leaver.group_instance_id);
    const bool is_known =
        member != nullptr || promised_ids_.erase(std::string(leaver.member_id)) > 0;
    errors.push_back(is_known ? ErrorCode::kNone : error);
    if (member == nullptr) continue;
    if (reason.empty()) reason = MemberEventForLog(member->id, "left", leaver.reason.value_or(""));
    Remove(*member);
  }
  // A join phase that ended inside the loop would take the later leavers into its generation.
  if (!reason.empty()) Rebalance(reason);
  MaybeEndJoinPhase();
  return errors;
}

void ClassicGroup::RefuseAllWaiting(ErrorCode error) {
  for (auto& [id, member] : members_) RefuseWaiting(member, error);
}

void ClassicGroup::RefuseWaiting(GroupMember& member, ErrorCode error) {
  if (!member.waiting_join && !member.waiting_sync) return;
  if (member.waiting_join) TakeJoin(member)({.error = error, .member_id = member.id});
  if (member.waiting_sync) std::exchange(member.waiting_sync, nullptr)({.error = error});
  RestartSession(member);
}

void ClassicGroup::Remove(GroupMember& member) {
  RefuseWaiting(member, ErrorCode::kUnknownMemberId);
  members_.Remove(member);
}

std::string ClassicGroup::RemoveIf(absl::FunctionRef<bool(const GroupMember&)> must_go) {
  std::vector<GroupMember*> going;
  for (auto& [id, member] : members_) {
    if (must_go(member)) going.push_back(&member);
  }
  if (going.empty()) return "";
  std::string words = absl::StrCat("member ", QuotedForLog(going.front()->id));
  if (going.size() > 1) absl::StrAppend(&words, " and ", going.size() - 1, " more");
  for (GroupMember* member : going) Remove(*member);
  return words;
}

int64_t ClassicGroup::ScheduleIn(int64_t delay_ms) {
  const int64_t deadline_ms = context_.host.now_ms() + delay_ms;
  next_deadline_ms_ = std::min(next_deadline_ms_, deadline_ms);
  return deadline_ms;
}

void ClassicGroup::RestartSession(GroupMember& member) {
  if (!member.is_new) member.deadline_ms = ScheduleIn(member.profile.session_timeout_ms);
}

void ClassicGroup::OnDeadline() {
  const int64_t now_ms = context_.host.now_ms();
  std::erase_if(promised_ids_, [&](const auto& promise) { return promise.second <= now_ms; });
  const std::string silent =
      RemoveIf([&](const GroupMember& member) { return DeadlineOf(member) <= now_ms; });
  if (!silent.empty()) Rebalance(absl::StrCat("the session of ", silent, " timed out"));
  MaybeEndJoinPhase();

  if (phase_deadline_ms_ <= now_ms && state_ == GroupState::kPreparingRebalance) {
    OnJoinPhaseTimeout();
  } else if (phase_deadline_ms_ <= now_ms) {
    phase_deadline_ms_ = kNoDeadline;
    const std::string late = RemoveIf([](const GroupMember& member) { return member.owes_sync; });
    if (!late.empty()) Rebalance(late + " sent no SyncGroup within the rebalance timeout");
  }

  next_deadline_ms_ = phase_deadline_ms_;
  for (const auto& [id, deadline_ms] : promised_ids_) {
    next_deadline_ms_ = std::min(next_deadline_ms_, deadline_ms);
  }
  for (const auto& [id, member] : members_) {
    next_deadline_ms_ = std::min(next_deadline_ms_, DeadlineOf(member));
  }
}

void ClassicGroup::CheckInvariants() const {
  members_.CheckInvariants();
  const bool is_preparing = state_ == GroupState::kPreparingRebalance;
  const bool is_completing = state_ == GroupState::kCompletingRebalance;
  CHECK(state_ != GroupState::kDead) << id_;
  CHECK(is_preparing || members_.empty() == (state_ == GroupState::kEmpty)) << id_;
  CHECK(is_preparing || !initial_delay_.is_running) << id_;
  CHECK(phase_deadline_ms_ != kNoDeadline || !(is_preparing || is_completing)) << id_;
  CHECK(phase_deadline_ms_ == kNoDeadline || state_ != GroupState::kEmpty) << id_;
  CHECK_LE(next_deadline_ms_, phase_deadline_ms_) << id_;
  for (const auto& [id, deadline_ms] : promised_ids_)
    CHECK_LE(next_deadline_ms_, deadline_ms) << id_;
  size_t join_count = 0;
  int64_t assigned_bytes = 0;
  for (const auto& [id, member] : members_) {
    CHECK(is_preparing || !member.waiting_join) << id;
    CHECK(!member.waiting_sync || (is_completing && !member.owes_sync)) << id;
    CHECK(!member.is_new || member.waiting_join) << id;
    CHECK_LE(next_deadline_ms_, DeadlineOf(member)) << id;
    if (member.waiting_join) ++join_count;
    assigned_bytes += std::ssize(member.assignment);
  }
  CHECK_EQ(join_count, waiting_join_count_) << id_;
  CHECK_LE(assigned_bytes, assigned_bytes_) << id_;
  CHECK(!is_preparing || initial_delay_.is_running || join_count < members_.size() ||
        !promised_ids_.empty())
      << id_ << " waits although no member is missing";
}

}  // namespace gyre
