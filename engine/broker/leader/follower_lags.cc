#include "engine/broker/leader/follower_lags.h"

#include <algorithm>

#include "engine/broker/partitions/replica_state.h"

namespace gyre {

std::vector<FollowerLag> FollowerLagsOf(const Partition& partition, int64_t now_ms) {
  std::vector<FollowerLag> lags;
  partition.Inspect([&](const ReplicaState& state) {
    for (const ReplicaState::Follower& follower : state.followers()) {
      const bool has_all = follower.end_offset == Offset(partition.log().log_end_offset());
      lags.push_back({follower.id, state.IsInIsr(follower.id), follower.end_offset,
                      has_all ? 0 : std::max<int64_t>(now_ms - follower.caught_up_at_ms, 0)});
    }
  });
  return lags;
}

}  // namespace gyre
