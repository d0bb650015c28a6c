// ShareGroupHeartbeat: a member's profile, then the group epoch, the target and the member's epoch.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/epochs/member_rules.h"
#include "engine/broker/groups/log_words.h"
#include "engine/broker/groups/share/share_group.h"
#include "engine/broker/groups/share/simple_assignor.h"
#include "glog/logging.h"

namespace gyre {

namespace {

using ShareHeartbeatRequest = proto::ShareGroupHeartbeatRequest;

// Empty for a well-formed heartbeat.
absl::string_view WhyShareHeartbeatIsMalformed(const ShareHeartbeatRequest& request) {
  if (IsBlankField(request.group_id)) return "The group id is empty. Set group.id.";
  if (IsBlankField(request.rack_id)) return "client.rack is empty. Set or omit it.";
  if (request.member_epoch < kLeaveEpoch) return "The member epoch is below -1.";
  const auto& names = request.subscribed_topic_names;
  if (request.member_epoch == kJoinEpoch && (!names.has_value() || names->empty())) {
    return "A joining member must give topic names.";
  }
  return "";
}

// True for the usual heartbeat, which must not cost a walk over the member's subscription.
bool LeavesShareProfileAlone(const ShareHeartbeatRequest& request, const HeartbeatSender& sender,
                             const ShareProfile& profile) {
  return !request.subscribed_topic_names.has_value() &&
         (!request.rack_id.has_value() || request.rack_id == profile.rack_id) &&
         sender.client_id == profile.client_id && sender.client_host == profile.client_host;
}

// The existing topics of a subscription, ascending.
std::vector<Uuid> IdsOfSubscribedTopics(const ConsumerSubscription& subscription,
                                        const MetadataImage& image) {
  std::vector<Uuid> ids;
  for (const std::string& name : subscription.topic_names) {
    if (const MetadataImage::TopicPtr topic = image.FindTopic(name)) ids.push_back(topic->id);
  }
  std::sort(ids.begin(), ids.end());
  return ids;
}

}  // namespace

GroupVerdict ShareGroup::CheckHeartbeat(const ShareHeartbeatRequest& request) {
  const absl::string_view why = WhyShareHeartbeatIsMalformed(request);
  if (why.empty()) return {};
  return RefuseMember(request.group_id, ErrorCode::kInvalidRequest, std::string(why));
}

ShareHeartbeatResult ShareGroup::Heartbeat(const ShareHeartbeatRequest& request,
                                           const HeartbeatSender& sender) {
  const Image image = ReadMetadata();
  if (request.member_epoch == kLeaveEpoch) {
    ShareMember* leaver = members().Find(request.member_id);
    if (leaver == nullptr) return RefuseStranger(id_, ErrorCode::kUnknownMemberId);
    Remove(*leaver, "left");
    AfterRemoval(*image);
    return {.member_id = std::string(request.member_id), .member_epoch = kLeaveEpoch};
  }
  const Heartbeater<ShareMember> found =
      IdentifyHeartbeater(members(), id_, kType, context_.config.share.max_size,
                          {.member_id = request.member_id, .generation = request.member_epoch},
                          [](const ShareMember&) { return true; });
  if (found.verdict.refuses()) return found.verdict;
  if (is_administered()) {
    return {ErrorCode::kCoordinatorLoadInProgress,
            "An administrator is changing the group's offsets. The member must try again."};
  }
  if (found.known == nullptr || !LeavesShareProfileAlone(request, sender, found.known->profile)) {
    const GroupVerdict verdict = UpdateProfile(request, sender, found.known);
    if (verdict.refuses()) return verdict;
  }

  ShareMember& member = *members().Find(request.member_id);
  const bool was_up_to_date = request.member_epoch == member.progress.epoch;
  const bool names_topics = request.subscribed_topic_names.has_value();
  UpdateGroupEpoch(*image);
  MaybeAssign(*image);
  const bool has_changed = (names_topics || member.progress.epoch != stored_.epochs().assignment) &&
                           Reconcile(member, *image);
  RestartSession(member);
  NoteState();

  ShareHeartbeatResult result{.member_id = std::string(member.id),
                              .member_epoch = member.progress.epoch,
                              .heartbeat_interval_ms = durations_.heartbeat_interval_ms};
  if (has_changed || names_topics || !was_up_to_date) {
    result.assignment.emplace().topic_partitions =
        member.assigned.ToTopics<proto::ShareGroupHeartbeatResponse::TopicPartitions>();
  }
  return result;
}

// --- Members.

GroupVerdict ShareGroup::UpdateProfile(const ShareHeartbeatRequest& request,
                                       const HeartbeatSender& sender, const ShareMember* known) {
  const ShareProfileValue old_profile =
      known == nullptr ? ShareProfileValue{.rack_id = std::nullopt} : known->profile.ToValue();
  // A null field of the request means no change.
  const ConsumerSubscription subscription{SortedTopicNames(
      request.subscribed_topic_names.value_or(old_profile.subscribed_topic_names))};
  const TopicNames& names = subscription.topic_names;
  const ShareProfileValue profile{
      request.rack_id.has_value() ? request.rack_id : old_profile.rack_id,
      sender.client_id,
      sender.client_host,
      {names.begin(), names.end()}};
  if (known != nullptr && profile == old_profile) return {};

  const SubscriptionTable& table = stored_.subscriptions();
  int64_t added_bytes = StoredShareGroup::BytesOf(request.member_id, profile);
  if (known != nullptr) added_bytes -= StoredShareGroup::BytesOf(known->id, old_profile);
  if (!table.Has(subscription)) added_bytes += table.BytesToAdd(names, "");
  const GroupRecord record = records_.Profile(request.member_id, profile);
  GroupVerdict verdict = CheckRecordFits(id_, "The subscription", record, context_.host);
  if (!verdict.refuses()) verdict = CheckGroupGrowth(id_, added_bytes, context_.counts.memory);
  if (verdict.refuses()) return verdict;

  if (profile.subscribed_topic_names != old_profile.subscribed_topic_names) {
    const absl::string_view event = known == nullptr ? "joined" : "changed its subscription";
    trigger_.Invalidate(MemberEventForLog(request.member_id, event, ""));
  }
  Store(record);
  return {};
}

void ShareGroup::Remove(ShareMember& member, absl::string_view event) {
  trigger_.Invalidate(MemberEventForLog(member.id, event, ""));
  StoreMemberTombstones(member);
}

void ShareGroup::AfterRemoval(const MetadataImage& image) {
  UpdateGroupEpoch(image);
  NoteState();
  if (empty()) StoreEmptyAssignment();
}

// --- Epochs and targets.

void ShareGroup::UpdateGroupEpoch(const MetadataImage& image) {
  const GroupEpochs& epochs = stored_.epochs();
  if (epochs.assignment >= epochs.group && !trigger_.is_pending() &&
      std::exchange(may_lack_partitions_, false) && TargetsLackPartitions(image)) {
    trigger_.Invalidate("more partitions have state");
  }
  const int64_t hash = trigger_.HashOf(stored_.subscriptions().topics(), image, context_.hasher);
  const std::optional<int32_t> epoch = trigger_.TakeNextEpoch(epochs, hash);
  if (!epoch.has_value()) return;
  if (hash != epochs.metadata_hash) next_initialization_ms_ = 0;
  Store(records_.GroupEpoch(*epoch, hash));
  context_.counts.share_rebalances.Add(1);
}

PartitionSet ShareGroup::AssignablePartitions(const MetadataImage& image) const {
  std::vector<GroupPartition> partitions;
  for (const auto& [id, listed] : topics()) {
    const MetadataImage::TopicPtr topic = image.FindTopic(id);
    if (topic == nullptr || stored_.subscriptions().topics().CountOf(topic->name) == 0) continue;
    for (const int32_t index : listed.initialized) {
      if (index >= 0 && index < std::ssize(topic->partitions)) partitions.push_back({id, index});
    }
  }
  return PartitionSet(std::move(partitions));
}

bool ShareGroup::TargetsLackPartitions(const MetadataImage& image) const {
  std::vector<GroupPartition> targeted;
  for (const auto& [id, member] : members()) {
    targeted.insert(targeted.end(), member.target.begin(), member.target.end());
  }
  return !PartitionSet(std::move(targeted)).ContainsAll(AssignablePartitions(image));
}

std::vector<PartitionSet> ShareGroup::ComputeTargets(const MetadataImage& image) const {
  std::map<const ConsumerSubscription*, std::vector<Uuid>> topic_ids;
  std::vector<ShareSubscriber> subscribers;
  for (const auto& [id, member] : members()) {
    const auto [ids, is_new] = topic_ids.try_emplace(member.profile.subscription);
    if (is_new) ids->second = IdsOfSubscribedTopics(*member.profile.subscription, image);
    subscribers.push_back({&ids->second, &member.target});
  }
  return AssignShares(subscribers, AssignablePartitions(image));
}

void ShareGroup::MaybeAssign(const MetadataImage& image) {
  StateMachineHost& host = context_.host;
  // The first member of an empty group need not wait.
  const int32_t interval_ms =
      noted_.state() == GroupState::kEmpty ? 0 : durations_.assignment_interval_ms;
  if (!stored_.epochs().IsAssignmentDue(host.wall_time_ms(), interval_ms)) return;
  if (is_assignor_paused()) return;
  const std::vector<PartitionSet> targets = ComputeTargets(image);
  int64_t added_count = -stored_.counted_partition_count();
  bool fits = true;
  auto target = targets.begin();
  for (const auto& [id, member] : members()) {
    if (!member.has_target || member.target != *target) {
      // The current assignment is the larger of the member's two records.
      const GroupRecord current = records_.Current(id, member.progress, *target);
      fits = fits && !CheckRecordFits(id_, "A member's assignment", current, host).refuses();
    }
    added_count += std::ssize(*target++);
  }
  if (!fits ||
      !context_.counts.memory.AdmitsGrowth(id_, added_count * StoredShareGroup::kPartitionBytes)) {
    return PauseAssignor(durations_.heartbeat_interval_ms);
  }
  const std::string changes = StoreTargets(targets);
  may_lack_partitions_ = false;
  LOG(INFO) << "share group " << QuotedForLog(id_) << " assigns in epoch " << stored_.epochs().group
            << changes;
}

bool ShareGroup::Reconcile(ShareMember& member, const MetadataImage& image) {
  // The target may be older than the member's subscription.
  const std::vector<Uuid> ids = IdsOfSubscribedTopics(*member.profile.subscription, image);
  const PartitionSet assigned = member.target.Where([&](const GroupPartition& partition) {
    return std::binary_search(ids.begin(), ids.end(), partition.topic_id);
  });
  MemberProgress progress = member.progress;
  const int32_t epoch = stored_.epochs().assignment;
  if (progress.epoch != epoch) progress = {epoch, progress.epoch};
  const bool has_changed = assigned != member.assigned;
  if (has_changed || progress != member.progress)
    Store(records_.Current(member.id, progress, assigned));
  return has_changed;
}

}  // namespace gyre
