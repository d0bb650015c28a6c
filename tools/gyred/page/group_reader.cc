#include "tools/gyred/page/group_reader.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "engine/base/clock.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/partitions/replica_manager.h"
#include "tools/gyred/page/topic_facts.h"

namespace gyre {
namespace {

class GroupReader {
 public:
  explicit GroupReader(const BrokerServices& broker)
      : broker_(broker), now_ms_(broker.clock.WallTimeMs()) {}

  GroupFacts Read(const GroupDescription& group, const GroupOffsets& offsets,
                  const ClientIds& throttled) && {
    facts_.id = group.group_id;
    facts_.state = group.state;
    // A group that never had members has been empty for ever.
    facts_.state_age_ms = AgeOf(group.protocol_type.empty() ? 0 : group.state_time_ms);
    facts_.rebalance_time_left_ms = group.rebalance_time_left_ms;
    facts_.knows_owners = group.knows_assigned && group.subscribed_topics.has_value() &&
                          group.state == GroupState::kStable;
    facts_.pending_producer_ids = offsets.PendingProducers();
    facts_.is_share_group = group.type == GroupType::kShare;
    ReadSubscription(group);
    if (facts_.is_share_group) partitions_.clear();
    // Consumers that have left read whole topics, unlike consumers that assign partitions
    // themselves.
    ReadOffsets(offsets, group.members.empty() && group.protocol_type == kConsumerProtocolType);
    for (const MemberDescription& member : group.members) ReadMember(member, throttled);
    for (auto& [key, partition] : partitions_) facts_.partitions.push_back(std::move(partition));
    return std::move(facts_);
  }

 private:
  int64_t AgeOf(int64_t time_ms) const {
    return now_ms_ - std::clamp<int64_t>(time_ms, 0, now_ms_);
  }

  int32_t LeaderInImage(absl::string_view name, int32_t index) const {
    const auto topic = broker_.metadata.Current()->FindTopic(name);
    const bool exists = topic != nullptr && index >= 0 && index < std::ssize(topic->partitions);
    return exists ? topic->partitions[index].leader : kNoLeader;
  }

  PartitionFacts& FindOrAdd(absl::string_view topic, int32_t index) {
    const auto [entry, is_new] = partitions_.try_emplace({topic, index});
    PartitionFacts& facts = entry->second;
    if (!is_new) return facts;
    facts.topic = std::string(topic);
    facts.index = index;
    const PartitionRef partition = broker_.replicas.Find(topic, index);
    const bool is_usable = partition && partition->CheckUsable() == ErrorCode::kNone;
    const int32_t leader = is_usable ? partition->leader().id : LeaderInImage(topic, index);
    facts.is_followed = is_usable && leader != broker_.config.node_id;
    facts.is_offline = IsOffline(leader, broker_.config.node_id, is_usable);
    facts.is_elsewhere = !is_usable && !facts.is_offline;
    if (!facts.knows_end()) return facts;
    facts.start_offset = partition->log().log_start_offset();
    facts.end_offset = partition->high_watermark().value();
    if (const auto open = partition->oldest_open_transaction()) {
      facts.open_producer_id = open->producer_id;
      facts.open_offset = open->first_offset;
    }
    return facts;
  }

  // False: there is no such topic.
  bool TryAddTopic(absl::string_view name, bool is_subscribed) {
    const auto topic = broker_.metadata.Current()->FindTopic(name);
    if (topic == nullptr) return false;
    for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
      FindOrAdd(name, index).is_subscribed = is_subscribed;
    }
    return true;
  }

  void ReadSubscription(const GroupDescription& group) {
    if (!group.subscribed_topics.has_value()) return;
    for (const std::string& name : *group.subscribed_topics) {
      if (!TryAddTopic(name, /*is_subscribed=*/true)) facts_.missing_topics.push_back(name);
    }
  }

  void ReadOffsets(const GroupOffsets& offsets, bool adds_whole_topics) {
    for (const auto& [topic, by_index] : offsets.by_topic()) {
      if (adds_whole_topics) TryAddTopic(topic, /*is_subscribed=*/false);
      for (const auto& [index, committed] : by_index) {
        PartitionFacts& partition = FindOrAdd(topic, index);
        partition.committed_offset = committed.offset;
        partition.commit_age_ms = AgeOf(committed.commit_time_ms);
      }
    }
  }

  void ReadMember(const MemberDescription& member, const ClientIds& throttled) {
    facts_.members.push_back({.client_id = member.client_id,
                              .host = std::string(absl::StripPrefix(member.client_host, "/")),
                              .is_awaited = member.is_awaited,
                              .is_throttled = throttled.contains(member.client_id)});
    if (!facts_.knows_owners) return;
    for (const DescribedPartitions& assigned : member.assigned) {
      for (const int32_t index : assigned.partitions) {
        const auto found = partitions_.find({assigned.topic, index});
        if (found == partitions_.end()) continue;
        found->second.owner = static_cast<int32_t>(facts_.members.size()) - 1;
        ++facts_.members.back().partition_count;
      }
    }
  }

  const BrokerServices& broker_;
  const int64_t now_ms_;
  GroupFacts facts_;
  // The keys point into the arguments of Read.
  std::map<std::pair<absl::string_view, int32_t>, PartitionFacts> partitions_;
};

}  // namespace

GroupFacts ReadGroup(const BrokerServices& broker, const GroupTable& table, const std::string& id,
                     const ClientIds& throttled) {
  const GroupOffsets* const offsets = table.FindOffsets(id);
  if (offsets == nullptr) return {.id = id};
  return GroupReader(broker).Read(table.Describe(id), *offsets, throttled);
}

void ForgetEndedTransactions(const BrokerServices& broker, GroupFacts& group) {
  for (PartitionFacts& facts : group.partitions) {
    if (facts.open_producer_id < 0) continue;
    const PartitionRef partition = broker.replicas.Find(facts.topic, facts.index);
    const auto open = partition ? partition->oldest_open_transaction() : std::nullopt;
    if (!open.has_value() || open->first_offset != facts.open_offset) facts.open_producer_id = -1;
  }
}

}  // namespace gyre
