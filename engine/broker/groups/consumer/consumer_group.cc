// The group's records, its timeouts, and the checks of requests about offsets.
#include "engine/broker/groups/consumer/consumer_group.h"

#include <utility>

#include "engine/broker/groups/epochs/member_rules.h"
#include "glog/logging.h"

namespace gyre {

ConsumerGroup::ConsumerGroup(GroupContext& context, absl::string_view id)
    : EpochGroupBase(context, id), resolver_(context, id) {}

ConsumerGroup::Image ConsumerGroup::ReadMetadata() {
  Image image = context_.metadata.Current();
  if (std::exchange(durations_offset_, image->offset()) != image->offset()) {
    durations_ = EffectiveConsumerGroupValues(context_.config, context_.node_id, *image, id_);
  }
  return image;
}

// --- Records.

void ConsumerGroup::OnLoaded() {
  const Image image = ReadMetadata();
  for (auto& [id, member] : members()) {
    RestartSession(member);
    if (!member.is_classic() && !member.revoking.empty()) StartRebalanceTimer(member);
  }
  // A crash may have come between a member's last record and the tombstone of its expression.
  std::vector<std::string> regexes;
  for (const auto& [regex, topics] : stored_.subscriptions().matches()) regexes.push_back(regex);
  for (const std::string& regex : regexes) ForgetRegexIfUnused(regex);
  MaybeRepeatLostEpoch(*image);
  noted_.OnLoaded(state(), stored_.epochs());
}

void ConsumerGroup::WriteTombstones() {
  std::vector<absl::string_view> regexes;
  for (const auto& [regex, topics] : stored_.subscriptions().matches()) regexes.push_back(regex);
  WriteGroupTombstones(regexes);
}

// --- Time.

void ConsumerGroup::OnDeadline() {
  RemoveExpiredMembers(
      members(), id_, context_.host.now_ms(),
      [this](ConsumerMember& member, absl::string_view event) { Remove(member, event); });
  // Once for all, since this may walk over the members and the topics.
  if (trigger_.is_pending()) AfterRemoval(*ReadMetadata());
  resolver_.OnDeadline();
  NoteState();
}

// --- Offsets.

ErrorCode ConsumerGroup::AdmitCommit(const MemberClaim& claim, CommitKind kind) const {
  return AdmitMemberCommit(members(), claim, kind);
}

ErrorCode ConsumerGroup::AdmitCommitOf(const MemberClaim& claim, const Uuid& topic_id,
                                       int32_t partition) const {
  const ConsumerMember* member = members().Find(claim.member_id);
  if (member == nullptr || claim.generation == member->progress.epoch) return ErrorCode::kNone;
  const GroupPartition* held = member->assigned.Find({topic_id, partition});
  if (held == nullptr) held = member->revoking.Find({topic_id, partition});
  const bool was_held = held != nullptr && held->epoch <= claim.generation;
  return was_held ? ErrorCode::kNone : ErrorForWrongEpoch(*member);
}

ErrorCode ConsumerGroup::AdmitFetch(const MemberClaim& claim) const {
  return AdmitMemberFetch(members(), claim);
}

void ConsumerGroup::CheckInvariants() const {
  stored_.CheckInvariants();
  CHECK(!trigger_.is_pending()) << id_;
  CHECK(!should_become_classic_ || stored_.classic_member_count() == members().size()) << id_;
}

}  // namespace gyre
