// The durable part of a share-partition, as the share coordinator keeps it (KIP-932).
//
// Threads: plain values.
#ifndef GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_STATE_H_
#define GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_STATE_H_

#include <compare>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/uuid.h"

namespace gyre {

// One partition as one share group consumes it.
struct SharePartitionKey {
  std::string group_id;
  Uuid topic_id;
  int32_t partition = 0;

  // "group:topic id:partition". Kafka hashes this spelling to find the coordinator.
  std::string ToString() const {
    return group_id + ':' + topic_id.ToString() + ':' + std::to_string(partition);
  }

  auto operator<=>(const SharePartitionKey&) const = default;

  template <typename H>
  friend H AbslHashValue(H state, const SharePartitionKey& key) {
    return H::combine(std::move(state), key.group_id, key.topic_id, key.partition);
  }
};

// The numbers are those of Kafka's records. A value from a log or a peer may be none of these.
enum class DeliveryState : int8_t {
  kAvailable = 0,
  kAcquired = 1,  // A leader never stores this state.
  kAcknowledged = 2,
  kArchiving = 3,  // The record's dead letter is not yet written.
  kArchived = 4,
};

// Consecutive offsets with the same state and count. Kafka calls the range a state batch.
struct StateRange {
  int64_t first_offset = 0;
  int64_t last_offset = 0;  // inclusive
  DeliveryState state = DeliveryState::kAvailable;
  int16_t delivery_count = 0;

  bool operator==(const StateRange&) const = default;
};

// The start offset until a leader has applied the group's share.auto.offset.reset.
inline constexpr int64_t kUndecidedStartOffset = -1;

// All that is stored of a share-partition, or the change that one write makes.
struct ShareState {
  // The group's epoch when the state was initialized. A write repeats the epoch that was read.
  int32_t state_epoch = 0;
  // The epoch of the data partition's leader.
  int32_t leader_epoch = 0;
  // All lower offsets are finished.
  int64_t start_offset = kUndecidedStartOffset;
  // The acknowledged and archived offsets from start_offset on; -1 if unknown.
  int32_t delivery_complete_count = -1;
  // Stored ranges ascend, do not overlap, and begin at start_offset or later. An offset outside
  // them is available and has the count 0. The ranges of a write may come in any order.
  std::vector<StateRange> ranges;

  bool operator==(const ShareState&) const = default;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_STATE_H_
