#include "engine/broker/groups/consumer/target_assignment.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "engine/broker/groups/assignors/assignor.h"
#include "engine/broker/groups/epochs/tally.h"

namespace gyre {

namespace {

// The existing topics of a subscription. Notes their sizes in `input`.
std::vector<Uuid> SubscribedTopicIds(const ConsumerSubscription& subscription,
                                     const SubscriptionTable& table, const MetadataImage& image,
                                     AssignorInput& input) {
  std::vector<Uuid> ids;
  for (const TopicNames* names :
       {&subscription.topic_names, table.FindMatches(subscription.regex)}) {
    if (names == nullptr) continue;
    for (const std::string& name : *names) {
      const MetadataImage::TopicPtr topic = image.FindTopic(name);
      if (topic == nullptr) continue;
      ids.push_back(topic->id);
      input.partition_counts[topic->id] = static_cast<int32_t>(topic->partitions.size());
    }
  }
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  return ids;
}

}  // namespace

const NamedAssignor& ElectAssignor(const ConsumerGroupConfig& config, const ConsumerState& group) {
  const std::vector<const NamedAssignor*> offered = ParseAssignors(config.assignors);
  const Tally& votes = group.assignor_votes();
  return **std::max_element(offered.begin(), offered.end(), [&](const auto* a, const auto* b) {
    return votes.CountOf(a->name) < votes.CountOf(b->name);
  });
}

std::vector<PartitionSet> ComputeTargets(const NamedAssignor& assignor, const ConsumerState& group,
                                         const MetadataImage& image) {
  AssignorInput input;
  std::map<const ConsumerSubscription*, std::vector<Uuid>> topic_ids;
  std::vector<PartitionsByTopic> old_targets(group.members().size());
  for (const auto& [id, member] : group.members()) {
    const ConsumerSubscription* subscription = member.profile.subscription;
    const auto [ids, is_new] = topic_ids.try_emplace(subscription);
    if (is_new)
      ids->second = SubscribedTopicIds(*subscription, group.subscriptions(), image, input);
    PartitionsByTopic& old_target = old_targets[input.members.size()];
    for (const GroupPartition& partition : member.target) {
      old_target[partition.topic_id].push_back(partition.index);
    }
    input.members.push_back({id, member.profile.instance_id, ids->second, &old_target});
  }

  std::vector<PartitionSet> targets;
  targets.reserve(input.members.size());
  for (const PartitionsByTopic& share : assignor.assign(input)) {
    std::vector<GroupPartition> partitions;
    for (const auto& [topic_id, indexes] : share) {
      for (const int32_t index : indexes) partitions.push_back({topic_id, index});
    }
    targets.emplace_back(std::move(partitions));
  }
  return targets;
}

}  // namespace gyre
