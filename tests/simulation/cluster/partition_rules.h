// The rules by which Kafka's controller changes one partition: the end of a reassignment, the
// eligible leader replicas (KIP-966), and the election. Unclean elections are off, so only the last
// known leader returns from outside the ISR and the ELR.
//
// Threads: any.
#ifndef GYRE_TESTS_SIMULATION_CLUSTER_PARTITION_RULES_H_
#define GYRE_TESTS_SIMULATION_CLUSTER_PARTITION_RULES_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "engine/broker/metadata/metadata_image.h"

namespace gyre::sim {

using BrokerIds = std::vector<int32_t>;

inline bool HasBroker(const BrokerIds& ids, int32_t id) {
  return std::ranges::find(ids, id) != ids.end();
}
BrokerIds Without(BrokerIds ids, const BrokerIds& removed);

struct ElectionRules {
  BrokerIds electable;  // the brokers that are neither fenced nor shutting down
  size_t min_isr = 1;
  bool has_elr = false;
  bool prefers_first_replica = false;
  int32_t unclean_broker = -1;  // has restarted after a crash, and may have lost records
};

// The state that follows `before`, when `wanted` has the ISR, the replicas and the recovery state
// that an event asks for. The leader epoch is raised where Kafka raises it; the partition epoch and
// the directories stay.
PartitionImage DecidePartition(const PartitionImage& before, PartitionImage wanted,
                               const ElectionRules& rules);

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_CLUSTER_PARTITION_RULES_H_
