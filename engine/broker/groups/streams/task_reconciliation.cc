#include "engine/broker/groups/streams/task_reconciliation.h"

#include <utility>

namespace gyre {

namespace {

struct TaskChanges {
  TasksByRole kept;    // also while the member gives others up
  TasksByRole lost;    // to be given up
  TasksByRole gained;  // once the member has given the others up
  bool waits = false;  // for a task that is not free
};

bool MayStillOwnTasks(const std::optional<TasksByRole>& owned, const TasksByRole& tasks) {
  return !tasks.empty() && (!owned.has_value() || owned->ContainsAny(tasks));
}

TaskChanges CompareWithTarget(const StreamsMember& member, IsTaskFree is_free) {
  const TasksByRole& target = member.target;
  TaskChanges changes;
  for (const TaskRole role : kTaskRoles) {
    changes.kept[role] = member.assigned[role].Within(target[role]);
    changes.lost[role] = member.assigned[role].Without(target[role]);
    const TaskSet wanted = target[role].Without(member.assigned[role]);
    changes.gained[role] = wanted.Where([&](const auto& task) { return is_free(task, role); });
    changes.waits |= changes.gained[role] != wanted;
  }
  // The client would close the stores of a task that is missing from one answer.
  const TaskSet held = member.assigned.InAnyRole();
  const TaskSet becomes_copy = changes.gained.standby.With(changes.gained.warmup).Within(held);
  for (const TaskRole role : {TaskRole::kStandby, TaskRole::kWarmup}) {
    const TaskSet becomes_active = changes.lost[role].Within(target.active);
    changes.kept[role] =
        changes.kept[role].With(becomes_active).With(changes.gained[role].Within(becomes_copy));
    changes.lost[role] = changes.lost[role].Without(becomes_active).Without(becomes_copy);
  }
  return changes;
}

// Precondition: the member has given up member.revoking.
CurrentTasks AdvanceTasks(const StreamsMember& member, const std::optional<TasksByRole>& owned,
                          int32_t assignment_epoch, IsTaskFree is_free) {
  const MemberProgress& now = member.progress;
  TaskChanges changes = CompareWithTarget(member, is_free);
  if (MayStillOwnTasks(owned, changes.lost)) {
    // As in Kafka, a member that must give tasks up twice in a row gets an epoch in between.
    const bool is_again = now.state == MemberState::kUnrevoked && now.epoch < assignment_epoch;
    return {{is_again ? now.epoch + 1 : now.epoch, now.epoch, MemberState::kUnrevoked},
            std::move(changes.kept),
            std::move(changes.lost)};
  }
  const TaskSet activated = changes.gained.active.AtEpoch(assignment_epoch);
  return {{assignment_epoch, now.epoch,
           changes.waits ? MemberState::kUnreleased : MemberState::kStable},
          {changes.kept.active.With(activated),
           changes.kept.standby.With(changes.gained.standby).Without(activated),
           changes.kept.warmup.With(changes.gained.warmup).Without(activated)}};
}

}  // namespace

std::optional<CurrentTasks> NextTasks(const StreamsMember& member,
                                      const std::optional<TasksByRole>& owned,
                                      int32_t assignment_epoch, IsTaskFree is_free) {
  const MemberProgress& now = member.progress;
  const bool has_arrived = now.state == MemberState::kStable && now.epoch == assignment_epoch;
  if (has_arrived || MayStillOwnTasks(owned, member.revoking)) return std::nullopt;
  CurrentTasks next = AdvanceTasks(member, owned, assignment_epoch, is_free);
  if (next.progress.epoch == now.epoch && next.progress.state == now.state &&
      next.assigned == member.assigned && next.revoking == member.revoking) {
    return std::nullopt;
  }
  return next;
}

}  // namespace gyre
