// The settings of one topic that its logs obey, under Kafka's names. A plain
// value: the broker resolves topic configs over its defaults and hands it down.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_STORAGE_LOG_LOG_CONFIG_H_
#define GYRE_ENGINE_STORAGE_LOG_LOG_CONFIG_H_

#include <cstdint>
#include <limits>

#include "engine/record/compression_choice.h"
#include "engine/record/default_limits.h"

namespace gyre {

struct LogConfig {
  int64_t segment_bytes = kDefaultSegmentBytes;         // segment.bytes; at most 2^31 - 1
  int32_t max_message_bytes = kDefaultMaxMessageBytes;  // max.message.bytes
  // max.decompressed.message.bytes: the limit for one record in a compressed batch.
  int32_t max_decompressed_message_bytes = std::numeric_limits<int32_t>::max();
  int32_t index_interval_bytes = 4096;     // index.interval.bytes
  int32_t segment_index_bytes = 10485760;  // segment.index.bytes
  bool log_append_time = false;            // message.timestamp.type=LogAppendTime
  bool is_compacted = false;               // cleanup.policy contains compact
  int64_t timestamp_before_max_ms = std::numeric_limits<int64_t>::max();
  int64_t timestamp_after_max_ms = kDefaultTimestampAfterMaxMs;  // message.timestamp.after.max.ms
  CompressionChoice compression;

  // A log that nobody has configured never rolls by time and keeps all its records.
  int64_t segment_ms = std::numeric_limits<int64_t>::max();  // segment.ms
  int64_t segment_jitter_ms = 0;                             // segment.jitter.ms
  bool cleanup_delete = false;                               // cleanup.policy contains delete
  int64_t retention_ms = -1;                                 // retention.ms; negative: no limit
  int64_t retention_bytes = -1;                              // retention.bytes; negative: no limit
  int64_t file_delete_delay_ms = 60'000;                     // file.delete.delay.ms

  int64_t delete_retention_ms = 86'400'000;                             // delete.retention.ms
  int64_t min_compaction_lag_ms = 0;                                    // min.compaction.lag.ms
  int64_t max_compaction_lag_ms = std::numeric_limits<int64_t>::max();  // max.compaction.lag.ms
  double min_cleanable_dirty_ratio = 0.5;                               // min.cleanable.dirty.ratio

  bool operator==(const LogConfig&) const = default;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_LOG_CONFIG_H_
