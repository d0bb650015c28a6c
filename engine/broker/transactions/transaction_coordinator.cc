#include "engine/broker/transactions/transaction_coordinator.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/shard_operation.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/transactions/transaction_table.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

// Kafka waits as long as the transaction's timeout, by which time the client has given up.
constexpr int64_t kTransactionWriteTimeoutMs = 15'000;

// The table takes `answer` over. If the shard skips the operation, the shard's error is the answer.
template <typename Request>
ShardOperation RequestOperation(void (TransactionTable::*method)(Request, TransactionAnswer),
                                Request request, TransactionAnswer answer) {
  auto held = std::make_unique<TransactionAnswer>(std::move(answer));
  auto run = [method, request = std::move(request),
              &answer = *held](TransactionTable& table) mutable {
    (table.*method)(std::move(request), std::exchange(answer, nullptr));
  };
  return ShardOperation::Of<TransactionTable>(std::move(run),
                                              [held = std::move(held)](ErrorCode error) {
                                                if (*held != nullptr) (*held)({error});
                                              });
}

template <typename Request>
void RunRequest(const CoordinatorRuntime& runtime,
                void (TransactionTable::*method)(Request, TransactionAnswer), Request request,
                TransactionAnswer answer) {
  const CoordinatorRuntime::ShardPtr shard = runtime.Find(request.transactional_id);
  if (shard == nullptr) return answer({ErrorCode::kNotCoordinator});
  shard->Run(RequestOperation(method, std::move(request), std::move(answer)));
}

ShardOperation CheckWritesOperation(Verification verification, TransactionChannel::Done done) {
  auto errors = std::make_unique<std::vector<ErrorCode>>(verification.partitions.size());
  auto run = [verification = std::move(verification), &errors = *errors](TransactionTable& table) {
    errors = table.CheckWrites(verification);
  };
  return ShardOperation::Of<TransactionTable>(
      std::move(run),
      [errors = std::move(errors), done = std::move(done)](ErrorCode error) mutable {
        if (error != ErrorCode::kNone) std::ranges::fill(*errors, error);
        done(std::move(*errors));
      });
}

// Each shard fills its own part. The last shard that lets go gives the answer.
struct ProducerSearch {
  ~ProducerSearch() {
    std::vector<TransactionDescription> found;
    for (std::vector<TransactionDescription>& part : parts) {
      for (TransactionDescription& description : part) found.push_back(std::move(description));
    }
    done(std::move(found));
  }

  std::vector<int64_t> producer_ids;  // sorted
  std::vector<std::vector<TransactionDescription>> parts;
  TransactionCoordinator::Described done;
};

}  // namespace

TransactionCoordinator::TransactionCoordinator(const TransactionCoordinatorOptions& options)
    : options_(options),
      runtime_(kTransactionsTopicName, MakeShardOptions(), options.metadata, options.replicas) {
  counts_.memory.SetLimits(options.memory);
}

ShardOptions TransactionCoordinator::MakeShardOptions() {
  const auto make_table = [this](StateMachineHost& host, int32_t, int32_t) {
    return std::make_unique<TransactionTable>(TransactionContext{
        .config = options_.config,
        .host = host,
        .channel = options_.channel,
        .counts = counts_,
        .feature_level =
            [this] {
              return options_.metadata.Current()->FeatureLevel(kTransactionVersionFeature);
            },
        .has_partition =
            [this](const TopicPartition& partition) {
              return HasPartition(*options_.metadata.Current(), partition.topic,
                                  partition.partition);
            }});
  };
  return {.clock = &options_.clock,
          .timer = &options_.timer,
          .lane = &options_.lane,
          .write_timeout_ms = kTransactionWriteTimeoutMs,
          .make_state_machine = make_table,
          .has_room_to_load = [this] { return counts_.memory.HasRoomToLoad(); },
          .node_id = options_.node_id,
          .writes_on_full_disk = true};
}

bool HasPartition(const MetadataImage& image, absl::string_view topic, int32_t partition) {
  const MetadataImage::TopicPtr found = image.FindTopic(topic);
  return found != nullptr && partition >= 0 && partition < std::ssize(found->partitions);
}

void TransactionCoordinator::InitProducer(InitProducerRequest request, TransactionAnswer answer) {
  RunRequest(runtime_, &TransactionTable::InitProducer, std::move(request), std::move(answer));
}

void TransactionCoordinator::AddPartitions(AddPartitionsRequest request, TransactionAnswer answer) {
  RunRequest(runtime_, &TransactionTable::AddPartitions, std::move(request), std::move(answer));
}

void TransactionCoordinator::EndTransaction(EndTransactionRequest request,
                                            TransactionAnswer answer) {
  RunRequest(runtime_, &TransactionTable::EndTransaction, std::move(request), std::move(answer));
}

void TransactionCoordinator::Verify(Verification verification, TransactionChannel::Done done) {
  const size_t count = verification.partitions.size();
  const CoordinatorRuntime::ShardPtr shard = runtime_.Find(verification.transactional_id);
  if (shard == nullptr) return done(std::vector(count, ErrorCode::kNotCoordinator));
  if (verification.version == TransactionVersion::k1) {
    return shard->Enqueue(CheckWritesOperation(std::move(verification), std::move(done)));
  }
  shard->Enqueue(
      RequestOperation(&TransactionTable::AddPartitions, std::move(verification),
                       [count, done = std::move(done)](TransactionResult result) mutable {
                         done(std::vector(count, result.error));
                       }));
}

void TransactionCoordinator::DescribeProducers(std::vector<int64_t> producer_ids, Described done) {
  const std::vector<CoordinatorRuntime::ShardPtr> shards = runtime_.All();
  const auto search = std::make_shared<ProducerSearch>();
  std::ranges::sort(producer_ids);
  search->producer_ids = std::move(producer_ids);
  search->parts.resize(shards.size());
  search->done = std::move(done);
  for (size_t i = 0; i < shards.size(); ++i) {
    // The operation does not wait for its commit: the question may concern a disk that hangs.
    auto run = [search, i](TransactionTable& table) {
      table.ForEach([&](absl::string_view id, const TransactionMetadata& metadata) {
        if (std::ranges::binary_search(search->producer_ids, metadata.producer.id)) {
          search->parts[i].push_back({std::string(id), metadata});
        }
      });
    };
    shards[i]->Enqueue(ShardOperation::Of<TransactionTable>(std::move(run), [](ErrorCode) {}));
  }
}

void TransactionCoordinator::WriteCompletions() {
  runtime_.EnqueueEverywhere<TransactionTable>(&TransactionTable::WriteCompletions);
}

void TransactionCoordinator::Collect(MetricSink& sink) {
  counts_.Collect(sink, options_.clock.WallTimeMs());
  runtime_.CollectShardStates("gyre_transaction_coordinator_partitions", sink);
}

}  // namespace gyre
