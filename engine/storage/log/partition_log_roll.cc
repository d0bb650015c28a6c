// Rolling a log to a new segment.
#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "engine/base/limited_log.h"
#include "engine/base/status_macros.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/log/roll_rule.h"
#include "engine/storage/log/write_path.h"
#include "engine/storage/segment/spare_files.h"
#include "glog/logging.h"

namespace gyre {

SegmentFill PartitionLog::FillOf(LogSegment& segment, const LogConfig& config) {
  const uint64_t log_seed =
      topic_id_.lo ^ (static_cast<uint64_t>(topic_partition_.partition) << 40);
  return {.base_offset = segment.base_offset(),
          .size_bytes = segment.extent_for_writer().size_bytes,
          .index_room = segment.IndexRoom(config.segment_index_bytes),
          .first_timestamp = segment.FirstTimestamp(),
          .opened_at_ms = active_since_ms_,
          .jitter_seed = log_seed + static_cast<uint64_t>(segment.base_offset())};
}

void PartitionLog::MaybePrepareRoll(int64_t size_bytes, const LogConfig& config) {
  constexpr int64_t kMaxLeadBytes = 128 << 20;
  if (write_path_ == nullptr || lane_ == nullptr || spare_files_ ||
      config.segment_bytes < write_path_->config().prepared_segment_min_bytes ||
      config.segment_bytes - size_bytes > std::min(config.segment_bytes / 4, kMaxLeadBytes)) {
    return;
  }
  spare_files_ = MakeRef<SpareFiles>(file_system(), path());
  spare_files_->MakeOn(*lane_);
  // The syncs of a roll wait for all bytes in the disk's cache, so most bytes leave beforehand.
  roll_sync_offset_ = log_end_offset();
}

bool PartitionLog::IsRollDueFor(const ComingRecords& records, int64_t now_ms) {
  if (!CheckChangeable().ok()) return false;
  const LogConfig config = this->config();
  const SegmentFill fill = FillOf(*segments_.Active(), config);
  // An empty segment would get a successor with the same base offset.
  return (unfinished_roll_ >= 0 && fill.size_bytes > 0) ||
         IsRollDue(config, fill, EstimateNextBatch(config, records, now_ms));
}

bool PartitionLog::ExpectsRollFor(const ComingRecords& records, int64_t now_ms) {
  if (!write_mutex_.TryLock()) return false;
  const bool is_due = IsRollDueFor(records, now_ms);
  write_mutex_.Unlock();
  return is_due;
}

void PartitionLog::MaybeRollAheadOf(const ComingRecords& records, int64_t now_ms) {
  int64_t sync_offset = 0;
  {
    MutexLock lock(write_mutex_);
    // Many rolls take room together, before any of their appends asks the reserve.
    if (!IsRollDueFor(records, now_ms) || (reserve() != nullptr && !reserve()->Check().ok()))
      return;
    if (const absl::Status rolled = Roll(log_end_offset()); !rolled.ok()) {
      GYRE_LOG_EVERY(WARNING, 10) << topic_partition_.ToString() << ": " << rolled
                                  << "; the next append repeats the roll";
    }
    sync_offset = std::exchange(roll_sync_offset_, 0);
  }
  if (sync_offset > 0) flusher_->RequestFlush(*this, sync_offset);
}

absl::Status PartitionLog::RollFor(const AppendRequest& request, int64_t end_offset) {
  // Compaction may have left a gap before a leader's batches. The segment covers the gap if it can,
  // so that the log end stays where it is when the write fails.
  if (request.last_offset - end_offset <= INT32_MAX) return Roll(end_offset);
  GYRE_RETURN_IF_ERROR(Roll(request.base_offset));
  log_end_offset_.store(request.base_offset, std::memory_order_release);
  return absl::OkStatus();
}

absl::Status PartitionLog::Roll(int64_t base_offset) {
  const LogSegmentRef active = segments_.Active();
  // The sync ensures that a power loss takes only the end of a log. Recovery would mistake a gap
  // between two segments for the work of compaction. Kafka's recovery deletes every segment behind
  // a padded one, so the cut has to be durable.
  const bool needs_sync = flusher_->mode() == FlushMode::kGroup || active->appender().is_padded();
  {
    // The sync must not lack a descriptor after the cut, because a retry would find no padding.
    const absl::StatusOr<FileRef> open_file =
        needs_sync ? active->file()->OpenAndKeep() : FileRef();
    if (absl::IsResourceExhausted(open_file.status())) return open_file.status();
    GYRE_RETURN_IF_ERROR(active->appender().CutPadding());
    if (needs_sync) GYRE_RETURN_IF_ERROR(SyncFile(*active->file()));
  }
  if (const absl::Status sealed = active->Seal(); !sealed.ok()) {
    GYRE_LOG_EVERY(ERROR, 10) << topic_partition_.ToString() << ": " << sealed
                              << "; a later checkpoint or start completes that index";
  }
  const std::string path = this->path();
  if (unfinished_roll_ >= 0 && unfinished_roll_ != base_offset) {
    GYRE_RETURN_IF_ERROR(LogSegment::RemoveFiles(file_system(), path, unfinished_roll_));
    GYRE_RETURN_IF_ERROR(producers_.RemoveSnapshotsOutsideLog());
  }
  unfinished_roll_ = base_offset;
  // The snapshot comes first: a start takes a segment without one to begin without producers.
  GYRE_RETURN_IF_ERROR(producers_.MaybeSnapshot(base_offset));
  if (spare_files_ && spare_files_->TryUse(base_offset)) spare_files_ = nullptr;
  GYRE_ASSIGN_OR_RETURN(LogSegmentRef segment,
                        LogSegment::Create(file_system(), path, base_offset));
  GYRE_RETURN_IF_ERROR(file_system().SyncDirectory(path));
  // Cleaning may remove the batches of a finished segment, and with them the start of an epoch.
  if (has_unsaved_epochs()) GYRE_RETURN_IF_ERROR(epochs_.Persist(file_system(), EpochPath()));
  unfinished_roll_ = -1;
  // A finished segment is synced in every mode, as in Kafka.
  roll_sync_offset_ = base_offset;
  active_since_ms_ = clock_.WallTimeMs();
  segments_.Append(std::move(segment));
  return absl::OkStatus();
}

}  // namespace gyre
