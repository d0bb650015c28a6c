// Reports, at each scrape, the state of the cluster, the partitions and the data directory, and
// each topic's request counts. The metrics have the names that jmx_exporter's usual rules give
// Kafka's.
//
// Topics have their own series up to BrokerConfig::metrics_max_partitions partitions in all. Beyond
// that limit, unused topics are left out first, then the last topics by name. A used topic that has
// series keeps them until the topic is deleted.
//
// Threads: one scraping thread at a time. Each lock is held for one look-up or a few loads.
// Borrows: every argument of the constructor.
#ifndef GYRE_ENGINE_BROKER_METRICS_BROKER_COLLECTOR_H_
#define GYRE_ENGINE_BROKER_METRICS_BROKER_COLLECTOR_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/controller/metadata_store.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/metrics/exposition.h"

namespace gyre {

class BrokerCollector final : public MetricCollector {
 public:
  // `store` is null in a cluster, whose controllers report the controller's metrics themselves.
  BrokerCollector(const BrokerConfig& config, const MetadataCache& metadata,
                  const MetadataStore* store, const ReplicaManager& replicas)
      : config_(config), metadata_(metadata), store_(store), replicas_(replicas) {}

  void Collect(MetricSink& sink) override;

 private:
  struct PartitionView {
    int32_t index = 0;
    const PartitionImage* image = nullptr;
    PartitionRef partition;  // null: not here
    bool is_led_here = false;
    // The number of replicas that acks=all needs in sync; at most the replica count.
    size_t min_isr = 1;
  };
  struct TopicView {
    MetadataImage::TopicPtr topic;
    std::vector<PartitionView> partitions;
    bool was_used = false;
  };

  std::vector<TopicView> Look(const MetadataImage& image) const;
  void CollectCluster(const MetadataImage& image, const std::vector<TopicView>& topics,
                      MetricSink& sink) const;
  void CollectLeadershipChanges(MetricSink& sink) const;
  void CollectReplicas(const std::vector<TopicView>& topics, MetricSink& sink) const;
  // Removes the topics that get no series of their own; returns how many.
  size_t LeaveOut(std::vector<TopicView>* topics);
  static void CollectTopic(const TopicView& topic, MetricSink& sink);
  static void CollectPartition(const std::string& labels, const PartitionView& view,
                               MetricSink& sink);

  const BrokerConfig& config_;
  const MetadataCache& metadata_;
  const MetadataStore* const store_;
  const ReplicaManager& replicas_;
  absl::flat_hash_set<Uuid> told_;  // topics that have series
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METRICS_BROKER_COLLECTOR_H_
