#include "engine/broker/share/dead_letters/batch_producer.h"

#include <iterator>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "engine/base/ref_ptr.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/metrics/broker_metrics.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/purgatory/delayed_operation_purgatory.h"
#include "engine/storage/log/append_request.h"
#include "engine/storage/log/offset.h"
#include "proto/produce.h"

namespace gyre {
namespace {

constexpr int32_t kOwnBatchTimeoutMs = 10'000;
// Version 13 names topics by their ids.
constexpr CallOptions kOwnProduceCall = {
    .min_version = 3, .max_version = 12, .timeout_ms = kOwnBatchTimeoutMs + 5'000};

// An append to a partition of this broker, and the wait for its commit.
//
// Threads: handoff, from the caller to the log's writer, and then to handlers.
class OwnAppend final : public DelayedOperation {
 public:
  OwnAppend(const BatchProducerOptions& options, PartitionRef partition, std::string batch,
            BatchProducer::Done done)
      : DelayedOperation(kOwnBatchTimeoutMs),
        purgatory_(options.replicas.produce_purgatory()),
        metrics_(options.metrics),
        partition_(std::move(partition)),
        batch_(std::move(batch)),
        done_(std::move(done)) {}

  void Start() {
    AddReference();  // until the purgatory has the operation
    append_.records = batch_;
    append_.leader_epoch = partition_->leader_epoch();
    append_.context = this;
    append_.on_done = [](AppendRequest* request) {
      static_cast<OwnAppend*>(request->context)->OnAppended();
    };
    partition_->AppendAsLeader(&append_);
  }

 private:
  ~OwnAppend() override = default;

  void OnAppended() {
    metrics_.topics.CountProduce(&partition_->counts(), append_.error,
                                 append_.last_offset - append_.base_offset + 1,
                                 std::ssize(append_.records));
    const WatchKey key = partition_->watch_key();
    purgatory_.TryCompleteElseWatch(RefPtr<DelayedOperation>::Adopt(this), {&key, 1});
  }

  bool TryComplete() override {
    outcome_ =
        append_.error != ErrorCode::kNone
            ? append_.error
            : partition_->CheckCommitted(append_.leader_epoch, Offset(append_.last_offset + 1));
    return outcome_.has_value() && ForceComplete();
  }
  void OnComplete() override {
    std::exchange(done_, nullptr)(outcome_.value_or(ErrorCode::kRequestTimedOut));
  }
  void OnDrop() override { done_ = nullptr; }

  DelayedOperationPurgatory& purgatory_;
  BrokerMetrics& metrics_;
  const PartitionRef partition_;
  const std::string batch_;
  BatchProducer::Done done_;
  AppendRequest append_;
  std::optional<ErrorCode> outcome_;
};

ErrorCode ErrorOfOwnProduce(const absl::StatusOr<Answered<proto::ProduceResponse>>& answer) {
  if (!answer.ok()) return ErrorCode::kNetworkException;
  const auto& topics = answer->response.responses;
  if (topics.empty() || topics.front().partition_responses.empty()) {
    return ErrorCode::kUnknownServerError;
  }
  return topics.front().partition_responses.front().error_code;
}

}  // namespace

void BatchProducer::Produce(const TopicImage& topic, int32_t partition, std::string batch,
                            Done done) {
  const int32_t leader_id = topic.partitions[static_cast<size_t>(partition)].leader;
  if (leader_id == options_.node_id || options_.thread == nullptr) {
    return AppendHere(topic, partition, std::move(batch), std::move(done));
  }
  if (leader_id == kNoLeader) return done(ErrorCode::kLeaderNotAvailable);
  LinkTo(leader_id).Ask<proto::ProduceRequest>(
      kOwnProduceCall,
      [name = topic.name, partition, batch = std::move(batch)](int16_t version) {
        proto::ProduceRequest request;
        request.acks = -1;
        request.timeout_ms = kOwnBatchTimeoutMs;
        proto::ProduceRequest::Topic& asked = request.topic_data.emplace_back();
        asked.name = name;
        proto::ProduceRequest::Partition& data = asked.partition_data.emplace_back();
        data.index = partition;
        data.records = absl::string_view(batch);
        return EncodeBody(request, version);
      },
      [done = std::move(done)](const auto& answer) mutable { done(ErrorOfOwnProduce(answer)); });
}

void BatchProducer::AppendHere(const TopicImage& topic, int32_t partition, std::string batch,
                               Done done) {
  PartitionRef found = options_.replicas.Find(topic.id, partition);
  const ErrorCode error =
      found ? found->CheckLeader() : options_.replicas.WhyMissing(topic.name, partition);
  if (error != ErrorCode::kNone) return done(error);
  MakeRef<OwnAppend>(options_, std::move(found), std::move(batch), std::move(done))->Start();
}

NodeLink& BatchProducer::LinkTo(int32_t broker_id) {
  MutexLock lock(mutex_);
  std::shared_ptr<NodeLink>& link = links_[broker_id];
  if (link == nullptr) {
    link = options_.thread->Open(options_.contacts->ToBroker("dead-letters", broker_id));
  }
  return *link;
}

}  // namespace gyre
