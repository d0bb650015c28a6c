// The unit of work of a streams group: one partition of all inputs of a subtopology.
//
// Threads: value.
// Borrows: the id of the subtopology.
#ifndef GYRE_ENGINE_BROKER_GROUPS_STREAMS_TOPOLOGY_TASK_H_
#define GYRE_ENGINE_BROKER_GROUPS_STREAMS_TOPOLOGY_TASK_H_

#include <cstddef>
#include <cstdint>
#include <tuple>
#include <utility>

#include "absl/strings/string_view.h"

namespace gyre {

// Every comparison of two tasks reads the id. Kafka Streams numbers its subtopologies.
inline constexpr size_t kMaxSubtopologyIdBytes = 255;

struct StreamsTask {
  absl::string_view subtopology_id;
  int32_t partition = 0;
  // The member epoch in which the holder got the active task. No part of the task's identity.
  int32_t epoch = 0;

  bool operator==(const StreamsTask& other) const {
    return partition == other.partition && subtopology_id == other.subtopology_id;
  }
  bool operator<(const StreamsTask& other) const {
    return std::tie(subtopology_id, partition) < std::tie(other.subtopology_id, other.partition);
  }
  template <typename H>
  friend H AbslHashValue(H state, const StreamsTask& task) {
    return H::combine(std::move(state), task.subtopology_id, task.partition);
  }
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_STREAMS_TOPOLOGY_TASK_H_
