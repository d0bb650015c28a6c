// The steps that a move to another data directory takes on a log. The log stays the same object,
// so its partition, its producers and the requests that wait for it notice no change.
#include <string>
#include <utility>
#include <vector>

#include "engine/base/status_macros.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/wal/write_ahead_log.h"
#include "glog/logging.h"

namespace gyre {

bool PartitionLog::TryPauseCompaction() {
  MutexLock lock(mutex_);
  is_compaction_paused_ = true;
  return !is_compacting_;
}

void PartitionLog::ResumeCompaction() {
  MutexLock lock(mutex_);
  is_compaction_paused_ = false;
}

LogFiles PartitionLog::Files() {
  MutexLock files_lock(files_mutex_);
  return {path(), Segments(), truncation_count()};
}

absl::Status PartitionLog::CopyEpochsTo(FileSystem& file_system, const std::string& path) {
  // The log's own cache writes only when its own file is outdated.
  LeaderEpochCache copy;
  for (const auto& [epoch, start_offset] : epochs_.entries()) copy.Assign(epoch, start_offset);
  return copy.Persist(file_system, LeaderEpochCache::PathIn(path));
}

absl::Status PartitionLog::Relocate(const std::string& path, const PartitionLogOptions& home,
                                    ReplaceFiles replace_files) {
  DCHECK(is_compaction_paused());
  LogFiles old;  // closes its files outside the locks
  MutexLock files_lock(files_mutex_);
  MutexLock write_lock(write_mutex_);
  GYRE_RETURN_IF_ERROR(CheckChangeable());
  // A partition must be able to leave a full disk.
  const Ballast::Permit permit = AllowBallast(Ballast::Share::kHalf);
  // A start replays a directory's WAL into logs of other directories too, where a later truncation
  // would not know of these entries. The old files must then do without the WAL.
  GYRE_RETURN_IF_ERROR(SyncUpTo(log_end_offset()));
  if (wal() != nullptr) GYRE_RETURN_IF_ERROR(wal()->Retire({this}));
  if (spare_files_) std::exchange(spare_files_, nullptr)->Discard();
  old = {this->path(), Segments(), truncation_count()};
  GYRE_ASSIGN_OR_RETURN(std::vector<LogSegmentRef> segments, replace_files(old));

  wal_end_entry_.store(0, std::memory_order_relaxed);
  wal_.store(home.wal, std::memory_order_release);
  file_system_.store(home.file_system, std::memory_order_release);
  reserve_.store(home.reserve.get(), std::memory_order_release);
  owned_reserve_ = home.reserve;
  checkpoints_ = home.checkpoints;
  producers_.Relocate(*home.file_system, path);
  epochs_.Adopt(epochs_.entries());
  refused_at_ns_.store(-1, std::memory_order_relaxed);
  MutexLock lock(mutex_);
  path_ = path;
  segments_.Reset(std::move(segments));
  // The new generation voids the writes and syncs that are outstanding on the old disk.
  on_disk_.TruncateTo(log_end_offset());
  return absl::OkStatus();
}

}  // namespace gyre
