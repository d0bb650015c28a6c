// The table of settings as Kafka clients see a broker: every flag under its name with dots,
// every broker config that a config of topics or groups follows, and Kafka's configs that are only
// stored. No row is written here.
//
// Threads: any; immutable.
#ifndef GYRE_ENGINE_BROKER_CONFIG_BROKER_SETTINGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_BROKER_SETTINGS_H_

#include <functional>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/config/setting.h"

namespace gyre {

struct GroupSetting;

struct BrokerSetting {
  const Setting* row = nullptr;
  bool is_flag = false;  // otherwise `row` is a config of topics or groups, or unused
  bool read_only = false;
  bool of_members = false;                  // a flag on which a single node does not act
  bool is_unused = false;                   // `row` is one of UnusedBrokerSettings
  const Setting* start_flag = nullptr;      // with is_unused: a flag of the same name, if any
  const GroupSetting* of_groups = nullptr;  // set for a dynamic default of groups
};

using BrokerSettingsByName = std::map<std::string, BrokerSetting, std::less<>>;

const BrokerSettingsByName& BrokerSettings();
// Returns null if there is no such config.
const BrokerSetting* FindBrokerSetting(absl::string_view name);

// "num.io.threads" for "num_io_threads".
std::string ConfigNameOfFlag(absl::string_view flag);
std::string FlagNameOfConfig(absl::string_view config);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_BROKER_SETTINGS_H_
