#include "engine/broker/controller/retention_upgrade.h"

#include <cstdint>
#include <map>

#include "engine/broker/config/config_resource.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/controller/planned_batch.h"
#include "engine/broker/metadata/topic_defaults.h"
#include "engine/broker/metadata/topic_name.h"
#include "glog/logging.h"

namespace gyre {
namespace {

bool WasRunWithoutRetention(const MetadataImage& image, int32_t node_id) {
  // A Kafka that knows this metadata.version registers further features.
  const std::map<std::string, int16_t> of_those_releases = {{"metadata.version", 33}};
  const auto broker = image.brokers().find(node_id);
  return broker != image.brokers().end() && broker->second.max_feature_levels == of_those_releases;
}

bool IsRetentionTimeChosen(const TopicImage& topic, const TopicConfigDefaults& defaults) {
  constexpr char kName[] = "retention.ms";
  return topic.configs.contains(kName) || defaults.of_broker.contains(kName) ||
         defaults.of_cluster.contains(kName) || defaults.of_flags.contains(kName);
}

}  // namespace

std::vector<std::string> PlanRetentionUpgrade(const MetadataImage& image,
                                              const BrokerConfig& config) {
  std::vector<std::string> records;
  if (!WasRunWithoutRetention(image, config.node_id)) return records;
  const TopicConfigDefaults defaults = TopicDefaults(config, image);
  for (const MetadataImage::TopicPtr& topic : image.Topics()) {
    const ConfigResource resource{ConfigResourceType::kTopic, topic->name};
    const TopicConfig effective = EffectiveTopicConfig(topic->configs, defaults);
    if (!effective.cleanup_delete) continue;
    if (topic->name == kOffsetsTopicName) {
      LOG(WARNING)
          << "topic " << topic->name
          << " gets cleanup.policy=compact, because retention would delete committed offsets";
      records.push_back(EncodeConfigRecord(resource, "cleanup.policy", "compact"));
      continue;
    }
    if (!IsRetentionTimeChosen(*topic, defaults)) {
      LOG(WARNING) << "topic " << topic->name
                   << " comes from a release that deleted nothing, so it gets retention.ms=-1 "
                      "instead of the default of 7 days; to opt in, run: kafka-configs.sh "
                      "--bootstrap-server HOST:PORT --alter --topic "
                   << topic->name << " --delete-config retention.ms";
      records.push_back(EncodeConfigRecord(resource, "retention.ms", "-1"));
    } else if (effective.retention_ms >= 0) {
      LOG(WARNING) << "topic " << topic->name
                   << ": the chosen retention.ms=" << effective.retention_ms
                   << " deletes records from now on";
    }
    LOG_IF(WARNING, effective.retention_bytes >= 0)
        << "topic " << topic->name << ": the chosen retention.bytes=" << effective.retention_bytes
        << " deletes records from now on";
  }
  return records;
}

}  // namespace gyre
