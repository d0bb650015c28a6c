// The settings of consumer groups and their committed offsets, with Kafka's defaults.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_BROKER_CONFIG_GROUP_CONFIG_H_
#define GYRE_ENGINE_BROKER_CONFIG_GROUP_CONFIG_H_

#include <cstdint>

namespace gyre {

struct GroupConfig {
  int32_t initial_rebalance_delay_ms = 3'000;
  int32_t min_session_timeout_ms = 6'000;
  int32_t max_session_timeout_ms = 1'800'000;
  int32_t max_size = INT32_MAX;
  int32_t offset_metadata_max_bytes = 4'096;
  int32_t offsets_commit_timeout_ms = 5'000;
  int32_t offsets_retention_minutes = 10'080;
  int32_t offsets_retention_check_interval_ms = 600'000;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_GROUP_CONFIG_H_
