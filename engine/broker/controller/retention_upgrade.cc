#include "engine/broker/controller/retention_upgrade.h"

#include "engine/broker/config/config_resource.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/controller/planned_batch.h"
#include "engine/broker/metadata/topic_defaults.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/metadata/upgrade_configs.h"
#include "glog/logging.h"

namespace gyre {
namespace {

void Announce(const std::string& topic, const TopicConfig& before, const TopicConfig& after) {
  if (topic == kOffsetsTopicName) {
    LOG_IF(WARNING, before.cleanup_delete)
        << "topic " << topic
        << " gets cleanup.policy=compact, because retention would delete committed offsets";
    return;
  }
  LOG_IF(WARNING, after.retention_ms != before.retention_ms)
      << "topic " << topic
      << " comes from a release that deleted nothing, so it gets retention.ms=-1 instead of the "
         "default of 7 days; to opt in, run: kafka-configs.sh --bootstrap-server HOST:PORT --alter "
         "--topic "
      << topic << " --delete-config retention.ms";
  const auto warn = [&](absl::string_view name, const auto& value) {
    LOG(WARNING) << "topic " << topic << ": the chosen " << name << "=" << value
                 << " deletes records from now on";
  };
  if (after.is_compacted) warn("cleanup.policy", "compact");
  if (!after.cleanup_delete) return;
  if (after.retention_ms >= 0) warn("retention.ms", after.retention_ms);
  if (after.retention_bytes >= 0) warn("retention.bytes", after.retention_bytes);
}

}  // namespace

bool WasOwnController(int32_t node_id, std::optional<int32_t> leader_id,
                      const MetadataImage& image) {
  if (leader_id.has_value()) return *leader_id == node_id;
  const auto own = image.brokers().find(node_id);
  return own != image.brokers().end() &&
         own->second.max_feature_levels.contains(std::string(kRetentionFeature));
}

std::vector<std::string> PlanRetentionUpgrade(const MetadataImage& image,
                                              const BrokerConfig& config) {
  std::vector<std::string> records;
  if (!WasRunWithoutRetention(image, config.node_id)) return records;
  const TopicConfigDefaults defaults = TopicDefaults(config, image);
  for (const MetadataImage::TopicPtr& topic : image.Topics()) {
    const TopicConfigOverrides upgraded = UpgradedConfigs(*topic, defaults);
    Announce(topic->name, EffectiveTopicConfig(topic->configs, defaults),
             EffectiveTopicConfig(upgraded, defaults));
    for (const auto& [name, value] : upgraded) {
      const auto stored = topic->configs.find(name);
      if (stored != topic->configs.end() && stored->second == value) continue;
      records.push_back(EncodeConfigRecord({ConfigResourceType::kTopic, topic->name}, name, value));
    }
  }
  return records;
}

}  // namespace gyre
