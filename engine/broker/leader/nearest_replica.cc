#include "engine/broker/leader/nearest_replica.h"

#include "absl/algorithm/container.h"

namespace gyre {

NearestReplica::NearestReplica(const MetadataImage& image, int32_t node_id,
                               absl::string_view rack) {
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.has_rack || broker.rack != rack) continue;
    if (id == node_id) {
      broker_ids_.clear();
      return;
    }
    if (!broker.fenced && !broker.in_controlled_shutdown) broker_ids_.push_back(id);
  }
}

int32_t NearestReplica::Choose(const ReplicaState& state, Offset fetch_offset) const {
  const ReplicaState::Follower* best = nullptr;
  for (const ReplicaState::Follower& follower : state.followers()) {
    const bool is_fit = absl::c_linear_search(broker_ids_, follower.id) &&
                        state.IsInIsr(follower.id) && follower.facts.log_start <= fetch_offset &&
                        fetch_offset <= follower.end_offset;
    if (is_fit && (best == nullptr || follower.end_offset > best->end_offset)) best = &follower;
  }
  return best == nullptr ? kNone : best->id;
}

}  // namespace gyre
