// The configs a topic may carry: Kafka's names, types, defaults and legal
// values, and the broker config that stands behind each.
//
// Threads: any; immutable tables.
#ifndef GYRE_ENGINE_BROKER_CONFIG_TOPIC_CONFIG_KEYS_H_
#define GYRE_ENGINE_BROKER_CONFIG_TOPIC_CONFIG_KEYS_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace gyre {

enum class ConfigType : uint8_t { kBool, kInt, kLong, kDouble, kString, kList };

struct TopicConfigKey {
  const char* name;
  ConfigType type;
  const char* default_value;
  // Inclusive; for kInt, kLong and kDouble.
  double min;
  double max;
  // The only legal values, comma-separated; for kString and kList. Null = any.
  const char* choices;
  // Known and honoured, but not listed to clients.
  bool hidden;
  // The broker config that topics follow which say nothing, of those that may be
  // changed at run time. Null = none.
  const char* broker_name = nullptr;
};

// Sorted by name.
absl::Span<const TopicConfigKey> TopicConfigKeys();
// Null when there is no such config.
const TopicConfigKey* FindTopicConfigKey(absl::string_view name);

// INVALID_ARGUMENT with a message that names the config and its legal values.
absl::Status ValidateTopicConfig(absl::string_view name, absl::string_view value);
// The same for a value that is stored already: an earlier release took lists with
// empty items, which mean nothing.
absl::Status ValidateStoredTopicConfig(absl::string_view name, absl::string_view value);

// Without what Kafka ignores around a value: every character up to the space.
absl::string_view TrimConfigValue(absl::string_view value);
// The items of a list, without empty ones.
std::vector<absl::string_view> SplitConfigList(absl::string_view value);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_TOPIC_CONFIG_KEYS_H_
