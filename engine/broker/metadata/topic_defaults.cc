#include "engine/broker/metadata/topic_defaults.h"

#include <string>

#include "absl/strings/str_cat.h"

namespace gyre {

namespace {

constexpr int8_t kBrokerResource = 4;
// The resource name under which configs of all brokers are kept.
constexpr char kAllBrokers[] = "";

TopicConfigOverrides SetFor(const std::string& broker, const MetadataImage& image) {
  const auto it = image.other_configs().find({kBrokerResource, broker});
  return it == image.other_configs().end() ? TopicConfigOverrides() : ToTopicConfigs(it->second);
}

}  // namespace

TopicConfigDefaults TopicDefaults(const BrokerConfig& config, const MetadataImage& image) {
  TopicConfigDefaults defaults = config.topic_defaults;
  defaults.of_broker = SetFor(absl::StrCat(config.node_id), image);
  defaults.of_cluster = SetFor(kAllBrokers, image);
  return defaults;
}

}  // namespace gyre
