// Divides the broker's own part of the memory limit (decision 0041).
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_BROKER_BROKER_MEMORY_H_
#define GYRE_ENGINE_BROKER_BROKER_MEMORY_H_

#include <cstdint>

#include "engine/broker/api/item_memory.h"
#include "engine/broker/coordinator/coordinator_memory.h"

namespace gyre {

// The initial values mean no limit.
struct BrokerMemory {
  ItemLimits items;
  int64_t codec_bytes = INT64_MAX;
  CoordinatorMemoryLimits groups;
  CoordinatorMemoryLimits transactions;
  // The answers of all leaders to this broker's fetchers. Only a member of a cluster has any.
  int64_t replica_fetch_bytes = INT64_MAX;
  // These two lower the settings of the same names.
  int64_t max_producer_states = INT64_MAX;
  int32_t fetch_session_cache_bytes = INT32_MAX;
};

// `spare_bytes` is the memory that the machine or the cgroup has beyond the whole limit. Only
// groups and transactional ids that were stored earlier use that memory.
BrokerMemory PlanBrokerMemory(int64_t part_bytes, int64_t spare_bytes);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_BROKER_MEMORY_H_
