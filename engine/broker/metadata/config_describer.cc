#include "engine/broker/metadata/config_describer.h"

#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/config/server_flags.h"
#include "engine/broker/config/topic_config_keys.h"
#include "engine/broker/config/topic_settings.h"
#include "engine/broker/metadata/group_configs.h"
#include "engine/broker/metadata/stored_configs.h"
#include "engine/broker/metadata/topic_defaults.h"

namespace gyre {

namespace {

DescribedConfig DescribeBrokerConfig(const std::string& name, std::vector<ConfigValue> values) {
  const BrokerSetting* setting = FindBrokerSetting(name);
  if (setting != nullptr) return {name, setting->row, std::move(values), setting->read_only};
  // An unknown config may be a password.
  return {.name = name, .values = std::move(values), .read_only = true, .is_sensitive = true};
}

// Lists only the configs that are set on the resource.
std::vector<DescribedConfig> DescribeOwn(const TopicConfigOverrides& own,
                                         ConfigValue::Source source) {
  std::vector<DescribedConfig> configs;
  for (const auto& [name, value] : own) {
    std::vector<ConfigValue> values = {{name, value, source}};
    if (source == ConfigValue::kAllBrokers) {
      configs.push_back(DescribeBrokerConfig(name, std::move(values)));
    } else {
      configs.push_back({.name = name, .values = std::move(values), .read_only = true});
    }
  }
  return configs;
}

}  // namespace

ConfigDescriber::ConfigDescriber(const BrokerConfig& config, const MetadataImage& image)
    : config_(config),
      image_(image),
      of_broker_(image.ConfigsOf(ThisBrokerResource(config))),
      of_cluster_(image.ConfigsOf(AllBrokersResource())),
      defaults_(TopicDefaults(config, image)) {}

std::vector<DescribedConfig> ConfigDescriber::Describe(const ConfigResource& resource) const {
  const TopicConfigOverrides& own = image_.ConfigsOf(resource);
  switch (resource.type) {
    case ConfigResourceType::kTopic:
      return DescribeTopic(own);
    case ConfigResourceType::kBroker:
      if (resource.name == kAllBrokersName) return DescribeOwn(own, ConfigValue::kAllBrokers);
      return DescribeThisBroker();
    case ConfigResourceType::kClientMetrics:
      return DescribeOwn(own, ConfigValue::kClientMetrics);
    case ConfigResourceType::kGroup:
      return DescribeGroup(own);
    case ConfigResourceType::kBrokerLogger:
      break;
  }
  return {};
}

std::vector<DescribedConfig> ConfigDescriber::DescribeTopic(const TopicConfigOverrides& own) const {
  std::vector<DescribedConfig> configs;
  configs.reserve(TopicSettings().size());
  for (const Setting& row : TopicSettings()) {
    if (row.hidden && !own.contains(row.name)) continue;
    configs.push_back({.name = row.name,
                       .row = &row,
                       .values = TopicConfigValues(row, own, defaults_),
                       .default_is_synonym = row.broker_name != nullptr && !row.has_own_default});
  }
  // A newer controller may know more configs than this broker.
  for (const auto& [name, value] : own) {
    if (!config_.cluster.is_member() || FindTopicSetting(name) != nullptr) continue;
    configs.push_back({.name = name, .values = {{name, value, ConfigValue::kTopic}}});
  }
  return configs;
}

std::vector<DescribedConfig> ConfigDescriber::DescribeGroup(const TopicConfigOverrides& own) const {
  // A newer Kafka may have stored further configs.
  std::vector<DescribedConfig> configs = DescribeOwn(own, ConfigValue::kGroup);
  std::erase_if(configs, [](const DescribedConfig& each) { return FindGroupSetting(each.name); });
  for (const GroupSetting& setting : GroupSettings()) {
    const char* name = setting.row.name;
    if (setting.row.hidden && !own.contains(name)) continue;
    std::vector<ConfigValue> values = GroupDefaultValues(setting);
    if (auto value = StoredGroupValue(setting, config_.groups, own, name)) {
      values.insert(values.begin(), {name, *std::move(value), ConfigValue::kGroup});
    }
    configs.push_back({.name = name, .row = &setting.row, .values = std::move(values)});
  }
  return configs;
}

std::vector<ConfigValue> ConfigDescriber::GroupDefaultValues(const GroupSetting& setting) const {
  const Setting& row = setting.row;
  const char* name = row.broker_name != nullptr ? row.broker_name : row.name;
  std::vector<ConfigValue> values;
  for (const auto& [layer, source] : {std::pair(&of_broker_, ConfigValue::kThisBroker),
                                      std::pair(&of_cluster_, ConfigValue::kAllBrokers)}) {
    auto value = StoredGroupValue(setting, config_.groups, *layer, name);
    if (value && setting.has_dynamic_default) values.push_back({name, *std::move(value), source});
  }
  if (std::string given = setting.StaticDefault(config_.groups); given != row.default_value) {
    values.push_back({name, std::move(given), ConfigValue::kStaticBroker});
  }
  values.push_back({name, row.default_value, ConfigValue::kDefault});
  return values;
}

std::vector<DescribedConfig> ConfigDescriber::DescribeThisBroker() const {
  std::vector<DescribedConfig> configs;
  for (const auto& [name, setting] : BrokerSettings()) {
    if (setting.start_flag != nullptr && config_.server_flags != nullptr &&
        config_.cluster.is_member()) {
      configs.push_back({name, setting.start_flag, FlagValues(name, *setting.start_flag)});
    } else if (setting.is_unused || (setting.of_members && !config_.cluster.is_member())) {
      // A listed default would suggest that the broker has the feature.
      std::vector<ConfigValue> values = StoredValues(name, setting.row->type);
      if (!values.empty()) configs.push_back(DescribeBrokerConfig(name, std::move(values)));
    } else if (setting.of_groups != nullptr) {
      configs.push_back(DescribeBrokerConfig(name, GroupDefaultValues(*setting.of_groups)));
    } else if (!setting.is_flag) {
      configs.push_back(DescribeBrokerConfig(name, TopicConfigValues(*setting.row, {}, defaults_)));
    } else if (config_.server_flags != nullptr) {
      configs.push_back(DescribeBrokerConfig(name, FlagValues(name, *setting.row)));
    }
  }
  std::set<std::string> unknown;
  for (const TopicConfigOverrides* layer : {&of_broker_, &of_cluster_}) {
    for (const auto& [name, value] : *layer) {
      if (FindBrokerSetting(name) != nullptr || !unknown.insert(name).second) continue;
      configs.push_back(DescribeBrokerConfig(name, StoredValues(name, SettingType::kString)));
    }
  }
  return configs;
}

std::vector<ConfigValue> ConfigDescriber::StoredValues(const std::string& name,
                                                       SettingType type) const {
  std::vector<ConfigValue> values;
  for (const auto& [layer, source] : {std::pair(&of_broker_, ConfigValue::kThisBroker),
                                      std::pair(&of_cluster_, ConfigValue::kAllBrokers)}) {
    const auto it = layer->find(name);
    if (it == layer->end()) continue;
    values.push_back({name, NormalizeConfigValue(type, it->second), source});
  }
  return values;
}

std::vector<ConfigValue> ConfigDescriber::FlagValues(const std::string& name,
                                                     const Setting& row) const {
  std::vector<ConfigValue> values = StoredValues(name, row.type);
  if (std::string given = config_.server_flags->StartValue(row.name); given != row.default_value) {
    values.push_back({name, std::move(given), ConfigValue::kStaticBroker});
  }
  values.push_back({name, row.default_value, ConfigValue::kDefault});
  // The server runs with another value after a change over HTTP, or if the stored value is unfit.
  std::string current = config_.server_flags->CurrentValue(row.name);
  if (current != values.front().value) {
    values.insert(values.begin(), {name, std::move(current), ConfigValue::kStaticBroker});
  }
  return values;
}

}  // namespace gyre
