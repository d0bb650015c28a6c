// JoinGroup: how a client becomes a member, and which Joins cause a rebalance.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "engine/base/limited_log.h"
#include "engine/broker/groups/classic_group.h"
#include "engine/broker/groups/log_words.h"
#include "engine/broker/metadata/topic_name.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

// A new member may wait this long for its first generation, as in Kafka. Its client may have given
// up and joined under another id.
constexpr int64_t kNewMemberTimeoutMs = 300'000;
constexpr size_t kMaxPromisedIds = 10'000;
// Every election walks the protocols of every member.
constexpr size_t kMaxProtocols = 32;
// The most that the numbers and lengths of an empty group's record take.
constexpr size_t kFixedGroupRecordBytes = 32;
// A client id may take all the 32,767 bytes of a string, and a member id must be a string too.
constexpr size_t kMaxMemberIdPrefixBytes = 255;

absl::string_view CutBetweenCharacters(absl::string_view utf8, size_t size_bytes) {
  if (utf8.size() <= size_bytes) return utf8;
  while (size_bytes > 0 && (utf8[size_bytes] & 0xc0) == 0x80) --size_bytes;
  return utf8.substr(0, size_bytes);
}

}  // namespace

// JoinGroup's answer has no message, so the log names the setting and the value.
ErrorCode ClassicGroup::CheckJoin(const GroupContext& context, absl::string_view group_id,
                                  const JoinRequest& request) {
  const GroupConfig& config = context.config;
  const MemberProfile& profile = request.profile;
  if (profile.session_timeout_ms < config.min_session_timeout_ms ||
      profile.session_timeout_ms > config.max_session_timeout_ms) {
    GYRE_LOG_EVERY(WARNING, 10) << "group " << QuotedForLog(group_id)
                                << " refuses session.timeout.ms=" << profile.session_timeout_ms
                                << "; choose a value from group_min_session_timeout_ms="
                                << config.min_session_timeout_ms
                                << " to group_max_session_timeout_ms="
                                << config.max_session_timeout_ms;
    return ErrorCode::kInvalidSessionTimeout;
  }
  if (request.protocol_type.empty() || profile.protocols.empty()) {
    return ErrorCode::kInconsistentGroupProtocol;
  }
  if (profile.protocols.size() > kMaxProtocols) {
    GYRE_LOG_EVERY(WARNING, 10) << "group " << QuotedForLog(group_id) << " refuses a member with "
                                << profile.protocols.size() << " protocols; name at most "
                                << kMaxProtocols << " in partition.assignment.strategy";
    return ErrorCode::kMessageTooLarge;
  }
  // The group's record holds only the elected protocol.
  size_t size_bytes = 0;
  for (const GroupProtocol& protocol : profile.protocols) {
    size_bytes = std::max(size_bytes, protocol.name.size() + protocol.metadata.size());
  }
  size_bytes += kFixedGroupRecordBytes + group_id.size() + request.protocol_type.size();
  if (size_bytes > context.host.max_record_bytes()) {
    GYRE_LOG_EVERY(WARNING, 10) << "group " << QuotedForLog(group_id)
                                << " refuses a subscription of " << size_bytes
                                << " bytes, since a record holds "
                                << context.host.max_record_bytes()
                                << "; raise max.message.bytes of " << kOffsetsTopicName;
    return ErrorCode::kMessageTooLarge;
  }
  return ErrorCode::kNone;
}

void ClassicGroup::Join(JoinRequest request, JoinAnswer answer) {
  const std::string member_id = request.member_id;
  const bool is_static = request.profile.instance_id.has_value();
  auto [member, error] = Identify({member_id, request.profile.instance_id});
  if (member_id.empty()) member = members_.FindInstance(request.profile.instance_id);

  if (!HasRoomFor(member)) {
    GYRE_LOG_EVERY(WARNING, 10) << "group " << QuotedForLog(id_)
                                << " is full and refuses a member; raise group_max_size="
                                << context_.config.max_size;
    if (member != nullptr) Remove(*member);
    promised_ids_.erase(member_id);
    MaybeEndJoinPhase();
    return answer({.error = ErrorCode::kGroupMaxSizeReached});
  }
  if (!members_.empty() && (request.protocol_type != protocol_type_ ||
                            members_.FirstCommon(request.profile.protocols) == nullptr)) {
    return answer({.error = ErrorCode::kInconsistentGroupProtocol, .member_id = member_id});
  }
  const int64_t added_bytes = GroupMembers::BytesOf(request.profile) -
                              (member == nullptr ? 0 : GroupMembers::BytesOf(member->profile));
  if (!context_.counts.memory.AdmitsGrowth(id_, added_bytes)) {
    return answer({.error = ErrorCode::kGroupMaxSizeReached, .member_id = member_id});
  }

  if (!member_id.empty()) {
    if (member != nullptr) return Rejoin(*member, std::move(request), std::move(answer));
    const bool was_promised = !is_static && promised_ids_.erase(member_id) > 0;
    if (!was_promised) return answer({.error = error, .member_id = member_id});
    return AddMember(member_id, std::move(request), std::move(answer));
  }
  if (member != nullptr) return ReplaceStaticMember(*member, std::move(request), std::move(answer));
  if (!is_static && request.knows_member_id_required) {
    return PromiseMemberId(request.profile, std::move(answer));
  }
  const std::string new_id = NewMemberId(request.profile);
  AddMember(new_id, std::move(request), std::move(answer));
}

bool ClassicGroup::HasRoomFor(const GroupMember* member) const {
  const auto max_size = static_cast<size_t>(context_.config.max_size);
  if (state_ == GroupState::kPreparingRebalance) {
    // Places go to the first members that join, so that a group above the limit shrinks.
    return (member != nullptr && member->waiting_join) || waiting_join_count_ < max_size;
  }
  return member != nullptr || members_.size() < max_size;
}

std::string ClassicGroup::NewMemberId(const MemberProfile& profile) {
  const std::string name = profile.instance_id.value_or(profile.client_id);
  const uint64_t high = context_.random.Next();
  const uint64_t low = context_.random.Next();
  return absl::StrFormat("%s-%08x-%04x-%04x-%04x-%012x",
                         CutBetweenCharacters(name, kMaxMemberIdPrefixBytes), high >> 32,
                         (high >> 16) & 0xffff, high & 0xffff, low >> 48, low & 0xffff'ffff'ffff);
}

void ClassicGroup::PromiseMemberId(const MemberProfile& profile, JoinAnswer answer) {
  if (promised_ids_.size() >= kMaxPromisedIds) {
    GYRE_LOG_EVERY(WARNING, 10) << "group " << QuotedForLog(id_) << " refuses a member, because "
                                << kMaxPromisedIds << " member ids were given out and not used; "
                                << "look for a client that ignores MEMBER_ID_REQUIRED";
    return answer({.error = ErrorCode::kGroupMaxSizeReached});
  }
  std::string member_id = NewMemberId(profile);
  promised_ids_[member_id] = ScheduleIn(profile.session_timeout_ms);
  answer({.error = ErrorCode::kMemberIdRequired, .member_id = std::move(member_id)});
}

void ClassicGroup::AddMember(const std::string& member_id, JoinRequest request, JoinAnswer answer) {
  protocol_type_ = std::move(request.protocol_type);
  GroupMember& member = members_.Add(member_id, std::move(request.profile));
  HoldJoin(member, std::move(answer));
  member.is_new = true;
  member.deadline_ms = ScheduleIn(kNewMemberTimeoutMs);
  initial_delay_.has_new_member = true;
  Rebalance(MemberEventForLog(member_id, "joined", request.reason));
}

void ClassicGroup::Rejoin(GroupMember& member, JoinRequest request, JoinAnswer answer) {
  const bool has_changed = member.profile.protocols != request.profile.protocols;
  // A leader joins a stable group to assign anew, for example after a topic has grown.
  const bool wants_to_assign = state_ == GroupState::kStable && &member == members_.leader();
  if (state_ != GroupState::kPreparingRebalance && !has_changed && !wants_to_assign) {
    // The member has missed the answer to its last Join.
    RestartSession(member);
    return AnswerJoin(std::move(answer), GenerationFor(member));
  }
  members_.Update(member, std::move(request.profile));
  HoldJoin(member, std::move(answer));
  Rebalance(MemberEventForLog(
      member.id, has_changed ? "changed its metadata" : "joined again as leader", request.reason));
}

void ClassicGroup::ReplaceStaticMember(GroupMember& member, JoinRequest request,
                                       JoinAnswer answer) {
  const std::string old_leader_id = members_.leader()->id;
  RefuseWaiting(member, ErrorCode::kFencedInstanceId);
  members_.Rename(member, NewMemberId(request.profile));
  members_.Update(member, std::move(request.profile));
  RestartSession(member);
  // In CompletingRebalance the leader is assigning to the old id, so only Stable can go on.
  if (state_ != GroupState::kStable || members_.ElectProtocol() != protocol_name_ || !TryStore()) {
    HoldJoin(member, std::move(answer));
    return Rebalance(MemberEventForLog(member.id, "took over its instance id", request.reason));
  }
  JoinResult result = GenerationFor(member);
  if (request.can_skip_assignment) {
    result.skip_assignment = &member == members_.leader();
  } else {
    // An older client would assign if it knew that it leads, and a stable group would ignore that.
    result.leader_id = old_leader_id;
    result.members.clear();
  }
  AnswerJoin(std::move(answer), std::move(result));
}

void ClassicGroup::HoldJoin(GroupMember& member, JoinAnswer answer) {
  // An earlier request of the member may still wait, on a connection that the client has given up.
  RefuseWaiting(member, ErrorCode::kRebalanceInProgress);
  member.waiting_join = std::move(answer);
  ++waiting_join_count_;
}

JoinAnswer ClassicGroup::TakeJoin(GroupMember& member) {
  --waiting_join_count_;
  member.is_new = false;
  return std::exchange(member.waiting_join, nullptr);
}

JoinResult ClassicGroup::GenerationFor(const GroupMember& member) const {
  JoinResult result{.member_id = member.id,
                    .generation = generation_,
                    .protocol_type = protocol_type_,
                    .protocol_name = protocol_name_,
                    .leader_id = members_.leader()->id};
  if (&member != members_.leader()) return result;
  result.members.reserve(members_.size());
  for (const auto& [id, other] : members_) {
    result.members.push_back({.member_id = id,
                              .instance_id = other.profile.instance_id,
                              .metadata = std::string(other.MetadataFor(protocol_name_))});
  }
  return result;
}

void ClassicGroup::AnswerJoin(JoinAnswer answer, JoinResult result) {
  context_.host.WhenCommitted(
      [answer = std::move(answer), result = std::move(result)](ErrorCode error) mutable {
        answer(error == ErrorCode::kNone ? std::move(result) : JoinResult{.error = error});
      });
}

}  // namespace gyre
