// One consumer group at one moment, with the partitions that the group reads.
#ifndef GYRE_TOOLS_GYRED_PAGE_GROUP_FACTS_H_
#define GYRE_TOOLS_GYRED_PAGE_GROUP_FACTS_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/broker/groups/group_messages.h"

namespace gyre {

using ClientIds = std::set<std::string>;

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
  // The start and the end are 0 for these two.
  bool is_offline = false;
  bool is_elsewhere = false;  // Only other brokers have a replica that works.
  bool is_followed = false;   // The end is that of a follower, and may be one fetch behind.
  int64_t start_offset = 0;
  int64_t end_offset = 0;
  int64_t committed_offset = -1;
  int64_t commit_age_ms = 0;
  // The oldest open transaction, at whose first record a reader of committed records stops.
  int64_t open_producer_id = -1;  // -1: none
  int64_t open_offset = 0;
  bool is_hanging = false;  // The coordinators were asked, and none will end that transaction.

  bool knows_end() const { return !is_offline && !is_elsewhere; }
  bool has_commit() const { return committed_offset >= 0; }
  // Deleted records do not count. Without a commit, all other records do.
  int64_t position() const {
    return std::min(std::max(committed_offset, start_offset), end_offset);
  }
  int64_t lag() const { return end_offset - position(); }
  // A group that has committed beyond the transaction's start reads uncommitted records.
  bool is_before_open_transaction() const {
    return open_producer_id >= 0 && position() <= open_offset && open_offset < end_offset;
  }
  bool is_at_open_transaction() const {
    return is_before_open_transaction() && position() == open_offset;
  }
};

// A transaction as its coordinator knows it.
struct TransactionFacts {
  std::string transactional_id;
  bool is_open = false;
  bool is_ending = false;  // The outcome is decided, and markers are missing.
  int64_t age_ms = 0;
  int64_t timeout_ms = 0;
};

struct TopicLag {
  std::string group;
  std::string topic;
  int64_t lag = 0;
  int64_t lag_without_commit = 0;
  bool lacks_partition = false;  // The end of a partition is unknown.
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
  std::vector<std::string> missing_topics;    // among the subscribed topics
  std::vector<int64_t> pending_producer_ids;  // whose open transactions hold offsets of the group
  // By producer id, without the ids that no coordinator knows. None: the coordinators were not
  // asked.
  std::optional<std::map<int64_t, TransactionFacts>> transactions;
  // A share group commits no offsets, so its facts have no partitions.
  bool is_share_group = false;

  int64_t lag() const {
    int64_t sum = 0;
    for (const PartitionFacts& partition : partitions) sum += partition.lag();
    return sum;
  }
};

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_PAGE_GROUP_FACTS_H_
