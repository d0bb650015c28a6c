// One consumer group at one moment, with the partitions that the group reads.
#ifndef GYRE_TOOLS_GYRED_PAGE_GROUP_FACTS_H_
#define GYRE_TOOLS_GYRED_PAGE_GROUP_FACTS_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/broker/groups/group_messages.h"

namespace gyre {

struct MemberFacts {
  std::string client_id;
  std::string host;
  int64_t partition_count = 0;
  bool is_awaited = false;    // by the running rebalance
  bool is_throttled = false;  // A connection with this client id waits for its quota.
};

struct PartitionFacts {
  std::string topic;
  int32_t index = 0;
  int32_t owner = -1;  // an index into the members; -1: none
  bool is_subscribed = false;
  bool is_offline = false;  // The start and the end are 0 then.
  int64_t start_offset = 0;
  int64_t end_offset = 0;
  int64_t committed_offset = -1;
  int64_t commit_age_ms = 0;

  bool has_commit() const { return committed_offset >= 0; }
  // Deleted records do not count. Without a commit the consumer's position is unknown.
  int64_t lag() const {
    return has_commit()
               ? end_offset - std::min(std::max(committed_offset, start_offset), end_offset)
               : 0;
  }
};

struct GroupFacts {
  std::string id;
  GroupState state = GroupState::kDead;  // kDead: no such group
  int64_t state_age_ms = 0;
  int64_t rebalance_time_left_ms = 0;
  // True for a stable group whose subscriptions and assignments have the consumers' format.
  bool knows_owners = false;
  std::vector<MemberFacts> members;
  std::vector<PartitionFacts> partitions;
  std::vector<std::string> missing_topics;  // among the subscribed topics

  int64_t lag() const {
    int64_t sum = 0;
    for (const PartitionFacts& partition : partitions) sum += partition.lag();
    return sum;
  }
};

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_PAGE_GROUP_FACTS_H_
