// The assignor of share groups, which Kafka calls "simple". With more members than partitions,
// several members share a partition. The assignment only spreads the load: record locks decide who
// gets a record.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_GROUPS_SHARE_SIMPLE_ASSIGNOR_H_
#define GYRE_ENGINE_BROKER_GROUPS_SHARE_SIMPLE_ASSIGNOR_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/groups/epochs/partition_set.h"

namespace gyre {

inline constexpr absl::string_view kSimpleAssignorName = "simple";

// Borrows both fields.
struct ShareSubscriber {
  const std::vector<Uuid>* topics;  // ascending
  const PartitionSet* target;       // of the last assignment
};

// Returns the share of each member. M members with equal topics divide their P partitions so that a
// partition has ceil(M / P) members, and the shares differ by one partition at most. With unequal
// topics, each topic is so divided among its subscribers. A member keeps as much as that allows.
//
// A partition may have one member fewer, if the only member with room has the partition already.
std::vector<PartitionSet> AssignShares(const std::vector<ShareSubscriber>& members,
                                       const PartitionSet& assignable);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_SHARE_SIMPLE_ASSIGNOR_H_
