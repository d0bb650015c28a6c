// The table of a group's own configs. Most of them replace a value of GroupConfig for one group,
// within the broker's bounds. The flags for those defaults and bounds follow from the same rows.
//
// Threads: any; immutable.
#ifndef GYRE_ENGINE_BROKER_CONFIG_GROUP_SETTINGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_GROUP_SETTINGS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/config/setting.h"

namespace gyre {

// The name of a config begins with the type of the groups that it acts on, and a dot.
inline constexpr absl::string_view kGroupConfigPrefixes[] = {"consumer.", "share.", "streams."};

inline constexpr char kSessionTimeoutConfig[] = "consumer.session.timeout.ms";
inline constexpr char kHeartbeatIntervalConfig[] = "consumer.heartbeat.interval.ms";
inline constexpr char kAssignmentIntervalConfig[] = "consumer.assignment.interval.ms";

struct GroupSetting {
  // `broker_name` names the broker's default. The row's own bounds limit the flags.
  Setting row;
  // A number has a range in GroupConfig, and may have broker configs that move its bounds.
  const GroupRange& (*range)(const GroupConfig&) = nullptr;
  GroupRange& (*mutable_range)(GroupConfig&) = nullptr;
  const char* min_name = nullptr;
  const char* max_name = nullptr;
  // Any other value may have a default in GroupConfig, and a rule that the row cannot express. The
  // rule describes the valid values, or returns null for a valid value.
  std::string (*text_default)(const GroupConfig&) = nullptr;
  const char* (*why_invalid)(absl::string_view value) = nullptr;
  // Clients may change the broker's default, which the metadata log then holds.
  bool has_dynamic_default = false;

  // The value that the broker's flags give.
  std::string StaticDefault(const GroupConfig& config) const;
  // INVALID_ARGUMENT unless `value` is valid and within the broker's bounds. The message calls the
  // config `name`.
  absl::Status Validate(const GroupConfig& config, const char* name, absl::string_view value) const;
  // Normalizes a value of the metadata log; null if it is invalid. A number may be older than the
  // broker's bounds, and then counts as the nearest bound.
  std::optional<std::string> Interpret(const GroupConfig& config, absl::string_view stored) const;
};

// Sorted by name.
absl::Span<const GroupSetting> GroupSettings();
// Null if there is no such config.
const GroupSetting* FindGroupSetting(absl::string_view name);

// Two dynamic configs of the broker that no group can replace.
const GroupSetting& DeadLetterPrefixSetting();
const GroupSetting& DeadLetterCreationSetting();

// The start of a share group in a partition that the group has never read.
struct ShareOffsetReset {
  enum class Kind : uint8_t { kLatest, kEarliest, kByDuration };
  Kind kind = Kind::kLatest;
  int64_t duration_ms = 0;  // for kByDuration: the age of the first record, at least 0

  bool operator==(const ShareOffsetReset&) const = default;
};

// Reads "latest", "earliest" or "by_duration:PnDTnHnMn.nS". Null for any other text.
std::optional<ShareOffsetReset> ParseShareOffsetReset(absl::string_view text);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_GROUP_SETTINGS_H_
