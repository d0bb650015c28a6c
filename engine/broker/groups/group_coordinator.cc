#include "engine/broker/groups/group_coordinator.h"

#include <algorithm>
#include <memory>

#include "engine/base/random.h"
#include "engine/broker/metadata/topic_name.h"
#include "glog/logging.h"

namespace gyre {

GroupCoordinator::GroupCoordinator(const GroupCoordinatorOptions& options)
    : options_(options),
      runtime_(kOffsetsTopicName, MakeShardOptions(), options.metadata, options.replicas) {
  counts_.memory.SetLimits(options.memory);
}

ShardOptions GroupCoordinator::MakeShardOptions() {
  const auto make_table = [this](StateMachineHost& host, int32_t partition, int32_t count) {
    return std::make_unique<GroupTable>(
        GroupContext{.config = options_.config,
                     .host = host,
                     .counts = counts_,
                     .metadata = options_.metadata,
                     .random = Random(NextSeed(host.leader_epoch())),
                     .partition = partition,
                     .partition_count = count,
                     .node_id = options_.node_id.value_or(0),
                     .keeps_foreign_groups = !options_.replicas.is_standalone()});
  };
  return {.clock = &options_.clock,
          .timer = &options_.timer,
          .lane = &options_.lane,
          .write_timeout_ms = options_.config.offsets_commit_timeout_ms,
          .make_state_machine = make_table,
          .has_room_to_load = [this] { return counts_.memory.HasRoomToLoad(); },
          .node_id = options_.node_id};
}

// No two loads of a partition may give out the same member ids, even if brokers have one seed.
// Every start of a single node raises the metadata log's epoch, and every election the partition's.
uint64_t GroupCoordinator::NextSeed(int32_t leader_epoch) {
  const uint64_t epoch = static_cast<uint64_t>(options_.metadata.Current()->epoch()) +
                         static_cast<uint64_t>(leader_epoch);
  return options_.seed + (epoch << 32) + load_count_.fetch_add(1, std::memory_order_relaxed);
}

void GroupCoordinator::OnMetadataPublished(bool topics_were_removed) {
  runtime_.Reconcile();
  // A shard that is not active skips this, and catches up at the end of its load.
  if (topics_were_removed)
    runtime_.EnqueueEverywhere<GroupTable>(&GroupTable::DeleteOffsetsOfDeletedTopics);
}

void GroupCoordinator::Collect(MetricSink& sink) {
  counts_.Collect(sink);
  runtime_.CollectShardStates("kafka_server_group_coordinator_metrics_num_partitions", sink);
}

}  // namespace gyre
