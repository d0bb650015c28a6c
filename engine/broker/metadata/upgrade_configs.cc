#include "engine/broker/metadata/upgrade_configs.h"

#include <map>
#include <string>

#include "engine/broker/metadata/topic_name.h"

namespace gyre {

bool WasRunWithoutRetention(const MetadataImage& image, int32_t node_id) {
  // A Kafka that knows this metadata.version registers further features.
  const std::map<std::string, int16_t> of_those_releases = {{"metadata.version", 33}};
  const auto broker = image.brokers().find(node_id);
  return broker != image.brokers().end() && broker->second.max_feature_levels == of_those_releases;
}

TopicConfigOverrides UpgradedConfigs(const TopicImage& topic, const TopicConfigDefaults& defaults) {
  constexpr char kTime[] = "retention.ms";
  TopicConfigOverrides configs = topic.configs;
  if (!EffectiveTopicConfig(configs, defaults).cleanup_delete) return configs;
  const bool is_time_chosen = configs.contains(kTime) || defaults.of_broker.contains(kTime) ||
                              defaults.of_cluster.contains(kTime) ||
                              defaults.of_flags.contains(kTime);
  if (topic.name == kOffsetsTopicName) {
    configs["cleanup.policy"] = "compact";
  } else if (!is_time_chosen) {
    configs[kTime] = "-1";
  }
  return configs;
}

}  // namespace gyre
