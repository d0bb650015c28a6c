#include "engine/broker/config/broker_settings.h"

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "engine/broker/config/cluster_flags.h"
#include "engine/broker/config/flag_settings.h"
#include "engine/broker/config/group_settings.h"
#include "engine/broker/config/security_flags.h"
#include "engine/broker/config/topic_settings.h"
#include "engine/broker/config/unused_settings.h"

namespace gyre {

namespace {

// Kafka ties these defaults to the retention by rules that a broker without tiered storage lacks.
bool IsOfTieredStorage(const Setting& row) {
  return absl::StartsWith(row.name, "local.") || absl::StartsWith(row.name, "remote.");
}

BrokerSettingsByName CollectSettings() {
  BrokerSettingsByName settings;
  for (const FlagSubject& subject : FlagSettings()) {
    for (const Setting& row : subject.flags) {
      // Clients never see the value of an unknown config, not even a value that Kafka stored.
      if (row.hidden || NamesSecret(row.name)) continue;
      settings[ConfigNameOfFlag(row.name)] = {.row = &row, .is_flag = true, .read_only = !row.live};
    }
  }
  for (const auto& rows : {MembershipFlags(), ReplicationFlags(), NodeSecurityFlags()}) {
    for (const Setting& row : rows) settings.at(ConfigNameOfFlag(row.name)).of_members = true;
  }
  for (const Setting& row : TopicSettings()) {
    if (row.broker_name == nullptr) continue;
    // A default that is only stored must not look like a change of the flag with the same name.
    if (row.only_stored && settings.contains(row.broker_name)) continue;
    settings[row.broker_name] = {.row = &row, .read_only = IsOfTieredStorage(row)};
  }
  const auto add_dynamic = [&settings](const GroupSetting& setting) {
    settings[setting.row.broker_name] = {.row = &setting.row, .of_groups = &setting};
  };
  for (const GroupSetting& setting : GroupSettings()) {
    if (setting.has_dynamic_default) add_dynamic(setting);
  }
  add_dynamic(DeadLetterPrefixSetting());
  add_dynamic(DeadLetterCreationSetting());
  for (const Setting& row : UnusedBrokerSettings()) {
    BrokerSetting& setting = settings[row.name];
    setting = {.row = &row, .is_unused = true, .start_flag = setting.row};
  }
  return settings;
}

}  // namespace

const BrokerSettingsByName& BrokerSettings() {
  static const auto* const settings = new BrokerSettingsByName(CollectSettings());
  return *settings;
}

const BrokerSetting* FindBrokerSetting(absl::string_view name) {
  const auto it = BrokerSettings().find(name);
  return it == BrokerSettings().end() ? nullptr : &it->second;
}

std::string ConfigNameOfFlag(absl::string_view flag) {
  return absl::StrReplaceAll(flag, {{"_", "."}});
}

std::string FlagNameOfConfig(absl::string_view config) {
  return absl::StrReplaceAll(config, {{".", "_"}});
}

}  // namespace gyre
