// The three steps of a rebalance: a new group epoch, a new target, and each member's way there.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/consumer/consumer_group.h"
#include "engine/broker/groups/consumer/target_assignment.h"
#include "glog/logging.h"

namespace gyre {

void ConsumerGroup::UpdateGroupEpoch(const MetadataImage& image) {
  const int64_t hash = trigger_.HashOf(stored_.subscriptions().topics(), image, context_.hasher);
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
      epochs.metadata_hash !=
          trigger_.HashOf(stored_.subscriptions().topics(), image, context_.hasher))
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
  // The first member of an empty group need not wait.
  const int32_t interval_ms =
      noted_.state() == GroupState::kEmpty ? 0 : durations_.assignment_interval_ms;
  if (!stored_.epochs().IsAssignmentDue(context_.host.wall_time_ms(), interval_ms)) return;
  if (is_assignor_paused()) return;
  const NamedAssignor& assignor = ElectAssignor(context_.config.consumer, stored_);
  const std::vector<PartitionSet> targets = ComputeTargets(assignor, stored_, image);
  if (!AdmitsTargets(targets)) return PauseAssignor(durations_.heartbeat_interval_ms);
  const std::string changes = StoreTargets(targets);
  LOG(INFO) << "group " << QuotedForLog(id_) << " assigns " << stored_.target_partition_count()
            << " partitions in epoch " << stored_.epochs().group << " with " << assignor.name
            << changes;
}

bool ConsumerGroup::AdmitsTargets(const std::vector<PartitionSet>& targets) {
  if (!FitIntoRecords(targets, "partitions")) return false;
  int64_t partition_count = 0;
  for (const PartitionSet& target : targets) partition_count += std::ssize(target);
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
  return StoreStep(member, NextAssignmentOf(member, report, image));
}

}  // namespace gyre
