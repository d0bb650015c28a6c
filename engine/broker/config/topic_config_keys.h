// Checks the key and the value of a topic config against the table (topic_settings.cc), by
// Kafka's rules for values as text.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_CONFIG_TOPIC_CONFIG_KEYS_H_
#define GYRE_ENGINE_BROKER_CONFIG_TOPIC_CONFIG_KEYS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/setting.h"

namespace gyre {

// INVALID_ARGUMENT with a message that names the config and its valid values.
absl::Status ValidateTopicConfig(absl::string_view name, absl::string_view value);
// The same check for a value from the metadata log. A stored list may have empty items,
// because release ee612f0 accepts them.
absl::Status ValidateStoredTopicConfig(absl::string_view name, absl::string_view value);

// Checks `value` for the broker config that the topic config `row` follows. An error names the
// broker config.
absl::Status ValidateTopicDefault(const Setting& row, absl::string_view value);

// Checks `value` for any row, under the row's own name.
absl::Status ValidateConfigValue(const Setting& row, absl::string_view value);

// Writes a value as Kafka shows it: "7" for " +7", "a,b" for "a, b,a". Text that is no value of the
// type is only trimmed.
std::string NormalizeConfigValue(SettingType type, absl::string_view value);

// Strips the characters that Kafka ignores around a value: all up to and including 0x20.
absl::string_view TrimConfigValue(absl::string_view value);
// Splits a list at its commas and drops empty items.
std::vector<absl::string_view> SplitConfigList(absl::string_view value);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_TOPIC_CONFIG_KEYS_H_
