#include "engine/broker/share/state/share_coordinator.h"

#include <atomic>
#include <iterator>
#include <memory>
#include <utility>

#include "engine/broker/metadata/topic_name.h"
#include "proto/wire/error_code.h"

namespace gyre {

bool HasPartition(const MetadataImage& image, const Uuid& topic_id, int32_t partition) {
  const MetadataImage::TopicPtr topic = image.FindTopic(topic_id);
  return topic != nullptr && partition >= 0 && partition < std::ssize(topic->partitions);
}

ShareCoordinator::ShareCoordinator(const ShareCoordinatorOptions& options)
    : options_(options),
      runtime_(kShareGroupsTopicName, MakeShardOptions(), options.metadata, options.replicas) {}

ShardOptions ShareCoordinator::MakeShardOptions() {
  const auto make_table = [this](StateMachineHost& host, int32_t, int32_t) {
    return std::make_unique<ShareStateTable>(
        ShareStateContext{options_.config, host, options_.memory, counts_,
                          [this](const Uuid& topic_id, int32_t partition) {
                            return HasPartition(*options_.metadata.Current(), topic_id, partition);
                          }});
  };
  return {.clock = &options_.clock,
          .timer = &options_.timer,
          .lane = &options_.lane,
          .write_timeout_ms = options_.config.write_timeout_ms,
          .make_state_machine = make_table,
          .has_room_to_load = [this] { return options_.memory.HasRoomToLoad(); },
          .node_id = options_.node_id};
}

ShardOperation ShareCoordinator::OperationOf(const ShareStateRequest& request,
                                             ShareStateDone done) {
  struct Held {
    ShareStateResult result;
    ShareStateDone done;
  };
  auto held = std::make_unique<Held>(Held{.done = std::move(done)});
  auto run = [&request, &result = held->result](ShareStateTable& table) {
    result = table.Handle(request);
  };
  ShardOperation operation =
      ShardOperation::Of<ShareStateTable>(run, [held = std::move(held)](ErrorCode error) {
        held->done(error == ErrorCode::kNone ? std::move(held->result) : ShareStateResult{error});
      });
  operation.inline_lane = request.inline_lane;
  return operation;
}

void ShareCoordinator::OnMetadataPublished(bool topics_were_removed) {
  runtime_.Reconcile();
  // A shard that is not active skips this, and catches up at the end of its load.
  if (topics_were_removed) {
    runtime_.EnqueueEverywhere<ShareStateTable>(&ShareStateTable::DeleteStateOfDeletedTopics);
  }
}

void ShareCoordinator::Collect(MetricSink& sink) {
  const auto read = [](const std::atomic<int64_t>& count) {
    return static_cast<double>(count.load(std::memory_order_relaxed));
  };
  runtime_.CollectShardStates("kafka_server_share_coordinator_metrics_num_partitions", sink);
  sink.Counter("kafka_server_share_coordinator_metrics_write_total",
               "Changes that leaders made to the stored state of share-partitions.", "",
               read(counts_.writes));
  sink.Gauge("gyre_share_coordinator_share_partitions",
             "Share-partitions whose stored state this broker coordinates.", "",
             read(counts_.share_partitions));
  sink.Counter("gyre_share_coordinator_snapshots_total",
               "Records that hold the whole state of a share-partition.", "",
               read(counts_.snapshots));
  sink.Counter("gyre_share_coordinator_prunings_total",
               "Deletions of outdated records from a partition of __share_group_state.", "",
               read(counts_.prunings));
}

}  // namespace gyre
