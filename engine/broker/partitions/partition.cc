#include "engine/broker/partitions/partition.h"

#include "engine/record/record_batch.h"

#include <utility>

#include "glog/logging.h"

namespace gyre {

Partition::Partition(const Uuid& topic_id, LogRef log, int32_t leader_epoch)
    : topic_id_(topic_id),
      log_(std::move(log)),
      leader_epoch_(leader_epoch),
      high_watermark_(log_->settled_offset()) {}

bool Partition::AdvanceHighWatermark() {
  // Read in this order, because other threads may raise both values meanwhile.
  int64_t current = high_watermark();
  const int64_t settled = log_->settled_offset();
  DCHECK_LE(current, settled);
  while (settled > current) {
    // Release: a thread that sees the new watermark sees the bytes below it.
    if (high_watermark_.compare_exchange_weak(current, settled, std::memory_order_release,
                                              std::memory_order_relaxed)) {
      return true;
    }
  }
  return false;
}

ErrorCode Partition::CheckLeaderEpoch(int32_t current_leader_epoch) const {
  const int32_t ours = leader_epoch();
  if (current_leader_epoch == kNoLeaderEpoch || current_leader_epoch == ours)
    return ErrorCode::kNone;
  return current_leader_epoch < ours ? ErrorCode::kFencedLeaderEpoch
                                     : ErrorCode::kUnknownLeaderEpoch;
}

ErrorCode Partition::CheckUsable() const {
  if (deleted_.load(std::memory_order_acquire)) return ErrorCode::kUnknownTopicOrPartition;
  if (log_->is_offline()) return ErrorCode::kKafkaStorageError;
  return ErrorCode::kNone;
}

ErrorCode Partition::CheckLeader(int32_t current_leader_epoch) const {
  const ErrorCode error = CheckUsable();
  return error != ErrorCode::kNone ? error : CheckLeaderEpoch(current_leader_epoch);
}

ErrorCode Partition::DeleteRecordsBefore(int64_t offset) {
  if (const ErrorCode error = CheckUsable(); error != ErrorCode::kNone) return error;
  if (is_only_compacted_.load(std::memory_order_relaxed)) return ErrorCode::kPolicyViolation;
  if (offset < 0 || offset > high_watermark()) return ErrorCode::kOffsetOutOfRange;
  if (log_->DeleteRecordsBefore(offset).ok()) return ErrorCode::kNone;
  return deleted_.load(std::memory_order_acquire) ? ErrorCode::kUnknownTopicOrPartition
                                                  : ErrorCode::kKafkaStorageError;
}

}  // namespace gyre
