// Leads one member of a streams group a step towards its target. The member first gives up what it
// loses, and then gets the next epoch with those of its new tasks that are free. A member whose
// task only changes its role keeps a copy of the task's state all the time.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_GROUPS_STREAMS_TASK_RECONCILIATION_H_
#define GYRE_ENGINE_BROKER_GROUPS_STREAMS_TASK_RECONCILIATION_H_

#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"
#include "engine/broker/groups/streams/streams_member.h"
#include "engine/broker/groups/streams/task_set.h"

namespace gyre {

// Says whether no other member keeps this one from having the task in the role.
using IsTaskFree = absl::FunctionRef<bool(const StreamsTask& task, TaskRole role)>;

// `owned` is null when the heartbeat lists no tasks. A null result means no change.
std::optional<CurrentTasks> NextTasks(const StreamsMember& member,
                                      const std::optional<TasksByRole>& owned,
                                      int32_t assignment_epoch, IsTaskFree is_free);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_STREAMS_TASK_RECONCILIATION_H_
