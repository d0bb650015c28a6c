// The table of settings, second half: the configs that a topic may carry, with Kafka's names,
// types, defaults and valid values.
//
// Threads: any; immutable.
#ifndef GYRE_ENGINE_BROKER_CONFIG_TOPIC_SETTINGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_TOPIC_SETTINGS_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/broker/config/setting.h"

namespace gyre {

// The lower bound of a topic's segment.bytes.
inline constexpr int32_t kMinTopicSegmentBytes = 1 << 20;
// The lower bound of internal.segment.bytes and of --log_segment_bytes.
inline constexpr int32_t kMinSegmentBytes = 14;

// Every topic config, sorted by name. The rows live as long as the process.
absl::Span<const Setting> TopicSettings();
// Returns null if there is no such config.
const Setting* FindTopicSetting(absl::string_view name);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_TOPIC_SETTINGS_H_
