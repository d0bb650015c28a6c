// The numbers behind the metrics of groups, summed over all shards.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_GROUPS_GROUP_COUNTS_H_
#define GYRE_ENGINE_BROKER_GROUPS_GROUP_COUNTS_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "engine/broker/coordinator/coordinator_memory.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/metrics/exposition.h"

namespace gyre {

struct GroupCounts {
  class Count {
   public:
    void Add(int64_t delta) { value_.fetch_add(delta, std::memory_order_relaxed); }
    double value() const { return static_cast<double>(value_.load(std::memory_order_relaxed)); }

   private:
    std::atomic<int64_t> value_{0};  // publishes nothing else
  };

  Count& groups_in(GroupType type, GroupState state) {
    return groups[static_cast<size_t>(type)][static_cast<size_t>(state)];
  }
  // Tells the counts under the names that jmx_exporter gives to Kafka's metrics.
  void Collect(MetricSink& sink) const;

  using ByState = std::array<Count, kGroupStateNames.size()>;

  std::array<ByState, kGroupTypeNames.size()> groups;
  Count offsets;
  Count completed_rebalances;
  Count consumer_rebalances;
  Count share_rebalances;
  Count streams_rebalances;
  Count offset_commits;
  Count offset_expirations;
  Count offset_deletions;
  CoordinatorMemory memory{
      {"gyre_group_memory", "group", "groups and offsets", "delete unused groups"}};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_GROUP_COUNTS_H_
