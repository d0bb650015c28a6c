#include "engine/broker/groups/streams/topology/sticky_assignor.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"

namespace gyre {

namespace {

// The number of tasks up to which a member keeps its former tasks. It falls as members reach it, so
// that the remaining members get their part too.
class TaskQuota {
 public:
  TaskQuota(size_t task_count, size_t member_count)
      : low_(task_count / member_count), spare_count_(task_count % member_count) {}

  bool Allows(size_t held_count) const {
    return held_count < low_ || (held_count == low_ && spare_count_ > 0);
  }
  void OnGiven(size_t former_count) {
    if (former_count == low_ && spare_count_ > 0) --spare_count_;
  }

 private:
  size_t low_;
  size_t spare_count_;  // the members that may still get low_ + 1 tasks
};

// The state of one assignment. Members, processes and tasks are indexes.
class StickyTaskAssignment {
 public:
  StickyTaskAssignment(const TasksBySubtopology& subtopologies,
                       absl::Span<const TaskApplicant> members)
      : shares_(members.size()) {
    ListTasks(subtopologies, members);
    absl::flat_hash_map<absl::string_view, size_t> process_by_id;
    for (size_t member = 0; member < members.size(); ++member) {
      const auto [found, is_new] =
          process_by_id.try_emplace(members[member].process_id, processes_.size());
      if (is_new) processes_.emplace_back();
      process_of_.push_back(found->second);
      processes_[found->second].members.emplace(0, member);
    }
    for (size_t process = 0; process < processes_.size(); ++process) by_load_.emplace(0, process);
  }

  void AssignActives() {
    TaskQuota quota(tasks_.size(), shares_.size());
    for (const auto formers : {&Task::former_owners, &Task::former_standbys}) {
      for (Task& task : tasks_) {
        if (task.processes.empty()) TryKeep(task, task.*formers, quota);
      }
    }
    // Only members below the quota take part, since a process's load says nothing about one member.
    std::set<std::pair<size_t, size_t>> members;  // of a count of tasks and a member
    for (size_t member = 0; member < shares_.size(); ++member) {
      members.emplace(HeldCount(member), member);
    }
    for (Task& task : tasks_) {
      if (!task.processes.empty()) continue;
      size_t member = LeastLoadedMember(by_load_.begin()->second);
      if (!quota.Allows(HeldCount(member))) member = members.begin()->second;
      members.erase({HeldCount(member), member});
      Give(task, member, quota);
      members.emplace(HeldCount(member), member);
    }
  }

  void AssignStandbys(size_t standby_count) {
    const size_t copy_count = std::min(standby_count + 1, processes_.size());
    const auto stateful_count =
        static_cast<size_t>(std::ranges::count(tasks_, true, &Task::has_changelog));
    TaskQuota quota(tasks_.size() + stateful_count * (copy_count - 1), shares_.size());
    for (size_t member = 0; member < shares_.size(); ++member) {
      if (HeldCount(member) > 0) quota.OnGiven(HeldCount(member) - 1);
    }
    const auto lacks_copy = [copy_count](const Task& task) {
      return task.has_changelog && task.processes.size() < copy_count;
    };
    for (const auto formers : {&Task::former_owners, &Task::former_standbys}) {
      for (Task& task : tasks_) {
        while (lacks_copy(task) && TryKeep(task, task.*formers, quota)) {
        }
      }
    }
    for (Task& task : tasks_) {
      while (lacks_copy(task)) {
        const auto least = std::ranges::find_if(
            by_load_, [&task](const auto& entry) { return !task.IsIn(entry.second); });
        Give(task, LeastLoadedMember(least->second), quota);
      }
    }
  }

  std::vector<TaskShare> Finish() && {
    for (TaskShare& share : shares_) {
      std::sort(share.active.begin(), share.active.end());
      std::sort(share.standby.begin(), share.standby.end());
    }
    return std::move(shares_);
  }

 private:
  using Indexes = absl::InlinedVector<uint32_t, 4>;

  struct Task {
    bool IsIn(size_t process) const { return std::ranges::count(processes, process) > 0; }

    StreamsTask id;
    bool has_changelog = false;
    Indexes former_owners = {};
    Indexes former_standbys = {};
    Indexes processes = {};  // with a copy; the first has the active task
  };

  struct Process {
    double load() const {
      return static_cast<double>(task_count) / static_cast<double>(members.size());
    }

    size_t task_count = 0;
    std::set<std::pair<size_t, size_t>> members;  // of a count of tasks and a member
  };

  // The tasks of a subtopology are neighbours, so that new tasks go round the members subtopology
  // by subtopology, and no member gets only the heavy ones.
  void ListTasks(const TasksBySubtopology& subtopologies, absl::Span<const TaskApplicant> members) {
    absl::flat_hash_map<absl::string_view, absl::Span<Task>> by_id;
    size_t total_count = 0;
    for (const auto& [id, each] : subtopologies)
      total_count += static_cast<size_t>(each.task_count);
    tasks_.reserve(total_count);  // The spans must stay valid.
    for (const auto& [id, each] : subtopologies) {
      for (int32_t partition = 0; partition < each.task_count; ++partition) {
        tasks_.push_back({{id, partition}, each.has_changelog});
      }
      by_id[id] = absl::MakeSpan(tasks_).last(static_cast<size_t>(each.task_count));
    }
    const auto note = [&by_id](const StreamsTask& task, Indexes Task::* formers, size_t member) {
      const auto found = by_id.find(task.subtopology_id);
      const auto partition = static_cast<size_t>(task.partition);
      if (found == by_id.end() || partition >= found->second.size()) return;
      (found->second[partition].*formers).push_back(static_cast<uint32_t>(member));
    };
    for (size_t member = 0; member < members.size(); ++member) {
      const TaskShare& previous = members[member].previous;
      for (const StreamsTask& task : previous.active) note(task, &Task::former_owners, member);
      for (const StreamsTask& task : previous.standby) note(task, &Task::former_standbys, member);
    }
  }

  size_t HeldCount(size_t member) const {
    return shares_[member].active.size() + shares_[member].standby.size();
  }
  size_t LeastLoadedMember(size_t process) const {
    return processes_[process].members.begin()->second;
  }

  // Gives a copy to the least loaded of `formers` that may take it.
  bool TryKeep(Task& task, const Indexes& formers, TaskQuota& quota) {
    const uint32_t* best = nullptr;
    for (const uint32_t& member : formers) {
      if (task.IsIn(process_of_[member]) || !quota.Allows(HeldCount(member))) continue;
      if (best == nullptr || HeldCount(member) < HeldCount(*best)) best = &member;
    }
    if (best != nullptr) Give(task, *best, quota);
    return best != nullptr;
  }

  void Give(Task& task, size_t member, TaskQuota& quota) {
    const size_t index = process_of_[member];
    Process& process = processes_[index];
    quota.OnGiven(HeldCount(member));
    by_load_.erase({process.load(), index});
    process.members.erase({HeldCount(member), member});
    (task.processes.empty() ? shares_[member].active : shares_[member].standby).push_back(task.id);
    task.processes.push_back(static_cast<uint32_t>(index));
    ++process.task_count;
    process.members.emplace(HeldCount(member), member);
    by_load_.emplace(process.load(), index);
  }

  std::vector<Task> tasks_;
  std::vector<TaskShare> shares_;
  std::vector<size_t> process_of_;  // by member
  std::vector<Process> processes_;
  std::set<std::pair<double, size_t>> by_load_;  // of tasks a member and a process
};

}  // namespace

std::vector<TaskShare> AssignTasksStickily(const TasksBySubtopology& subtopologies,
                                           absl::Span<const TaskApplicant> members,
                                           int32_t standby_count) {
  if (members.empty()) return {};
  StickyTaskAssignment assignment(subtopologies, members);
  assignment.AssignActives();
  if (standby_count > 0) assignment.AssignStandbys(static_cast<size_t>(standby_count));
  return std::move(assignment).Finish();
}

}  // namespace gyre
