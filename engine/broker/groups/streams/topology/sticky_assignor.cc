#include "engine/broker/groups/streams/topology/sticky_assignor.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <set>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"

namespace gyre {

namespace {

// The state of one assignment. Members, processes and tasks are indexes.
class StickyTaskAssignment {
 public:
  StickyTaskAssignment(const TasksBySubtopology& subtopologies,
                       absl::Span<const TaskApplicant> members)
      : held_counts_(members.size()) {
    ListTasks(subtopologies, members);
    absl::flat_hash_map<absl::string_view, size_t> process_by_id;
    for (size_t member = 0; member < members.size(); ++member) {
      const auto [found, is_new] =
          process_by_id.try_emplace(members[member].process_id, processes_.size());
      if (is_new) processes_.emplace_back();
      process_of_.push_back(found->second);
      processes_[found->second].members.emplace(0, member);
    }
    for (size_t process = 0; process < processes_.size(); ++process) by_load_.insert(Rank(process));
  }

  // A member keeps tasks up to its part. The parts differ by at most one task.
  void AssignActives() {
    const size_t part = tasks_.size() / held_counts_.size();
    size_t larger_part_count = tasks_.size() % held_counts_.size();
    const std::vector<Task*> interleaved = InterleavedTasks();
    for (const auto formers : {&Task::former_owners, &Task::former_standbys, &Task::with_state}) {
      for (Task* const each : interleaved) {
        Task& task = *each;
        if (!task.holders.empty()) continue;
        const size_t member = LeastLoadedOf(task.*formers, task);
        if (member == kNobody || held_counts_[member] > part) continue;
        if (held_counts_[member] == part) {
          if (larger_part_count == 0) continue;
          --larger_part_count;
        }
        Give(task, member);
      }
    }
    for (Task& task : tasks_) {
      if (task.holders.empty()) Give(task, LeastLoadedWithout(task));
    }
  }

  // Every former copy stays at first, and moves only if the move evens out the load. So an
  // assignment without a change moves no state.
  void AssignStandbys(size_t standby_count) {
    const size_t copy_count = std::min(standby_count + 1, processes_.size());
    const auto fill = [&](const auto& choose) {
      for (Task& task : tasks_) {
        while (task.has_changelog && task.holders.size() < copy_count) {
          const size_t member = choose(task);
          if (member == kNobody) break;
          Give(task, member);
        }
      }
    };
    fill([this](const Task& task) { return LeastLoadedOf(task.former_owners, task); });
    fill([this](const Task& task) { return LeastLoadedOf(task.former_standbys, task); });
    fill([this](const Task& task) { return LeastLoadedOf(task.with_state, task); });
    fill([this](const Task& task) { return LeastLoadedWithout(task); });

    // Members above the average give first, so that no other member gives a copy and takes another.
    const size_t held_count = std::accumulate(held_counts_.begin(), held_counts_.end(), size_t{0});
    SpreadStandbys(/*kept_count=*/(held_count + held_counts_.size() - 1) / held_counts_.size());
    // Two or three passes suffice in practice. The bound keeps the time linear.
    constexpr int kMaxPassCount = 8;
    for (int pass = 0; pass < kMaxPassCount; ++pass) {
      if (!SpreadStandbys(/*kept_count=*/0)) break;
    }
  }

  std::vector<TaskShare> Shares() const {
    std::vector<TaskShare> shares(held_counts_.size());
    for (const Task& task : tasks_) {
      shares[task.holders.front()].active.push_back(task.id);
      for (size_t copy = 1; copy < task.holders.size(); ++copy) {
        shares[task.holders[copy]].standby.push_back(task.id);
      }
    }
    return shares;
  }

 private:
  using Members = absl::InlinedVector<uint32_t, 4>;
  // The count of a process's least loaded member, its tasks a member, and the process.
  using ProcessRank = std::tuple<size_t, double, size_t>;
  static constexpr size_t kNobody = SIZE_MAX;

  struct Task {
    StreamsTask id;
    bool has_changelog = false;
    double position = 0;  // within the subtopology, from 0 to 1
    Members former_owners;
    Members former_standbys;
    Members with_state;
    Members holders;  // The first holder has the active task.
  };

  struct Process {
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
        const double position = static_cast<double>(partition) / each.task_count;
        tasks_.push_back({{id, partition}, each.has_changelog, position});
      }
      by_id[id] = absl::MakeSpan(tasks_).last(static_cast<size_t>(each.task_count));
    }
    const auto note = [&by_id](const StreamsTask& task, Members Task::* formers, size_t member) {
      const auto found = by_id.find(task.subtopology_id);
      const auto partition = static_cast<size_t>(task.partition);
      if (found == by_id.end() || partition >= found->second.size()) return;
      (found->second[partition].*formers).push_back(static_cast<uint32_t>(member));
    };
    for (size_t member = 0; member < members.size(); ++member) {
      const TaskShare& previous = members[member].previous;
      for (const StreamsTask& task : previous.active) note(task, &Task::former_owners, member);
      for (const StreamsTask& task : previous.standby) note(task, &Task::former_standbys, member);
      for (const StreamsTask& task : members[member].on_disk) note(task, &Task::with_state, member);
    }
  }

  // A member that keeps only its first tasks in this order gives up some of each subtopology.
  std::vector<Task*> InterleavedTasks() {
    std::vector<Task*> order;
    order.reserve(tasks_.size());
    for (Task& task : tasks_) order.push_back(&task);
    std::ranges::sort(order, {}, [](const Task* task) { return std::pair(task->position, task); });
    return order;
  }

  ProcessRank Rank(size_t index) const {
    const Process& process = processes_[index];
    return {process.members.begin()->first,
            static_cast<double>(process.task_count) / static_cast<double>(process.members.size()),
            index};
  }

  bool HasCopy(size_t process, const Task& task) const {
    return std::ranges::any_of(task.holders,
                               [&](size_t holder) { return process_of_[holder] == process; });
  }

  // These two consider only members whose process has no copy of the task.
  size_t LeastLoadedOf(const Members& members, const Task& task) const {
    size_t best = kNobody;
    for (const size_t member : members) {
      if (HasCopy(process_of_[member], task)) continue;
      if (best == kNobody || held_counts_[member] < held_counts_[best]) best = member;
    }
    return best;
  }
  size_t LeastLoadedWithout(const Task& task) const {
    for (const auto& [count, load, process] : by_load_) {
      if (!HasCopy(process, task)) return processes_[process].members.begin()->second;
    }
    return kNobody;
  }

  // Takes standbys from members with more than `kept_count` tasks. True if a standby has moved.
  bool SpreadStandbys(size_t kept_count) {
    bool has_moved = false;
    for (Task& task : tasks_) {
      for (size_t copy = 1; copy < task.holders.size(); ++copy) {
        const size_t holder = task.holders[copy];
        if (held_counts_[holder] <= kept_count) continue;
        // A move within the process keeps the state on its disk.
        const size_t neighbour = processes_[process_of_[holder]].members.begin()->second;
        for (const size_t taker : {neighbour, LeastLoadedWithout(task)}) {
          if (taker == kNobody || held_counts_[taker] + 2 > held_counts_[holder]) continue;
          SetHeldCount(holder, held_counts_[holder] - 1);
          SetHeldCount(taker, held_counts_[taker] + 1);
          task.holders[copy] = static_cast<uint32_t>(taker);
          has_moved = true;
          break;
        }
      }
    }
    return has_moved;
  }

  void Give(Task& task, size_t member) {
    task.holders.push_back(static_cast<uint32_t>(member));
    SetHeldCount(member, held_counts_[member] + 1);
  }

  void SetHeldCount(size_t member, size_t count) {
    const size_t former_count = std::exchange(held_counts_[member], count);
    Process& process = processes_[process_of_[member]];
    by_load_.erase(Rank(process_of_[member]));
    process.members.erase({former_count, member});
    process.members.emplace(count, member);
    process.task_count = process.task_count + count - former_count;
    by_load_.insert(Rank(process_of_[member]));
  }

  std::vector<Task> tasks_;          // sorted
  std::vector<size_t> held_counts_;  // by member, of active and standby tasks
  std::vector<size_t> process_of_;   // by member
  std::vector<Process> processes_;
  std::set<ProcessRank> by_load_;
};

}  // namespace

std::vector<TaskShare> AssignTasksStickily(const TasksBySubtopology& subtopologies,
                                           absl::Span<const TaskApplicant> members,
                                           int32_t standby_count) {
  if (members.empty()) return {};
  StickyTaskAssignment assignment(subtopologies, members);
  assignment.AssignActives();
  if (standby_count > 0) assignment.AssignStandbys(static_cast<size_t>(standby_count));
  return assignment.Shares();
}

}  // namespace gyre
