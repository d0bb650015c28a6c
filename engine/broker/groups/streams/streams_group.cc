// The group's records, its timeouts, and the checks of requests about offsets.
#include "engine/broker/groups/streams/streams_group.h"

#include <utility>

#include "engine/broker/groups/epochs/member_rules.h"
#include "engine/broker/groups/log_words.h"
#include "glog/logging.h"

namespace gyre {

StreamsGroup::StreamsGroup(GroupContext& context, absl::string_view id)
    : EpochGroupBase(context, id) {}

StreamsGroup::Image StreamsGroup::ReadMetadata() {
  Image image = context_.metadata.Current();
  if (std::exchange(values_offset_, image->offset()) != image->offset()) {
    values_ = EffectiveStreamsGroupValues(context_.config, context_.node_id, *image, id_);
  }
  return image;
}

GroupState StreamsGroup::state() const {
  const StreamsTopology* topology = stored_.topology();
  const bool is_ready =
      topology != nullptr && topology->epoch == stored_.epoch_record().validated_topology_epoch;
  return is_ready || empty() ? members().state() : GroupState::kNotReady;
}

// --- Records.

void StreamsGroup::OnLoaded() {
  ReadMetadata();
  for (auto& [id, member] : members()) {
    RestartSession(member);
    if (!member.revoking.empty()) StartRebalanceTimer(member);
  }
  noted_.OnLoaded(state(), stored_.epochs());
}

void StreamsGroup::WriteTombstones() { WriteGroupTombstones(); }

// --- The end of members.

// The epoch comes before the tombstones, which may fill several batches. A crash between two
// batches then cannot leave a group that looks assigned although some tasks are in no target.
void StreamsGroup::BeginEpochWithout(const StreamsMember& member, absl::string_view event) {
  trigger_.Invalidate(MemberEventForLog(member.id, event, ""));
  MaybeBeginEpoch(stored_.epoch_record());
}

void StreamsGroup::Remove(StreamsMember& member) {
  if (member.profile.user_endpoint.has_value()) NoteNewEndpoints();
  StoreMemberTombstones(member);
  if (!empty()) return;
  StoreEmptyAssignment();
  shutdown_request_.clear();
  initial_delay_end_ms_ = kNoDeadline;
}

// --- Time.

void StreamsGroup::RestartSession(StreamsMember& member) {
  members().SetSessionDeadline(member,
                               context_.host.now_ms() + values_.durations.session_timeout_ms);
}

void StreamsGroup::OnDeadline() {
  const int64_t now_ms = context_.host.now_ms();
  bool has_new_epoch = false;
  RemoveExpiredMembers(members(), id_, now_ms, [&](StreamsMember& member, absl::string_view event) {
    if (!std::exchange(has_new_epoch, true)) BeginEpochWithout(member, event);
    Remove(member);
  });
  if (initial_delay_end_ms_ <= now_ms) {
    initial_delay_end_ms_ = kNoDeadline;
    const Image image = ReadMetadata();
    UpdateGroupEpoch(*image);
    MaybeAssign(*image, /*interval_ms=*/0);
  }
  noted_.Note(state(), context_.host.wall_time_ms());
}

// --- Offsets.

ErrorCode StreamsGroup::AdmitCommit(const MemberClaim& claim, CommitKind kind) const {
  return AdmitMemberCommit(members(), claim, kind);
}

ErrorCode StreamsGroup::AdmitCommitOf(const MemberClaim& claim, const Uuid& topic_id,
                                      int32_t partition) const {
  const StreamsMember* member = members().Find(claim.member_id);
  if (member == nullptr || claim.generation == member->progress.epoch) return ErrorCode::kNone;
  const MetadataImage::TopicPtr topic = context_.metadata.Current()->FindTopic(topic_id);
  const auto* reader = topic == nullptr ? nullptr : stored_.FindReaderOf(topic->name);
  const StreamsTask* task =
      reader == nullptr ? nullptr : member->FindActive({reader->subtopology_id, partition});
  const bool was_held = task != nullptr && task->epoch <= claim.generation;
  return was_held ? ErrorCode::kNone : ErrorCode::kStaleMemberEpoch;
}

ErrorCode StreamsGroup::AdmitFetch(const MemberClaim& claim) const {
  return AdmitMemberFetch(members(), claim);
}

void StreamsGroup::CheckInvariants() const {
  stored_.CheckInvariants();
  CHECK(!trigger_.is_pending()) << id_;
  CHECK(!empty() || (shutdown_request_.empty() && initial_delay_end_ms_ == kNoDeadline)) << id_;
}

}  // namespace gyre
