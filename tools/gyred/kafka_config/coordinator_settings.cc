#include "tools/gyred/kafka_config/coordinator_settings.h"

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/config/coordinator_flags.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/config/group_range_flags.h"
#include "engine/broker/config/group_settings.h"
#include "engine/broker/config/setting.h"
#include "engine/broker/groups/assignors/assignors.h"
#include "engine/config/properties.h"
#include "tools/gyred/flags/flag_rules.h"

namespace gyre {
namespace {

void KeepKnownAssignors(ServerProperties& file) {
  constexpr char kWhy[] = "gyred has only the assignors uniform and range, and loads no Java class";
  const Property list = file.Get("group.consumer.assignors");
  if (list.line == 0) return;
  std::vector<std::string> names = ItemsOf(list.value);
  const bool had_unknown =
      std::erase_if(names, [](const std::string& name) { return !FindAssignor(name); }) > 0;
  if (names.empty()) return file.Ignore(list, absl::StrCat(kWhy, "; the default applies"));
  if (had_unknown) file.Remark(list, absl::StrCat(kWhy, "; the other names are dropped"));
  file.Put({list.key, absl::StrJoin(names, ","), list.line});
}

void KeepValidValues(const std::vector<Setting>& rows, const FlagRegistry& flags,
                     ServerProperties& file) {
  const FlagValues given = flags.Given();
  for (const Setting& row : rows) {
    const Property setting = file.Get(ConfigNameOfFlag(row.name));
    if (setting.line == 0 || given.contains(row.name)) continue;
    const absl::Status status = flags.CheckValue(row.name, setting.value);
    if (!status.ok()) file.Ignore(setting, absl::StrCat(status.message(), "; the default applies"));
  }
}

// The numbers of a type of group bound each other, so the file's numbers apply all or none.
void KeepConsistentRanges(absl::string_view prefix, const FlagValues& given,
                          ServerProperties& file) {
  GroupConfig groups;
  std::vector<Property> settings;
  for (const GroupRangeFlag& flag : GroupRangeFlags()) {
    if (!absl::StartsWith(flag.group_config->row.name, prefix)) continue;
    // No earlier release had such a flag, so a contradiction may stop the start.
    if (given.contains(flag.name)) return;
    const Property setting = file.Get(ConfigNameOfFlag(flag.name));
    if (setting.line != 0 && absl::SimpleAtoi(setting.value, &flag.ValueIn(groups))) {
      settings.push_back(setting);
    }
  }
  const absl::Status status = CheckGroupRangeFlags(groups, prefix);
  if (status.ok()) return;
  for (const Property& setting : settings) {
    file.Ignore(setting, absl::StrCat(status.message(),
                                      "; until then the defaults of all these numbers apply"));
  }
}

}  // namespace

void KeepUsableCoordinatorSettings(const FlagRegistry& flags, ServerProperties& file) {
  // Kafka reads this word in any case.
  if (const Property policy = file.Get("group.consumer.migration.policy"); policy.line != 0) {
    file.Put({policy.key, absl::AsciiStrToLower(policy.value), policy.line});
  }
  KeepKnownAssignors(file);
  for (const auto& rows :
       {ConsumerProtocolFlags(), ShareGroupFlags(), StreamsGroupFlags(), TransactionFlags()}) {
    KeepValidValues(rows, flags, file);
  }
  for (const absl::string_view prefix : kGroupConfigPrefixes) {
    KeepConsistentRanges(prefix, flags.Given(), file);
  }
}

}  // namespace gyre
