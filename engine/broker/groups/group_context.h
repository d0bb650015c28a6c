// The surroundings that all groups of one shard share.
//
// Threads: the shard's turn.
// Borrows: config, host, counts, metadata and the channel.
#ifndef GYRE_ENGINE_BROKER_GROUPS_GROUP_CONTEXT_H_
#define GYRE_ENGINE_BROKER_GROUPS_GROUP_CONTEXT_H_

#include <cstdint>

#include "engine/base/random.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/coordinator/state_machine.h"
#include "engine/broker/groups/epochs/metadata_hash.h"
#include "engine/broker/groups/group_counts.h"
#include "engine/broker/metadata/metadata_cache.h"

namespace gyre {

class ShareStateChannel;

struct GroupContext {
  const GroupConfig& config;
  StateMachineHost& host;
  GroupCounts& counts;
  // The image may change during an operation. Its offset() tells whether anything has changed.
  const MetadataCache& metadata;
  Random random;  // for member ids
  // The shard's place in the offsets topic.
  int32_t partition = 0;
  int32_t partition_count = 1;
  int32_t node_id = 0;                       // for the configs that are set on this broker
  ShareStateChannel* share_state = nullptr;  // Only share groups need the channel.
  // Paces the matching of regular expressions in all groups of the shard.
  int64_t next_regex_slice_ms = 0;
  MetadataHasher hasher;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_GROUP_CONTEXT_H_
