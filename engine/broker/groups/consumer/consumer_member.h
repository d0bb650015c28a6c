// A member of a consumer group, in the three parts that have records of their own.
//
// Threads: the shard's turn.
#ifndef GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_MEMBER_H_
#define GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_MEMBER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/epochs/partition_set.h"
#include "engine/broker/groups/epochs/subscription_table.h"
#include "engine/broker/groups/group_messages.h"

namespace gyre {

// All that a member says about itself.
struct ConsumerProfile {
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  // Points into the group's SubscriptionTable. Never null in a member.
  const ConsumerSubscription* subscription = nullptr;
  int32_t rebalance_timeout_ms = -1;
  std::optional<std::string> assignor;

  // Only for a member of the classic protocol, which has at least one protocol.
  int32_t session_timeout_ms = 0;
  std::vector<GroupProtocol> protocols;
};

// The place of a member on its way to the target. No other member has any of these partitions.
struct CurrentAssignment {
  MemberProgress progress;
  PartitionSet assigned;
  PartitionSet revoking;  // The member was told to give these up, and has not confirmed it.
};

struct ConsumerMember : EpochMember {
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): the core knows the type.
  bool is_classic() const { return !profile.protocols.empty(); }
  PartitionSet Held() const { return assigned.With(revoking); }

  ConsumerProfile profile;
  // With `progress`, the member's CurrentAssignment.
  PartitionSet assigned;
  PartitionSet revoking;
  PartitionSet target;
  bool has_target = false;  // False until the assignor has seen the member.
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_CONSUMER_CONSUMER_MEMBER_H_
