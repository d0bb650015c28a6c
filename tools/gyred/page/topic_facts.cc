#include "tools/gyred/page/topic_facts.h"

#include <iterator>

#include "absl/algorithm/container.h"
#include "engine/base/clock.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/leader/follower_lags.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_defaults.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/storage/log/offset.h"

namespace gyre {
namespace {

std::vector<ReplicaFacts> ReplicasOf(const MetadataImage& image, const PartitionImage& partition) {
  std::vector<ReplicaFacts> replicas;
  replicas.reserve(partition.replicas.size());
  for (const int32_t id : partition.replicas) {
    const auto broker = image.brokers().find(id);
    replicas.push_back({
        .broker_id = id,
        .is_in_sync = absl::c_linear_search(partition.isr, id),
        .is_broker_fenced = broker == image.brokers().end() || broker->second.fenced,
        .is_being_added = absl::c_linear_search(partition.adding_replicas, id),
    });
  }
  return replicas;
}

void AddFollowerLags(const Partition& partition, int64_t now_ms, ReplicationFacts& facts) {
  for (const FollowerLag& follower : FollowerLagsOf(partition, now_ms)) {
    const auto replica =
        std::ranges::find(facts.replicas, follower.broker_id, &ReplicaFacts::broker_id);
    if (replica == facts.replicas.end() || follower.end_offset < Offset(0)) continue;
    replica->lag =
        std::max<int64_t>(partition.log().log_end_offset() - follower.end_offset.value(), 0);
    replica->behind_ms = follower.behind_ms;
  }
}

}  // namespace

TopicFacts ReadTopicFacts(const BrokerServices& broker, const std::string& name,
                          const FetchErrorOf& fetch_error_of) {
  TopicFacts facts{.name = name};
  const auto image = broker.metadata.Current();
  const auto topic = image->FindTopic(name);
  if (topic == nullptr) return facts;
  const int64_t min_in_sync_count =
      EffectiveTopicConfig(topic->configs, TopicDefaults(broker.config, *image))
          .min_insync_replicas;
  for (int32_t index = 0; index < std::ssize(topic->partitions); ++index) {
    const PartitionImage& partition = topic->partitions[index];
    if (partition.replicas.empty()) continue;
    ReplicationFacts& added = facts.partitions.emplace_back();
    added.index = index;
    added.leader = partition.leader;
    added.replicas = ReplicasOf(*image, partition);
    // A single node commits without the replicas that a former cluster's metadata names.
    added.min_in_sync_count =
        broker.replicas.is_standalone()
            ? 1
            : std::min<int64_t>(min_in_sync_count, std::ssize(added.replicas));
    added.is_reassigned =
        !partition.adding_replicas.empty() || !partition.removing_replicas.empty();
    added.is_broken_here = broker.replicas.IsOffline(name, index);
    if (fetch_error_of) added.fetch_error = fetch_error_of(topic->id, index);
    if (const PartitionRef local = broker.replicas.Find(name, index)) {
      AddFollowerLags(*local, broker.clock.NowMs(), added);
    }
  }
  return facts;
}

}  // namespace gyre
