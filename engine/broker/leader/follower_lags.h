// Tells operators how far each follower of a partition is behind this broker.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_LEADER_FOLLOWER_LAGS_H_
#define GYRE_ENGINE_BROKER_LEADER_FOLLOWER_LAGS_H_

#include <cstdint>
#include <vector>

#include "engine/broker/partitions/partition.h"
#include "engine/storage/log/offset.h"

namespace gyre {

struct FollowerLag {
  int32_t broker_id = -1;
  bool is_in_sync = false;
  Offset end_offset{-1};  // -1: the follower has not fetched from this leader yet
  // The time since the follower last had every record; 0 while it has them all. The time counts
  // from this broker's election at most.
  int64_t behind_ms = 0;
};

// Empty unless this broker leads. `now_ms` is Clock::NowMs.
std::vector<FollowerLag> FollowerLagsOf(const Partition& partition, int64_t now_ms);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_LEADER_FOLLOWER_LAGS_H_
