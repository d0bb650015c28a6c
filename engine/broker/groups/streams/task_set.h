// Sets of tasks, and the tasks of a member in each role.
//
// Threads: values.
// Borrows: the ids of the subtopologies.
#ifndef GYRE_ENGINE_BROKER_GROUPS_STREAMS_TASK_SET_H_
#define GYRE_ENGINE_BROKER_GROUPS_STREAMS_TASK_SET_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "engine/broker/groups/epochs/sorted_set.h"
#include "engine/broker/groups/streams/topology/task.h"

namespace gyre {

class TaskSet : public SortedSet<StreamsTask, TaskSet> {
 public:
  using SortedSet::SortedSet;

  // A `TaskIds` of these two has the members `subtopology_id` and `partitions`, as in Kafka's
  // messages.
  template <typename TaskIds>
  static TaskSet FromLists(const std::vector<TaskIds>& lists) {
    std::vector<StreamsTask> tasks;
    for (const TaskIds& list : lists) {
      for (const int32_t index : list.partitions) tasks.push_back({list.subtopology_id, index});
    }
    return TaskSet(std::move(tasks));
  }
  template <typename TaskIds>
  std::vector<TaskIds> ToLists() const {
    std::vector<TaskIds> lists;
    for (const StreamsTask& task : *this) {
      if (lists.empty() || lists.back().subtopology_id != task.subtopology_id) {
        lists.emplace_back().subtopology_id = task.subtopology_id;
      }
      lists.back().partitions.push_back(task.partition);
    }
    return lists;
  }
};

// The active member processes a task's records. The other two only keep a copy of its state. No
// assignor of Kafka 4.4 or of Gyre hands out warm-up tasks, but a stored group may have some.
enum class TaskRole : uint8_t { kActive, kStandby, kWarmup };

inline constexpr std::array<TaskRole, 3> kTaskRoles = {TaskRole::kActive, TaskRole::kStandby,
                                                       TaskRole::kWarmup};

struct TasksByRole {
  TaskSet& operator[](TaskRole role) {
    return role == TaskRole::kActive ? active : role == TaskRole::kStandby ? standby : warmup;
  }
  const TaskSet& operator[](TaskRole role) const {
    return role == TaskRole::kActive ? active : role == TaskRole::kStandby ? standby : warmup;
  }

  size_t size() const { return active.size() + standby.size() + warmup.size(); }
  bool empty() const { return size() == 0; }
  TaskSet InAnyRole() const { return active.With(standby).With(warmup); }

  // These two compare role by role.
  bool ContainsAll(const TasksByRole& other) const {
    return std::ranges::all_of(
        kTaskRoles, [&](TaskRole role) { return (*this)[role].ContainsAll(other[role]); });
  }
  bool ContainsAny(const TasksByRole& other) const {
    return std::ranges::any_of(
        kTaskRoles, [&](TaskRole role) { return !other[role].Within((*this)[role]).empty(); });
  }

  bool operator==(const TasksByRole&) const = default;

  TaskSet active;
  TaskSet standby;
  TaskSet warmup;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_STREAMS_TASK_SET_H_
