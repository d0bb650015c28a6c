// The settings of an Apache Kafka broker that no flag of gyred is named after.
//
// Threads: any; immutable.
#ifndef GYRE_TOOLS_GYRED_FLAGS_KAFKA_NAMES_H_
#define GYRE_TOOLS_GYRED_FLAGS_KAFKA_NAMES_H_

#include <cstdint>

#include "absl/strings/string_view.h"

namespace gyre {

// A setting that Kafka reads if the preferred setting is absent.
struct KafkaSynonym {
  const char* key;
  const char* preferred_key;
  int64_t unit_ms = 0;  // 0: the value needs no conversion
};

// Of two synonyms for one setting, the first wins.
inline constexpr KafkaSynonym kKafkaSynonyms[] = {
    {"broker.id", "node.id"},
    {"log.dir", "log.dirs"},
    {"log.retention.minutes", "log.retention.ms", 60'000},
    {"log.retention.hours", "log.retention.ms", 3'600'000},
    {"log.roll.hours", "log.roll.ms", 3'600'000},
    {"log.roll.jitter.hours", "log.roll.jitter.ms", 3'600'000},
};

// Settings that gyred lacks.
struct AbsentSettings {
  const char* patterns;  // as for fnmatch(3), with spaces between them
  const char* advice;
  // Null if gyred can safely ignore every value. Otherwise only this value and "" are safe.
  const char* only_safe_value = nullptr;
};

// Precondition: no flag is named after `key`. Null if Kafka has no such setting either.
const AbsentSettings* FindAbsentSetting(absl::string_view key);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_FLAGS_KAFKA_NAMES_H_
