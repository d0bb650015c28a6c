#include "engine/broker/metadata/stored_configs.h"

#include "absl/strings/str_cat.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/config/topic_config_keys.h"
#include "engine/broker/metadata/topic_name.h"

namespace gyre {

namespace {

std::optional<ConfigRefusal> CheckTopic(const std::string& name, const MetadataImage& image) {
  if (const char* why = WhyTopicNameIsInvalid(name)) {
    return ConfigRefusal{ErrorCode::kInvalidTopic, absl::StrCat("Topic name is invalid: ", why)};
  }
  if (image.FindTopic(name) != nullptr) return std::nullopt;
  return ConfigRefusal{ErrorCode::kUnknownTopicOrPartition,
                       absl::StrCat("The topic '", name, "' does not exist.")};
}

}  // namespace

ConfigResource ThisBrokerResource(const BrokerConfig& config) {
  return {ConfigResourceType::kBroker, absl::StrCat(config.node_id)};
}

ConfigResource AllBrokersResource() { return {ConfigResourceType::kBroker, kAllBrokersName}; }

std::optional<ConfigRefusal> CheckConfigResource(const ConfigResource& resource,
                                                 const BrokerConfig& config,
                                                 const MetadataImage& image) {
  switch (resource.type) {
    case ConfigResourceType::kTopic:
      return CheckTopic(resource.name, image);
    case ConfigResourceType::kBroker:
    case ConfigResourceType::kBrokerLogger:
      if (resource == AllBrokersResource() || resource.name == absl::StrCat(config.node_id)) {
        return std::nullopt;
      }
      return ConfigRefusal{ErrorCode::kInvalidRequest,
                           absl::StrCat("Unexpected broker id '", resource.name,
                                        "': this broker has the id ", config.node_id, ".")};
    case ConfigResourceType::kClientMetrics:
    case ConfigResourceType::kGroup:
      if (!resource.name.empty()) return std::nullopt;
      return ConfigRefusal{ErrorCode::kInvalidRequest, "The resource needs a name."};
  }
  return ConfigRefusal{
      ErrorCode::kInvalidRequest,
      absl::StrCat("Unknown resource type ", static_cast<int>(resource.type), ".")};
}

FlagTargets StoredFlags(const BrokerConfig& config, const MetadataImage& image) {
  FlagTargets flags;
  for (const ConfigResource& resource : {AllBrokersResource(), ThisBrokerResource(config)}) {
    for (const auto& [name, value] : image.ConfigsOf(resource)) {
      const BrokerSetting* setting = FindBrokerSetting(name);
      if (setting == nullptr || !setting->row->live) continue;
      flags[setting->row->name] = NormalizeConfigValue(setting->row->type, value);
    }
  }
  return flags;
}

}  // namespace gyre
