// Kafka's assignor `sticky`: spreads the tasks evenly, and leaves a task where its state is.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_GROUPS_STREAMS_TOPOLOGY_STICKY_ASSIGNOR_H_
#define GYRE_ENGINE_BROKER_GROUPS_STREAMS_TOPOLOGY_STICKY_ASSIGNOR_H_

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/broker/groups/streams/topology/resolved_topology.h"
#include "engine/broker/groups/streams/topology/task.h"

namespace gyre {

inline constexpr absl::string_view kStickyAssignorName = "sticky";

struct TaskShare {
  std::vector<StreamsTask> active;
  std::vector<StreamsTask> standby;
};

struct TaskApplicant {
  absl::string_view process_id;
  // These two may name tasks that no longer exist.
  TaskShare previous;
  // The tasks whose state the member reports on its disk, as after a restart.
  std::vector<StreamsTask> on_disk;
};

// Returns a share for each member, in the order of `members`; the ids point where those of
// `subtopologies` do. Each task is active once, and no process has two copies of a task.
std::vector<TaskShare> AssignTasksStickily(const TasksBySubtopology& subtopologies,
                                           absl::Span<const TaskApplicant> members,
                                           int32_t standby_count);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_STREAMS_TOPOLOGY_STICKY_ASSIGNOR_H_
