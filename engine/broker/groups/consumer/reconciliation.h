// The rules that lead one member to its target assignment (KIP-848). The member first gives up the
// partitions that it loses, and keeps its epoch until then. The member then gets the assignment
// epoch, and each new partition as soon as no other member has it.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_GROUPS_CONSUMER_RECONCILIATION_H_
#define GYRE_ENGINE_BROKER_GROUPS_CONSUMER_RECONCILIATION_H_

#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"
#include "engine/base/uuid.h"
#include "engine/broker/groups/consumer/consumer_member.h"
#include "engine/broker/groups/epochs/partition_set.h"

namespace gyre {

// The news in one heartbeat.
struct MemberReport {
  std::optional<PartitionSet> owned;  // null: the member does not say
  bool has_new_subscription = false;
};

struct ReconciliationFacts {
  int32_t assignment_epoch;
  // True when the topic exists and the member subscribes to it.
  absl::FunctionRef<bool(const Uuid& topic_id)> is_subscribed;
  // True when any member has the partition, assigned or revoking.
  absl::FunctionRef<bool(const GroupPartition&)> is_held;
};

// Null when the member stays as it is. Takes constant time for a stable member without news.
std::optional<CurrentAssignment> NextAssignment(const ConsumerMember& member,
                                                const MemberReport& report,
                                                const ReconciliationFacts& facts);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_CONSUMER_RECONCILIATION_H_
