// Opening and closing the logs of a data directory.
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/fs/ballast.h"
#include "engine/fs/file_error.h"
#include "engine/storage/directory/foreign_entry.h"
#include "engine/storage/directory/future_name.h"
#include "engine/storage/directory/retired_name.h"
#include "engine/storage/log_directory.h"
#include "engine/storage/wal_replay.h"
#include "glog/logging.h"

namespace gyre {
namespace {

OffsetMap TakeOrWarn(absl::StatusOr<OffsetMap> offsets, absl::string_view effect = "") {
  if (offsets.ok()) return *std::move(offsets);
  LOG(WARNING) << offsets.status() << "; doing without it" << effect;
  return {};
}

// Precondition: the log has not been used since its opening and replay.
bool HasLackedRoom(const PartitionLog& log) {
  constexpr int64_t kAnyTimeMs = INT32_MAX;
  return log.is_offline() &&
         (absl::IsResourceExhausted(log.offline_reason()) || !log.RecentRefusal(kAnyTimeMs).ok());
}

}  // namespace

std::set<TopicPartition> LogDirectory::Contents::ToOpen() const {
  std::set<TopicPartition> partitions = found;
  for (const auto& [partition, offset] : recovery_points) {
    if (offset > 0) partitions.insert(partition);
  }
  return partitions;
}

absl::StatusOr<LogDirectory::Contents> LogDirectory::Scan() {
  FileSystem& file_system = directory_.file_system();
  GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> names, file_system.List(directory_.path()));
  Contents contents;
  contents.recovery_points = TakeOrWarn(directory_.ReadRecoveryPoints());
  contents.log_starts =
      TakeOrWarn(directory_.ReadLogStartOffsets(),
                 ", so deleted records may be served again; repeat DeleteRecords");
  contents.cleaned_offsets = TakeOrWarn(directory_.ReadCleanedOffsets());
  contents.high_watermarks = TakeOrWarn(directory_.ReadHighWatermarks());
  contents.summaries =
      DecodeLogSummaries(file_system.ReadFile(PathOf(kSummariesName)).value_or(""));
  {
    MutexLock lock(checkpoint_mutex_);
    recovery_points_ = contents.recovery_points;
    log_starts_ = contents.log_starts;
    cleaned_offsets_ = contents.cleaned_offsets;
    high_watermarks_ = contents.high_watermarks;
  }
  std::vector<std::string> deleted;
  for (const std::string& name : names) {
    if (ParseFutureName(name).has_value()) found_futures_.push_back(PathOf(name));
    const bool is_deleted =
        absl::EndsWith(name, kDeletedSuffix) && name.find('.') != std::string::npos;
    std::optional<TopicPartition> partition = TopicPartition::Parse(name);
    if (!is_deleted && !partition.has_value()) continue;
    const bool is_known = partition.has_value() && contents.recovery_points.contains(*partition);
    if (!is_known && IsForeignEntry(file_system, PathOf(name))) {
      LOG(WARNING) << PathOf(name)
                   << " is named like a partition but holds no log; it is left alone";
    } else if (is_deleted) {
      deleted.push_back(name);
      if (const auto log = ParseRetiredName(name))
        deleted_ids_.insert({log->topic_id, log->partition});
    } else if (partition.has_value()) {
      contents.found.insert(*std::move(partition));
    }
  }
  GYRE_RETURN_IF_ERROR(FinishDeletions(deleted, contents.found, &contents.recovery_points));
  // A process that died while it created a partition may have left a name that
  // is not durable; from now on records are acknowledged under it.
  GYRE_RETURN_IF_ERROR(file_system.SyncDirectory(directory_.path()));
  return contents;
}

absl::Status LogDirectory::FinishDeletions(const std::vector<std::string>& names,
                                           const std::set<TopicPartition>& found,
                                           OffsetMap* recovery_points) {
  // A newer partition of the same name keeps its recovery point.
  const size_t erased_count = std::erase_if(*recovery_points, [&](const auto& point) {
    return !found.contains(point.first) &&
           std::any_of(names.begin(), names.end(),
                       [&](const std::string& name) { return IsRetiredNameOf(name, point.first); });
  });
  // The checkpoint is written first: only the "-delete" directory tells a deletion from a loss.
  if (erased_count > 0) {
    const Ballast::Permit permit = directory_.reserve()->AllowBallast(Ballast::Share::kAll);
    const absl::Status written = directory_.WriteRecoveryPoints(*recovery_points);
    if (!written.ok()) {
      LOG(WARNING) << written << "; deleted partitions are removed at the next start";
      return absl::OkStatus();
    }
    MutexLock lock(checkpoint_mutex_);
    recovery_points_ = *recovery_points;
  }
  for (const std::string& name : names) {
    GYRE_RETURN_IF_ERROR(directory_.file_system().RemoveRecursively(PathOf(name)));
  }
  return absl::OkStatus();
}

absl::Status LogDirectory::OpenLog(const TopicPartition& topic_partition,
                                   const Contents& contents) {
  const std::string name = topic_partition.ToString();
  const auto summary = contents.summaries.find(name);
  const bool was_closed =
      directory_.was_clean_stop() && !contents.moved_here.contains(topic_partition);
  const auto open = [&] {
    return PartitionLog::Open(PathOf(name), topic_partition, was_closed,
                              OffsetOr(contents.recovery_points, topic_partition, -1),
                              OffsetOr(contents.log_starts, topic_partition, 0), log_options_,
                              summary == contents.summaries.end() ? nullptr : &summary->second);
  };
  // Most logs open without room, and their indexes must not use up the ballast.
  LogRef log = open();
  if (IsOutOfSpace(log->offline_reason())) {
    const Ballast::Permit permit = directory_.reserve()->AllowBallast(Ballast::Share::kHalf);
    log = open();
    LOG_IF(INFO, !log->is_offline()) << "partition " << name << " has found room and is online";
  }
  // A crash in the middle of Create: nobody was told that this partition exists.
  if (!log->is_offline() && log->topic_id().is_zero() && log->log_end_offset() == 0 &&
      !log->has_set_aside() && !log->had_metadata_snapshot()) {
    return log->RemoveFiles();
  }
  // An offset beyond the end belongs to other records, so the log is compacted from its start.
  const int64_t cleaned_offset = OffsetOr(contents.cleaned_offsets, topic_partition, 0);
  if (cleaned_offset <= log->log_end_offset()) log->set_cleaned_offset(cleaned_offset);
  if (const auto committed = contents.high_watermarks.find(topic_partition);
      committed != contents.high_watermarks.end()) {
    log->set_high_watermark(committed->second);
  }
  MutexLock lock(mutex_);
  logs_.emplace(topic_partition, std::move(log));
  return absl::OkStatus();
}

void LogDirectory::SyncUnlessUnchanged(const Contents& contents) {
  const auto is_unchanged = [&](const LogRef& log) {
    if (log->matches_summary()) return true;
    // A stop writes no summary of a log that still has files to remove.
    const TopicPartition& partition = log->topic_partition();
    return !contents.summaries.empty() && !contents.summaries.contains(partition.ToString()) &&
           contents.recovery_points.contains(partition) && !contents.moved_here.contains(partition);
  };
  if (directory_.was_clean_stop() && absl::c_all_of(All(), is_unchanged)) return;
  LOG(INFO) << "data directory " << directory_.path()
            << " is not as a clean stop left it; syncing its file system";
  // The error may be that of any other file there.
  const absl::Status synced = directory_.file_system().SyncFileSystem(directory_.path());
  LOG_IF(WARNING, !synced.ok()) << synced.message() << "; check the logs with gyre_log verify";
}

absl::Status LogDirectory::ReplayWal(const std::vector<LogRef>& all, bool accepts_damage) {
  std::vector<LogRef> own_first = All();
  own_first.insert(own_first.end(), all.begin(), all.end());
  GYRE_ASSIGN_OR_RETURN(WalReplay replay,
                        gyre::ReplayWal(directory_, own_first, deleted_ids_, SyncThreads()));
  // Going on could give the offsets of acknowledged records to new records.
  if (!replay.found.damage.empty() && !accepts_damage) {
    return absl::DataLossError(absl::StrCat(
        replay.found.damage.front(),
        ": after a power cut, acknowledged records are lost; restore the directory, or serve what "
        "is left after `gyre_log repair` on all data directories"));
  }
  if (replay.is_complete.ok()) {
    wal_->Start(std::move(replay.found));
    return absl::OkStatus();
  }
  LOG(ERROR) << "data directory " << directory_.path()
             << ": the write-ahead log is kept for the next start, and until then every partition "
             << "syncs its own segment, which is slower: " << replay.is_complete.message();
  is_wal_kept_ = true;
  wal_->Keep(std::move(replay.found));
  return absl::OkStatus();
}

absl::Status LogDirectory::FinishOpen(const Contents& contents) {
  for (const LogRef& log : All()) {
    if (!HasLackedRoom(*log)) continue;
    MutexLock lock(mutex_);
    waiting_for_room_.insert(log->topic_partition());
  }
  if (!contents.moved_here.empty()) {
    // A moved log that failed to open has its start only in the other directory's checkpoint.
    MutexLock lock(checkpoint_mutex_);
    log_starts_ = contents.log_starts;
    are_log_starts_uncertain_ = true;
  }
  // A checkpointed start beyond a log's end would hide new records after the next crash.
  GYRE_RETURN_IF_ERROR(WriteLogStarts());
  MutexLock lock(checkpoint_mutex_);
  GYRE_RETURN_IF_ERROR(ReplaceRecoveryPoints(contents.recovery_points));
  return WriteCleanedOffsets();
}

bool LogDirectory::IsWaitingForRoom(const PartitionLog& log) const {
  MutexLock lock(mutex_);
  return failure_.ok() && waiting_for_room_.contains(log.topic_partition()) &&
         logs_.at(log.topic_partition()).get() == &log;
}

std::vector<LogRef> LogDirectory::OpenWaitingLogs() {
  std::vector<TopicPartition> waiting;
  {
    MutexLock lock(mutex_);
    if (failure_.ok()) waiting.assign(waiting_for_room_.begin(), waiting_for_room_.end());
  }
  if (waiting.empty() || !directory_.reserve()->AdmitChange(1).ok()) return {};
  std::vector<LogRef> reopened(waiting.size());
  ParallelFor(waiting.size(), thread_count_, [&](size_t i) {
    int64_t recovery_point = 0;
    int64_t log_start = 0;
    {
      MutexLock lock(checkpoint_mutex_);
      recovery_point = OffsetOr(recovery_points_, waiting[i], -1);
      log_start = OffsetOr(log_starts_, waiting[i], 0);
    }
    reopened[i] = PartitionLog::Open(PathOf(waiting[i].ToString()), waiting[i], /*clean=*/false,
                                     recovery_point, log_start, log_options_);
  });
  return reopened;
}

absl::Status LogDirectory::ReplayKeptWal(const std::vector<LogRef>& reopened) {
  if (!is_wal_kept_) return absl::OkStatus();
  // A log that misses an entry has gone offline, and the file stays for the next start anyway.
  GYRE_ASSIGN_OR_RETURN(
      const WalReplay replay,
      gyre::ReplayWal(directory_, reopened, deleted_ids_, SyncThreads(), ReplayScope::kSomeLogs));
  const std::vector<std::string>& damage = replay.found.damage;
  return damage.empty() ? absl::OkStatus() : absl::DataLossError(damage.front());
}

void LogDirectory::AdoptReopened(const std::vector<LogRef>& reopened) {
  for (const LogRef& log : reopened) {
    if (HasLackedRoom(*log)) continue;
    LOG_IF(INFO, !log->is_offline())
        << "partition " << log->topic_partition().ToString() << " has found room and is online";
    LogRef old;  // closes its files outside the lock
    MutexLock lock(mutex_);
    if (!failure_.ok()) return;
    waiting_for_room_.erase(log->topic_partition());
    old = std::exchange(logs_[log->topic_partition()], log);
  }
}

absl::Status LogDirectory::Close(int64_t broker_epoch) {
  GYRE_RETURN_IF_ERROR(failure());
  const std::vector<LogRef> logs = All();
  const Ballast::Permit permit = directory_.reserve()->AllowBallastForClose(std::ssize(logs));
  std::vector<absl::Status> closed(logs.size());
  ParallelFor(logs.size(), SyncThreads(), [&](size_t i) { closed[i] = logs[i]->Close(); });
  absl::Status first_error;
  // Each log has named its own error.
  for (const absl::Status& status : closed) first_error.Update(status);
  first_error.Update(wal_->Close());
  first_error.Update(WriteCheckpoints());
  WriteSummaries(logs);
  GYRE_RETURN_IF_ERROR(first_error, "no clean-stop marker written");
  return directory_.WriteCleanStopMarker(broker_epoch);
}

void LogDirectory::WriteSummaries(const std::vector<LogRef>& logs) {
  Mutex mutex;
  LogSummaries summaries;
  ParallelFor(logs.size(), thread_count_, [&](size_t i) {
    absl::StatusOr<LogSummary> summary = logs[i]->Summarize();
    MutexLock lock(mutex);
    if (summary.ok()) summaries[logs[i]->topic_partition().ToString()] = *std::move(summary);
  });
  const std::string path = PathOf(kSummariesName);
  if (!summaries.empty()) {
    const absl::Status written =
        directory_.file_system().WriteFileAtomically(path, EncodeLogSummaries(summaries));
    if (written.ok()) return;
    LOG(WARNING) << written << "; the next start reads the ends of the logs";
  }
  // The next start would take the logs that have been deleted since an older file for lost.
  directory_.file_system().Remove(path).IgnoreError();
}

}  // namespace gyre
