// The coordinator of the share-partitions whose state is on this broker: a coordinator runtime over
// `__share_group_state` whose state machines are ShareStateTables.
//
// Threads: any. Callbacks run on any thread.
// Owns: the runtime.  Borrows: all that the options refer to.
#ifndef GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_COORDINATOR_H_
#define GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_COORDINATOR_H_

#include <cstdint>
#include <optional>

#include "engine/base/clock.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/coordinator/coordinator_memory.h"
#include "engine/broker/coordinator/coordinator_runtime.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/share/state/share_state_messages.h"
#include "engine/broker/share/state/share_state_table.h"
#include "engine/concurrent/continuation.h"
#include "engine/metrics/exposition.h"
#include "engine/timer/timer.h"

namespace gyre {

struct ShareCoordinatorOptions {
  const ShareCoordinatorConfig& config;
  const MetadataCache& metadata;
  const ReplicaManager& replicas;
  const Clock& clock;
  Timer& timer;
  ContinuationLane& lane;
  // The memory of groups: the state is to a share group what offsets are to other groups.
  CoordinatorMemory& memory;
  std::optional<int32_t> node_id = std::nullopt;  // see ShardOptions
};

bool HasPartition(const MetadataImage& image, const Uuid& topic_id, int32_t partition);

class ShareCoordinator final : public MetricCollector {
 public:
  explicit ShareCoordinator(const ShareCoordinatorOptions& options);

  CoordinatorRuntime& runtime() { return runtime_; }
  const CoordinatorRuntime& runtime() const { return runtime_; }

  // The work of `request` for the shard of its key. `request` must stay valid until `done` runs.
  static ShardOperation OperationOf(const ShareStateRequest& request, ShareStateDone done);
  // Null when this broker does not coordinate the share-partition.
  CoordinatorRuntime::ShardPtr FindShard(const SharePartitionKey& key) const {
    return runtime_.Find(key.ToString());
  }

  void OnMetadataPublished(bool topics_were_removed);

  // MetricCollector.
  void Collect(MetricSink& sink) override;

 private:
  ShardOptions MakeShardOptions();

  const ShareCoordinatorOptions options_;
  ShareStateCounts counts_;
  CoordinatorRuntime runtime_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_STATE_SHARE_COORDINATOR_H_
