// The group's records, its timeouts and its description.
#include "engine/broker/groups/share/share_group.h"

#include <algorithm>
#include <string>
#include <utility>

#include "engine/broker/groups/epochs/described_partitions.h"
#include "engine/broker/groups/epochs/member_rules.h"
#include "engine/broker/groups/share/simple_assignor.h"
#include "engine/broker/share/channel/share_state_channel.h"
#include "glog/logging.h"

namespace gyre {

ShareGroup::ShareGroup(GroupContext& context, absl::string_view id) : EpochGroupBase(context, id) {}

ShareGroup::Image ShareGroup::ReadMetadata() {
  Image image = context_.metadata.Current();
  if (std::exchange(durations_offset_, image->offset()) != image->offset()) {
    durations_ =
        EffectiveShareGroupValues(context_.config, context_.node_id, *image, id_).durations;
  }
  return image;
}

void ShareGroup::RestartSession(ShareMember& member) {
  members().SetSessionDeadline(member, context_.host.now_ms() + durations_.session_timeout_ms);
}

void ShareGroup::OnLoaded() {
  ReadMetadata();
  for (auto& [id, member] : members()) RestartSession(member);
  noted_.OnLoaded(state(), stored_.epochs());
  // No epoch fences a deletion, so the previous coordinator's call must have ended.
  constexpr int64_t kLongestCallMs =
      ShareStateChannel::kRetryTimeoutMs + ShareStateChannel::kAttemptTimeoutMs;
  if (std::ranges::any_of(topics(), [](const auto& listed) { return listed.second.is_deleting; })) {
    first_call_ms_ = context_.host.now_ms() + kLongestCallMs;
  }
}

void ShareGroup::WriteTombstones() { WriteGroupTombstones(); }

void ShareGroup::OnDeadline() {
  RemoveExpiredMembers(
      members(), id_, context_.host.now_ms(),
      [this](ShareMember& member, absl::string_view event) { Remove(member, event); });
  if (trigger_.is_pending()) AfterRemoval(*ReadMetadata());
}

GroupDescription ShareGroup::Describe() const {
  GroupDescription group{.group_id = std::string(id_),
                         .state = state(),
                         .protocol_type = std::string(GroupTypeName(kType)),
                         .type = kType,
                         .protocol_name = std::string(kSimpleAssignorName),
                         .knows_assigned = true,
                         .state_time_ms = noted_.time_ms(),
                         .group_epoch = stored_.epochs().group,
                         .assignment_epoch = stored_.epochs().assignment};
  std::vector<std::string>& names = group.subscribed_topics.emplace();
  for (const auto& [name, count] : stored_.subscriptions().topics()) names.push_back(name);
  const Image image = context_.metadata.Current();
  for (const auto& [id, member] : members()) {
    group.members.push_back({.member_id = id,
                             .client_id = member.profile.client_id,
                             .client_host = member.profile.client_host,
                             .assigned = DescribePartitionSet(member.assigned, *image),
                             .type = kType,
                             .epoch = member.progress.epoch,
                             .rack_id = member.profile.rack_id,
                             .topic_names = member.profile.subscription->topic_names,
                             .target = DescribePartitionSet(member.target, *image)});
  }
  return group;
}

void ShareGroup::CheckInvariants() const {
  stored_.CheckInvariants();
  CHECK(!trigger_.is_pending()) << id_;
  CHECK(!is_administered() || empty()) << id_;
}

}  // namespace gyre
