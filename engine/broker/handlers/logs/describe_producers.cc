#include "engine/broker/handlers/logs/describe_producers.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/string_view.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/storage/producers/producer_state.h"
#include "proto/describe_producers.h"

namespace gyre {
namespace {

using ProducersOfPartition = proto::DescribeProducersResponse::Partition;
using ActiveProducer = proto::DescribeProducersResponse::ActiveProducer;

std::vector<ActiveProducer> ActiveProducersOf(PartitionLog& log) {
  std::vector<ActiveProducer> active;
  log.VisitProducers([&](const ProducerMap& producers) {
    active.reserve(producers.size());
    for (const auto& [id, producer] : producers) {
      const auto batches = producer.batches();
      active.push_back({.producer_id = id,
                        .producer_epoch = producer.epoch,
                        .last_sequence = batches.empty() ? -1 : batches.back().last_sequence,
                        .last_timestamp = producer.timestamp,
                        .coordinator_epoch = producer.coordinator_epoch,
                        .current_txn_start_offset = producer.transaction_first_offset});
    }
  });
  std::ranges::sort(active, {}, &ActiveProducer::producer_id);
  return active;
}

// The error of all the topic's partitions.
ProducersOfPartition CheckProducersTopic(const Rights& rights, const MetadataImage& image,
                                         absl::string_view topic) {
  if (const char* const why = WhyTopicNameIsInvalid(topic)) {
    return {.error_code = ErrorCode::kInvalidTopic, .error_message = absl::string_view(why)};
  }
  if (!rights.Allows(AclOperation::kRead, TopicResource(topic))) {
    return {.error_code = ErrorCode::kTopicAuthorizationFailed,
            .error_message = absl::string_view(kTopicRefusal)};
  }
  if (image.FindTopic(topic) != nullptr) return {};
  return {.error_code = ErrorCode::kUnknownTopicOrPartition,
          .error_message = absl::string_view("The topic does not exist.")};
}

// In a cluster every replica answers, so that an operator can compare them.
ErrorCode CheckHasProducers(const ReplicaManager& replicas, const Partition& partition) {
  return replicas.is_standalone() ? partition.CheckLeader() : partition.CheckUsable();
}

}  // namespace

void HandleDescribeProducers(const BrokerServices& services, RequestContext context) {
  proto::DescribeProducersRequest request;
  if (!context.Decode(request)) return;
  const Rights rights(services, context);
  const auto image = services.metadata.Current();
  // Each partition is described once, so the bound on the producers' states bounds the answer.
  absl::flat_hash_set<const Partition*> described;
  proto::DescribeProducersResponse response;
  for (const auto& asked : request.topics) {
    auto& topic = response.topics.emplace_back();
    topic.name = asked.name;
    const ProducersOfPartition blank = CheckProducersTopic(rights, *image, asked.name);
    for (const int32_t index : asked.partition_indexes) {
      ProducersOfPartition& out = topic.partitions.emplace_back(blank);
      out.partition_index = index;
      if (out.error_code != ErrorCode::kNone) continue;
      const PartitionRef partition = services.replicas.Find(asked.name, index);
      out.error_code = partition ? CheckHasProducers(services.replicas, *partition)
                                 : services.replicas.WhyMissing(asked.name, index);
      if (out.error_code != ErrorCode::kNone) continue;
      if (described.insert(partition.get()).second) {
        out.active_producers = ActiveProducersOf(partition->log());
      } else {
        topic.partitions.pop_back();
      }
    }
  }
  context.Reply(response);
}

}  // namespace gyre
