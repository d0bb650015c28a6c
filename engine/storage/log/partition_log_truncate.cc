// Removing records from a log: from its end (truncation) and from its start.
#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/limited_log.h"
#include "engine/base/status_macros.h"
#include "engine/storage/log/log_checkpoints.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/recovery/log_recovery.h"
#include "engine/storage/recovery/resume_point.h"
#include "engine/storage/segment/batch_cursor.h"
#include "engine/storage/wal/write_ahead_log.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Slices may still point at dropped records, so no other record may take their place in the file.
// A segment that keeps at most this many bytes is replaced by a copy, if the disk has room. Any
// other segment is cut, and the next append begins a new segment.
constexpr int64_t kMaxCopiedPrefixBytes = 1 << 20;

// The whole batches of `segment` below `offset`, walked from the batch at `position`.
absl::StatusOr<OffsetPosition> WalkToCut(const LogSegment& segment, int64_t position,
                                         int64_t offset) {
  OffsetPosition end = {segment.base_offset(), 0};
  BatchCursor cursor(*segment.file(), position, segment.extent().size_bytes);
  while (cursor.Next() && cursor.header().last_offset() < offset) {
    end = {cursor.header().next_offset(), cursor.end_position()};
  }
  GYRE_RETURN_IF_ERROR(cursor.status());
  return end;
}

// The end of the last batch of `segment` that lies wholly below `offset`.
absl::StatusOr<OffsetPosition> FindCut(const LogSegment& segment, int64_t offset) {
  const int64_t position =
      offset > segment.base_offset() ? segment.offset_index().Lookup(offset - 1).position : 0;
  absl::StatusOr<OffsetPosition> end = WalkToCut(segment, position, offset);
  // The index may be damaged while the log is not.
  const bool is_misled = position > 0 && (!end.ok() || end->position == 0);
  return is_misled ? WalkToCut(segment, 0, offset) : end;
}

absl::Status ReplaceByPrefix(FileSystem& file_system, const std::string& directory,
                             const LogSegment& segment, int64_t size_bytes) {
  std::string prefix(static_cast<size_t>(size_bytes), '\0');
  GYRE_RETURN_IF_ERROR(segment.file()->ReadExactly(0, prefix.data(), prefix.size()));
  return file_system.WriteFileAtomically(
      absl::StrCat(directory, "/", LogSegment::FileName(segment.base_offset(), ".log")), prefix);
}

}  // namespace

absl::Status PartitionLog::CheckChangeable() const {
  if (!closed_ && !is_deleted()) return offline_reason();
  return absl::FailedPreconditionError(absl::StrCat(path(), ": the log is closed or deleted"));
}

DiskReserve::Turn PartitionLog::AwaitTurnToFree() const {
  return reserve() == nullptr ? DiskReserve::Turn() : reserve()->AwaitTurnToFree();
}

absl::Status PartitionLog::TruncateTo(int64_t offset) {
  const DiskReserve::Turn turn = AwaitTurnToFree();
  // Closing a removed file frees its blocks, which is slow. These references outlive the locks.
  std::vector<LogSegmentRef> segments;
  MutexLock files_lock(files_mutex_);
  MutexLock write_lock(write_mutex_);
  GYRE_RETURN_IF_ERROR(CheckChangeable());
  if (offset >= log_end_offset()) return absl::OkStatus();
  if (offset < log_start_offset()) {
    return absl::OutOfRangeError(absl::StrCat(topic_partition_.ToString(), ": truncation to ",
                                              offset, ", below the log start"));
  }
  segments = Segments();
  size_t last = segments.size() - 1;
  while (last > 0 && segments[last]->base_offset() >= offset) --last;
  GYRE_ASSIGN_OR_RETURN(const OffsetPosition end, FindCut(*segments[last], offset));
  return DropRecords(end.offset, log_start_offset(), [&] {
    write_mutex_.AssertHeld();
    return CutFiles(segments[last]->base_offset(), end.position, end.offset);
  });
}

absl::Status PartitionLog::ClearAndStartAt(int64_t offset) {
  DCHECK_GE(offset, 0);
  const DiskReserve::Turn turn = AwaitTurnToFree();
  const std::vector<LogSegmentRef> closed_after_locks = Segments();
  MutexLock files_lock(files_mutex_);
  MutexLock write_lock(write_mutex_);
  GYRE_RETURN_IF_ERROR(CheckChangeable());
  // A lower start is checkpointed first, or a crash could leave an empty log whose follower skips
  // the records between. A crash may then uncover old batches, which need their epochs to diverge.
  // Kafka may have dropped those epochs from the file. A log without batches has its last epoch
  // only in the file.
  if (offset < log_start_offset() && size_bytes() > 0) {
    GYRE_RETURN_IF_ERROR(epochs_.RemoveFile(file_system(), EpochPath()));
    GYRE_RETURN_IF_ERROR(SyncDirectory());
  }
  return DropRecords(0, offset, [&] {
    write_mutex_.AssertHeld();
    return ClearFiles(offset);
  });
}

absl::Status PartitionLog::DropRecords(int64_t kept_offset, int64_t max_start_offset,
                                       absl::FunctionRef<absl::Status()> change_files) {
  const Ballast::Permit permit = AllowBallast(Ballast::Share::kHalf);
  // No start may replay the dropped records, and the kept records must then do without the WAL.
  GYRE_RETURN_IF_ERROR(SyncUpTo(log_end_offset()));
  if (wal() != nullptr) GYRE_RETURN_IF_ERROR(wal()->Retire({this}));
  bool has_begun = false;
  const auto drop = [&]() -> absl::StatusOr<int64_t> {
    write_mutex_.AssertHeld();
    has_begun = true;
    truncation_count_.fetch_add(1, std::memory_order_seq_cst);
    if (const int64_t unfinished = std::exchange(unfinished_roll_, -1); unfinished >= 0) {
      GYRE_RETURN_IF_ERROR(LogSegment::RemoveFiles(file_system(), path(), unfinished));
    }
    const absl::Status changed = change_files();
    set_cleaned_offset(std::min(cleaned_offset(), kept_offset));
    // The next checkpoint must not raise the recovery point of a log that is half done.
    if (!changed.ok()) GoOffline(changed);
    GYRE_RETURN_IF_ERROR(changed);
    return log_start_offset();
  };
  const absl::Status dropped =
      checkpoints_ == nullptr
          ? drop().status()
          : checkpoints_->LowerAround(topic_partition_, kept_offset, max_start_offset, drop);
  if (!dropped.ok() && has_begun) GoOffline(dropped);
  return dropped;
}

void PartitionLog::SetOffsets(int64_t start_offset, int64_t end_offset) {
  {
    MutexLock lock(mutex_);
    log_start_offset_.store(start_offset, std::memory_order_release);
    on_disk_.TruncateTo(end_offset);
    bypassed_offset_.store(end_offset, std::memory_order_relaxed);
    answered_early_offset_.store(0, std::memory_order_release);
    log_end_offset_.store(end_offset, std::memory_order_release);
    if (DCHECK_IS_ON()) CheckOffsets();
  }
  listeners_.Tell(&LogListener::OnCommittable, *this);
}

absl::Status PartitionLog::CutFiles(int64_t base_offset, int64_t size_bytes, int64_t end_offset) {
  const std::string path = this->path();
  // A whole batch goes even when the log starts inside that batch.
  SetOffsets(std::min(log_start_offset(), end_offset), end_offset);
  // Readers must stop at a transaction well before its abort leaves the index. The producers tell
  // of the transaction only at the end of their replay.
  for (const AbortedTransaction& each : aborted_transactions().EndingIn(end_offset, INT64_MAX)) {
    if (each.first_offset >= end_offset) continue;
    open_transactions_.Begin({each.first_offset, each.producer_id});
  }
  // The newest segment goes first, so that a crash leaves no hole.
  const std::vector<int64_t> dropped = segments_.RemoveFrom(base_offset + 1);
  for (const int64_t dropped_base : dropped) {
    GYRE_RETURN_IF_ERROR(LogSegment::RemoveFiles(file_system(), path, dropped_base));
  }
  if (!dropped.empty()) GYRE_RETURN_IF_ERROR(SyncDirectory());

  const LogSegmentRef old = segments_.Active();
  // Written entries shorten the scan below, which rebuilds whatever is missing.
  old->FlushIndexes().IgnoreError();
  old->Publish({size_bytes, end_offset, old->extent().max_timestamp});
  if (size_bytes == 0 || (size_bytes <= kMaxCopiedPrefixBytes && AdmitChange(size_bytes).ok())) {
    GYRE_RETURN_IF_ERROR(ReplaceByPrefix(file_system(), path, *old, size_bytes));
  } else {
    GYRE_RETURN_IF_ERROR(old->file()->Truncate(size_bytes));
    GYRE_RETURN_IF_ERROR(old->file()->Sync());
    unfinished_roll_ = end_offset;
  }
  GYRE_ASSIGN_OR_RETURN(LogSegmentRef kept, LogSegment::Open(file_system(), path, base_offset));
  const int64_t position =
      CutIndexesAtResumePoint(file_system(), path, *kept, end_offset).value_or(0);
  GYRE_RETURN_IF_ERROR(position > 0 ? kept->ResumeIndexes(file_system(), path, position)
                                    : kept->ResetIndexes(file_system(), path));
  GYRE_ASSIGN_OR_RETURN(
      const SegmentScan scan,
      ScanAndIndexSegment(*kept, config().index_interval_bytes, epochs_, position));
  if (!scan.damage.empty()) return absl::DataLossError(scan.damage);
  // After a crash the entries of dropped batches must not pass for those of new batches.
  GYRE_RETURN_IF_ERROR(kept->SyncIndexes());
  kept->Publish({size_bytes, end_offset, kept->largest_timestamp().timestamp});
  segments_.Replace(1, std::move(kept));

  set_cleaned_offset(std::min(cleaned_offset(), base_offset));
  // The snapshot at the segment's base may have been removed for its size.
  const bool has_producers = !producers_.state().producers().empty();
  GYRE_RETURN_IF_ERROR(producers_.Load(has_producers ? 0 : base_offset));
  epochs_.TruncateFromEnd(end_offset);
  return epochs_.Persist(file_system(), EpochPath());
}

absl::Status PartitionLog::ClearFiles(int64_t offset) {
  const std::string path = this->path();
  // A crash leaves the first records of the old log, or an empty log at the checkpointed start.
  for (std::vector<LogSegmentRef> left = Segments(); !left.empty(); left.pop_back()) {
    GYRE_RETURN_IF_ERROR(LogSegment::RemoveFiles(file_system(), path, left.back()->base_offset()));
  }
  GYRE_RETURN_IF_ERROR(SyncDirectory());
  GYRE_RETURN_IF_ERROR(producers_.RemoveSnapshots(0, INT64_MAX));
  epochs_.TruncateFromEnd(0);
  GYRE_RETURN_IF_ERROR(epochs_.Persist(file_system(), EpochPath()));
  GYRE_RETURN_IF_ERROR(SyncDirectory());
  GYRE_ASSIGN_OR_RETURN(LogSegmentRef segment, LogSegment::Create(file_system(), path, offset));
  GYRE_RETURN_IF_ERROR(SyncDirectory());
  segments_.Reset({std::move(segment)});
  active_since_ms_ = clock_.WallTimeMs();
  producers_.index().ForgetRemovedSegments();
  GYRE_RETURN_IF_ERROR(producers_.Load(offset));
  SetOffsets(offset, offset);
  listeners_.Tell(&LogListener::OnStartMoved, *this);
  return absl::OkStatus();
}

absl::Status PartitionLog::RaiseStartTo(int64_t offset) {
  MutexLock write_lock(write_mutex_);
  return RaiseStart(offset);
}

absl::Status PartitionLog::RaiseStart(int64_t offset) {
  GYRE_RETURN_IF_ERROR(CheckChangeable());
  if (offset > log_end_offset()) {
    return absl::OutOfRangeError(
        absl::StrCat(path(), ": offset ", offset, " is beyond the log end"));
  }
  // A power loss must not leave a log that ends below its start.
  GYRE_RETURN_IF_ERROR(SyncUpTo(offset));
  {
    MutexLock lock(mutex_);
    log_start_offset_.store(std::max(log_start_offset(), offset), std::memory_order_release);
    if (DCHECK_IS_ON()) CheckOffsets();
  }
  listeners_.Tell(&LogListener::OnStartMoved, *this);
  return absl::OkStatus();
}

absl::Status PartitionLog::DeleteRecordsBefore(int64_t offset) {
  const DiskReserve::Turn turn = AwaitTurnToFree();
  // Closing a removed file frees its blocks, which is slow. These references outlive the lock.
  std::vector<LogSegmentRef> removed;
  MutexLock files_lock(files_mutex_);
  MutexLock write_lock(write_mutex_);
  GYRE_RETURN_IF_ERROR(RaiseStart(offset));
  const Ballast::Permit permit = AllowBallast(Ballast::Share::kHalf);
  absl::Status freed;
  if (offset == log_end_offset() && segments_.Active()->base_offset() < offset)
    freed = Roll(offset);
  freed.Update(RemoveSegmentsBelowStart(&removed));
  if (!freed.ok()) {
    GYRE_LOG_EVERY(WARNING, 10) << freed
                                << "; deleted records keep their disk space until retention runs";
  }
  return offline_reason();
}

absl::Status PartitionLog::RemoveSegmentsBelowStart(std::vector<LogSegmentRef>* removed) {
  const std::vector<LogSegmentRef> segments = Segments();
  // The oldest segment goes first, so that a crash leaves no hole.
  for (size_t i = 1; i < segments.size() && segments[i]->base_offset() <= log_start_offset(); ++i) {
    const LogSegmentRef& oldest = segments[i - 1];
    GYRE_RETURN_IF_ERROR(LogSegment::RemoveFiles(file_system(), path(), oldest->base_offset()));
    removed->push_back(oldest);
    segments_.RemoveOldest(1);
  }
  if (removed->empty()) return absl::OkStatus();
  producers_.index().ForgetRemovedSegments();
  GYRE_RETURN_IF_ERROR(SyncDirectory());
  ForgetEpochsOfRemovedSegments();
  return producers_.RemoveSnapshotsOutsideLog();
}

}  // namespace gyre
