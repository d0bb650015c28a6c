#include "engine/broker/controller/internal_topics.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "engine/broker/metadata/topic_name.h"

namespace gyre {

namespace {

// The client id by which Kafka knows its own tools.
constexpr absl::string_view kKafkasAdminClientId = "__admin_client";

void Describe(const InternalTopicConfig& config, NewTopic& topic) {
  topic.num_partitions = config.num_partitions;
  topic.configs.emplace_back("segment.bytes", absl::StrCat(config.segment_bytes));
}

}  // namespace

NewTopic AutoCreatedTopic(absl::string_view name, const BrokerConfig& config) {
  NewTopic topic;
  topic.name = std::string(name);
  if (name == kOffsetsTopicName) {
    topic.configs = {{"cleanup.policy", "compact"}, {"compression.type", "producer"}};
    Describe(config.offsets_topic, topic);
  } else if (name == kTransactionsTopicName) {
    topic.configs = {{"cleanup.policy", "compact"},
                     {"compression.type", "uncompressed"},
                     {"min.insync.replicas", "1"},
                     {"unclean.leader.election.enable", "false"}};
    Describe(config.transactions_topic, topic);
  } else if (name == kShareGroupsTopicName) {
    topic.configs = {{"cleanup.policy", "delete"},
                     {"compression.type", "producer"},
                     {"min.insync.replicas", "1"},
                     {"retention.ms", "-1"}};
    Describe(config.share_groups_topic, topic);
  }
  return topic;
}

bool MayProduceTo(absl::string_view topic, absl::string_view client_id) {
  return !IsInternalTopic(topic) || client_id == kKafkasAdminClientId;
}

}  // namespace gyre
