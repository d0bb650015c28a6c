// The group as others see it: its description and its subscription.
#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/groups/consumer/consumer_group.h"
#include "engine/broker/groups/consumer/target_assignment.h"
#include "engine/broker/groups/epochs/described_partitions.h"

namespace gyre {

namespace {

MemberDescription DescribeConsumer(const ConsumerMember& member, const MetadataImage& image) {
  const ConsumerProfile& profile = member.profile;
  return {.member_id = std::string(member.id),
          .instance_id = profile.instance_id,
          .client_id = profile.client_id,
          .client_host = profile.client_host,
          .assigned = DescribePartitionSet(member.Held(), image),
          .is_awaited = !member.revoking.empty() || !member.target.ContainsAll(member.assigned),
          .type = member.is_classic() ? GroupType::kClassic : GroupType::kConsumer,
          .epoch = member.progress.epoch,
          .rack_id = profile.rack_id,
          .topic_names = profile.subscription->topic_names,
          .topic_regex = profile.subscription->regex,
          .target = DescribePartitionSet(member.target, image)};
}

}  // namespace

GroupSubscription ConsumerGroup::ReadSubscription() const {
  GroupSubscription subscription;
  for (const auto& [name, count] : stored_.subscriptions().topics()) {
    subscription.topics.insert(name);
  }
  return subscription;
}

GroupDescription ConsumerGroup::Describe() const {
  GroupDescription group{
      .group_id = std::string(id_),
      .state = state(),
      .protocol_type = std::string(kConsumerProtocolType),
      .type = GroupType::kConsumer,
      .protocol_name = std::string(ElectAssignor(context_.config.consumer, stored_).name),
      .knows_assigned = true,
      .state_time_ms = noted_.time_ms(),
      .group_epoch = stored_.epochs().group,
      .assignment_epoch = stored_.epochs().assignment};
  std::vector<std::string>& topics = group.subscribed_topics.emplace();
  for (const auto& [name, count] : stored_.subscriptions().topics()) topics.push_back(name);
  const Image image = context_.metadata.Current();
  for (const auto& [id, member] : members()) {
    if (!group.members.emplace_back(DescribeConsumer(member, *image)).is_awaited) continue;
    // A member that has been told to revoke goes on with its heartbeats.
    const bool is_told = member.rebalance_deadline_ms != kNoDeadline;
    const int64_t deadline_ms = is_told ? member.rebalance_deadline_ms : member.session_deadline_ms;
    group.rebalance_time_left_ms =
        std::max(group.rebalance_time_left_ms, deadline_ms - context_.host.now_ms());
  }
  return group;
}

}  // namespace gyre
