// The steps of a rebalance: the topology's topics, a new group epoch, a new target, and each
// member's way there.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/broker/coordinator/quoted_for_log.h"
#include "engine/broker/groups/streams/streams_group.h"
#include "engine/broker/groups/streams/task_reconciliation.h"
#include "engine/broker/groups/streams/topology/sticky_assignor.h"
#include "glog/logging.h"

namespace gyre {

namespace {

constexpr int32_t kNoValidatedTopology = -1;

int64_t InputPartitionCount(const StreamsTopology& topology, const TasksBySubtopology& tasks) {
  int64_t count = 0;
  for (const StreamsTopology::Subtopology& part : topology.subtopologies) {
    const auto found = tasks.find(part.subtopology_id);
    if (found == tasks.end()) continue;
    count += found->second.task_count *
             (std::ssize(part.source_topics) + std::ssize(part.repartition_source_topics));
  }
  return count;
}

// The most copies of tasks that the assignor hands out.
int64_t TaskCopyCount(const TasksBySubtopology& subtopologies, int64_t standby_count) {
  int64_t count = 0;
  for (const auto& [id, tasks] : subtopologies) {
    count += tasks.task_count * (tasks.has_changelog ? 1 + standby_count : 1);
  }
  return count;
}

std::vector<TasksByRole> ComputeTaskTargets(const EpochGroup<StreamsMember>& members,
                                            const TasksBySubtopology& subtopologies,
                                            int32_t standby_count) {
  std::vector<TaskApplicant> applicants;
  for (const auto& [id, member] : members) {
    const TasksByRole& old = member.target;
    applicants.push_back(
        {member.profile.process_id,
         {{old.active.begin(), old.active.end()}, {old.standby.begin(), old.standby.end()}}});
    for (const TaskPosition& each : member.positions) {
      applicants.back().on_disk.push_back(each.task);
    }
  }
  std::vector<TasksByRole> targets;
  for (TaskShare& share : AssignTasksStickily(subtopologies, applicants, standby_count)) {
    targets.push_back({TaskSet(std::move(share.active)), TaskSet(std::move(share.standby))});
  }
  return targets;
}

}  // namespace

ResolvedTopology StreamsGroup::ResolveWithinBounds(const StreamsTopology& topology,
                                                   const MetadataImage& image) {
  ResolvedTopology resolved = ResolveTopology(topology, image);
  const int64_t count = InputPartitionCount(topology, resolved.subtopologies);
  if (count <= kMaxInputPartitions) return resolved;
  return {.verdict = ResolvedTopology::Verdict::kInvalid,
          .detail = absl::StrCat("The tasks of the topology read ", count,
                                 " partitions, and a group may read ", kMaxInputPartitions,
                                 ". Split the application.")};
}

const ResolvedTopology& StreamsGroup::Resolve(const MetadataImage& image) {
  const int64_t hash = trigger_.HashOf(stored_.topics(), image, context_.hasher);
  if (!resolution_.has_value() || resolution_->metadata_hash != hash) {
    resolution_ = {hash, ResolveWithinBounds(*stored_.topology(), image)};
    LOG_IF(INFO, !resolution_->topology.is_ready())
        << "group " << QuotedForLog(id_)
        << " has no tasks to assign: " << QuotedForLog(resolution_->topology.detail);
  }
  return resolution_->topology;
}

void StreamsGroup::UpdateGroupEpoch(const MetadataImage& image) {
  const StreamsEpoch& old_facts = stored_.epoch_record();
  const std::string standby_count = absl::StrCat(values_.num_standby_replicas);
  const std::string tags = absl::StrJoin(values_.rack_aware_assignment_tags, ",");
  std::vector<StreamsEpoch::LastAssignmentConfig> configs = {
      {"num.standby.replicas", standby_count}};
  if (!tags.empty()) configs.push_back({"rack.aware.assignment.tags", tags});
  StreamsEpoch facts{
      .metadata_hash = trigger_.HashOf(stored_.topics(), image, context_.hasher),
      .validated_topology_epoch =
          Resolve(image).is_ready() ? stored_.topology()->epoch : kNoValidatedTopology,
      .last_assignment_configs = std::move(configs),
      // These two belong to a plug-in of a Kafka broker, which may lead the partition again.
      .stored_description_topology_epoch = old_facts.stored_description_topology_epoch,
      .failed_description_topology_epoch = old_facts.failed_description_topology_epoch};
  if (facts.validated_topology_epoch != old_facts.validated_topology_epoch) {
    trigger_.Invalidate("its topics changed");
  }
  if (facts.last_assignment_configs != old_facts.last_assignment_configs) {
    trigger_.Invalidate("its configs changed");
  }
  MaybeBeginEpoch(std::move(facts));
}

void StreamsGroup::MaybeBeginEpoch(StreamsEpoch facts) {
  const std::optional<int32_t> epoch =
      trigger_.TakeNextEpoch(stored_.epochs(), facts.metadata_hash);
  if (!epoch.has_value()) return;
  facts.epoch = *epoch;
  Store(records_.GroupEpoch(facts));
  context_.counts.streams_rebalances.Add(1);
}

absl::string_view StreamsGroup::MaybeAssign(const MetadataImage& image, int32_t interval_ms) {
  const GroupEpochs& epochs = stored_.epochs();
  if (initial_delay_end_ms_ != kNoDeadline) {
    return "The group waits for more members until streams.initial.rebalance.delay.ms has passed.";
  }
  if (epochs.assignment >= epochs.group) return "";
  if (!epochs.IsAssignmentDue(context_.host.wall_time_ms(), interval_ms)) {
    return "The next assignment waits until streams.assignment.interval.ms has passed.";
  }
  if (!is_assignor_paused()) {
    if (const auto targets = ProposeTargets(Resolve(image))) {
      Assign(*targets);
      return "";
    }
    PauseAssignor(values_.durations.heartbeat_interval_ms);
  }
  return "The assignment does not fit into the broker's memory or into a record. The broker's log "
         "names the setting to raise.";
}

std::optional<std::vector<TasksByRole>> StreamsGroup::ProposeTargets(
    const ResolvedTopology& topology) {
  if (!topology.is_ready()) return std::vector<TasksByRole>(members().size());
  const auto standby_count = static_cast<int32_t>(
      std::min<int64_t>(values_.num_standby_replicas, std::ssize(members()) - 1));
  const int64_t added_count =
      TaskCopyCount(topology.subtopologies, standby_count) - stored_.counted_task_count();
  if (!context_.counts.memory.AdmitsGrowth(id_, added_count * StreamsState::kTaskBytes)) {
    return std::nullopt;
  }
  std::vector<TasksByRole> targets =
      ComputeTaskTargets(members(), topology.subtopologies, standby_count);
  if (!FitIntoRecords(targets, "tasks")) return std::nullopt;
  return targets;
}

void StreamsGroup::Assign(const std::vector<TasksByRole>& targets) {
  size_t active_count = 0;
  size_t standby_count = 0;
  for (const TasksByRole& target : targets) {
    active_count += target.active.size();
    standby_count += target.standby.size();
  }
  const std::string changes = StoreTargets(targets);
  LOG(INFO) << "group " << QuotedForLog(id_) << " assigns " << active_count << " active and "
            << standby_count << " standby tasks in epoch " << stored_.epochs().group << changes;
}

bool StreamsGroup::Reconcile(StreamsMember& member, const std::optional<TasksByRole>& owned) {
  const auto is_free = [&](const StreamsTask& task, TaskRole role) {
    return stored_.IsFreeFor(member, task, role);
  };
  return StoreStep(member, NextTasks(member, owned, stored_.epochs().assignment, is_free));
}

}  // namespace gyre
