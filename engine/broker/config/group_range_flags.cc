#include "engine/broker/config/group_range_flags.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace gyre {

namespace {

std::vector<GroupRangeFlag> CollectGroupRangeFlags() {
  std::vector<GroupRangeFlag> flags;
  for (const GroupSetting& setting : GroupSettings()) {
    if (setting.range == nullptr) continue;
    const Setting& row = setting.row;
    const auto add = [&](const char* name, int64_t GroupRange::* part, std::string text) {
      if (name == nullptr) return;
      flags.push_back({&setting, part, absl::StrReplaceAll(name, {{".", "_"}}), std::move(text)});
    };
    add(row.broker_name, &GroupRange::default_value,
        absl::StrCat(row.text, " The group config ", row.name,
                     " replaces the flag for one group."));
    const std::string bounded = absl::StrCat(" value of ", row.name, " and of its flag.");
    add(setting.min_name, &GroupRange::min, "The smallest" + bounded);
    add(setting.max_name, &GroupRange::max, "The largest" + bounded);
  }
  return flags;
}

}  // namespace

absl::Span<const GroupRangeFlag> GroupRangeFlags() {
  static const auto* const flags = new std::vector<GroupRangeFlag>(CollectGroupRangeFlags());
  return *flags;
}

std::vector<Setting> GroupRangeFlagRows(absl::string_view prefix, std::vector<Setting> others) {
  GroupConfig defaults;
  std::vector<Setting> rows;
  for (const GroupRangeFlag& flag : GroupRangeFlags()) {
    const Setting& config = flag.group_config->row;
    if (!absl::StartsWith(config.name, prefix)) continue;
    rows.push_back({flag.name.c_str(), config.type, absl::StrCat(flag.ValueIn(defaults)),
                    config.valid, flag.text.c_str()});
  }
  for (Setting& row : others) rows.push_back(std::move(row));
  return rows;
}

}  // namespace gyre
