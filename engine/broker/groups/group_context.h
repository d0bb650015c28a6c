// The surroundings that all groups of one shard share.
//
// Threads: the shard's turn.
// Borrows: config, host and counts.
#ifndef GYRE_ENGINE_BROKER_GROUPS_GROUP_CONTEXT_H_
#define GYRE_ENGINE_BROKER_GROUPS_GROUP_CONTEXT_H_

#include <cstdint>
#include <functional>

#include "absl/strings/string_view.h"
#include "engine/base/random.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/groups/group_counts.h"

namespace gyre {

struct GroupContext {
  struct Topic {
    Uuid id;  // zero: the topic does not exist
    int32_t partition_count = 0;

    bool Has(int32_t partition) const { return partition >= 0 && partition < partition_count; }
  };

  const GroupConfig& config;
  StateMachineHost& host;
  GroupCounts& counts;
  std::function<Topic(absl::string_view name)> find_topic;
  Random random;  // for member ids
  // The shard's place in the offsets topic.
  int32_t partition = 0;
  int32_t partition_count = 1;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_GROUP_CONTEXT_H_
