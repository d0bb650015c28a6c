#include "engine/broker/config/topic_config.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/setting.h"
#include "engine/broker/config/topic_settings.h"
#include "engine/record/compression.h"
#include "glog/logging.h"

namespace gyre {

namespace {

// Returns the value of a config that is set neither on the topic nor for brokers at run time.
std::string StaticDefault(const Setting& key, const TopicConfigDefaults& defaults) {
  const absl::string_view name = key.name;
  if (name == "max.message.bytes") return absl::StrCat(defaults.max_message_bytes);
  if (name == "segment.bytes") return absl::StrCat(defaults.segment_bytes);
  return key.default_value;
}

// Looks up the effective values of one topic. An invalid value counts as not set.
class EffectiveValues {
 public:
  EffectiveValues(const TopicConfigOverrides& of_topic, const TopicConfigDefaults& defaults)
      : of_topic_(of_topic), defaults_(defaults) {}

  bool IsSet(absl::string_view name) const { return FindSet(name) != nullptr; }

  std::string Text(absl::string_view name) const {
    if (const std::string* value = FindSet(name)) return std::string(TrimConfigValue(*value));
    return StaticDefault(*CHECK_NOTNULL(FindTopicSetting(name)), defaults_);
  }

  template <typename Integer>
  void Read(absl::string_view name, Integer& to) const {
    CHECK(absl::SimpleAtoi(Text(name), &to)) << name << " does not fit its field";
  }

  void Read(absl::string_view name, double& to) const {
    CHECK(absl::SimpleAtod(Text(name), &to)) << name << " is no number";
  }

 private:
  const std::string* FindSet(absl::string_view name) const {
    for (const auto* layer :
         {&of_topic_, &defaults_.of_broker, &defaults_.of_cluster, &defaults_.of_flags}) {
      const auto it = layer->find(name);
      if (it == layer->end()) continue;
      if (ValidateStoredTopicConfig(name, it->second).ok()) return &it->second;
    }
    return nullptr;
  }

  const TopicConfigOverrides& of_topic_;
  const TopicConfigDefaults& defaults_;
};

void ReadCompression(const EffectiveValues& values, CompressionChoice& choice) {
  const std::string type = values.Text("compression.type");
  if (type == "uncompressed") choice.codec = Codec::kNone;
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    if (type == CodecName(codec)) choice.codec = codec;
  }
  values.Read("compression.gzip.level", choice.levels.gzip);
  values.Read("compression.lz4.level", choice.levels.lz4);
  values.Read("compression.zstd.level", choice.levels.zstd);
}

void ReadCleanup(const EffectiveValues& values, LogConfig& config) {
  const std::string policy = values.Text("cleanup.policy");
  config.is_compacted = absl::c_linear_search(SplitConfigList(policy), "compact");
  config.cleanup_delete = absl::c_linear_search(SplitConfigList(policy), "delete");
  values.Read("retention.ms", config.retention_ms);
  values.Read("retention.bytes", config.retention_bytes);
  values.Read("file.delete.delay.ms", config.file_delete_delay_ms);
  values.Read("delete.retention.ms", config.delete_retention_ms);
  values.Read("min.compaction.lag.ms", config.min_compaction_lag_ms);
  values.Read("max.compaction.lag.ms", config.max_compaction_lag_ms);
  values.Read("min.cleanable.dirty.ratio", config.min_cleanable_dirty_ratio);
}

}  // namespace

TopicConfigOverrides ToTopicConfigs(const TopicConfigOverrides& broker_configs) {
  TopicConfigOverrides configs;
  for (const Setting& key : TopicSettings()) {
    if (key.broker_name == nullptr) continue;
    const auto it = broker_configs.find(absl::string_view(key.broker_name));
    if (it == broker_configs.end()) continue;
    std::string value = it->second;
    // In the broker config, every negative time means that records are kept for ever.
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
  int64_t max_lag_ms = 0;
  const EffectiveValues values(configs, defaults);
  values.Read("min.compaction.lag.ms", min_lag_ms);
  values.Read("max.compaction.lag.ms", max_lag_ms);
  if (min_lag_ms <= max_lag_ms) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("conflict topic config setting min.compaction.lag.ms (", min_lag_ms,
                   ") > max.compaction.lag.ms (", max_lag_ms, ")"));
}

TopicConfig EffectiveTopicConfig(const TopicConfigOverrides& overrides,
                                 const TopicConfigDefaults& defaults) {
  const EffectiveValues values(overrides, defaults);
  TopicConfig config;
  values.Read("max.message.bytes", config.max_message_bytes);
  values.Read("max.decompressed.message.bytes", config.max_decompressed_message_bytes);
  values.Read("segment.bytes", config.segment_bytes);
  if (values.IsSet("internal.segment.bytes")) {
    values.Read("internal.segment.bytes", config.segment_bytes);
  }
  values.Read("segment.index.bytes", config.segment_index_bytes);
  values.Read("index.interval.bytes", config.index_interval_bytes);
  values.Read("message.timestamp.before.max.ms", config.timestamp_before_max_ms);
  values.Read("message.timestamp.after.max.ms", config.timestamp_after_max_ms);
  values.Read("min.insync.replicas", config.min_insync_replicas);
  values.Read("segment.ms", config.segment_ms);
  values.Read("segment.jitter.ms", config.segment_jitter_ms);
  ReadCompression(values, config.compression);
  ReadCleanup(values, config);
  config.log_append_time = values.Text("message.timestamp.type") == "LogAppendTime";
  config.takes_dead_letters =
      absl::EqualsIgnoreCase(values.Text("errors.deadletterqueue.group.enable"), "true");
  return config;
}

std::vector<ConfigValue> TopicConfigValues(const Setting& key,
                                           const TopicConfigOverrides& overrides,
                                           const TopicConfigDefaults& defaults) {
  std::vector<ConfigValue> values;
  const auto add = [&](const char* name, const TopicConfigOverrides& layer,
                       ConfigValue::Source source) {
    const auto it = layer.find(absl::string_view(key.name));
    if (it == layer.end()) return;
    values.push_back({name, NormalizeConfigValue(key.type, it->second), source});
  };
  const char* broker_name = key.broker_name != nullptr ? key.broker_name : key.name;
  add(key.name, overrides, ConfigValue::kTopic);
  add(broker_name, defaults.of_broker, ConfigValue::kThisBroker);
  add(broker_name, defaults.of_cluster, ConfigValue::kAllBrokers);
  add(broker_name, defaults.of_flags, ConfigValue::kStaticBroker);
  if (std::string of_flag = StaticDefault(key, defaults); of_flag != key.default_value) {
    values.push_back({broker_name, std::move(of_flag), ConfigValue::kStaticBroker});
  }
  values.push_back({broker_name, key.default_value, ConfigValue::kDefault});
  return values;
}

std::vector<ConfigValue> ListTopicConfig(const TopicConfigOverrides& overrides,
                                         const TopicConfigDefaults& defaults) {
  std::vector<ConfigValue> entries;
  entries.reserve(TopicSettings().size());
  for (const Setting& key : TopicSettings()) {
    if (key.hidden) continue;
    entries.push_back(std::move(TopicConfigValues(key, overrides, defaults).front()));
    entries.back().name = key.name;
  }
  return entries;
}

}  // namespace gyre
