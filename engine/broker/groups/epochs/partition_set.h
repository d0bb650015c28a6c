// A set of partitions, named by topic id.
//
// Threads: value.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_PARTITION_SET_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_PARTITION_SET_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "engine/base/uuid.h"
#include "engine/broker/groups/epochs/sorted_set.h"

namespace gyre {

struct GroupPartition {
  Uuid topic_id;
  int32_t index = 0;
  // The member epoch in which the holder got the partition (KIP-1251). No part of its identity.
  int32_t epoch = 0;

  bool operator==(const GroupPartition& other) const {
    return index == other.index && topic_id == other.topic_id;
  }
  bool operator<(const GroupPartition& other) const {
    return topic_id == other.topic_id ? index < other.index : topic_id < other.topic_id;
  }
  template <typename H>
  friend H AbslHashValue(H state, const GroupPartition& partition) {
    return H::combine(std::move(state), partition.topic_id, partition.index);
  }
};

class PartitionSet : public SortedSet<GroupPartition, PartitionSet> {
 public:
  using SortedSet::SortedSet;

  // A `Topic` of these two has the members `topic_id` and `partitions`, as in Kafka's messages.
  template <typename Topic>
  static PartitionSet FromTopics(const std::vector<Topic>& topics) {
    std::vector<GroupPartition> partitions;
    for (const Topic& topic : topics) {
      for (const int32_t index : topic.partitions) partitions.push_back({topic.topic_id, index});
    }
    return PartitionSet(std::move(partitions));
  }
  template <typename Topic>
  std::vector<Topic> ToTopics() const {
    std::vector<Topic> topics;
    for (const GroupPartition& partition : *this) {
      if (topics.empty() || topics.back().topic_id != partition.topic_id) {
        topics.emplace_back().topic_id = partition.topic_id;
      }
      topics.back().partitions.push_back(partition.index);
    }
    return topics;
  }
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_PARTITION_SET_H_
