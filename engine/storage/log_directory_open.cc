// Opening and closing the logs of a data directory.
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/storage/directory/foreign_entry.h"
#include "engine/storage/directory/retired_name.h"
#include "engine/storage/log_directory.h"
#include "engine/storage/parallel_for.h"
#include "engine/storage/wal_replay.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// A damaged checkpoint costs a longer recovery, nothing else.
OffsetMap TakeOrWarn(absl::StatusOr<OffsetMap> offsets) {
  if (offsets.ok()) return *std::move(offsets);
  LOG(WARNING) << offsets.status() << "; doing without it";
  return {};
}

}  // namespace

void LogDirectory::Contents::AdoptMovedFrom(Contents& other) {
  for (const TopicPartition& partition : found) {
    if (other.found.contains(partition)) continue;
    auto point = other.recovery_points.extract(partition);
    auto start = other.log_starts.extract(partition);
    if (!recovery_points.insert(std::move(point)).inserted) continue;
    log_starts.insert(std::move(start));
    moved_here.insert(partition);
  }
}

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
  contents.log_starts = TakeOrWarn(directory_.ReadLogStartOffsets());
  contents.cleaned_offsets = TakeOrWarn(directory_.ReadCleanedOffsets());
  contents.summaries =
      DecodeLogSummaries(file_system.ReadFile(PathOf(kSummariesName)).value_or(""));
  {
    MutexLock lock(checkpoint_mutex_);
    recovery_points_ = contents.recovery_points;
    log_starts_ = contents.log_starts;
    cleaned_offsets_ = contents.cleaned_offsets;
  }
  std::vector<std::string> deleted;
  for (const std::string& name : names) {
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
  LogRef log = PartitionLog::Open(PathOf(name), topic_partition, was_closed,
                                  OffsetOr(contents.recovery_points, topic_partition, -1),
                                  OffsetOr(contents.log_starts, topic_partition, 0), log_options_,
                                  summary == contents.summaries.end() ? nullptr : &summary->second);
  // A crash in the middle of Create: nobody was told that this partition exists.
  if (!log->is_offline() && log->topic_id().is_zero() && log->log_end_offset() == 0 &&
      !log->has_set_aside()) {
    return log->RemoveFiles();
  }
  // An offset beyond the end belongs to other records, so the log is compacted from its start.
  const int64_t cleaned_offset = OffsetOr(contents.cleaned_offsets, topic_partition, 0);
  if (cleaned_offset <= log->log_end_offset()) log->set_cleaned_offset(cleaned_offset);
  MutexLock lock(mutex_);
  logs_.emplace(topic_partition, std::move(log));
  return absl::OkStatus();
}

absl::Status LogDirectory::ReplayWal(const std::vector<LogRef>& all, bool accepts_damage) {
  std::vector<LogRef> own_first = All();
  own_first.insert(own_first.end(), all.begin(), all.end());
  GYRE_ASSIGN_OR_RETURN(WalReplay replay, gyre::ReplayWal(directory_, own_first, thread_count_));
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
  wal_->Keep(std::move(replay.found));
  return absl::OkStatus();
}

absl::Status LogDirectory::FinishOpen(const Contents& contents) {
  // A checkpointed start beyond a log's end would hide new records after the next crash.
  GYRE_RETURN_IF_ERROR(WriteLogStarts());
  MutexLock lock(checkpoint_mutex_);
  GYRE_RETURN_IF_ERROR(ReplaceRecoveryPoints(contents.recovery_points));
  return WriteCleanedOffsets();
}

absl::Status LogDirectory::Close(int64_t broker_epoch) {
  GYRE_RETURN_IF_ERROR(failure());
  const std::vector<LogRef> logs = All();
  std::vector<absl::Status> closed(logs.size());
  ParallelFor(logs.size(), thread_count_, [&](size_t i) { closed[i] = logs[i]->Close(); });
  absl::Status first_error;
  for (size_t i = 0; i < logs.size(); ++i) {
    LOG_IF(ERROR, !closed[i].ok())
        << "closing " << logs[i]->topic_partition().ToString() << ": " << closed[i];
    first_error.Update(closed[i]);
  }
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
  if (summaries.empty()) return;
  const absl::Status written = directory_.file_system().WriteFileAtomically(
      PathOf(kSummariesName), EncodeLogSummaries(summaries));
  LOG_IF(WARNING, !written.ok()) << written << "; the next start reads the ends of the logs";
}

}  // namespace gyre
