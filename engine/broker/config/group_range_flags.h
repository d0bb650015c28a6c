// The flags that set the default and the bounds of a group config, such as
// --group_share_min_record_lock_duration_ms. Their rows derive from the rows of the group configs.
//
// Threads: any; immutable.
#ifndef GYRE_ENGINE_BROKER_CONFIG_GROUP_RANGE_FLAGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_GROUP_RANGE_FLAGS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/config/group_settings.h"
#include "engine/broker/config/setting.h"

namespace gyre {

struct GroupRangeFlag {
  const GroupSetting* group_config;
  int64_t GroupRange::* part;
  std::string name;
  std::string text;

  int64_t& ValueIn(GroupConfig& config) const { return group_config->mutable_range(config).*part; }
};

// The flags live as long as the process.
absl::Span<const GroupRangeFlag> GroupRangeFlags();
// The rows for one of kGroupConfigPrefixes, followed by `others`.
std::vector<Setting> GroupRangeFlagRows(absl::string_view prefix, std::vector<Setting> others);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_GROUP_RANGE_FLAGS_H_
