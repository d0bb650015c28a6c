// Finds the values that apply to one consumer, share or streams group. Each value is the first that
// exists of: the group's own config, the stored config of broker `node_id`, that of all brokers,
// the default in `config`. A call costs microseconds, so keep its result until the image changes.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_METADATA_GROUP_CONFIGS_H_
#define GYRE_ENGINE_BROKER_METADATA_GROUP_CONFIGS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/config/group_config.h"
#include "engine/broker/config/group_settings.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

// The heartbeat interval is always shorter than the session timeout.
struct GroupDurations {
  int32_t session_timeout_ms = 0;
  int32_t heartbeat_interval_ms = 0;
  int32_t assignment_interval_ms = 0;

  bool operator==(const GroupDurations&) const = default;
};

struct DeadLetterValues {
  std::string topic;  // empty: the group has no dead letters, or share.version is below 2
  bool copies_record = false;
  std::string required_prefix;
  bool creates_topic = false;

  bool operator==(const DeadLetterValues&) const = default;
};

struct ShareGroupValues {
  GroupDurations durations;
  int32_t record_lock_duration_ms = 0;
  int16_t delivery_count_limit = 0;
  int32_t partition_max_record_locks = 0;
  ShareOffsetReset offset_reset;
  bool reads_committed = false;
  bool allows_renew = false;
  DeadLetterValues dead_letters;

  bool operator==(const ShareGroupValues&) const = default;
};

struct StreamsGroupValues {
  GroupDurations durations;
  int32_t initial_rebalance_delay_ms = 0;
  int32_t num_standby_replicas = 0;
  int32_t task_offset_interval_ms = 0;
  int64_t acceptable_recovery_lag = 0;
  std::vector<std::string> rack_aware_assignment_tags;

  bool operator==(const StreamsGroupValues&) const = default;
};

GroupDurations EffectiveConsumerGroupValues(const GroupConfig& config, int32_t node_id,
                                            const MetadataImage& image, absl::string_view group_id);
ShareGroupValues EffectiveShareGroupValues(const GroupConfig& config, int32_t node_id,
                                           const MetadataImage& image, absl::string_view group_id);
StreamsGroupValues EffectiveStreamsGroupValues(const GroupConfig& config, int32_t node_id,
                                               const MetadataImage& image,
                                               absl::string_view group_id);

// The value that `configs` holds for `setting` under `name`. Null if there is no valid value.
std::optional<std::string> StoredGroupValue(const GroupSetting& setting, const GroupConfig& config,
                                            const TopicConfigOverrides& configs,
                                            absl::string_view name);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_GROUP_CONFIGS_H_
