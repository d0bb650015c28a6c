#include "engine/storage/log/roll_rule.h"

#include <algorithm>

#include "engine/base/random.h"
#include "engine/record/batch_walker.h"

namespace gyre {
namespace {

// A roll syncs several files, and the partitions of a topic would all reach their age at once. The
// tests of applications set shorter ages than the minimum, and may expect Kafka's segments.
constexpr int64_t kMinAgeWithDefaultJitterMs = 60'000;
constexpr int64_t kAgePerDefaultJitter = 10;
constexpr int64_t kMaxDefaultJitterMs = 300'000;

// The records' own time counts, so a replay of old records rolls where the original rolled.
int64_t AgeMs(const SegmentFill& segment, const NextBatch& batch) {
  const int64_t by_clock_ms = batch.received_at_ms - segment.opened_at_ms;
  if (segment.first_timestamp < 0) return by_clock_ms;
  const int64_t by_records_ms =
      std::max<int64_t>(batch.max_timestamp, -1) - segment.first_timestamp;
  // A first batch from the future would keep its segment from retention and compaction until full.
  const bool begins_in_future = segment.first_timestamp > batch.received_at_ms;
  return begins_in_future ? std::max(by_records_ms, by_clock_ms) : by_records_ms;
}

int64_t JitterBoundMs(const LogConfig& config, int64_t limit_ms) {
  // A jitter above the limit would give every batch its own segment.
  if (config.segment_jitter_ms > 0) return std::min(config.segment_jitter_ms, limit_ms);
  if (limit_ms < kMinAgeWithDefaultJitterMs) return 0;
  return std::min(limit_ms / kAgePerDefaultJitter, kMaxDefaultJitterMs);
}

bool IsTooOld(const LogConfig& config, int64_t age_ms, uint64_t jitter_seed) {
  const int64_t limit_ms = config.is_compacted
                               ? std::min(config.segment_ms, config.max_compaction_lag_ms)
                               : config.segment_ms;
  if (age_ms > limit_ms) return true;
  const int64_t jitter_bound_ms = JitterBoundMs(config, limit_ms);
  return age_ms > limit_ms - jitter_bound_ms &&
         age_ms > limit_ms - Random(jitter_seed).Between(0, jitter_bound_ms - 1);
}

}  // namespace

NextBatch EstimateNextBatch(const LogConfig& config, const ComingRecords& records, int64_t now_ms) {
  NextBatch batch = {.received_at_ms = now_ms};
  for (BatchWalker walker(records.bytes); walker.Next();) {
    batch.size_bytes += std::ssize(walker.bytes());
    batch.max_timestamp = std::max(batch.max_timestamp, walker.header().max_timestamp());
  }
  if (records.are_replicated) return batch;
  batch.max_timestamp = std::min(batch.max_timestamp, now_ms);
  if (batch.size_bytes > config.max_message_bytes || batch.size_bytes > config.segment_bytes ||
      config.compression.codec.has_value()) {
    batch.size_bytes = 0;
  }
  return batch;
}

bool IsRollDue(const LogConfig& config, const SegmentFill& segment, const NextBatch& batch) {
  // The indexes hold offsets as 31 bits above the base offset.
  if (batch.last_offset - segment.base_offset > INT32_MAX) return true;
  if (segment.size_bytes == 0) return false;
  return segment.size_bytes + batch.size_bytes > config.segment_bytes || segment.index_room <= 0 ||
         IsTooOld(config, AgeMs(segment, batch), segment.jitter_seed);
}

}  // namespace gyre
