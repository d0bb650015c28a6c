// Sends a consumer to a replica in the consumer's rack (KIP-392), as Kafka's
// RackAwareReplicaSelector does.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_BROKER_LEADER_NEAREST_REPLICA_H_
#define GYRE_ENGINE_BROKER_LEADER_NEAREST_REPLICA_H_

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/replica_state.h"
#include "engine/storage/log/offset.h"

namespace gyre {

class NearestReplica {
 public:
  static constexpr int32_t kNone = -1;

  // Chooses no replica.
  NearestReplica() = default;
  // `node_id` is the leader's, and `rack` is the consumer's.
  NearestReplica(const MetadataImage& image, int32_t node_id, absl::string_view rack);

  // False when the leader serves every partition itself.
  bool has_candidates() const { return !broker_ids_.empty(); }
  // Of the rack's followers that are in sync and hold `fetch_offset`, the one with most records.
  int32_t Choose(const ReplicaState& state, Offset fetch_offset) const;

 private:
  std::vector<int32_t> broker_ids_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_LEADER_NEAREST_REPLICA_H_
