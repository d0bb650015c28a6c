// The two phases of a rebalance: gathering the Joins, and handing out the leader's assignment.
#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/classic_group.h"
#include "engine/broker/groups/log_words.h"
#include "glog/logging.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

// Keeps a rebalance timeout of zero from spinning while a group waits for static members.
constexpr int64_t kMinJoinPhaseExtensionMs = 1'000;

}  // namespace

void ClassicGroup::Rebalance(absl::string_view reason) {
  if (state_ == GroupState::kPreparingRebalance) return MaybeEndJoinPhase();
  LOG(INFO) << "group " << QuotedForLog(id_) << " rebalances after generation " << generation_
            << ": " << reason;
  for (auto& [id, member] : members_) {
    if (state_ == GroupState::kCompletingRebalance) std::string().swap(member.assignment);
    if (member.waiting_sync) RefuseWaiting(member, ErrorCode::kRebalanceInProgress);
  }
  int64_t wait_ms = members_.LongestRebalanceTimeoutMs();
  if (state_ == GroupState::kEmpty) {
    const int64_t delay_ms = context_.config.initial_rebalance_delay_ms;
    initial_delay_ = {.is_running = true, .remaining_ms = wait_ms - delay_ms};
    wait_ms = delay_ms;
  }
  phase_deadline_ms_ = ScheduleIn(wait_ms);
  SetState(GroupState::kPreparingRebalance);
  MaybeEndJoinPhase();
}

void ClassicGroup::MaybeEndJoinPhase() {
  if (state_ != GroupState::kPreparingRebalance || initial_delay_.is_running) return;
  if (waiting_join_count_ == members_.size() && promised_ids_.empty()) EndJoinPhase();
}

void ClassicGroup::OnJoinPhaseTimeout() {
  InitialDelay& delay = initial_delay_;
  if (!delay.is_running || !delay.has_new_member || delay.remaining_ms <= 0) return EndJoinPhase();
  const int64_t wait_ms =
      std::min<int64_t>(context_.config.initial_rebalance_delay_ms, delay.remaining_ms);
  delay.has_new_member = false;
  delay.remaining_ms -= wait_ms;
  phase_deadline_ms_ = ScheduleIn(wait_ms);
}

void ClassicGroup::EndJoinPhase() {
  initial_delay_ = {};
  // A static member keeps its place until its session ends.
  const std::string late = RemoveIf(
      [](const GroupMember& member) { return !member.waiting_join && !member.is_static(); });
  LOG_IF(INFO, !late.empty()) << "group " << QuotedForLog(id_) << " goes on without " << late
                              << ": no JoinGroup came within the rebalance timeout";
  if (members_.empty() || waiting_join_count_ > 0) return BeginGeneration();
  phase_deadline_ms_ =
      ScheduleIn(std::max(members_.LongestRebalanceTimeoutMs(), kMinJoinPhaseExtensionMs));
}

void ClassicGroup::BeginGeneration() {
  generation_ = generation_ == INT32_MAX ? 1 : generation_ + 1;
  for (const auto& [id, member] : members_) {
    if (members_.leader()->waiting_join) break;
    members_.SetLeader(member);
  }
  protocol_name_ = members_.ElectProtocol();
  if (members_.empty()) {
    SetState(GroupState::kEmpty);
    assigned_bytes_ = 0;
    phase_deadline_ms_ = kNoDeadline;
    TryStore();  // Without the record, a restart brings the members back for one session.
    return;
  }
  SetState(GroupState::kCompletingRebalance);
  phase_deadline_ms_ = ScheduleIn(members_.LongestRebalanceTimeoutMs());
  for (auto& [id, member] : members_) {
    member.owes_sync = true;
    if (!member.waiting_join) continue;
    AnswerJoin(TakeJoin(member), GenerationFor(member));
    RestartSession(member);
  }
}

void ClassicGroup::Sync(SyncRequest request, SyncAnswer answer) {
  const auto [member, error] =
      IdentifyInGeneration({request.member_id, request.instance_id, request.generation});
  if (member == nullptr) return answer({.error = error});
  if (request.protocol_type.value_or(protocol_type_) != protocol_type_ ||
      request.protocol_name.value_or(protocol_name_) != protocol_name_) {
    return answer({.error = ErrorCode::kInconsistentGroupProtocol});
  }
  if (state_ == GroupState::kPreparingRebalance) {
    return answer({.error = ErrorCode::kRebalanceInProgress});
  }
  member->owes_sync = false;
  RestartSession(*member);
  if (state_ == GroupState::kStable) return AnswerSync(*member, std::move(answer));
  RefuseWaiting(*member, ErrorCode::kRebalanceInProgress);
  member->waiting_sync = std::move(answer);
  if (member == members_.leader()) Assign(std::move(request.assignments));
}

void ClassicGroup::Assign(std::map<std::string, std::string> assignments) {
  int64_t size_bytes = 0;
  for (auto& [id, member] : members_) {
    member.assignment.swap(assignments[id]);
    size_bytes += std::ssize(member.assignment);
  }
  if (!context_.counts.memory.AdmitsGrowth(id_, size_bytes - assigned_bytes_) || !TryStore()) {
    for (auto& [id, member] : members_) {
      RefuseWaiting(member, ErrorCode::kUnknownServerError);  // Kafka's code for this case
    }
    return Rebalance("the assignment was too large to store");
  }
  assigned_bytes_ = size_bytes;
  SetState(GroupState::kStable);
  context_.counts.completed_rebalances.Add(1);
  LOG(INFO) << "group " << QuotedForLog(id_) << " is stable in generation " << generation_
            << ", protocol " << QuotedForLog(protocol_name_) << ", members: " << members_.size();
  for (auto& [id, member] : members_) {
    if (!member.waiting_sync) continue;
    AnswerSync(member, std::exchange(member.waiting_sync, nullptr));
    RestartSession(member);
  }
}

void ClassicGroup::AnswerSync(const GroupMember& member, SyncAnswer answer) {
  SyncResult result{ErrorCode::kNone, protocol_type_, protocol_name_, member.assignment};
  context_.host.WhenCommitted(
      [answer = std::move(answer), result = std::move(result)](ErrorCode error) mutable {
        answer(error == ErrorCode::kNone ? std::move(result) : SyncResult{.error = error});
      });
}

}  // namespace gyre
