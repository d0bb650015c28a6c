// The parts that several answers about brokers and partitions have in common.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_PARTITION_ANSWERS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_PARTITION_ANSWERS_H_

#include <cstddef>
#include <cstdint>

#include "engine/broker/api/broker_services.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/metadata/listener_brokers.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/replica_manager.h"

namespace gyre {

inline constexpr char kUnknownPartitionMessage[] =
    "This server does not host this topic-partition.";
inline constexpr char kTooManyPartitionsMessage[] =
    "The request names more than 100000 partitions; split it into smaller requests.";

// A result with a message is many times larger than the partition's number in the request, so the
// limit on a request's size does not bound the response well enough.
template <typename Topics>
bool NamesTooManyPartitions(const Topics& topics) {
  constexpr size_t kMaxPartitions = 100'000;
  size_t count = 0;
  for (const auto& topic : topics) count += topic.partitions.size();
  return count > kMaxPartitions;
}

// Null when `topic` is null or has no such partition.
inline const PartitionImage* PartitionOf(const TopicImage* topic, int32_t index) {
  if (topic == nullptr || static_cast<size_t>(index) >= topic->partitions.size()) return nullptr;
  const PartitionImage& partition = topic->partitions[static_cast<size_t>(index)];
  return partition.replicas.empty() ? nullptr : &partition;
}

// The broker to which clients should send the controller's requests. In a cluster that is any live
// broker, never a real controller, and this broker unless it is leaving. -1 if no broker is live.
inline int32_t ControllerIdFor(const BrokerConfig& config, const ListenerBrokers& brokers) {
  if (!config.cluster.is_member()) return config.node_id;
  const auto stays = [&brokers](int32_t id) {
    return brokers.FindLive(id) != nullptr &&
           !brokers.image().brokers().at(id).in_controlled_shutdown;
  };
  if (stays(config.node_id)) return config.node_id;
  for (const BrokerAddress& broker : brokers.all()) {
    if (stays(broker.id)) return broker.id;
  }
  return brokers.FindLive(config.node_id) != nullptr ? config.node_id : -1;
}

// Fills a partition of a Metadata or DescribeTopicPartitions response from the image and this
// broker's logs. The partition has no leader if the client cannot reach the leader.
// Precondition: the partition exists.
template <typename Answer>
void DescribePartition(const BrokerServices& services, const ListenerBrokers& brokers,
                       const TopicImage& topic, int32_t index, Answer& answer) {
  const PartitionImage& partition = topic.partitions[static_cast<size_t>(index)];
  answer.partition_index = index;
  answer.leader_id = partition.leader;
  answer.leader_epoch = partition.leader_epoch;
  answer.replica_nodes = partition.replicas;
  answer.isr_nodes = partition.isr;
  const int32_t node_id = services.config.node_id;
  // This broker knows the state of its own logs sooner than the metadata does.
  const bool is_offline_here = services.replicas.IsOffline(topic.name, index);
  if (is_offline_here && partition.leader == node_id) answer.leader_id = kNoLeader;
  for (size_t i = 0; i < partition.replicas.size(); ++i) {
    const int32_t replica = partition.replicas[i];
    if (replica == node_id ? is_offline_here : brokers.IsOffline(partition, i)) {
      answer.offline_replicas.push_back(replica);
    }
  }
  if (brokers.FindLive(partition.leader) == nullptr) answer.leader_id = kNoLeader;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_PARTITION_ANSWERS_H_
