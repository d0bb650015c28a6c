// The last step of a move between two data directories. Appends wait from the first line to the
// last, so a crash that leaves the partition in both directories leaves two equal logs.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/fs/ballast.h"
#include "engine/storage/directory/retired_name.h"
#include "engine/storage/log_directory.h"
#include "engine/storage/moving/future_log.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Moves the ".aside" files of the partition at `path` up into its data directory, because they may
// hold records that exist nowhere else.
absl::Status KeepAsideFiles(DataDirectory& directory, const std::string& path) {
  FileSystem& file_system = directory.file_system();
  GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> names, file_system.List(path));
  for (const std::string& name : names) {
    if (!absl::EndsWith(name, ".aside")) continue;
    const std::string kept = absl::StrCat(path, ".", name);
    GYRE_RETURN_IF_ERROR(file_system.Rename(absl::StrCat(path, "/", name), kept));
    GYRE_RETURN_IF_ERROR(file_system.SyncDirectory(directory.path()));
    LOG(INFO) << path << "/" << name << " is kept as " << kept;
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> LogDirectory::MoveHere(const LogRef& log, FutureLog& future,
                                                   LogDirectory& source, Mutex& lookup_mutex) {
  GYRE_RETURN_IF_ERROR(failure());
  GYRE_RETURN_IF_ERROR(directory_.CheckStillThere());
  const TopicPartition& partition = log->topic_partition();
  std::string old_path;
  const auto replace_files =
      [&](const LogFiles& files) -> absl::StatusOr<std::vector<LogSegmentRef>> {
    GYRE_RETURN_IF_ERROR(future.Complete(files));
    std::vector<LogSegmentRef> segments;
    {
      // The periodic checkpoints would drop the log's lines until the log is in the table.
      MutexLock checkpoint_lock(checkpoint_mutex_);
      GYRE_RETURN_IF_ERROR(AddToCheckpoints(*log));
      GYRE_ASSIGN_OR_RETURN(segments, Promote(*log, future));
      MutexLock lookup_lock(lookup_mutex);
      source.Forget({log});
      MutexLock lock(mutex_);
      logs_.emplace(partition, log);
    }
    old_path = source.RetireMovedAway(*log);
    return segments;
  };
  const absl::Status moved =
      log->Relocate(PathOf(partition.ToString()), log_options_, replace_files);
  if (!moved.ok()) {
    // A log that went offline may have left a whole copy, which needs its checkpoints.
    if (!log->is_offline()) ForgetMovedAway(partition);
    return Watch(moved);
  }
  source.ForgetMovedAway(partition);
  // Fail may have missed the log.
  if (const absl::Status failed = failure(); !failed.ok()) log->GoOffline(failed);
  return old_path;
}

absl::Status LogDirectory::AddToCheckpoints(const PartitionLog& log) {
  const auto with = [&](OffsetMap offsets, std::optional<int64_t> offset) {
    offsets.erase(log.topic_partition());
    if (offset.has_value()) offsets.emplace(log.topic_partition(), *offset);
    return offsets;
  };
  const auto if_positive = [](int64_t offset) {
    return offset > 0 ? std::optional(offset) : std::nullopt;
  };
  GYRE_RETURN_IF_ERROR(ReplaceLogStarts(with(log_starts_, if_positive(log.log_start_offset()))));
  GYRE_RETURN_IF_ERROR(ReplaceHighWatermarks(with(high_watermarks_, log.high_watermark())));
  GYRE_RETURN_IF_ERROR(
      ReplaceCleanedOffsets(with(cleaned_offsets_, if_positive(log.cleaned_offset()))));
  return ReplaceRecoveryPoints(with(recovery_points_, log.log_end_offset()));
}

absl::StatusOr<std::vector<LogSegmentRef>> LogDirectory::Promote(PartitionLog& log,
                                                                 FutureLog& future) {
  FileSystem& file_system = directory_.file_system();
  const std::string path = PathOf(log.topic_partition().ToString());
  GYRE_RETURN_IF_ERROR(file_system.Rename(future.path(), path));
  absl::StatusOr<std::vector<LogSegmentRef>> segments = future.OpenSegments(path);
  absl::Status promoted =
      segments.ok() ? file_system.SyncDirectory(directory_.path()) : segments.status();
  if (promoted.ok()) return segments;
  absl::Status undone = file_system.Rename(path, future.path());
  if (undone.ok()) undone = file_system.SyncDirectory(directory_.path());
  // A start may take the copy, so the original must not get records that the copy lacks.
  if (!undone.ok()) {
    log.GoOffline(Annotate(undone, "undoing a move; repair the disk, and restart"));
  }
  return promoted;
}

std::string LogDirectory::RetireMovedAway(const PartitionLog& log) {
  FileSystem& file_system = directory_.file_system();
  const std::string path = PathOf(log.topic_partition().ToString());
  // A start would remove these files with the "-delete" directory.
  const absl::Status kept = KeepAsideFiles(directory_, path);
  LOG_IF(WARNING, !kept.ok()) << kept;
  const uint64_t number = deletion_count_.fetch_add(1, std::memory_order_relaxed) + 1;
  std::string old_path =
      PathOf(RetiredName(log.topic_partition(), log.topic_id(), number, kDeletedSuffix));
  absl::Status retired = file_system.Rename(path, old_path);
  // An overlay does not rename the directories of its lower layer.
  if (!retired.ok()) retired = file_system.RemoveRecursively(path);
  if (retired.ok()) retired = file_system.SyncDirectory(directory_.path());
  // A new partition of this name must not get the outdated files.
  if (!retired.ok()) Fail(retired);
  return old_path;
}

void LogDirectory::ForgetMovedAway(const TopicPartition& topic_partition) {
  if (!failure().ok() || Find(topic_partition) != nullptr) return;
  const Ballast::Permit permit = directory_.reserve()->AllowBallast(Ballast::Share::kHalf);
  const absl::Status removed = RemoveFromCheckpoints({topic_partition});
  LOG_IF(WARNING, !removed.ok()) << removed << "; the next checkpoint repeats the write";
}

}  // namespace gyre
