// The configs of a topic as typed values, and the source of each value. Names, defaults and
// valid values are in topic_settings.cc.
//
// A topic stores only the configs that were set on it. Any other config takes the first value
// found among: this broker's configs, the cluster's configs, the flags, the table's default.
//
// Threads: any; immutable tables and values.
#ifndef GYRE_ENGINE_BROKER_CONFIG_TOPIC_CONFIG_H_
#define GYRE_ENGINE_BROKER_CONFIG_TOPIC_CONFIG_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/broker/config/setting.h"
#include "engine/broker/config/topic_config_keys.h"
#include "engine/record/default_limits.h"
#include "engine/storage/log/log_config.h"

namespace gyre {

// Name to value, as set on one topic.
using TopicConfigOverrides = std::map<std::string, std::string, std::less<>>;

// Values for topics that have none of their own.
struct TopicConfigDefaults {
  // The broker's flags.
  int32_t max_message_bytes = kDefaultMaxMessageBytes;
  int64_t segment_bytes = kDefaultSegmentBytes;
  // The configs that were set at run time for this broker and for the whole cluster, under
  // the names of topic configs (see ToTopicConfigs).
  TopicConfigOverrides of_broker;
  TopicConfigOverrides of_cluster;
  // The other flags that were given, also under the names of topic configs.
  TopicConfigOverrides of_flags;

  bool operator==(const TopicConfigDefaults&) const = default;
};

// Renames broker configs to the topic configs whose defaults they are: log.cleanup.policy
// becomes cleanup.policy. Other broker configs and invalid values are left out.
TopicConfigOverrides ToTopicConfigs(const TopicConfigOverrides& broker_configs);

// INVALID_ARGUMENT where one config contradicts another, though each is legal by itself.
absl::Status ValidateTogether(const TopicConfigOverrides& configs,
                              const TopicConfigDefaults& defaults = {});

// The effective values of the configs that the broker acts on. EffectiveTopicConfig fills
// every field.
struct TopicConfig : LogConfig {
  int32_t min_insync_replicas = 0;
  bool takes_dead_letters = false;

  bool operator==(const TopicConfig&) const = default;
};

// Values that ValidateStoredTopicConfig refuses are skipped (a metadata log that a
// newer broker wrote may hold them).
TopicConfig EffectiveTopicConfig(const TopicConfigOverrides& overrides,
                                 const TopicConfigDefaults& defaults);

// A value of a config, with its origin.
struct ConfigValue {
  // The protocol's numbers.
  enum Source : int8_t {
    kTopic = 1,
    kThisBroker = 2,
    kAllBrokers = 3,
    kStaticBroker = 4,
    kDefault = 5,
    kClientMetrics = 7,
    kGroup = 8,
  };
  std::string name;
  std::string value;
  Source source;
};

// Every value that exists for the topic config `key`, normalized: the effective value first, the
// default last. A value of the broker carries the name of the broker config.
std::vector<ConfigValue> TopicConfigValues(const Setting& key,
                                           const TopicConfigOverrides& overrides,
                                           const TopicConfigDefaults& defaults);

// Every listed config with its effective value, sorted by name.
std::vector<ConfigValue> ListTopicConfig(const TopicConfigOverrides& overrides,
                                         const TopicConfigDefaults& defaults);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_TOPIC_CONFIG_H_
