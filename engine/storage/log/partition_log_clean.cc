// The steps that retention and compaction take on a log. Files are renamed and synced under
// files_mutex_ alone, so appends and reads go on.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/segment/segment_renaming.h"
#include "glog/logging.h"

namespace gyre {

absl::Status PartitionLog::CheckCleanable() const {
  if (!closed_ && !is_deleted() && !is_offline()) return absl::OkStatus();
  return absl::AbortedError(absl::StrCat(path(), ": the log is closed, deleted or offline"));
}

bool PartitionLog::TryBeginCompaction() {
  MutexLock lock(mutex_);
  is_compacting_ = !is_compaction_paused_;
  return is_compacting_;
}

void PartitionLog::EndCompaction() {
  MutexLock lock(mutex_);
  is_compacting_ = false;
}

bool PartitionLog::is_compaction_paused() const {
  MutexLock lock(mutex_);
  return is_compaction_paused_;
}

absl::Status PartitionLog::MaybeRollAt(int64_t end_offset) {
  if (log_end_offset() != end_offset) return absl::OkStatus();
  // The slow sync comes before the lock. The file remembers a failure for the sync below.
  if (synced_offset() < end_offset) segments_.Active()->file()->Sync().IgnoreError();
  MutexLock write_lock(write_mutex_);
  GYRE_RETURN_IF_ERROR(CheckCleanable());
  if (log_end_offset() != end_offset || segments_.Active()->base_offset() == end_offset)
    return absl::OkStatus();
  GYRE_RETURN_IF_ERROR(SyncUpTo(end_offset));
  const Ballast::Permit permit = AllowBallast(Ballast::Share::kHalf);
  return Roll(end_offset);
}

absl::Status PartitionLog::RetireSegmentsBefore(int64_t offset, std::vector<std::string>* retired) {
  MutexLock files_lock(files_mutex_);
  {
    MutexLock write_lock(write_mutex_);
    GYRE_RETURN_IF_ERROR(CheckCleanable());
  }
  const std::vector<LogSegmentRef> segments = Segments();
  const int64_t limit = std::min(offset, synced_offset());
  size_t count = 0;
  while (count + 1 < segments.size() && segments[count + 1]->base_offset() <= limit) ++count;
  if (count == 0) return absl::OkStatus();
  const Ballast::Permit permit = AllowBallast(Ballast::Share::kHalf);
  // The names go first, so that no client sees a log start that a crash could take back.
  GYRE_RETURN_IF_ERROR(RetireFiles({segments.data(), count}, retired));
  const int64_t first_base = segments[count]->base_offset();
  {
    MutexLock lock(mutex_);
    log_start_offset_.store(std::max(log_start_offset(), first_base), std::memory_order_release);
    segments_.RemoveOldest(count);
    if (DCHECK_IS_ON()) CheckOffsets();
  }
  listeners_.Tell(&LogListener::OnStartMoved, *this);
  MutexLock write_lock(write_mutex_);
  ForgetEpochsOfRemovedSegments();
  producers_.index().ForgetRemovedSegments();
  return producers_.RemoveSnapshots(0, first_base);
}

absl::Status PartitionLog::RetireFiles(absl::Span<const LogSegmentRef> segments,
                                       std::vector<std::string>* retired) {
  // The oldest segment goes first, so that a crash leaves no hole.
  for (const LogSegmentRef& segment : segments) {
    GYRE_RETURN_IF_ERROR(RenameSegmentFiles(file_system(), path(), segment->base_offset(), "",
                                            kDeletedSegmentSuffix, retired));
  }
  return SyncDirectory();
}

absl::Status PartitionLog::SwapInCleaned(absl::Span<const LogSegmentRef> old,
                                         int64_t truncation_count,
                                         std::vector<std::string>* retired) {
  MutexLock files_lock(files_mutex_);
  {
    MutexLock write_lock(write_mutex_);
    GYRE_RETURN_IF_ERROR(CheckCleanable());
    // No later Save may rewrite an old segment's file in the middle of the swap.
    GYRE_RETURN_IF_ERROR(producers_.index().Save());
  }
  const std::vector<LogSegmentRef> segments = Segments();
  const auto is_same = [](const LogSegmentRef& a, const LogSegmentRef& b) {
    return a.get() == b.get();
  };
  const auto active = segments.end() - 1;
  const auto first = std::search(segments.begin(), active, old.begin(), old.end(), is_same);
  if (first == active || truncation_count != this->truncation_count() || !config().is_compacted) {
    return absl::AbortedError(
        absl::StrCat(path(), ": the segments or cleanup.policy have changed"));
  }
  const auto count = static_cast<ptrdiff_t>(old.size());
  const int64_t base_offset = old.front()->base_offset();
  const int64_t next_base = first[count]->base_offset();
  GYRE_RETURN_IF_ERROR(SyncDirectory());
  absl::StatusOr<LogSegmentRef> cleaned = SwapFiles(old, next_base, retired);
  if (!cleaned.ok()) {
    GoOffline(
        Annotate(cleaned.status(), "swapping in a compacted segment, which a restart finishes"));
    return offline_reason();
  }
  segments_.Replace(old.size(), *std::move(cleaned));
  MutexLock write_lock(write_mutex_);
  return producers_.RemoveSnapshots(base_offset + 1, next_base);
}

absl::StatusOr<LogSegmentRef> PartitionLog::SwapFiles(absl::Span<const LogSegmentRef> old,
                                                      int64_t next_base,
                                                      std::vector<std::string>* retired) {
  const std::string path = this->path();
  const int64_t base_offset = old.front()->base_offset();
  GYRE_RETURN_IF_ERROR(
      RenameSegmentFiles(file_system(), path, base_offset, kCleanedSuffix, kSwapSuffix));
  GYRE_RETURN_IF_ERROR(SyncDirectory());
  // From here on FinishInterruptedCompaction completes the swap after a crash.
  GYRE_RETURN_IF_ERROR(RetireFiles(old, retired));
  GYRE_RETURN_IF_ERROR(RenameSegmentFiles(file_system(), path, base_offset, kSwapSuffix, ""));
  GYRE_RETURN_IF_ERROR(SyncDirectory());
  GYRE_ASSIGN_OR_RETURN(LogSegmentRef segment, LogSegment::Open(file_system(), path, base_offset));
  GYRE_RETURN_IF_ERROR(MakeLoader().LoadSealed(*segment, next_base, IndexCheck::kQuick));
  // The entries go before their markers do. Without its marker an entry would hide the producer's
  // later records.
  MutexLock write_lock(write_mutex_);
  GYRE_RETURN_IF_ERROR(producers_.index().Reload(base_offset, next_base));
  return segment;
}

}  // namespace gyre
