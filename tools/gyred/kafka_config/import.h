// gyred --config: translates the server.properties of Apache Kafka into flags (decision 0034).
//
// Threads: one, before others start.
#ifndef GYRE_TOOLS_GYRED_KAFKA_CONFIG_IMPORT_H_
#define GYRE_TOOLS_GYRED_KAFKA_CONFIG_IMPORT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/gyred/flags/flag_registry.h"

namespace gyre {

// Sets the flags that were not given from the file that --config names, if any. Returns the lines
// of a table of the settings that gyred does not take as written. INVALID_ARGUMENT has one line
// "PATH:LINE: KEY: …" for each refused setting. The other settings have then become flags, which
// `is_partial` reports.
absl::StatusOr<std::vector<std::string>> ImportKafkaConfig(FlagRegistry& flags,
                                                           bool* is_partial = nullptr);

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_KAFKA_CONFIG_IMPORT_H_
