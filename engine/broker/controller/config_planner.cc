#include "engine/broker/controller/config_planner.h"

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/config/group_settings.h"
#include "engine/broker/config/topic_config_keys.h"
#include "engine/broker/config/topic_settings.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/group_configs.h"
#include "engine/broker/metadata/topic_defaults.h"
#include "glog/logging.h"
#include "proto/wire/reader.h"

namespace gyre {

namespace {

using Operation = ConfigEdit::Operation;

template <typename... Parts>
ConfigRefusal Refuse(ErrorCode error, const Parts&... message) {
  return {error, absl::StrCat(message...)};
}

std::optional<ConfigRefusal> RefuseIfFailed(ErrorCode error, const absl::Status& status) {
  if (status.ok()) return std::nullopt;
  return Refuse(error, status.message());
}

std::optional<std::string> ValueIn(const TopicConfigOverrides& configs, absl::string_view key) {
  const auto it = configs.find(key);
  if (it == configs.end()) return std::nullopt;
  return it->second;
}

const Setting* FindRow(const ConfigResource& resource, absl::string_view key) {
  if (resource.type == ConfigResourceType::kTopic) return FindTopicSetting(key);
  if (resource.type == ConfigResourceType::kGroup) {
    const GroupSetting* setting = FindGroupSetting(key);
    return setting == nullptr ? nullptr : &setting->row;
  }
  if (resource.type != ConfigResourceType::kBroker) return nullptr;
  const BrokerSetting* setting = FindBrokerSetting(key);
  return setting == nullptr ? nullptr : setting->row;
}

// Kafka keeps the configs of logins for each broker, and takes no default for them.
bool IsOfOneBroker(absl::string_view key) {
  const BrokerSetting* setting = FindBrokerSetting(key);
  return setting != nullptr && setting->is_unused && absl::StartsWith(key, "sasl.");
}

std::string EditList(absl::string_view list, Operation operation, absl::string_view operand) {
  if (operation == Operation::kAppend) {
    return NormalizeConfigValue(SettingType::kList, absl::StrCat(list, ",", operand));
  }
  const std::vector<absl::string_view> named = SplitConfigList(operand);
  const std::set<absl::string_view> unwanted(named.begin(), named.end());
  std::vector<absl::string_view> items = SplitConfigList(list);
  std::erase_if(items, [&](absl::string_view item) { return unwanted.contains(item); });
  return absl::StrJoin(items, ",");
}

// The configs that need a record, each with its new value or null.
std::map<std::string, std::optional<std::string>> Differences(const ConfigChange& change,
                                                              const TopicConfigOverrides& before,
                                                              const TopicConfigOverrides& after) {
  std::map<std::string, std::optional<std::string>> differences;
  for (const auto& [key, value] : before) {
    if (!after.contains(key)) differences[key] = std::nullopt;
  }
  // A broker config is always written, because the server may run with another value.
  const bool always = change.resource.type == ConfigResourceType::kBroker;
  for (const ConfigEdit& edit : change.edits) {
    std::optional<std::string> value = ValueIn(after, edit.key);
    if (!value.has_value() || (!always && value == ValueIn(before, edit.key))) continue;
    differences[edit.key] = std::move(value);
  }
  return differences;
}

// Kafka turns eligible leader replicas (KIP-966) on in a directory that it formats, and then relies
// on one min.insync.replicas for all brokers.
std::optional<ConfigRefusal> CheckMinInSync(const ConfigResource& resource,
                                            const std::optional<std::string>& value,
                                            const MetadataImage& image) {
  if (resource.type != ConfigResourceType::kBroker ||
      image.FeatureLevel(kEligibleLeadersFeature) == 0 ||
      value.has_value() == (resource.name == kAllBrokersName)) {
    return std::nullopt;
  }
  return Refuse(ErrorCode::kInvalidConfig, "Cannot set min.insync.replicas to ",
                value.value_or("null"),
                ": with eligible leader replicas, the config must be set for all brokers and for "
                "no single broker.");
}

std::optional<ConfigRefusal> CheckGroupValue(const GroupConfig& config, const std::string& key,
                                             const std::string& value) {
  const GroupSetting* setting = FindGroupSetting(key);
  if (setting == nullptr) {
    return Refuse(ErrorCode::kInvalidConfig, "Unknown group config name: ", key,
                  ". Describe all configs of a group to see the names.");
  }
  return RefuseIfFailed(ErrorCode::kInvalidConfig,
                        setting->Validate(config, setting->row.name, value));
}

// The value of a group without regard to the dynamic configs of brokers.
std::string OwnOrStaticValue(const GroupConfig& config, const TopicConfigOverrides& configs,
                             absl::string_view name) {
  const GroupSetting& setting = *CHECK_NOTNULL(FindGroupSetting(name));
  return StoredGroupValue(setting, config, configs, name).value_or(setting.StaticDefault(config));
}

std::optional<ConfigRefusal> CheckHeartbeatsKeepSession(const GroupConfig& config,
                                                        const TopicConfigOverrides& configs) {
  for (const absl::string_view prefix : kGroupConfigPrefixes) {
    const std::string heartbeat = absl::StrCat(prefix, "heartbeat.interval.ms");
    const std::string session = absl::StrCat(prefix, "session.timeout.ms");
    int64_t heartbeat_ms = 0;
    int64_t session_ms = 0;
    CHECK(absl::SimpleAtoi(OwnOrStaticValue(config, configs, heartbeat), &heartbeat_ms));
    CHECK(absl::SimpleAtoi(OwnOrStaticValue(config, configs, session), &session_ms));
    if (heartbeat_ms < session_ms) continue;
    return Refuse(ErrorCode::kInvalidConfig, heartbeat, " (", heartbeat_ms, ") must be less than ",
                  session, " (", session_ms, ").");
  }
  return std::nullopt;
}

}  // namespace

std::optional<ConfigRefusal> CheckConfigForm(const ConfigChange& change) {
  constexpr ErrorCode kError = ErrorCode::kInvalidRequest;
  if (change.resource.type == ConfigResourceType::kTopic && change.resource.name.empty()) {
    return Refuse(kError, "The topic needs a name. The defaults of topics are broker configs.");
  }
  if (change.resource.type == ConfigResourceType::kBrokerLogger) {
    return Refuse(kError, "This broker has no named loggers. Set the broker config minloglevel.");
  }
  std::set<absl::string_view> keys;
  for (const ConfigEdit& edit : change.edits) {
    if (!keys.insert(edit.key).second) return Refuse(kError, "Duplicate config key: ", edit.key);
    if (edit.operation < Operation::kSet || edit.operation > Operation::kSubtract) {
      return Refuse(kError, "Unknown operation ", static_cast<int>(edit.operation),
                    " for configuration ", edit.key);
    }
    if (edit.operation != Operation::kDelete && !edit.value.has_value()) {
      return Refuse(kError, "Null value not supported for configuration ", edit.key);
    }
  }
  return std::nullopt;
}

ConfigPlanner::ConfigPlanner(const BrokerConfig& config, const MetadataImage& image)
    : config_(config), image_(image), defaults_(TopicDefaults(config, image)) {}

ConfigChangeResult ConfigPlanner::Alter(const ConfigChange& change) {
  std::vector<FlagChange> flags;
  if (Refusal refusal = Plan(change, flags)) {
    return {change.resource, refusal->error, std::move(refusal->message)};
  }
  return {.resource = change.resource, .flags = std::move(flags)};
}

std::vector<ConfigChangeResult> ConfigPlanner::AlterAll(const std::vector<ConfigChange>& changes) {
  std::vector<ConfigChangeResult> results;
  results.reserve(changes.size());
  for (const ConfigChange& change : changes) results.push_back(Alter(change));
  return results;
}

ConfigPlanner::Refusal ConfigPlanner::Plan(const ConfigChange& change,
                                           std::vector<FlagChange>& flags) {
  const ConfigResource& resource = change.resource;
  if (Refusal refusal = CheckConfigForm(change)) return refusal;
  if (Refusal refusal = CheckConfigResource(resource, config_, image_)) return refusal;
  const TopicConfigOverrides& before = image_.ConfigsOf(resource);
  TopicConfigOverrides after = change.replaces_all ? TopicConfigOverrides() : before;
  for (const ConfigEdit& edit : change.edits) {
    if (Refusal refusal = Edit(resource, edit, after)) return refusal;
  }
  if (Refusal refusal = CheckTogether(resource, after)) return refusal;
  if (resource.type == ConfigResourceType::kGroup && before.empty() && !after.empty()) {
    if (Refusal refusal = AdmitGroup(resource.name)) return refusal;
  }

  std::vector<std::string> records;
  for (const auto& [key, value] : Differences(change, before, after)) {
    if (key == "min.insync.replicas") {
      if (Refusal refusal = CheckMinInSync(resource, value, image_)) return refusal;
    }
    records.push_back(EncodeConfigRecord(resource, key, value));
    const Setting* row = FindRow(resource, key);
    if (row == nullptr || !row->live || config_.server_flags == nullptr) continue;
    if (!change.flag_permission.ok()) {
      return Refuse(ErrorCode::kClusterAuthorizationFailed, "Cannot set ", key, " to ",
                    value.value_or("null"), ": ", change.flag_permission.message());
    }
    flags.push_back(FlagChangeOf(resource, *row, value));
  }
  if (!batch_.TryAdd(std::move(records))) {
    return Refuse(ErrorCode::kPolicyViolation, "A request may change ", PlannedBatch::kMaxRecords,
                  " configs of ", PlannedBatch::kMaxRecordBytes,
                  " bytes in all. Split the request.");
  }
  if (resource.type == ConfigResourceType::kBroker) defaults_ = DefaultsWith(resource, after);
  return std::nullopt;
}

ConfigPlanner::Refusal ConfigPlanner::Edit(const ConfigResource& resource, const ConfigEdit& edit,
                                           TopicConfigOverrides& configs) const {
  if (edit.operation == Operation::kDelete) {
    configs.erase(edit.key);
    return std::nullopt;
  }
  const Setting* row = FindRow(resource, edit.key);
  std::string value = edit.value.value_or("");
  if (edit.operation != Operation::kSet) {
    if (row == nullptr || row->type != SettingType::kList) {
      return Refuse(ErrorCode::kInvalidConfig, "Cannot append or subtract ", value,
                    ": configuration ", edit.key, " is not a list.");
    }
    value = EditList(EffectiveValue(resource, *row), edit.operation, value);
  }
  if (value.size() > wire::Reader::kMaxStringSize) {
    return Refuse(ErrorCode::kInvalidConfig, "The value of configuration ", edit.key,
                  " would have ", value.size(), " bytes; the limit is ",
                  wire::Reader::kMaxStringSize, ".");
  }
  if (Refusal refusal = CheckValue(resource, edit.key, value)) return refusal;
  // Kafka reads every normalized value, but not every spelling that the checks accept.
  configs[edit.key] = NormalizeConfigValue(CHECK_NOTNULL(row)->type, value);
  return std::nullopt;
}

ConfigPlanner::Refusal ConfigPlanner::CheckValue(const ConfigResource& resource,
                                                 const std::string& key,
                                                 const std::string& value) const {
  if (resource.type == ConfigResourceType::kTopic) {
    return RefuseIfFailed(ErrorCode::kInvalidConfig, ValidateTopicConfig(key, value));
  }
  if (resource.type == ConfigResourceType::kGroup) {
    return CheckGroupValue(config_.groups, key, value);
  }
  if (resource == AllBrokersResource() && IsOfOneBroker(key)) {
    return Refuse(ErrorCode::kInvalidRequest, "Cannot set ", key, " for all brokers: name broker ",
                  config_.node_id, ".");
  }
  if (resource.type == ConfigResourceType::kBroker) return CheckBrokerValue(key, value);
  return Refuse(ErrorCode::kInvalidConfig, "Cannot set ", key, " to ", value,
                ": only topics, groups and brokers have configs on this broker.");
}

ConfigPlanner::Refusal ConfigPlanner::CheckBrokerValue(const std::string& key,
                                                       const std::string& value) const {
  constexpr ErrorCode kError = ErrorCode::kInvalidRequest;
  const BrokerSetting* setting = FindBrokerSetting(key);
  if (setting == nullptr || (setting->is_flag && config_.server_flags == nullptr)) {
    // The value may be a password, so the message leaves it out.
    return Refuse(kError, "Unknown broker config name: ", key,
                  ". Describe the broker's configs to see all names.");
  }
  if (setting->read_only) {
    return Refuse(kError, "Cannot update ", key, " to ", value, " dynamically: ",
                  setting->is_flag
                      ? absl::StrCat("start the broker with --", setting->row->name, ".")
                      : "this broker has no tiered storage.");
  }
  // Kafka would ignore all configs of the resource for this spelling, the retention among them.
  if (key == "max.connections.per.ip.overrides" && absl::StrContains(value, '[')) {
    return Refuse(kError, "Invalid value ", value, " for configuration ", key,
                  ": write IPv6 addresses without brackets.");
  }
  if (setting->is_flag) return std::nullopt;
  if (setting->of_groups != nullptr) {
    return RefuseIfFailed(kError, setting->of_groups->Validate(config_.groups, key.c_str(), value));
  }
  if (setting->is_unused) return RefuseIfFailed(kError, ValidateConfigValue(*setting->row, value));
  return RefuseIfFailed(kError, ValidateTopicDefault(*setting->row, value));
}

ConfigPlanner::Refusal ConfigPlanner::CheckTogether(const ConfigResource& resource,
                                                    const TopicConfigOverrides& configs) const {
  if (resource.type == ConfigResourceType::kTopic) {
    return RefuseIfFailed(ErrorCode::kInvalidConfig, ValidateTogether(configs, defaults_));
  }
  if (resource.type == ConfigResourceType::kGroup) {
    return CheckHeartbeatsKeepSession(config_.groups, configs);
  }
  if (resource.type != ConfigResourceType::kBroker) return std::nullopt;
  // With defaults that contradict each other, no plain topic could be created.
  return RefuseIfFailed(ErrorCode::kInvalidRequest,
                        ValidateTogether({}, DefaultsWith(resource, configs)));
}

ConfigPlanner::Refusal ConfigPlanner::AdmitGroup(const std::string& group_id) {
  if (!groups_.has_value()) {
    groups_ = ConfiguredGroups{};
    for (const auto& [resource, configs] : image_.other_configs()) {
      if (resource.type != ConfigResourceType::kGroup) continue;
      ++groups_->count;
      groups_->id_bytes += resource.name.size();
    }
  }
  if (groups_->count >= kMaxConfiguredGroups ||
      groups_->id_bytes + group_id.size() > kMaxConfiguredGroupIdBytes) {
    return Refuse(ErrorCode::kPolicyViolation, "At most ", kMaxConfiguredGroups,
                  " groups may have configs, with ids of ", kMaxConfiguredGroupIdBytes,
                  " bytes in all. Delete the configs of groups that are gone.");
  }
  ++groups_->count;
  groups_->id_bytes += group_id.size();
  return std::nullopt;
}

std::string ConfigPlanner::EffectiveValue(const ConfigResource& resource,
                                          const Setting& row) const {
  if (resource.type == ConfigResourceType::kTopic) {
    return TopicConfigValues(row, image_.ConfigsOf(resource), defaults_).front().value;
  }
  if (resource.type == ConfigResourceType::kGroup) {
    return OwnOrStaticValue(config_.groups, image_.ConfigsOf(resource), row.name);
  }
  TopicConfigDefaults defaults = defaults_;
  if (resource.name == kAllBrokersName) defaults.of_broker.clear();
  return TopicConfigValues(row, {}, defaults).front().value;
}

TopicConfigDefaults ConfigPlanner::DefaultsWith(const ConfigResource& resource,
                                                const TopicConfigOverrides& configs) const {
  TopicConfigDefaults defaults = defaults_;
  auto& layer = resource.name == kAllBrokersName ? defaults.of_cluster : defaults.of_broker;
  layer = ToTopicConfigs(configs);
  return defaults;
}

FlagChange ConfigPlanner::FlagChangeOf(const ConfigResource& resource, const Setting& row,
                                       const std::optional<std::string>& value) const {
  const bool is_for_all = resource.name == kAllBrokersName;
  const ConfigResource other = is_for_all ? ThisBrokerResource(config_) : AllBrokersResource();
  std::optional<std::string> of_other =
      ValueIn(image_.ConfigsOf(other), ConfigNameOfFlag(row.name));
  if (!value.has_value()) return {row.name, std::move(of_other)};
  return {.flag = row.name, .value = value, .is_direct = !is_for_all || !of_other.has_value()};
}

std::string DescribeFlagChanges(const std::vector<FlagChange>& flags) {
  return absl::StrJoin(flags, ", ", [](std::string* text, const FlagChange& change) {
    absl::StrAppend(text, ConfigNameOfFlag(change.flag), "=", change.value.value_or("null"));
  });
}

}  // namespace gyre
