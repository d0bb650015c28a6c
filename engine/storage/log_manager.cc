#include "engine/storage/log_manager.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/status_macros.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/ballast.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Logs the progress of a long start. Threads: any.
class Progress {
 public:
  Progress(const Clock& clock, size_t total)
      : clock_(clock), total_(total), told_at_ns_(clock.NowNs()) {}

  void OnLogOpened() {
    constexpr int64_t kIntervalNs = 2'000'000'000;
    MutexLock lock(mutex_);
    ++done_;
    if (clock_.NowNs() - told_at_ns_ < kIntervalNs) return;
    told_at_ns_ = clock_.NowNs();
    LOG(INFO) << "opened " << done_ << " of " << total_ << " logs";
  }

 private:
  const Clock& clock_;
  const size_t total_;
  Mutex mutex_;
  size_t done_ = 0;
  int64_t told_at_ns_;
};

// The controller gives this id to a new replica on a broker with several directories.
constexpr Uuid kUnassignedDirectoryId = {0, 1};

// Kafka's MIGRATING, UNASSIGNED and LOST.
bool NamesNoDirectory(const Uuid& id) { return id.hi == 0 && id.lo <= 2; }

absl::Status NoSuchLog(const TopicPartition& topic_partition) {
  return absl::NotFoundError(absl::StrCat("no partition ", topic_partition.ToString()));
}

absl::Status RecordsAreAbsent(const Uuid& directory_id) {
  return absl::UnavailableError(absl::StrCat(
      "the records are in a data directory that is offline or not in --log_dirs; bring that "
      "directory back and restart, or give up its records with --log_dirs_lost=",
      directory_id.ToString()));
}

}  // namespace

LogManager::LogManager(absl::Span<DataDirectory* const> directories,
                       const LogManagerOptions& options)
    : options_(options),
      flusher_(*options.file_io, options.flush_mode),
      always_durable_flusher_(*options.file_io, FlushMode::kGroup) {
  PartitionLogOptions log_options;
  log_options.clock = options.clock;
  log_options.flusher = &flusher_;
  log_options.write_path = options.write_path;
  log_options.lane = options.lane;
  log_options.config = options.default_config;
  log_options.producer_budget =
      std::make_shared<ProducerBudget>(options.producer_limits.max_states);
  WalConfig wal = options.wal;
  wal.is_enabled &= options.flush_mode == FlushMode::kGroup;
  const wal::BufferArena arena(wal, directories.size());
  for (size_t i = 0; i < directories.size(); ++i) {
    WalOptions wal_options = {wal, options.file_io, options.clock, arena.ShareOf(i),
                              options.wal_seed + i};
    wal_options.is_only_directory = directories.size() == 1;
    wal_options.lane = options.lane;
    directories_.push_back(std::make_unique<LogDirectory>(
        *directories[i], log_options, std::move(wal_options), options.recovery_thread_count));
  }
}

LogManager::~LogManager() = default;

absl::StatusOr<std::unique_ptr<LogManager>> LogManager::Open(
    absl::Span<DataDirectory* const> directories, const LogManagerOptions& options) {
  std::unique_ptr<LogManager> manager(new LogManager(directories, options));
  GYRE_RETURN_IF_ERROR(manager->OpenAll());
  return manager;
}

absl::StatusOr<std::unique_ptr<LogManager>> LogManager::Open(DataDirectory& directory,
                                                             const LogManagerOptions& options) {
  return Open(std::vector{&directory}, options);
}

absl::Status LogManager::OpenAll() {
  for (const OfflineDirectory& offline : options_.offline_directories)
    LOG(ERROR) << offline.reason.message();
  std::vector<LogDirectory::Contents> contents;
  for (const auto& directory : directories_) {
    absl::StatusOr<LogDirectory::Contents> scanned = directory->Scan();
    if (scanned.ok()) {
      // SyncThreads needs to know whether the disk is full.
      directory->data().reserve()->Check().IgnoreError();
    } else {
      directory->Fail(scanned.status());
    }
    contents.push_back(std::move(scanned).value_or(LogDirectory::Contents()));
  }
  for (LogDirectory::Contents& to : contents) {
    for (LogDirectory::Contents& from : contents) {
      if (&to != &from) to.AdoptMovedFrom(from);
    }
  }
  OpenLogs(contents);
  for (size_t i = 0; i < directories_.size(); ++i) {
    if (directories_[i]->failure().ok()) directories_[i]->SyncUnlessUnchanged(contents[i]);
  }
  const std::vector<LogRef> all = All();
  // The other half of each ballast is left for the records of the start and for deletions.
  std::vector<Ballast::Permit> permits;
  permits.reserve(directories_.size());
  for (const auto& directory : directories_) {
    permits.push_back(directory->data().reserve()->AllowBallast(Ballast::Share::kHalf));
  }
  for (const auto& directory : directories_) {
    if (!directory->failure().ok()) continue;
    const absl::Status replayed = directory->ReplayWal(all, options_.accepts_damaged_wal);
    if (!replayed.ok()) directory->Fail(replayed);
  }
  for (size_t i = 0; i < directories_.size(); ++i) {
    if (directories_[i]->data().was_clean_stop() && !ReachesItsEnds(contents[i].summaries)) {
      has_lost_records_ = true;
    }
    if (!directories_[i]->failure().ok()) continue;
    const absl::Status written = directories_[i]->FinishOpen(contents[i]);
    LOG_IF(WARNING, !written.ok()) << written;
    directories_[i]->data().reserve()->Check().IgnoreError();
  }
  for (const LogRef& log : all) recovered_log_count_ += log->was_recovered() ? 1 : 0;
  return directories_.front()->failure();
}

bool LogManager::ReachesItsEnds(const LogSummaries& summaries) const {
  return absl::c_all_of(summaries, [&](const auto& summary) {
    const LogRef log = Find(TopicPartition::Parse(summary.first).value_or(TopicPartition()));
    return (log == nullptr ? 0 : log->log_end_offset()) >=
           summary.second.segments.back().end_offset;
  });
}

void LogManager::OpenLogs(const std::vector<LogDirectory::Contents>& contents) {
  std::vector<std::pair<TopicPartition, size_t>> logs;
  for (size_t home = 0; home < contents.size(); ++home) {
    const DataDirectory& directory = directories_[home]->data();
    LOG_IF(INFO, !directory.was_clean_stop())
        << "data directory " << directory.path() << " was not closed; checking the ends of "
        << contents[home].found.size() << " logs";
    for (const TopicPartition& partition : contents[home].ToOpen())
      logs.emplace_back(partition, home);
  }
  // The order of the names mixes the directories, so that all disks work at once.
  absl::c_sort(logs);
  Progress progress(*options_.clock, logs.size());
  std::vector<absl::Status> opened(logs.size());
  ParallelFor(logs.size(), SyncThreads(), [&](size_t i) {
    const auto& [partition, home] = logs[i];
    opened[i] = directories_[home]->OpenLog(partition, contents[home]);
    progress.OnLogOpened();
  });
  for (size_t i = 0; i < logs.size(); ++i) {
    if (!opened[i].ok()) directories_[logs[i].second]->Fail(opened[i]);
  }
}

ThreadRange LogManager::SyncThreads() const {
  // Every thread may work in every directory, so the strictest directory decides.
  int least_count = INT32_MAX;
  for (const auto& directory : directories_) {
    least_count = std::min(least_count, directory->SyncThreads().max_count);
  }
  return {thread_count(), least_count * static_cast<int>(directories_.size())};
}

LogRef LogManager::Find(const TopicPartition& topic_partition) const {
  MutexLock lock(lookup_mutex_);
  for (const auto& directory : directories_) {
    if (LogRef log = directory->Find(topic_partition)) return log;
  }
  return nullptr;
}

std::vector<LogRef> LogManager::All() const {
  std::vector<LogRef> all;
  MutexLock lock(lookup_mutex_);
  for (const auto& directory : directories_) {
    const std::vector<LogRef> logs = directory->All();
    const auto added = all.insert(all.end(), logs.begin(), logs.end());
    std::inplace_merge(all.begin(), added, all.end(), [](const LogRef& a, const LogRef& b) {
      return a->topic_partition() < b->topic_partition();
    });
  }
  return all;
}

LogDirectory* LogManager::HomeOf(const PartitionLog& log) const {
  for (const auto& directory : directories_) {
    if (directory->Find(log.topic_partition()).get() == &log) return directory.get();
  }
  return nullptr;
}

DataDirectory* LogManager::DirectoryOf(const PartitionLog& log) const {
  MutexLock lock(lookup_mutex_);
  const LogDirectory* const home = HomeOf(log);
  return home == nullptr ? nullptr : &home->data();
}

LogDirectory* LogManager::FindDirectory(const Uuid& directory_id) const {
  for (const auto& directory : directories_) {
    if (directory->data().directory_id() == directory_id) return directory.get();
  }
  return nullptr;
}

std::vector<DataDirectory*> LogManager::directories() const {
  std::vector<DataDirectory*> working;
  for (const auto& directory : directories_) {
    if (directory->failure().ok()) working.push_back(&directory->data());
  }
  return working;
}

std::vector<DirectoryState> LogManager::DirectoryStates() const {
  std::vector<DirectoryState> states;
  for (const auto& directory : directories_) {
    const DataDirectory& data = directory->data();
    const absl::Status failure = directory->failure();
    states.push_back({data.path(), failure.ok() ? data.CheckStillThere() : failure, &data,
                      directory->wal().stats()});
  }
  for (const OfflineDirectory& offline : options_.offline_directories) {
    states.push_back({offline.path, offline.reason, nullptr});
  }
  return states;
}

std::function<Uuid()> LogManager::MakePlacer() const {
  struct Candidate {
    bool has_failed;
    bool is_unfit;
    size_t log_count;
    Uuid id;
  };
  std::vector<Candidate> candidates;
  candidates.reserve(directories_.size());
  for (const auto& directory : directories_) {
    candidates.push_back({!directory->failure().ok(), !directory->is_fit_for_new_logs(),
                          directory->log_count() + directory->coming_log_count(),
                          directory->data().directory_id()});
  }
  return [candidates]() mutable {
    Candidate& best = *absl::c_min_element(candidates, [](const Candidate& a, const Candidate& b) {
      return std::tie(a.has_failed, a.is_unfit, a.log_count) <
             std::tie(b.has_failed, b.is_unfit, b.log_count);
    });
    ++best.log_count;
    return best.id;
  };
}

bool LogManager::MayBeOffline(const Uuid& directory_id) const {
  if (NamesNoDirectory(directory_id) ||
      absl::c_linear_search(options_.lost_directory_ids, directory_id)) {
    return false;
  }
  if (const LogDirectory* directory = FindDirectory(directory_id))
    return !directory->failure().ok();
  return !options_.offline_directories.empty();
}

absl::StatusOr<LogDirectory*> LogManager::DirectoryForNewLog(const TopicPartition& topic_partition,
                                                             Uuid directory_id) {
  if (LogDirectory* assigned = FindDirectory(directory_id)) return assigned;
  const auto place = [&] {
    LogDirectory* const preferred = TakePreferredDirectory(topic_partition);
    return preferred != nullptr ? preferred : FindDirectory(MakePlacer()());
  };
  // Only a member's other replicas make up for records that an offline directory may hold.
  if ((directory_id == kUnassignedDirectoryId && options_.is_cluster_member) ||
      (!NamesNoDirectory(directory_id) &&
       absl::c_linear_search(options_.lost_directory_ids, directory_id))) {
    return place();
  }
  if (!NamesNoDirectory(directory_id) && !options_.is_cluster_member) {
    return RecordsAreAbsent(directory_id);
  }
  // Any offline directory may hold the partition.
  for (const DirectoryState& state : DirectoryStates()) GYRE_RETURN_IF_ERROR(state.status);
  return place();
}

absl::StatusOr<LogRef> LogManager::FindOnlyCopy(const TopicPartition& topic_partition,
                                                const Uuid& topic_id, const Uuid& directory_id) {
  std::vector<std::pair<LogDirectory*, LogRef>> copies;
  for (const auto& directory : directories_) {
    if (LogRef log = directory->Find(topic_partition))
      copies.emplace_back(directory.get(), std::move(log));
  }
  if (copies.size() <= 1) return copies.empty() ? nullptr : copies.front().second;
  // A disk has come back after its topics were deleted and made again, or were given up.
  const auto current = absl::c_find_if(copies, [&](const auto& copy) {
    return copy.first->data().directory_id() == directory_id && copy.second->topic_id() == topic_id;
  });
  if (current == copies.end()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the partition is in both ", copies[0].second->path(), " and ", copies[1].second->path(),
        "; stop the broker and move the outdated copy away"));
  }
  for (const auto& [directory, log] : copies) {
    if (log != current->second) GYRE_RETURN_IF_ERROR(directory->SetAside({log}));
  }
  return current->second;
}

absl::StatusOr<LogRef> LogManager::Create(const TopicPartition& topic_partition,
                                          const Uuid& topic_id, const LogConfig& config,
                                          const Uuid& directory_id) {
  GYRE_ASSIGN_OR_RETURN(LogRef existing, FindOnlyCopy(topic_partition, topic_id, directory_id));
  if (existing == nullptr) {
    GYRE_RETURN_IF_ERROR(CheckNoFuture(topic_partition, topic_id, directory_id));
    LogDirectory* directory = nullptr;
    {
      MutexLock lock(placement_mutex_);
      GYRE_ASSIGN_OR_RETURN(directory, DirectoryForNewLog(topic_partition, directory_id));
      directory->AddComingLogs(1);
    }
    LOG_IF(WARNING,
           !NamesNoDirectory(directory_id) && directory->data().directory_id() != directory_id)
        << topic_partition.ToString() << ": begins anew, empty, because "
        << (absl::c_linear_search(options_.lost_directory_ids, directory_id)
                ? "of --log_dirs_lost"
                : "this broker no longer has the partition's data directory");
    absl::StatusOr<LogRef> created = directory->Create(topic_partition, topic_id, config);
    directory->AddComingLogs(-1);
    return created;
  }
  const bool is_ours = existing->topic_id() == topic_id || existing->topic_id().is_zero();
  for (const auto& directory : directories_) {
    if (!is_ours || !directory->IsWaitingForRoom(*existing)) continue;
    return absl::UnavailableError(absl::StrCat(existing->offline_reason().message(),
                                               "; the partition opens when its disk has room"));
  }
  // An outdated copy must not pass for a moved partition while the current copy is out of sight.
  if (!existing->is_offline() && MayBeOffline(directory_id)) return RecordsAreAbsent(directory_id);
  if (existing->topic_id() == topic_id) return existing;
  if (existing->topic_id().is_zero()) {
    // partition.metadata is missing or unreadable, but the records may be intact.
    if (existing->is_offline()) return existing;
    LOG(WARNING) << topic_partition.ToString() << ": partition.metadata was missing, written anew";
    GYRE_RETURN_IF_ERROR(existing->AdoptTopicId(topic_id));
    return existing;
  }
  return absl::AlreadyExistsError(
      absl::StrCat("partition ", topic_partition.ToString(), " exists with topic id ",
                   existing->topic_id().ToString(), ", not ", topic_id.ToString()));
}

absl::Status LogManager::Delete(const TopicPartition& topic_partition) {
  const LogRef log = Find(topic_partition);
  return log == nullptr ? NoSuchLog(topic_partition) : DeleteLogs({log});
}

absl::Status LogManager::DeleteLogs(absl::Span<const LogRef> logs) {
  return RemoveLogs(logs, &LogDirectory::Delete);
}

absl::Status LogManager::SetLogsAside(absl::Span<const LogRef> logs) {
  return RemoveLogs(logs, &LogDirectory::SetAside);
}

absl::Status LogManager::RemoveLogs(absl::Span<const LogRef> logs, Removal remove) {
  absl::Status status;
  if (logs.empty()) return status;
  MutexLock lock(removal_mutex_);
  for (const auto& directory : directories_) {
    std::vector<LogRef> own;
    for (const LogRef& log : logs) {
      if (directory->Find(log->topic_partition()) == log) own.push_back(log);
    }
    if (!own.empty()) status.Update((directory.get()->*remove)(own));
  }
  return status;
}

absl::Status LogManager::SetAside(const TopicPartition& topic_partition) {
  MutexLock lock(removal_mutex_);
  for (const auto& directory : directories_) {
    if (const LogRef log = directory->Find(topic_partition)) return directory->SetAside({log});
  }
  return NoSuchLog(topic_partition);
}

void LogManager::RequestFlushAll() {
  for (const LogRef& log : All()) flusher_.RequestFlush(*log, log->log_end_offset());
}

void LogManager::ExpireProducers() {
  for (const LogRef& log : All()) log->ExpireProducers(options_.producer_limits.expiration_ms);
}

void LogManager::CheckDisks() {
  for (const auto& directory : directories_) {
    directory->CheckDisk();
    if (!options_.is_cluster_member || !directory->failure().ok()) continue;
    // A single node waits for its directory to be moved back. A member would stay in the ISR with
    // replicas that no start finds.
    const absl::Status there = directory->data().CheckStillThere();
    if (absl::IsDataLoss(there)) directory->Fail(there);
  }
}

absl::Status LogManager::CheckForHangs() const {
  std::vector<std::string> hangs;
  for (const auto& directory : directories_) {
    const absl::Status hang = directory->CheckForHang();
    if (!hang.ok()) hangs.emplace_back(hang.message());
  }
  return hangs.empty() ? absl::OkStatus() : absl::UnavailableError(absl::StrJoin(hangs, "; "));
}

void LogManager::RefillBallasts() {
  for (const auto& directory : directories_) directory->RefillBallast();
}

void LogManager::ReopenLogsThatLackedRoom() {
  for (const auto& directory : directories_) {
    const std::vector<LogRef> reopened = directory->OpenWaitingLogs();
    if (reopened.empty()) continue;
    // A partition that an operator has moved has its entries in another directory.
    absl::Status replayed;
    for (const auto& any : directories_) replayed.Update(any->ReplayKeptWal(reopened));
    LOG_IF(ERROR, !replayed.ok()) << replayed.message();
    if (replayed.ok()) directory->AdoptReopened(reopened);
  }
}

void LogManager::MaintainWals() {
  for (const auto& directory : directories_) directory->wal().Maintain();
}

void LogManager::CheckInvariants() const {
  for (const auto& directory : directories_) directory->wal().CheckInvariants();
}

absl::Status LogManager::WriteEach(absl::Status (LogDirectory::*write)()) {
  absl::Status status;
  for (const auto& directory : directories_) {
    if (directory->failure().ok()) status.Update(std::invoke(write, directory));
  }
  return status;
}

absl::Status LogManager::WriteLogStarts() { return WriteEach(&LogDirectory::WriteLogStarts); }

absl::Status LogManager::WriteHighWatermarks() {
  return WriteEach(&LogDirectory::WriteHighWatermarks);
}

absl::Status LogManager::WriteCheckpoints() { return WriteEach(&LogDirectory::WriteCheckpoints); }

absl::Status LogManager::Close(int64_t broker_epoch) {
  if (closed_.exchange(true, std::memory_order_relaxed)) return absl::OkStatus();
  std::vector<absl::Status> closed(directories_.size());
  ParallelFor(closed.size(), thread_count(),
              [&](size_t i) { closed[i] = directories_[i]->Close(broker_epoch); });
  for (const absl::Status& status : closed) GYRE_RETURN_IF_ERROR(status);
  return absl::OkStatus();
}

}  // namespace gyre
