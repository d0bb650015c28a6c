#include "engine/broker/metadata/topic_defaults.h"

#include "engine/broker/metadata/stored_configs.h"

namespace gyre {

TopicConfigDefaults TopicDefaults(const BrokerConfig& config, const MetadataImage& image) {
  TopicConfigDefaults defaults = config.topic_defaults;
  defaults.of_broker = ToTopicConfigs(image.ConfigsOf(ThisBrokerResource(config)));
  defaults.of_cluster = ToTopicConfigs(image.ConfigsOf(AllBrokersResource()));
  return defaults;
}

}  // namespace gyre
