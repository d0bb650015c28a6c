// One Produce request from its append to its answer. acks=0 and acks=1 are
// answered when every partition's batch is written; acks=all waits in purgatory
// until every partition's high watermark has passed its batch, or timeout_ms (see
// TimeToCommit), after which the uncommitted ones say REQUEST_TIMED_OUT and keep their
// data. A partition whose leader epoch has ended before the answer says NOT_LEADER_OR_FOLLOWER.
//
// An idempotent producer's retry gets the offsets of the original batch from the log, and waits
// like the original until those offsets are committed.
//
// Threads: handoff between handlers: the starter, then the writer of the last batch, then the
// handler or processor that completes the operation.
// Owns: decoded values; the request's bytes only until the last append is done.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_PRODUCE_OPERATION_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_PRODUCE_OPERATION_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/prefetch_list.h"
#include "engine/base/uuid.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"
#include "engine/broker/handlers/records/expanded_batches.h"
#include "engine/broker/handlers/records/leader_hints.h"
#include "engine/broker/handlers/records/transactional_appends.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/partition_watch.h"
#include "engine/purgatory/delayed_operation.h"
#include "engine/storage/log/append_request.h"
#include "proto/produce.h"

namespace gyre {

inline constexpr int16_t kAcksNone = 0;
inline constexpr int16_t kAcksAll = -1;

class ProduceOperation final : public DelayedOperation {
 public:
  static constexpr int16_t kFirstVersionWithTopicIds = 13;

  ProduceOperation(const BrokerServices& services, RequestContext context,
                   const proto::ProduceRequest& request);

  // Finds the partitions. With a `request_error`, nothing will be appended, and every partition
  // reports that error.
  void Prepare(const proto::ProduceRequest& request, ErrorCode request_error);
  // One of these two follows Prepare, and leads to the answer. Start queues every batch for its
  // log.
  void Start(const ExpandedBatches& expanded = {});
  void StartInTransaction(const ProduceTransaction& transaction);

 private:
  struct PartitionState {
    int32_t index = 0;
    PartitionRef partition;  // null: not here
    ErrorCode error = ErrorCode::kNone;
    bool waiting = false;  // appended, not committed yet
    AppendRequest append;
  };
  struct TopicState {
    // The request has only one of the two.
    std::string name;
    Uuid id;
    std::vector<PartitionState> partitions;
  };

  ~ProduceOperation() override = default;
  bool TryComplete() override;
  void OnComplete() override;
  void OnDrop() override { context_.Close("the broker stops"); }

  void PrepareTopic(const proto::ProduceRequest::Topic& from, ErrorCode request_error,
                    TopicState& topic);
  // Finds the partitions of `topic.id`, and returns the topic's name; "" when the id is unknown.
  // The name points into a partition or into `image`.
  absl::string_view FindById(TopicState& topic, MetadataImage::TopicPtr& image) const;
  void PrepareLogs() const;
  void PrepareAppend(absl::string_view records, PartitionState& state);
  PrefetchList LogsToPrefetch() const;
  static void OnAppended(AppendRequest* append);
  void FinishAppend();
  void AfterAppends();
  // Whether the processor may check and answer the request. Precondition: the frame is held.
  bool MayCompleteInline() const;
  void CountAppend(const PartitionState& state) const;
  void AwaitCommit();
  std::vector<WatchKey> KeysOfWaitingPartitions() const;
  // True when the partition's outcome is known.
  static bool TryDecide(PartitionState& state);
  // Both are true when all outcomes are known. The second stops at one undecided partition.
  bool TryDecideEach();
  bool TryDecideElseWatch(MovingWatch& watch);
  void MaybeTellLeader(const TopicState& topic, const PartitionState& state, LeaderHints& hints,
                       proto::ProduceResponse::Partition& partition,
                       proto::ProduceResponse& response) const;
  // Makes the arrays of response_, unless they exist.
  void SizeResponse();
  void Answer();
  bool HasError() const;
  void CountErrors() const;

  const BrokerServices& services_;
  RequestContext context_;
  const int16_t acks_;
  std::vector<TopicState> topics_;
  // Without a watch, each waiting partition has a key in the purgatory.
  std::optional<MovingWatch> watch_;
  proto::ProduceResponse response_;  // Answer fills it.
  // Unfinished appends, plus one for the starter. The thread that reaches zero continues the
  // request; acq_rel lets that thread see every append's outcome.
  std::atomic<int32_t> unfinished_appends_{1};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_PRODUCE_OPERATION_H_
