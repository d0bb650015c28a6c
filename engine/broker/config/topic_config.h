// The configs of a topic in the typed form in which the rest of the broker reads
// them, and where each value comes from. Their names and legal values are in
// topic_config_keys.h.
//
// A topic stores only what was set on it. Everything else follows what was set for
// this broker, then what was set for all, then the broker's flags
// (`TopicConfigDefaults`), and after that the built-in default.
//
// Threads: any; immutable tables and values.
#ifndef GYRE_ENGINE_BROKER_CONFIG_TOPIC_CONFIG_H_
#define GYRE_ENGINE_BROKER_CONFIG_TOPIC_CONFIG_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/topic_config_keys.h"

namespace gyre {

// Name to value, as set on one topic.
using TopicConfigOverrides = std::map<std::string, std::string, std::less<>>;

// Values for topics that have none of their own.
struct TopicConfigDefaults {
  // The broker's flags.
  int32_t max_message_bytes = 1048588;
  int64_t segment_bytes = 1073741824;
  // Set at run time for this broker and for all of the cluster, under the names of
  // topic configs (see ToTopicConfigs).
  TopicConfigOverrides of_broker;
  TopicConfigOverrides of_cluster;
};

// Configs of a broker under the names of the topic configs that they stand behind
// (log.cleanup.policy for cleanup.policy). Others, and illegal values, are left out.
TopicConfigOverrides ToTopicConfigs(const TopicConfigOverrides& broker_configs);

// INVALID_ARGUMENT where one config contradicts another, though each is legal by itself.
absl::Status ValidateTogether(const TopicConfigOverrides& configs,
                              const TopicConfigDefaults& defaults = {});

enum class CompressionTypeConfig : uint8_t {
  kProducer,
  kUncompressed,
  kGzip,
  kSnappy,
  kLz4,
  kZstd
};

// The effective values of one topic.
struct TopicConfig {
  int32_t max_message_bytes = 1048588;
  int32_t max_decompressed_message_bytes = 2147483639;
  int64_t segment_bytes = 1073741824;
  int32_t segment_index_bytes = 10485760;
  int32_t index_interval_bytes = 4096;
  int64_t segment_ms = 604800000;
  int64_t retention_bytes = -1;
  int64_t retention_ms = 604800000;
  int64_t delete_retention_ms = 86400000;
  int64_t file_delete_delay_ms = 60000;
  int64_t flush_messages = INT64_MAX;
  int64_t flush_ms = INT64_MAX;
  int64_t timestamp_before_max_ms = INT64_MAX;
  int64_t timestamp_after_max_ms = 3600000;
  int32_t min_insync_replicas = 1;
  bool cleanup_compact = false;
  bool cleanup_delete = true;
  bool log_append_time = false;
  CompressionTypeConfig compression = CompressionTypeConfig::kProducer;
};

// Values that ValidateStoredTopicConfig refuses are skipped (a metadata log that a
// newer broker wrote may hold them).
TopicConfig EffectiveTopicConfig(const TopicConfigOverrides& overrides,
                                 const TopicConfigDefaults& defaults);

// One line of a DescribeConfigs-like listing.
struct TopicConfigEntry {
  // The protocol's numbers for where a value comes from.
  enum Source : int8_t {
    kTopic = 1,
    kThisBroker = 2,
    kAllBrokers = 3,
    kStaticBroker = 4,
    kDefault = 5
  };
  std::string name;
  std::string value;
  Source source;
};

// Every listed config with its effective value, sorted by name.
std::vector<TopicConfigEntry> ListTopicConfig(const TopicConfigOverrides& overrides,
                                              const TopicConfigDefaults& defaults);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_TOPIC_CONFIG_H_
