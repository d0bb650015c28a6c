// The broker's settings for every type of group and for committed offsets, with Kafka's defaults.
// metadata/group_configs.h finds the values that apply to one group.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_BROKER_CONFIG_GROUP_CONFIG_H_
#define GYRE_ENGINE_BROKER_CONFIG_GROUP_CONFIG_H_

#include <cstdint>
#include <string>

namespace gyre {

// The directions in which a group with members may change between the two protocols.
enum class MigrationPolicy : uint8_t { kBidirectional, kUpgrade, kDowngrade, kDisabled };

// The broker's default for a number, and the inclusive bounds of a group's own config.
struct GroupRange {
  int64_t default_value;
  int64_t min;
  int64_t max;
};

// For the groups of KIP-848.
struct ConsumerGroupConfig {
  GroupRange session_timeout = {45'000, 45'000, 60'000};
  GroupRange heartbeat_interval = {5'000, 5'000, 15'000};
  GroupRange assignment_interval = {1'000, 0, 15'000};
  int32_t max_size = INT32_MAX;
  MigrationPolicy migration_policy = MigrationPolicy::kBidirectional;
  std::string assignors = "uniform,range";  // the first is the default
};

// For the groups of KIP-932.
struct ShareGroupConfig {
  GroupRange session_timeout = {45'000, 45'000, 60'000};
  GroupRange heartbeat_interval = {5'000, 5'000, 15'000};
  GroupRange assignment_interval = {1'000, 0, 15'000};
  GroupRange record_lock_duration = {30'000, 15'000, 60'000};
  GroupRange delivery_count_limit = {5, 2, 10};
  GroupRange partition_max_record_locks = {2'000, 100, 4'000};
  int32_t max_size = 200;
  int32_t max_share_sessions = 2'000;  // of all groups at one broker
  int32_t initialize_retry_interval_ms = 30'000;
  // Clients may replace these two while the broker runs.
  std::string dead_letter_topic_prefix = "dlq.";
  bool creates_dead_letter_topics = false;
};

// For the groups of KIP-1071.
struct StreamsGroupConfig {
  GroupRange session_timeout = {45'000, 45'000, 60'000};
  GroupRange heartbeat_interval = {5'000, 5'000, 15'000};
  GroupRange assignment_interval = {1'000, 0, 15'000};
  GroupRange initial_rebalance_delay = {3'000, 0, INT32_MAX};
  GroupRange num_standby_replicas = {0, 0, 2};
  GroupRange task_offset_interval = {60'000, 15'000, INT32_MAX};
  GroupRange acceptable_recovery_lag = {10'000, 0, INT64_MAX};
  int32_t max_size = INT32_MAX;
  std::string rack_aware_assignment_tags;  // separated by commas
};

struct GroupConfig {
  int32_t initial_rebalance_delay_ms = 3'000;
  int32_t min_session_timeout_ms = 6'000;
  int32_t max_session_timeout_ms = 1'800'000;
  int32_t max_size = INT32_MAX;
  int32_t offset_metadata_max_bytes = 4'096;
  int32_t offsets_commit_timeout_ms = 5'000;
  int32_t offsets_retention_minutes = 10'080;
  int32_t offsets_retention_check_interval_ms = 600'000;
  ConsumerGroupConfig consumer;
  ShareGroupConfig share = {};
  StreamsGroupConfig streams = {};
};

// For the coordinator of __share_group_state.
struct ShareCoordinatorConfig {
  int32_t updates_per_snapshot = 500;
  int32_t write_timeout_ms = 5'000;
  int32_t prune_interval_ms = 300'000;
  int32_t cold_snapshot_interval_ms = 300'000;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_GROUP_CONFIG_H_
