// The checkpoint files of a data directory.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "engine/base/status_macros.h"
#include "engine/fs/ballast.h"
#include "engine/storage/log_directory.h"

namespace gyre {
namespace {

bool HasAny(const OffsetMap& offsets, absl::Span<const TopicPartition> partitions) {
  return absl::c_any_of(partitions,
                        [&](const auto& partition) { return offsets.contains(partition); });
}

OffsetMap Without(OffsetMap offsets, absl::Span<const TopicPartition> partitions) {
  for (const TopicPartition& partition : partitions) offsets.erase(partition);
  return offsets;
}

}  // namespace

absl::Status LogDirectory::RemoveFromCheckpoints(absl::Span<const TopicPartition> partitions) {
  // A later partition of the same name must not inherit a recovery point.
  MutexLock lock(checkpoint_mutex_);
  if (HasAny(recovery_points_, partitions)) {
    GYRE_RETURN_IF_ERROR(ReplaceRecoveryPoints(Without(recovery_points_, partitions)));
  }
  if (are_log_starts_uncertain_ || HasAny(log_starts_, partitions)) {
    GYRE_RETURN_IF_ERROR(ReplaceLogStarts(Without(log_starts_, partitions)));
  }
  if (HasAny(high_watermarks_, partitions)) {
    GYRE_RETURN_IF_ERROR(ReplaceHighWatermarks(Without(high_watermarks_, partitions)));
  }
  return directory_.ForgetCompactionOf(partitions);
}

absl::Status LogDirectory::ReplaceRecoveryPoints(OffsetMap recovery_points) {
  if (recovery_points == recovery_points_ && !are_recovery_points_uncertain_) {
    return absl::OkStatus();
  }
  are_recovery_points_uncertain_ = true;
  GYRE_RETURN_IF_ERROR(Watch(directory_.WriteRecoveryPoints(recovery_points)));
  are_recovery_points_uncertain_ = false;
  recovery_points_ = std::move(recovery_points);
  return absl::OkStatus();
}

absl::Status LogDirectory::ReplaceLogStarts(OffsetMap log_starts) {
  if (log_starts == log_starts_ && !are_log_starts_uncertain_) return absl::OkStatus();
  // DeleteRecords is answered only after this write.
  const Ballast::Permit permit = directory_.reserve()->AllowBallast(Ballast::Share::kHalf);
  are_log_starts_uncertain_ = true;
  GYRE_RETURN_IF_ERROR(Watch(directory_.WriteLogStartOffsets(log_starts)));
  are_log_starts_uncertain_ = false;
  log_starts_ = std::move(log_starts);
  return absl::OkStatus();
}

absl::Status LogDirectory::ReplaceHighWatermarks(OffsetMap high_watermarks) {
  if (high_watermarks == high_watermarks_) return absl::OkStatus();
  GYRE_RETURN_IF_ERROR(Watch(directory_.WriteHighWatermarks(high_watermarks)));
  high_watermarks_ = std::move(high_watermarks);
  return absl::OkStatus();
}

absl::Status LogDirectory::ReplaceCleanedOffsets(OffsetMap offsets) {
  if (offsets == cleaned_offsets_) return absl::OkStatus();
  GYRE_RETURN_IF_ERROR(Watch(directory_.WriteCleanedOffsets(offsets)));
  cleaned_offsets_ = std::move(offsets);
  return absl::OkStatus();
}

absl::Status LogDirectory::LowerAround(const TopicPartition& topic_partition, int64_t kept_offset,
                                       int64_t max_start_offset, RemoveRecords remove_records) {
  {
    MutexLock lock(checkpoint_mutex_);
    // The overlapping truncations of several fetchers would otherwise starve a checkpoint.
    while (waiting_checkpoint_count_ > 0) count_is_zero_.Wait(checkpoint_mutex_);
    GYRE_RETURN_IF_ERROR(LowerOffsets(topic_partition, kept_offset, max_start_offset));
    ++truncating_count_;
  }
  const absl::StatusOr<int64_t> start = remove_records();
  // A checkpointed start beyond the log's start would hide new records after a crash.
  absl::Status status = start.ok() ? WriteLogStart(topic_partition, *start) : start.status();
  MutexLock lock(checkpoint_mutex_);
  if (--truncating_count_ == 0) count_is_zero_.NotifyAll();
  return status;
}

absl::Status LogDirectory::WriteLogStart(const TopicPartition& topic_partition, int64_t start) {
  {
    MutexLock lock(mutex_);
    waiting_log_starts_[topic_partition] = start;
  }
  MutexLock checkpoint_lock(checkpoint_mutex_);
  OffsetMap log_starts;
  {
    MutexLock lock(mutex_);
    log_starts = waiting_log_starts_;
    waiting_log_starts_.erase(topic_partition);
  }
  if (start == OffsetOr(log_starts_, topic_partition, 0) && !are_log_starts_uncertain_) {
    return absl::OkStatus();
  }
  log_starts.insert(log_starts_.begin(), log_starts_.end());  // The waiting starts stay.
  std::erase_if(log_starts, [](const auto& line) { return line.second == 0; });
  return ReplaceLogStarts(std::move(log_starts));
}

absl::Status LogDirectory::LowerOffsets(const TopicPartition& topic_partition, int64_t kept_offset,
                                        int64_t max_start_offset) {
  // Most truncations lower nothing, and then copy no map of all partitions.
  const auto is_above = [&](const OffsetMap& offsets, int64_t limit) {
    return OffsetOr(offsets, topic_partition, 0) > limit;
  };
  const auto lowered = [&](OffsetMap offsets, int64_t limit) {
    if (is_above(offsets, limit)) offsets[topic_partition] = limit;
    return offsets;
  };
  if (is_above(recovery_points_, kept_offset) || are_recovery_points_uncertain_) {
    GYRE_RETURN_IF_ERROR(ReplaceRecoveryPoints(lowered(recovery_points_, kept_offset)));
  }
  if (is_above(high_watermarks_, kept_offset)) {
    GYRE_RETURN_IF_ERROR(ReplaceHighWatermarks(lowered(high_watermarks_, kept_offset)));
  }
  if (is_above(cleaned_offsets_, kept_offset)) {
    GYRE_RETURN_IF_ERROR(ReplaceCleanedOffsets(lowered(cleaned_offsets_, kept_offset)));
  }
  if (is_above(log_starts_, max_start_offset) || are_log_starts_uncertain_) {
    GYRE_RETURN_IF_ERROR(ReplaceLogStarts(lowered(log_starts_, max_start_offset)));
  }
  return absl::OkStatus();
}

void LogDirectory::AwaitTruncations() {
  ++waiting_checkpoint_count_;
  while (truncating_count_ > 0) count_is_zero_.Wait(checkpoint_mutex_);
  if (--waiting_checkpoint_count_ == 0) count_is_zero_.NotifyAll();
}

absl::Status LogDirectory::WriteHighWatermarks() {
  MutexLock lock(checkpoint_mutex_);
  AwaitTruncations();
  return ReplaceHighWatermarks(CurrentHighWatermarks());
}

OffsetMap LogDirectory::CurrentHighWatermarks() const {
  OffsetMap high_watermarks;
  for (const LogRef& log : All()) {
    const std::optional<int64_t> offset = log->high_watermark();
    if (offset.has_value()) high_watermarks[log->topic_partition()] = *offset;
  }
  return high_watermarks;
}

absl::Status LogDirectory::WriteLogStarts() {
  MutexLock lock(checkpoint_mutex_);
  AwaitTruncations();
  return ReplaceLogStarts(CurrentLogStarts());
}

OffsetMap LogDirectory::CurrentLogStarts() const {
  OffsetMap log_starts;
  for (const LogRef& log : All()) {
    int64_t start = log->log_start_offset();
    // A log that failed to open does not know its start.
    if (log->is_offline())
      start = std::max(start, OffsetOr(log_starts_, log->topic_partition(), 0));
    if (start > 0) log_starts[log->topic_partition()] = start;
  }
  return log_starts;
}

// A resume point dirties two index files for a few entries, and the cache of open files syncs a
// dirty file to close it. So where logs are many, those that have grown little take turns.
void LogDirectory::SaveResumePoints() {
  constexpr uint64_t kLogsPerTurn = 256;
  constexpr uint64_t kMaxTurns = 4;
  constexpr int64_t kMuchGrowthBytes = 4 << 20;
  const std::vector<LogRef> logs = All();
  const uint64_t turn_count = std::min(1 + logs.size() / kLogsPerTurn, kMaxTurns);
  const uint64_t turn = checkpoint_count_.fetch_add(1, std::memory_order_relaxed) % turn_count;
  for (const LogRef& log : logs) {
    const uint64_t place =
        log->topic_id().lo + static_cast<uint64_t>(log->topic_partition().partition);
    log->MaybeSaveResumePoint(place % turn_count == turn ? 0 : kMuchGrowthBytes);
  }
}

void LogDirectory::SaveEpochs() {
  std::vector<LogRef> logs = All();
  std::erase_if(logs, [](const LogRef& log) { return !log->has_unsaved_epochs(); });
  ParallelFor(logs.size(), thread_count_, [&](size_t i) { logs[i]->MaybeSaveEpochs(); });
}

absl::Status LogDirectory::WriteCheckpoints() {
  SaveEpochs();
  SaveResumePoints();
  GYRE_RETURN_IF_ERROR(WriteLogStarts());
  MutexLock lock(checkpoint_mutex_);
  AwaitTruncations();
  OffsetMap recovery_points;
  for (const LogRef& log : All()) {
    const TopicPartition& partition = log->topic_partition();
    if (log->is_offline()) {
      // An offline log keeps its last recovery point.
      const auto point = recovery_points_.find(partition);
      if (point != recovery_points_.end()) recovery_points.insert(*point);
      continue;
    }
    recovery_points[partition] = log->MakeRecoveryPoint();
  }
  GYRE_RETURN_IF_ERROR(ReplaceRecoveryPoints(std::move(recovery_points)));
  GYRE_RETURN_IF_ERROR(ReplaceHighWatermarks(CurrentHighWatermarks()));
  return WriteCleanedOffsets();
}

absl::Status LogDirectory::WriteCleanedOffsets() {
  OffsetMap offsets;
  for (const LogRef& log : All()) {
    if (log->cleaned_offset() > 0) offsets[log->topic_partition()] = log->cleaned_offset();
  }
  return ReplaceCleanedOffsets(std::move(offsets));
}

}  // namespace gyre
