#include "engine/broker/config/topic_config.h"

#include <array>
#include <limits>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace gyre {

namespace {

// Values that were set, the most specific first: on the topic, for this broker, for all. A value
// that is not legal counts as not set.
class SetValues {
 public:
  SetValues(const TopicConfigOverrides& of_topic, const TopicConfigDefaults& defaults)
      : layers_{&of_topic, &defaults.of_broker, &defaults.of_cluster} {}

  std::optional<absl::string_view> Find(absl::string_view name) const {
    for (const TopicConfigOverrides* layer : layers_) {
      const auto it = layer->find(name);
      if (it != layer->end() && ValidateStoredTopicConfig(name, it->second).ok()) {
        return TrimConfigValue(it->second);
      }
    }
    return std::nullopt;
  }

  // Leaves `to` alone where nothing is set.
  template <typename Integer>
  void Read(absl::string_view name, Integer& to) const {
    const std::optional<absl::string_view> text = Find(name);
    Integer value = 0;
    if (text.has_value() && absl::SimpleAtoi(*text, &value)) to = value;
  }

 private:
  const std::array<const TopicConfigOverrides*, 3> layers_;
};

CompressionTypeConfig ParseCompression(absl::string_view value) {
  if (value == "uncompressed") return CompressionTypeConfig::kUncompressed;
  if (value == "gzip") return CompressionTypeConfig::kGzip;
  if (value == "snappy") return CompressionTypeConfig::kSnappy;
  if (value == "lz4") return CompressionTypeConfig::kLz4;
  if (value == "zstd") return CompressionTypeConfig::kZstd;
  return CompressionTypeConfig::kProducer;
}

// Of a topic that says nothing, where nothing was set at run time.
TopicConfigEntry StaticDefault(const TopicConfigKey& key, const TopicConfigDefaults& defaults) {
  const absl::string_view name = key.name;
  std::string value = key.default_value;
  if (name == "max.message.bytes") value = absl::StrCat(defaults.max_message_bytes);
  if (name == "segment.bytes") value = absl::StrCat(defaults.segment_bytes);
  const bool is_built_in = value == key.default_value;
  return {key.name, std::move(value),
          is_built_in ? TopicConfigEntry::kDefault : TopicConfigEntry::kStaticBroker};
}

}  // namespace

TopicConfigOverrides ToTopicConfigs(const TopicConfigOverrides& broker_configs) {
  TopicConfigOverrides configs;
  for (const TopicConfigKey& key : TopicConfigKeys()) {
    if (key.broker_name == nullptr) continue;
    const auto it = broker_configs.find(absl::string_view(key.broker_name));
    if (it == broker_configs.end()) continue;
    std::string value = it->second;
    // Of a broker every negative time means that records are kept for ever.
    int64_t retention_ms = 0;
    if (absl::string_view(key.name) == "retention.ms" &&
        absl::SimpleAtoi(TrimConfigValue(value), &retention_ms) && retention_ms < 0) {
      value = "-1";
    }
    if (ValidateStoredTopicConfig(key.name, value).ok()) configs[key.name] = std::move(value);
  }
  return configs;
}

absl::Status ValidateTogether(const TopicConfigOverrides& configs,
                              const TopicConfigDefaults& defaults) {
  int64_t min_lag_ms = 0;
  int64_t max_lag_ms = std::numeric_limits<int64_t>::max();
  const SetValues values(configs, defaults);
  values.Read("min.compaction.lag.ms", min_lag_ms);
  values.Read("max.compaction.lag.ms", max_lag_ms);
  if (min_lag_ms <= max_lag_ms) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("conflict topic config setting min.compaction.lag.ms (", min_lag_ms,
                   ") > max.compaction.lag.ms (", max_lag_ms, ")"));
}

TopicConfig EffectiveTopicConfig(const TopicConfigOverrides& overrides,
                                 const TopicConfigDefaults& defaults) {
  const SetValues values(overrides, defaults);
  TopicConfig config;
  config.max_message_bytes = defaults.max_message_bytes;
  config.segment_bytes = defaults.segment_bytes;
  values.Read("max.message.bytes", config.max_message_bytes);
  values.Read("max.decompressed.message.bytes", config.max_decompressed_message_bytes);
  values.Read("segment.bytes", config.segment_bytes);
  values.Read("internal.segment.bytes", config.segment_bytes);
  values.Read("segment.index.bytes", config.segment_index_bytes);
  values.Read("index.interval.bytes", config.index_interval_bytes);
  values.Read("segment.ms", config.segment_ms);
  values.Read("retention.bytes", config.retention_bytes);
  values.Read("retention.ms", config.retention_ms);
  values.Read("delete.retention.ms", config.delete_retention_ms);
  values.Read("file.delete.delay.ms", config.file_delete_delay_ms);
  values.Read("flush.messages", config.flush_messages);
  values.Read("flush.ms", config.flush_ms);
  values.Read("message.timestamp.before.max.ms", config.timestamp_before_max_ms);
  values.Read("message.timestamp.after.max.ms", config.timestamp_after_max_ms);
  values.Read("min.insync.replicas", config.min_insync_replicas);
  if (const auto policy = values.Find("cleanup.policy")) {
    const std::vector<absl::string_view> items = SplitConfigList(*policy);
    config.cleanup_compact = absl::c_linear_search(items, "compact");
    config.cleanup_delete = absl::c_linear_search(items, "delete");
  }
  if (const auto type = values.Find("message.timestamp.type")) {
    config.log_append_time = *type == "LogAppendTime";
  }
  if (const auto type = values.Find("compression.type")) {
    config.compression = ParseCompression(*type);
  }
  return config;
}

std::vector<TopicConfigEntry> ListTopicConfig(const TopicConfigOverrides& overrides,
                                              const TopicConfigDefaults& defaults) {
  using Layer = std::pair<const TopicConfigOverrides*, TopicConfigEntry::Source>;
  const Layer layers[] = {{&overrides, TopicConfigEntry::kTopic},
                          {&defaults.of_broker, TopicConfigEntry::kThisBroker},
                          {&defaults.of_cluster, TopicConfigEntry::kAllBrokers}};
  std::vector<TopicConfigEntry> entries;
  entries.reserve(TopicConfigKeys().size());
  for (const TopicConfigKey& key : TopicConfigKeys()) {
    if (key.hidden) continue;
    const auto* layer = absl::c_find_if(
        layers, [&](const Layer& set) { return set.first->contains(absl::string_view(key.name)); });
    if (layer == std::end(layers)) {
      entries.push_back(StaticDefault(key, defaults));
    } else {
      entries.push_back({key.name, layer->first->at(key.name), layer->second});
    }
  }
  return entries;
}

}  // namespace gyre
