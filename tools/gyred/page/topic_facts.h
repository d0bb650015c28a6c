// The replicas of one topic at one moment, as this broker sees them.
//
// Threads: ReadTopicFacts any.
#ifndef GYRE_TOOLS_GYRED_PAGE_TOPIC_FACTS_H_
#define GYRE_TOOLS_GYRED_PAGE_TOPIC_FACTS_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "engine/base/uuid.h"
#include "engine/broker/api/broker_services.h"

namespace gyre {

struct ReplicaFacts {
  int32_t broker_id = -1;
  bool is_in_sync = false;
  bool is_broker_fenced = false;  // also when the broker is not registered
  bool is_being_added = false;    // by a reassignment
  // Only the leader knows these two, and only after the follower's first fetch. -1: unknown.
  int64_t lag = -1;
  int64_t behind_ms = -1;
};

struct ReplicationFacts {
  int32_t index = 0;
  int32_t leader = -1;  // -1: none
  std::vector<ReplicaFacts> replicas;
  int64_t min_in_sync_count = 1;
  bool is_reassigned = false;
  bool is_broken_here = false;
  std::string fetch_error;  // of this broker's replica, if that follows

  int64_t in_sync_count() const {
    return std::ranges::count(replicas, true, &ReplicaFacts::is_in_sync);
  }
};

struct TopicFacts {
  std::string name;
  std::vector<ReplicationFacts> partitions;  // empty: no such topic
};

// Whether no broker serves a partition. `is_usable_here`: this broker has a replica that works.
inline bool IsOffline(int32_t leader, int32_t own_id, bool is_usable_here) {
  return leader < 0 || (leader == own_id && !is_usable_here);
}

// Gives the reason for which this broker cannot fetch a partition; empty if it can.
using FetchErrorOf = std::function<std::string(const Uuid& topic_id, int32_t partition)>;

// `fetch_error_of` is empty on a single node.
TopicFacts ReadTopicFacts(const BrokerServices& broker, const std::string& name,
                          const FetchErrorOf& fetch_error_of);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_PAGE_TOPIC_FACTS_H_
