// The flags that set the defaults of topic configs: --log_retention_ms for retention.ms. Their rows
// derive from the rows of the topic configs.
//
// Threads: any; immutable.
#ifndef GYRE_ENGINE_BROKER_CONFIG_TOPIC_DEFAULT_FLAGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_TOPIC_DEFAULT_FLAGS_H_

#include <string>
#include <vector>

#include "absl/types/span.h"
#include "engine/broker/config/setting.h"

namespace gyre {

struct TopicDefaultFlag {
  const Setting* topic_config;
  std::string name;
  std::string text;
};

// The flags live as long as the process.
absl::Span<const TopicDefaultFlag> TopicDefaultFlags();
std::vector<Setting> TopicDefaultFlagRows();

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_TOPIC_DEFAULT_FLAGS_H_
