#include "engine/broker/groups/group_coordinator.h"

#include <functional>
#include <memory>
#include <string>

#include "engine/base/random.h"
#include "engine/broker/metadata/topic_name.h"

namespace gyre {

namespace {

// Answers when the last callback lets go, so that a shard may drop a callback without running it.
struct PendingShareAnswer {
  explicit PendingShareAnswer(ShareAnswer to_run) : answer(std::move(to_run)) {}
  ~PendingShareAnswer() { answer(std::move(outcome)); }

  ShareAnswer answer;
  ShareOutcome outcome{ErrorCode::kNotCoordinator};
  bool has_begun = false;
};

}  // namespace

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
                     .share_state = options_.share_state});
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

template <typename Operation>
void GroupCoordinator::RunWithAnswer(absl::string_view group_id, Operation operation,
                                     ShareAnswer answer) {
  const auto pending = std::make_shared<PendingShareAnswer>(std::move(answer));
  auto run = [pending, id = std::string(group_id),
              operation = std::move(operation)](GroupTable& table) {
    pending->has_begun = true;
    std::invoke(operation, table, id,
                [pending](ShareOutcome outcome) { pending->outcome = std::move(outcome); });
  };
  Run(group_id, std::move(run), [pending](ErrorCode error) {
    if (!pending->has_begun) pending->outcome = {error};
  });
}

void GroupCoordinator::AlterShareOffsets(absl::string_view group_id,
                                         std::vector<ShareStartOffset> offsets,
                                         ShareAnswer answer) {
  auto alter = [offsets = std::move(offsets)](GroupTable& table, absl::string_view id,
                                              ShareAnswer then) {
    table.AlterShareOffsets(id, offsets, std::move(then));
  };
  RunWithAnswer(group_id, std::move(alter), std::move(answer));
}

void GroupCoordinator::DeleteShareOffsets(absl::string_view group_id, std::vector<Uuid> topic_ids,
                                          ShareAnswer answer) {
  auto erase = [ids = std::move(topic_ids)](GroupTable& table, absl::string_view id,
                                            ShareAnswer then) {
    table.DeleteShareOffsets(id, ids, std::move(then));
  };
  RunWithAnswer(group_id, std::move(erase), std::move(answer));
}

void GroupCoordinator::DeleteWithState(absl::string_view group_id, ShareAnswer answer) {
  RunWithAnswer(group_id, &GroupTable::DeleteWithState, std::move(answer));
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
