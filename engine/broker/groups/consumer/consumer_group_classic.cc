// Members of the classic protocol inside a consumer group. For such a member a Join is a heartbeat
// that reports the owned partitions, a Sync fetches the assignment, and a Heartbeat tells it when
// to join again. No member is told that it leads, so no client assigns.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/groups/consumer/classic_bytes.h"
#include "engine/broker/groups/consumer/consumer_group.h"

namespace gyre {

namespace {

template <typename Answer, typename Result>
void AnswerClassicMember(StateMachineHost& host, Answer answer, Result result) {
  host.WhenCommitted(
      [answer = std::move(answer), result = std::move(result)](ErrorCode error) mutable {
        answer(error == ErrorCode::kNone ? std::move(result) : Result{.error = error});
      });
}

// Empty when the member fits. The classic members must be able to form a classic group again.
absl::string_view WhyJoinerDoesNotFit(const JoinRequest& request, MigrationPolicy policy,
                                      const ConsumerState& group) {
  if (request.protocol_type != kConsumerProtocolType) {
    return "The group is one of consumers, and the client is not. Give it another group id.";
  }
  if (policy == MigrationPolicy::kDisabled) {
    return "The group uses the consumer protocol, and group_consumer_migration_policy=disabled "
           "keeps classic members out. Set group.protocol=consumer in the client.";
  }
  const std::vector<GroupProtocol>& offers = request.profile.protocols;
  const bool has_common = std::any_of(offers.begin(), offers.end(), [&](const auto& offer) {
    return std::cmp_equal(group.classic_protocols().CountOf(offer.name),
                          group.classic_member_count());
  });
  return has_common ? ""
                    : "The member's partition.assignment.strategy has no entry that all classic "
                      "members of the group share.";
}

}  // namespace

void ConsumerGroup::Join(const JoinRequest& request, JoinAnswer answer) {
  AnswerClassicMember(context_.host, std::move(answer), JoinNow(request));
}

void ConsumerGroup::Sync(const SyncRequest& request, SyncAnswer answer) {
  AnswerClassicMember(context_.host, std::move(answer), SyncNow(request));
}

ErrorCode ConsumerGroup::IdentifyJoiner(const JoinRequest& request, Applicant& applicant) {
  const std::optional<std::string>& instance_id = request.profile.instance_id;
  const bool has_id = !request.member_id.empty();
  applicant.member_id = has_id ? request.member_id : NewMemberId();
  if (has_id) {
    // The group keeps no list of the ids that it has given out, so an unknown id is a new member.
    const auto [member, error] = members().Identify(request.member_id, instance_id);
    if (member == nullptr && instance_id.has_value()) return error;
    applicant.known = member;
  } else {
    applicant.known = members().FindInstance(instance_id);
    applicant.takes_over = applicant.known != nullptr;
  }
  if (applicant.known == nullptr) {
    if (const ErrorCode error = CheckRoomForMember().error; error != ErrorCode::kNone) return error;
  }
  const absl::string_view why =
      WhyJoinerDoesNotFit(request, context_.config.consumer.migration_policy, stored_);
  if (!why.empty()) {
    return RefuseMember(id_, ErrorCode::kInconsistentGroupProtocol, std::string(why)).error;
  }
  const bool needs_id = !has_id && !instance_id.has_value() && request.knows_member_id_required;
  return needs_id ? ErrorCode::kMemberIdRequired : ErrorCode::kNone;
}

JoinResult ConsumerGroup::JoinNow(const JoinRequest& request) {
  const Image image = ReadMetadata();
  Applicant applicant;
  ErrorCode error = IdentifyJoiner(request, applicant);
  if (error == ErrorCode::kMemberIdRequired) return {error, applicant.member_id};
  if (error != ErrorCode::kNone) return {error, request.member_id};
  std::optional<ClassicSubscription> subscription =
      ReadClassicSubscription(request.profile, *image);
  error = subscription.has_value()
              ? ProposeProfile(std::move(subscription->profile), *image, applicant).error
              : RefuseMember(id_, ErrorCode::kInconsistentGroupProtocol,
                             "The metadata of its JoinGroup is not a consumer's subscription.")
                    .error;
  if (error != ErrorCode::kNone) return {error, request.member_id};

  const bool changes_protocol = applicant.known != nullptr && !applicant.known->is_classic();
  ConsumerMember& member = Accept(applicant);
  UpdateGroupEpoch(*image);
  MaybeAssign(*image);
  Reconcile(member, {std::move(subscription->owned), applicant.has_new_subscription}, *image);
  RestartSession(member);
  StartRebalanceTimer(member);  // for its Sync
  if (changes_protocol) should_become_classic_ = MayBecomeClassic();
  NoteState();
  return {.member_id = applicant.member_id,
          .generation = member.progress.epoch,
          .protocol_type = std::string(kConsumerProtocolType),
          .protocol_name = member.profile.protocols.front().name};
}

ConsumerGroup::Members::Identified ConsumerGroup::IdentifyClassic(const MemberClaim& claim) const {
  const Members::Identified identified = members().Identify(claim.member_id, claim.instance_id);
  const ConsumerMember* member = identified.member;
  if (member == nullptr) return identified;
  if (!member->is_classic()) return {nullptr, ErrorCode::kUnknownMemberId};
  if (member->progress.epoch != claim.generation) return {nullptr, ErrorCode::kIllegalGeneration};
  return identified;
}

SyncResult ConsumerGroup::SyncNow(const SyncRequest& request) {
  const auto [member, error] =
      IdentifyClassic({request.member_id, request.instance_id, request.generation});
  if (member == nullptr) return {error};
  const std::string& protocol_name = member->profile.protocols.front().name;
  if ((request.protocol_type.has_value() && request.protocol_type != kConsumerProtocolType) ||
      request.protocol_name.value_or(protocol_name) != protocol_name) {
    return {ErrorCode::kInconsistentGroupProtocol};
  }
  // A member that must give partitions up learns which ones only from this answer.
  if (member->progress.epoch < stored_.epochs().assignment && member->revoking.empty()) {
    return {AskToRejoin(*member)};
  }
  const Image image = ReadMetadata();
  members().SetRebalanceDeadline(*member, kNoDeadline);
  RestartSession(*member);
  return {.protocol_type = std::string(kConsumerProtocolType),
          .protocol_name = protocol_name,
          .assignment = EncodeClassicAssignment(*member, member->assigned, *image)};
}

ErrorCode ConsumerGroup::Heartbeat(const MemberClaim& claim) {
  const auto [member, error] = IdentifyClassic(claim);
  if (member == nullptr) return error;
  // The group may have no other members, whose heartbeats would notice a change of the topics.
  const Image image = ReadMetadata();
  UpdateGroupEpoch(*image);
  MaybeAssign(*image);
  RestartSession(*member);
  NoteState();
  return MustRejoin(*member, *image) ? AskToRejoin(*member) : ErrorCode::kNone;
}

bool ConsumerGroup::MustRejoin(const ConsumerMember& member, const MetadataImage& image) const {
  return !member.revoking.empty() || NextAssignmentOf(member, {}, image).has_value();
}

ErrorCode ConsumerGroup::AskToRejoin(ConsumerMember& member) {
  if (member.rebalance_deadline_ms == kNoDeadline) StartRebalanceTimer(member);
  return ErrorCode::kRebalanceInProgress;
}

// An administrator removes members of either protocol with this request.
std::vector<ErrorCode> ConsumerGroup::Leave(const proto::LeaveGroupRequest& request) {
  std::vector<ErrorCode> errors;
  for (const auto& leaver : request.members) {
    auto [member, error] = members().Identify(leaver.member_id, leaver.group_instance_id);
    if (leaver.member_id.empty()) member = members().FindInstance(leaver.group_instance_id);
    errors.push_back(member == nullptr ? error : ErrorCode::kNone);
    if (member != nullptr) Remove(*member, "left");
  }
  if (trigger_.is_pending()) AfterRemoval(*ReadMetadata());
  NoteState();
  return errors;
}

}  // namespace gyre
