#include "engine/storage/wal_replay.h"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/status_macros.h"
#include "engine/storage/recovery/set_aside.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The end of a log line about `first`, the first entry that does not continue `log`. The operator
// must be able to tell the ordinary outcome of a power cut from a loss.
std::string WhyUnmatched(const wal::Entry& first, const PartitionLog* log) {
  if (log == nullptr) {
    return absl::StrCat("of partition ", first.id.partition, " of topic id ",
                        first.id.topic_id.ToString(),
                        ", which no data directory has; another broker may have deleted it");
  }
  const std::string name = log->topic_partition().ToString();
  if (first.base_offset <= log->log_end_offset()) {
    return absl::StrCat("that do not fit ", name,
                        ", which was changed before this replay, as by another broker; they may "
                        "have been acknowledged with acks=all");
  }
  // The earlier run has bypassed the WAL, and no later record is durable before that run's sync.
  return absl::StrCat("that follow a gap in ", name, " from offset ", log->log_end_offset(),
                      "; if a power cut, a kernel crash or a snapshot left that gap, they were "
                      "never durable here; otherwise, as after a restore, they may have been "
                      "acknowledged with acks=all");
}

// The batches of one partition that continue no log, in a file that reads like a segment.
class AsideFile {
 public:
  explicit AsideFile(std::string why) : why_(std::move(why)) {}

  absl::Status Append(DataDirectory& directory, const wal::Entry& entry) {
    if (!file_) {
      // The checksum tells the entries of different crashes apart, and a repeated replay finds the
      // same name.
      const std::string path = absl::StrFormat(
          "%s/wal.%s.%d.%d.%08x.aside", directory.path(), entry.id.topic_id.ToString(),
          entry.id.partition, entry.base_offset, RecordBatchView(entry.batches).crc());
      // New records may have taken these offsets since that replay, which would give a wrong
      // reason.
      GYRE_ASSIGN_OR_RETURN(const bool is_known, directory.file_system().Exists(path));
      if (is_known)
        why_ += "; an earlier replay met them too, and its reason holds, if it logged one";
      GYRE_ASSIGN_OR_RETURN(file_, directory.file_system().Open(path, OpenMode::kCreate));
      base_offset_ = entry.base_offset;
    }
    GYRE_RETURN_IF_ERROR(file_->WriteAll(size_bytes_, entry.batches.data(), entry.batches.size()));
    size_bytes_ += std::ssize(entry.batches);
    end_offset_ = entry.end_offset;
    return absl::OkStatus();
  }

  absl::Status Finish() {
    if (!file_) return absl::OkStatus();
    GYRE_RETURN_IF_ERROR(file_->Sync());
    LOG(WARNING) << "the write-ahead log has records between offsets " << base_offset_ << " and "
                 << end_offset_ - 1 << " " << why_ << "; they are kept in " << file_->path();
    return absl::OkStatus();
  }

 private:
  std::string why_;
  FileRef file_;
  int64_t size_bytes_ = 0;
  int64_t base_offset_ = 0;
  int64_t end_offset_ = 0;
};

class Replayer {
 public:
  Replayer(DataDirectory& directory, absl::Span<const std::shared_ptr<PartitionLog>> logs,
           const std::set<wal::PartitionId>& deleted, ReplayScope scope)
      : directory_(directory), deleted_(deleted), scope_(scope) {
    for (const std::shared_ptr<PartitionLog>& log : logs) {
      // A log that failed before it knew its topic id may be any topic's.
      if (log->is_offline() || !log->topic_id().is_zero()) {
        logs_.emplace(log->wal_id(), log.get());
      } else {
        without_id_.push_back(log.get());
      }
    }
  }

  void Visit(const wal::Entry& entry) {
    PartitionLog* log = Find(entry.id);
    if (log == nullptr) log = Recognize(entry);
    if (log == nullptr) log = Find({Uuid(), entry.id.partition});
    if (log == nullptr && (scope_ == ReplayScope::kSomeLogs || deleted_.contains(entry.id))) return;
    if (log != nullptr && !log->is_offline() && !recovered_bytes_.contains(log)) {
      recovered_bytes_[log] = log->Segments().back()->extent().size_bytes;
    }
    const absl::StatusOr<EntryFate> fate =
        log == nullptr ? EntryFate::kUnmatched : log->Replay(entry);
    if (!fate.ok()) {
      return status_.Update(Annotate(fate.status(), log->topic_partition().ToString()));
    }
    switch (*fate) {
      case EntryFate::kPresent:
        return;
      case EntryFate::kAppended:
        appended_bytes_ += std::ssize(entry.batches);
        appended_.insert(entry.id);
        return;
      case EntryFate::kUnmatched:
        if (!aside_.contains(entry.id)) aside_.emplace(entry.id, WhyUnmatched(entry, log));
        return status_.Update(aside_.at(entry.id).Append(directory_, entry));
    }
  }

  absl::Status Finish(ThreadRange threads) {
    std::vector<PartitionLog*> logs;
    logs.reserve(appended_.size());
    for (const wal::PartitionId& id : appended_) logs.push_back(Find(id));
    std::vector<absl::Status> synced(logs.size());
    ParallelFor(logs.size(), threads, [&](size_t i) { synced[i] = Complete(*logs[i]); });
    for (const absl::Status& status : synced) status_.Update(status);
    LOG_IF(INFO, !logs.empty()) << "data directory " << directory_.path() << ": replayed "
                                << appended_bytes_ << " bytes from the write-ahead log into "
                                << logs.size() << " logs";
    for (auto& [id, file] : aside_) status_.Update(file.Finish());
    if (!aside_.empty()) status_.Update(directory_.file_system().SyncDirectory(directory_.path()));
    return status_;
  }

 private:
  PartitionLog* Find(const wal::PartitionId& id) const {
    const auto found = logs_.find(id);
    return found == logs_.end() ? nullptr : found->second;
  }

  // A power cut may lose a page in the middle of a segment, and the recovery has then copied the
  // later pages aside. Such a copy would look like a loss, and would outlast the retention.
  absl::Status Complete(PartitionLog& log) const {
    GYRE_RETURN_IF_ERROR(log.SyncNow());
    const LogSegmentRef last = log.Segments().back();
    const absl::Status removed = RemoveRestoredTails(
        log.file_system(), *last->file(), recovered_bytes_.at(&log), last->extent().size_bytes);
    LOG_IF(WARNING, !removed.ok()) << removed.message() << "; the .aside files of "
                                   << log.topic_partition().ToString() << " stay";
    return absl::OkStatus();
  }

  // Finds the entry's log among the logs that have lost their partition.metadata, by the checksum
  // of the log's last batch.
  PartitionLog* Recognize(const wal::Entry& entry) {
    for (PartitionLog* log : without_id_) {
      if (log->topic_partition().partition == entry.id.partition && entry.previous_crc != 0 &&
          log->log_end_offset() == entry.base_offset &&
          log->Segments().back()->LastCrc().value_or(0) == entry.previous_crc) {
        return logs_[entry.id] = log;
      }
    }
    return nullptr;
  }

  DataDirectory& directory_;
  const std::set<wal::PartitionId>& deleted_;
  const ReplayScope scope_;
  std::map<wal::PartitionId, PartitionLog*> logs_;
  std::vector<PartitionLog*> without_id_;
  // The sizes of the logs' last segments before the replay.
  std::map<const PartitionLog*, int64_t> recovered_bytes_;
  std::set<wal::PartitionId> appended_;
  int64_t appended_bytes_ = 0;
  std::map<wal::PartitionId, AsideFile> aside_;
  absl::Status status_;
};

}  // namespace

absl::StatusOr<WalReplay> ReplayWal(DataDirectory& directory,
                                    absl::Span<const std::shared_ptr<PartitionLog>> logs,
                                    const std::set<wal::PartitionId>& deleted, ThreadRange threads,
                                    ReplayScope scope) {
  Replayer replayer(directory, logs, deleted, scope);
  GYRE_ASSIGN_OR_RETURN(
      wal::Contents found,
      wal::ReadEntries(directory.file_system(), directory.path(),
                       [&](const wal::Entry& entry, int64_t) { replayer.Visit(entry); }),
      absl::StrCat(
          "the write-ahead log may hold acknowledged records; to start without them, move ",
          wal::kFileName, " out of the directory"));
  return WalReplay{std::move(found), replayer.Finish(threads)};
}

}  // namespace gyre
