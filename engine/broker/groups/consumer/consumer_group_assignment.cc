// The three steps of a rebalance: a new group epoch, a new target, and each member's way there.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/consumer/consumer_group.h"
#include "engine/broker/groups/consumer/target_assignment.h"
#include "engine/broker/metadata/topic_name.h"
#include "glog/logging.h"

namespace gyre {

void ConsumerGroup::UpdateGroupEpoch(const MetadataImage& image) {
  const int64_t hash = trigger_.HashOf(stored_.subscriptions().topics(), image);
  const std::optional<int32_t> epoch = trigger_.TakeNextEpoch(stored_.epochs(), hash);
  if (!epoch.has_value()) return;
  Store(records_.GroupEpoch(*epoch, hash));
  context_.counts.consumer_rebalances.Add(1);
}

// The tombstones of many members fill several batches. A crash may keep those and lose the epoch
// behind them, and the group then looks assigned although some partitions are in no target.
void ConsumerGroup::MaybeRepeatLostEpoch(const MetadataImage& image) {
  const GroupEpochs& epochs = stored_.epochs();
  // In both cases a heartbeat will assign anyway.
  if (epochs.assignment < epochs.group ||
      epochs.metadata_hash != trigger_.HashOf(stored_.subscriptions().topics(), image))
    return;
  int64_t partition_count = 0;
  for (const auto& [name, count] : stored_.subscriptions().topics()) {
    const MetadataImage::TopicPtr topic = image.FindTopic(name);
    if (topic != nullptr) partition_count += std::ssize(topic->partitions);
  }
  if (stored_.target_partition_count() >= partition_count) return;
  trigger_.Invalidate("some partitions had no owner after the load");
  UpdateGroupEpoch(image);
}

void ConsumerGroup::MaybeAssign(const MetadataImage& image) {
  const int64_t wall_time_ms = context_.host.wall_time_ms();
  // The first member of an empty group need not wait.
  const int32_t interval_ms =
      noted_.state() == GroupState::kEmpty ? 0 : durations_.assignment_interval_ms;
  if (!stored_.epochs().IsAssignmentDue(wall_time_ms, interval_ms) ||
      context_.host.now_ms() < next_assignment_ms_) {
    return;
  }
  const NamedAssignor& assignor = ElectAssignor(context_.config.consumer, stored_);
  const std::vector<PartitionSet> targets = ComputeTargets(assignor, stored_, image);
  if (!AdmitsTargets(targets)) {
    // The members keep the old target, and must not each pay for another attempt.
    next_assignment_ms_ = context_.host.now_ms() + durations_.heartbeat_interval_ms;
    return;
  }
  size_t changed_count = 0;
  auto target = targets.begin();
  for (const auto& [id, member] : members()) {
    if (!member.has_target || member.target != *target) {
      Store(records_.Target(id, *target));
      ++changed_count;
    }
    ++target;
  }
  // Last, so that the assignor runs again after a crash that kept only some of many batches.
  Store(records_.AssignmentEpoch(stored_.epochs().group, wall_time_ms));
  const std::string reason = trigger_.TakeReason();
  LOG(INFO) << "group " << QuotedForLog(id_) << " assigns " << stored_.target_partition_count()
            << " partitions in epoch " << stored_.epochs().group << " with " << assignor.name
            << ", which changes " << changed_count << " of " << members().size() << " members"
            << reason;
}

bool ConsumerGroup::AdmitsTargets(const std::vector<PartitionSet>& targets) {
  int64_t partition_count = 0;
  auto target = targets.begin();
  for (const auto& [id, member] : members()) {
    if (records_.MaxAssignmentBytes(id, *target) > context_.host.max_record_bytes()) {
      LOG_EVERY_T(ERROR, 10) << "group " << QuotedForLog(id_) << " keeps its old assignment: the "
                             << target->size() << " partitions of member " << QuotedForLog(id)
                             << " do not fit into a record; add members, or raise "
                             << "max.message.bytes of " << kOffsetsTopicName;
      return false;
    }
    partition_count += std::ssize(*target++);
  }
  const int64_t added_count = partition_count - stored_.counted_partition_count();
  return context_.counts.memory.AdmitsGrowth(id_, added_count * ConsumerState::kPartitionBytes);
}

std::optional<CurrentAssignment> ConsumerGroup::NextAssignmentOf(const ConsumerMember& member,
                                                                 const MemberReport& report,
                                                                 const MetadataImage& image) const {
  const auto is_subscribed = [&](const Uuid& topic_id) {
    const MetadataImage::TopicPtr topic = image.FindTopic(topic_id);
    return topic != nullptr &&
           stored_.subscriptions().Includes(*member.profile.subscription, topic->name);
  };
  const auto is_held = [&](const GroupPartition& partition) { return stored_.IsHeld(partition); };
  return NextAssignment(member, report, {stored_.epochs().assignment, is_subscribed, is_held});
}

bool ConsumerGroup::Reconcile(ConsumerMember& member, const MemberReport& report,
                              const MetadataImage& image) {
  const std::optional<CurrentAssignment> next = NextAssignmentOf(member, report, image);
  const bool has_changed = next.has_value() && next->assigned != member.assigned;
  if (next.has_value()) Store(records_.Current(member.id, *next));
  if (member.revoking.empty()) {
    members().SetRebalanceDeadline(member, kNoDeadline);
  } else if (next.has_value() || member.rebalance_deadline_ms == kNoDeadline) {
    StartRebalanceTimer(member);
  }
  return has_changed;
}

}  // namespace gyre
