#include "engine/storage/log_directory.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/fs/ballast.h"
#include "engine/fs/disk_watch.h"
#include "engine/storage/directory/retired_name.h"
#include "glog/logging.h"

namespace gyre {
namespace {

std::vector<TopicPartition> NamesOf(absl::Span<const LogRef> logs) {
  std::vector<TopicPartition> names;
  names.reserve(logs.size());
  for (const LogRef& log : logs) names.push_back(log->topic_partition());
  return names;
}

absl::Status RemoveEntries(FileSystem& file_system, const std::string& directory) {
  const absl::StatusOr<std::vector<std::string>> names = file_system.List(directory);
  if (!names.ok()) return absl::IsNotFound(names.status()) ? absl::OkStatus() : names.status();
  for (const std::string& name : *names) {
    GYRE_RETURN_IF_ERROR(file_system.RemoveRecursively(absl::StrCat(directory, "/", name)));
  }
  return absl::OkStatus();
}

}  // namespace

LogDirectory::LogDirectory(DataDirectory& directory, PartitionLogOptions log_options,
                           WalOptions wal_options, int thread_count)
    : directory_(directory),
      wal_(std::make_shared<WriteAheadLog>(directory, std::move(wal_options))),
      log_options_(std::move(log_options)),
      thread_count_(thread_count) {
  log_options_.file_system = &directory.file_system();
  log_options_.wal = wal_.get();
  log_options_.checkpoints = this;
  log_options_.reserve = directory.reserve();
}

std::string LogDirectory::PathOf(absl::string_view name) const {
  return absl::StrCat(directory_.path(), "/", name);
}

LogRef LogDirectory::Find(const TopicPartition& topic_partition) const {
  MutexLock lock(mutex_);
  const auto found = logs_.find(topic_partition);
  return found == logs_.end() ? nullptr : found->second;
}

std::vector<LogRef> LogDirectory::All() const {
  MutexLock lock(mutex_);
  std::vector<LogRef> logs;
  logs.reserve(logs_.size());
  for (const auto& [partition, log] : logs_) logs.push_back(log);
  return logs;
}

size_t LogDirectory::log_count() const {
  MutexLock lock(mutex_);
  return logs_.size();
}

ThreadRange LogDirectory::SyncThreads() const {
  constexpr int kMaxGrowth = 4;
  // Each thread holds descriptors beside the cached ones.
  constexpr size_t kOpenFilesPerThread = 32;
  // On a full disk, the threads would compete for the ballast. A failed disk gets no work, and is
  // not measured again.
  const bool is_full = directory_.reserve()->is_full() && failure().ok();
  if (thread_count_ <= 1 || is_full) return {thread_count_, thread_count_};
  const auto allowed = static_cast<int>(directory_.file_system().capacity() / kOpenFilesPerThread);
  return {thread_count_, std::clamp(allowed, thread_count_, thread_count_ * kMaxGrowth)};
}

absl::StatusOr<LogRef> LogDirectory::Create(const TopicPartition& topic_partition,
                                            const Uuid& topic_id, const LogConfig& config) {
  GYRE_RETURN_IF_ERROR(failure());
  // The mount point of a disk that has gone must not get the partition.
  GYRE_RETURN_IF_ERROR(directory_.CheckStillThere());
  absl::StatusOr<LogRef> log = CreateFiles(topic_partition, topic_id, config);
  GYRE_RETURN_IF_ERROR(Watch(log.status()), absl::StrCat("partition ", topic_partition.ToString()));
  MutexLock lock(mutex_);
  GYRE_RETURN_IF_ERROR(failure_);
  logs_.emplace(topic_partition, *log);
  return log;
}

absl::StatusOr<LogRef> LogDirectory::CreateFiles(const TopicPartition& topic_partition,
                                                 const Uuid& topic_id, const LogConfig& config) {
  // An interrupted deletion of a partition with this name may have left checkpoint entries.
  GYRE_RETURN_IF_ERROR(RemoveFromCheckpoints({topic_partition}));
  FileSystem& file_system = directory_.file_system();
  const std::string path = PathOf(topic_partition.ToString());
  // Failing here keeps the cleanup below from removing a foreign file of this name.
  GYRE_RETURN_IF_ERROR(file_system.CreateDirectory(path));
  PartitionLogOptions options = log_options_;
  options.config = config;
  absl::StatusOr<LogRef> log = PartitionLog::Create(path, topic_partition, topic_id, options);
  absl::Status status = log.ok() ? file_system.SyncDirectory(directory_.path()) : log.status();
  if (status.ok()) return log;
  // The next start must not take the incomplete directory for a partition.
  const absl::Status removed = file_system.RemoveRecursively(path);
  LOG_IF(ERROR, !removed.ok()) << removed;
  return status;
}

void LogDirectory::Forget(absl::Span<const LogRef> logs) {
  MutexLock lock(mutex_);
  for (const LogRef& log : logs) {
    logs_.erase(log->topic_partition());
    waiting_for_room_.erase(log->topic_partition());
  }
}

absl::Status LogDirectory::Retire(absl::Span<const LogRef> logs, absl::string_view suffix) {
  for (const LogRef& log : logs) {
    const bool keeps_files = suffix != kDeletedSuffix;
    std::string path;
    // An earlier process may have kept a log under the same name.
    do {
      const uint64_t number = deletion_count_.fetch_add(1, std::memory_order_relaxed) + 1;
      path = PathOf(RetiredName(log->topic_partition(), log->topic_id(), number, suffix));
    } while (keeps_files && directory_.file_system().Exists(path).value_or(false));
    GYRE_RETURN_IF_ERROR(log->MarkDeleted(path, keeps_files));
  }
  // Until the new names are durable the logs stay known, so that the caller can repeat this.
  GYRE_RETURN_IF_ERROR(directory_.file_system().SyncDirectory(directory_.path()));
  Forget(logs);
  // A deletion must go on when the disk is full. Delete repeats this step once there is room.
  const absl::Status removed = RemoveFromCheckpoints(NamesOf(logs));
  LOG_IF(WARNING, !removed.ok()) << removed;
  return absl::OkStatus();
}

absl::Status LogDirectory::Delete(absl::Span<const LogRef> logs) {
  if (!failure().ok()) {
    // The names are free for other directories. A later start finds that the topic was removed.
    Forget(logs);
    return absl::OkStatus();
  }
  Ballast::Permit permit = directory_.reserve()->AllowBallast(Ballast::Share::kAll);
  GYRE_RETURN_IF_ERROR(Watch(Retire(logs, kDeletedSuffix)));
  std::vector<wal::Client*> clients;
  clients.reserve(logs.size());
  for (const LogRef& log : logs) clients.push_back(log.get());
  absl::Status retired = wal_->Retire(clients);
  // The last step reports the files that this step could not remove.
  ParallelFor(logs.size(), thread_count_, [&](size_t i) {
    RemoveEntries(directory_.file_system(), logs[i]->path()).IgnoreError();
  });
  // A full disk has room now. After a second failure, a start would set the deleted records aside
  // instead of passing them over.
  if (!retired.ok()) retired = wal_->RepeatRetire();
  LOG_IF(WARNING, !retired.ok()) << retired;
  // Repeats the step of LogDirectory::Retire that a full disk may have prevented. The directories
  // go last, because their names tell the next start that the partitions were deleted and not lost.
  GYRE_RETURN_IF_ERROR(RemoveFromCheckpoints(NamesOf(logs)));
  std::vector<absl::Status> removed(logs.size());
  ParallelFor(logs.size(), thread_count_, [&](size_t i) { removed[i] = logs[i]->RemoveFiles(); });
  for (const absl::Status& status : removed) GYRE_RETURN_IF_ERROR(Watch(status));
  // The program that filled the disk may take the freed space before the next check.
  permit.reset();
  RefillBallast();
  return absl::OkStatus();
}

absl::Status LogDirectory::SetAside(absl::Span<const LogRef> logs) {
  if (!failure().ok()) {
    Forget(logs);  // A later start meets the logs again.
    return absl::OkStatus();
  }
  // No start replays the write-ahead log into a stray directory, and no checkpoint visits it.
  ParallelFor(logs.size(), SyncThreads(), [&](size_t i) {
    logs[i]->SyncNow().IgnoreError();
    logs[i]->MaybeSaveEpochs();
  });
  const Ballast::Permit permit = directory_.reserve()->AllowBallast(Ballast::Share::kHalf);
  GYRE_RETURN_IF_ERROR(Watch(Retire(logs, "-stray")));
  std::vector<wal::Client*> synced;
  for (const LogRef& log : logs) {
    LOG(WARNING) << log->topic_partition().ToString() << ": its files, of topic id "
                 << log->topic_id().ToString() << ", are kept in " << log->path();
    // A log that failed to open looks empty, although the write-ahead log may have its records.
    if (!log->is_offline() && log->synced_offset() == log->log_end_offset()) {
      synced.push_back(log.get());
    }
  }
  const absl::Status retired = wal_->Retire(synced);
  LOG_IF(WARNING, !retired.ok()) << retired;
  return absl::OkStatus();
}

absl::Status LogDirectory::Watch(absl::Status status) {
  if (!status.ok()) needs_probe_.store(true, std::memory_order_relaxed);
  return status;
}

void LogDirectory::CheckDisk() {
  if (!failure().ok()) return;
  directory_.reserve()->Check().IgnoreError();
  const absl::Status there = Watch(directory_.CheckStillThere());
  is_there_.store(there.ok(), std::memory_order_relaxed);
  // A directory that was moved away may be moved back.
  if (absl::IsDataLoss(there)) return;
  RefillBallast();
  const int64_t offline_count =
      absl::c_count_if(All(), [](const LogRef& log) { return log->is_offline(); });
  const bool has_new_offline = std::exchange(probed_offline_count_, offline_count) < offline_count;
  if (!needs_probe_.exchange(false, std::memory_order_relaxed) && !has_new_offline) return;
  const absl::Status probed = directory_.Probe();
  if (!probed.ok() && !absl::IsResourceExhausted(probed)) Fail(probed);
}

void LogDirectory::RefillBallast() {
  if (!failure().ok()) return;
  const DiskWatch::Call call = directory_.file_system().watch()->Begin();
  const absl::Status refilled =
      directory_.reserve()->RefillBallast(static_cast<int64_t>(log_count()));
  const bool had_failed = has_refill_failed_.exchange(!refilled.ok(), std::memory_order_relaxed);
  LOG_IF(WARNING, !refilled.ok() && !had_failed)
      << refilled.message() << "; until the ballast is refilled, a start needs free space";
}

absl::Status LogDirectory::CheckForHang() {
  constexpr int64_t kHangMs = 10'000;
  const int64_t waited_ms = directory_.file_system().watch()->Check(log_options_.clock->NowMs());
  const bool hangs = waited_ms >= kHangMs;
  const bool has_changed = hangs_.exchange(hangs, std::memory_order_relaxed) != hangs;
  if (!hangs) {
    LOG_IF(INFO, has_changed) << "data directory " << directory_.path() << " answers again";
    return absl::OkStatus();
  }
  const std::string message = absl::StrCat(
      "data directory ", directory_.path(), " hangs: a call to its disk has not returned for ",
      waited_ms / 1000, " s; check the device, its mount and the kernel's log");
  LOG_IF(ERROR, has_changed) << message;
  return absl::UnavailableError(message);
}

void LogDirectory::Fail(const absl::Status& reason) {
  const absl::Status failure = absl::UnavailableError(
      absl::StrCat("data directory ", directory_.path(), " has failed (", reason.message(),
                   "); repair or replace its disk and restart"));
  {
    MutexLock lock(mutex_);
    if (!failure_.ok()) return;
    failure_ = failure;
  }
  LOG(ERROR) << failure.message();
  for (const LogRef& log : All()) log->GoOffline(failure);
}

absl::Status LogDirectory::failure() const {
  MutexLock lock(mutex_);
  return failure_;
}

bool LogDirectory::is_fit_for_new_logs() const {
  return failure().ok() && is_there_.load(std::memory_order_relaxed) &&
         !directory_.reserve()->is_full();
}

}  // namespace gyre
