// The coordinator of the groups on this broker: a coordinator runtime over `__consumer_offsets`
// whose state machines are GroupTables.
//
// Threads: any; the caller of Run holds no lock.
// Owns: the runtime.  Borrows: all that the options refer to.
#ifndef GYRE_ENGINE_BROKER_GROUPS_GROUP_COORDINATOR_H_
#define GYRE_ENGINE_BROKER_GROUPS_GROUP_COORDINATOR_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/coordinator/coordinator_runtime.h"
#include "engine/broker/groups/group_counts.h"
#include "engine/broker/groups/group_table.h"
#include "engine/broker/groups/share/share_messages.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/concurrent/continuation.h"
#include "engine/metrics/exposition.h"
#include "engine/timer/timer.h"

namespace gyre {

struct GroupCoordinatorOptions {
  const GroupConfig& config;
  const MetadataCache& metadata;
  const ReplicaManager& replicas;
  const Clock& clock;
  Timer& timer;
  ContinuationLane& lane;
  uint64_t seed;  // of member ids
  CoordinatorMemoryLimits memory = {};
  std::optional<int32_t> node_id = std::nullopt;  // see ShardOptions
  ShareStateChannel* share_state = nullptr;
  bool may_commit_inline = false;
};

class GroupCoordinator final : public MetricCollector {
 public:
  explicit GroupCoordinator(const GroupCoordinatorOptions& options);

  CoordinatorRuntime& runtime() { return runtime_; }
  const CoordinatorRuntime& runtime() const { return runtime_; }
  // The share coordinator counts its state here too.
  CoordinatorMemory& memory() { return counts_.memory; }

  // Calls `operation(GroupTable&)` in the group's shard, and then `done` as ShardOperation says.
  template <typename Operation>
  void Run(absl::string_view group_id, Operation operation, StateMachineHost::Done done,
           InlineLane* inline_lane = nullptr) {
    runtime_.Run<GroupTable>(group_id, std::move(operation), std::move(done), inline_lane);
  }

  // True when a small OffsetCommit should start on its processor (decision 0073).
  bool CommitsInline(int64_t now_ns) const {
    return options_.may_commit_inline && runtime_.AllowsBriefTurns(now_ns);
  }

  // These run the GroupTable's functions of the same names. The answer runs exactly once, on any
  // thread, and may have an error of the shard.
  void AlterShareOffsets(absl::string_view group_id, std::vector<ShareStartOffset> offsets,
                         ShareAnswer answer);
  void DeleteShareOffsets(absl::string_view group_id, std::vector<Uuid> topic_ids,
                          ShareAnswer answer);
  void DeleteWithState(absl::string_view group_id, ShareAnswer answer);

  // True when the group's shard serves, or will serve after its load.
  bool Coordinates(absl::string_view group_id) const { return runtime_.Coordinates(group_id); }

  void OnMetadataPublished(bool topics_were_removed);
  // Has handlers answer the waiting Joins and Syncs with NOT_COORDINATOR.
  void DismissWaiting() { runtime_.EnqueueEverywhere<GroupTable>(&GroupTable::DismissWaiting); }

  // MetricCollector.
  void Collect(MetricSink& sink) override;

 private:
  // Runs `operation(table, group id, answer)`.
  template <typename Operation>
  void RunWithAnswer(absl::string_view group_id, Operation operation, ShareAnswer answer);
  ShardOptions MakeShardOptions();
  uint64_t NextSeed(int32_t leader_epoch);

  const GroupCoordinatorOptions options_;
  GroupCounts counts_;
  std::atomic<uint64_t> load_count_{0};  // publishes nothing else
  CoordinatorRuntime runtime_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_GROUP_COORDINATOR_H_
