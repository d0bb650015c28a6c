#include "tests/simulation/cluster/partition_rules.h"

#include <utility>

namespace gyre::sim {
namespace {

void MaybeCompleteReassignment(PartitionImage& partition) {
  BrokerIds isr = Without(partition.isr, partition.removing_replicas);
  if (isr.empty() || !Without(partition.adding_replicas, isr).empty()) return;
  BrokerIds replicas = Without(partition.replicas, partition.removing_replicas);
  const bool shrinks = partition.removing_replicas.size() > partition.adding_replicas.size();
  if (shrinks && isr.size() < replicas.size()) return;
  partition.isr = std::move(isr);
  partition.replicas = std::move(replicas);
  partition.adding_replicas.clear();
  partition.removing_replicas.clear();
}

// The high watermark stands while the ISR is below its minimum, so a replica that leaves such an
// ISR keeps every committed record.
BrokerIds EligibleReplicas(const PartitionImage& before, const PartitionImage& after,
                           const ElectionRules& rules) {
  BrokerIds eligible;
  if (!rules.has_elr || after.isr.size() >= std::min(rules.min_isr, before.replicas.size())) {
    return eligible;
  }
  for (const int32_t id : after.replicas) {
    const bool was_safe =
        HasBroker(before.isr, id) || HasBroker(before.eligible_leader_replicas, id);
    if (was_safe && !HasBroker(after.isr, id) && id != rules.unclean_broker) eligible.push_back(id);
  }
  return eligible;
}

void ElectLeader(PartitionImage& partition, const ElectionRules& rules) {
  BrokerIds& eligible = partition.eligible_leader_replicas;
  const auto may_lead = [&](int32_t id) {
    return HasBroker(partition.isr.empty() ? eligible : partition.isr, id) &&
           HasBroker(rules.electable, id);
  };
  const bool moves_to_first = rules.prefers_first_replica && may_lead(partition.replicas.front());
  if (may_lead(partition.leader) && !moves_to_first) return;

  const auto found = std::ranges::find_if(partition.replicas, may_lead);
  partition.leader = found == partition.replicas.end() ? kNoLeader : *found;
  if (HasBroker(eligible, partition.leader)) {
    partition.isr = {partition.leader};
    std::erase(eligible, partition.leader);
  } else if (partition.isr.empty() && eligible.empty() && partition.last_known_elr.size() == 1 &&
             HasBroker(rules.electable, partition.last_known_elr.front())) {
    partition.leader = partition.last_known_elr.front();
    partition.isr = {partition.leader};
    partition.leader_recovery_state = 1;
  }
}

}  // namespace

BrokerIds Without(BrokerIds ids, const BrokerIds& removed) {
  std::erase_if(ids, [&removed](int32_t id) { return HasBroker(removed, id); });
  return ids;
}

PartitionImage DecidePartition(const PartitionImage& before, PartitionImage wanted,
                               const ElectionRules& rules) {
  PartitionImage after = std::move(wanted);
  MaybeCompleteReassignment(after);
  after.eligible_leader_replicas = EligibleReplicas(before, after, rules);
  ElectLeader(after, rules);
  if (after.leader != kNoLeader) {
    after.last_known_elr.clear();
  } else if (after.isr.empty() && !rules.has_elr) {
    after.isr = before.isr;
  } else if (after.isr.empty() && !before.isr.empty()) {
    after.last_known_elr = {before.leader};
  }
  const bool drops_replica = !Without(before.replicas, after.replicas).empty();
  if (after.leader != before.leader || drops_replica) ++after.leader_epoch;
  return after;
}

}  // namespace gyre::sim
