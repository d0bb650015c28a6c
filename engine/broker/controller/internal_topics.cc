#include "engine/broker/controller/internal_topics.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "engine/broker/metadata/topic_name.h"

namespace gyre {

namespace {

// The client id by which Kafka knows its own tools.
constexpr absl::string_view kKafkasAdminClientId = "__admin_client";

void Describe(const InternalTopicConfig& config, bool in_cluster, NewTopic& topic) {
  topic.num_partitions = config.num_partitions;
  if (in_cluster) topic.replication_factor = config.replication_factor;
  topic.configs.emplace_back("segment.bytes", absl::StrCat(config.segment_bytes));
}

}  // namespace

NewTopic AutoCreatedTopic(absl::string_view name, const BrokerConfig& config) {
  const bool in_cluster = config.cluster.is_member();
  const auto min_isr = [in_cluster](const InternalTopicConfig& of_topic) {
    return absl::StrCat(in_cluster ? of_topic.min_isr : 1);
  };
  NewTopic topic;
  topic.name = std::string(name);
  if (name == kOffsetsTopicName) {
    topic.configs = {{"cleanup.policy", "compact"}, {"compression.type", "producer"}};
    Describe(config.offsets_topic, in_cluster, topic);
  } else if (name == kTransactionsTopicName) {
    topic.configs = {{"cleanup.policy", "compact"},
                     {"compression.type", "uncompressed"},
                     {"min.insync.replicas", min_isr(config.transactions_topic)},
                     {"unclean.leader.election.enable", "false"}};
    Describe(config.transactions_topic, in_cluster, topic);
  } else if (name == kShareGroupsTopicName) {
    // Kafka leaves retention.bytes to the broker's default, which would delete needed snapshots.
    topic.configs = {{"cleanup.policy", "delete"},
                     {"compression.type", "producer"},
                     {"min.insync.replicas", min_isr(config.share_groups_topic)},
                     {"retention.bytes", "-1"},
                     {"retention.ms", "-1"}};
    Describe(config.share_groups_topic, in_cluster, topic);
  } else if (in_cluster) {
    // The controller's defaults apply, unless this broker has other defaults than Kafka's.
    if (config.num_partitions != 1) topic.num_partitions = config.num_partitions;
    if (config.default_replication_factor != 1) {
      topic.replication_factor = config.default_replication_factor;
    }
  }
  return topic;
}

bool MayProduceTo(absl::string_view topic, absl::string_view client_id) {
  return !IsInternalTopic(topic) || client_id == kKafkasAdminClientId;
}

}  // namespace gyre
