// All partition logs of all data directories: opens (recovering where needed),
// creates, deletes and closes them.
//
// Threads: any; no lookup waits for I/O. Create and Delete of one partition must not run at
// the same time (the broker's metadata orders them).
// Owns: the logs, shared with the holders of a LogRef.
// Borrows: the directories and the objects in the options, which outlive every LogRef.
#ifndef GYRE_ENGINE_STORAGE_LOG_MANAGER_H_
#define GYRE_ENGINE_STORAGE_LOG_MANAGER_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/base/clock.h"
#include "engine/base/uuid.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file_io.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/directory/directory_set.h"
#include "engine/storage/directory/topic_partition.h"
#include "engine/storage/log/flusher.h"
#include "engine/storage/log/log_config.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/log_directory.h"
#include "engine/storage/parallel_for.h"
#include "engine/storage/producers/producer_budget.h"
#include "engine/storage/wal/wal_config.h"

namespace gyre {

struct LogManagerOptions {
  LogConfig default_config;
  ProducerLimits producer_limits;
  FlushMode flush_mode = FlushMode::kGroup;
  WalConfig wal;          // FlushMode::kGroup alone uses a write-ahead log.
  uint64_t wal_seed = 0;  // secret
  // For a repair. Otherwise a directory whose write-ahead log is damaged fails.
  bool accepts_damaged_wal = false;
  FileIo* file_io = nullptr;         // required: carries out the syncs
  const Clock* clock = nullptr;      // required
  ContinuationLane* lane = nullptr;  // may be null; see PartitionLogOptions
  WritePath* write_path = nullptr;   // likewise
  // The threads of each directory that open, create and close logs. 0: the calling thread.
  int recovery_thread_count = 2;
  std::vector<OfflineDirectory> offline_directories;
  // Partitions that were in these directories begin anew, empty, in another directory.
  std::vector<Uuid> lost_directory_ids;
  // Other brokers hold replicas. While no directory is offline, a partition of an unknown directory
  // then begins anew too, as in Kafka, because its disk was replaced.
  bool is_cluster_member = false;
};

struct DirectoryState {
  std::string path;
  absl::Status status;                       // not OK: the directory is offline
  const DataDirectory* directory = nullptr;  // null when the directory could not be opened
  WalStats wal;
};

// A "-future" directory that an earlier process has left, be it Gyre or Kafka.
struct FoundFuture {
  TopicPartition topic_partition;
  Uuid topic_id;  // zero: unknown
  DataDirectory* directory = nullptr;
  std::string path;
};

class LogManager {
 public:
  // Opens every partition directory with default_config and finishes interrupted deletions. After
  // an unclean stop each log is scanned from its recovery point and cut at its last whole batch,
  // and completed from the write-ahead log. A log that cannot be opened is kept offline, as is a
  // log with a recovery point but no directory (PartitionLog::is_missing). The call fails only for
  // errors of the first directory itself; any other directory goes offline.
  static absl::StatusOr<std::unique_ptr<LogManager>> Open(
      absl::Span<DataDirectory* const> directories, const LogManagerOptions& options);
  static absl::StatusOr<std::unique_ptr<LogManager>> Open(DataDirectory& directory,
                                                          const LogManagerOptions& options);
  ~LogManager();
  LogManager(const LogManager&) = delete;
  LogManager& operator=(const LogManager&) = delete;

  // Null when there is none.
  LogRef Find(const TopicPartition& topic_partition) const;
  // Sorted by name.
  std::vector<LogRef> All() const;

  // Makes an empty, durable partition directory with partition.metadata. An existing log with the
  // same topic id is returned, a log without an id adopts `topic_id`, and a log with another id
  // gives ALREADY_EXISTS. `directory_id` is the partition's directory according to the metadata
  // (zero: any). UNAVAILABLE when that directory is absent and may still hold the records, and
  // while the log waits for ReopenLogsThatLackedRoom.
  absl::StatusOr<LogRef> Create(const TopicPartition& topic_partition, const Uuid& topic_id,
                                const LogConfig& config, const Uuid& directory_id = Uuid());
  // The result names the directory for one new partition per call: the directory with the fewest
  // partitions, as in Kafka, among those that work and have room.
  std::function<Uuid()> MakePlacer() const;
  // Renames the directory out of the way (durably), answers queued and later
  // appends with UNKNOWN_TOPIC_OR_PARTITION, and removes the files; reads that
  // are being sent keep theirs open. Files that are gone already are no error.
  // NOT_FOUND when there is no such log.
  absl::Status Delete(const TopicPartition& topic_partition);
  // Deletes many logs with one sync and one checkpoint per directory.
  absl::Status DeleteLogs(absl::Span<const LogRef> logs);
  // As Delete, but the files stay, in a directory that ends in "-stray", which
  // no start looks into.
  absl::Status SetAside(const TopicPartition& topic_partition);
  absl::Status SetLogsAside(absl::Span<const LogRef> logs);

  // --- Moves between directories (decision 0069).

  // Names the directory for a replica that a cluster may give this broker later. Only the newest
  // wishes are kept.
  void PreferDirectory(const TopicPartition& topic_partition, const Uuid& directory_id);
  // Reads the directories that the start has found, and leaves out those that are gone.
  std::vector<FoundFuture> FoundFutures() const;
  // Makes `target` the directory that the metadata should name for `log`. Null: the log's own.
  void SetNextDirectory(const PartitionLog& log, DataDirectory* target);
  // That directory, or else DirectoryOf.
  DataDirectory* NextDirectoryOf(const PartitionLog& log) const;
  // Completes `future`, and has its log go on with the copied files. Returns the path of the old
  // files, which the caller removes before it calls ForgetMovedAway. After an error the log is
  // where it was; after ABORTED the copy may go on. Precondition: the metadata names the target, so
  // that a start which finds the partition in both directories takes the target's.
  absl::StatusOr<std::string> FinishMove(FutureLog& future);
  // Repeats the step of FinishMove that a full disk may have prevented.
  void ForgetMovedAway(const DataDirectory& source, const TopicPartition& topic_partition);

  // The broker calls this periodically in FlushMode::kInterval.
  void RequestFlushAll();
  // See LogDirectory::CheckDisk. The broker calls this periodically.
  void CheckDisks();
  // Names the directories whose disk hangs; see LogDirectory::CheckForHang. Never waits. The broker
  // calls this every second, on a thread that no disk can hold up.
  absl::Status CheckForHangs() const;
  // CheckDisks includes this work.
  void RefillBallasts();
  // Replaces the logs that a full disk kept from opening, if the disk has room now. Must not run at
  // the same time as Create or Delete.
  void ReopenLogsThatLackedRoom();
  // See WriteAheadLog::Maintain. The broker calls this periodically.
  void MaintainWals();
  // Forgets the idempotent producers that have expired. The broker calls this periodically.
  void ExpireProducers();
  // Writes the checkpoints: now and then, so that less is scanned after a crash.
  absl::Status WriteCheckpoints();
  // Makes the start offsets of all logs durable. Writes nothing when they already are.
  absl::Status WriteLogStarts();
  // The same for the high watermarks, which WriteCheckpoints includes.
  absl::Status WriteHighWatermarks();

  // Clean stop. Precondition: no append is running or will come. Syncs every
  // log and its indexes, writes checkpoints and, unless a log is
  // offline or failed to sync, the clean-stop marker. Later calls do nothing.
  absl::Status Close(int64_t broker_epoch);

  // Checks the write-ahead logs, with the precondition of WriteAheadLog::CheckInvariants.
  void CheckInvariants() const;

  // The first directory, which holds the broker's metadata log.
  const DataDirectory& directory() const { return directories_.front()->data(); }
  // The directories that have not failed.
  std::vector<DataDirectory*> directories() const;
  // Null when the log was deleted.
  DataDirectory* DirectoryOf(const PartitionLog& log) const;
  // Every configured directory. Asks the file system.
  std::vector<DirectoryState> DirectoryStates() const;
  // For work on many logs (ParallelFor) that mostly waits for syncs.
  ThreadRange SyncThreads() const;
  const Clock& clock() const { return *options_.clock; }
  Flusher& flusher() { return flusher_; }
  // For a log that needs FlushMode::kGroup whatever flush_mode says (PartitionLog::SetFlusher).
  Flusher& always_durable_flusher() { return always_durable_flusher_; }
  // Logs whose tail was truncated, or whose index was rebuilt, by Open.
  int recovered_log_count() const { return recovered_log_count_; }
  // The start found a log shorter than the clean stop left it, or not at all, as after a restore.
  bool has_lost_records() const { return has_lost_records_; }

 private:
  LogManager(absl::Span<DataDirectory* const> directories, const LogManagerOptions& options);

  using Removal = absl::Status (LogDirectory::*)(absl::Span<const LogRef> logs);

  int thread_count() const {
    return options_.recovery_thread_count * static_cast<int>(directories_.size());
  }
  absl::Status OpenAll();
  // Calls `remove` once for each directory that has any of `logs`.
  absl::Status RemoveLogs(absl::Span<const LogRef> logs, Removal remove);
  bool ReachesItsEnds(const LogSummaries& summaries) const;
  void OpenLogs(const std::vector<LogDirectory::Contents>& contents);
  // As Find, but first sets aside the outdated copies that other directories have.
  absl::StatusOr<LogRef> FindOnlyCopy(const TopicPartition& topic_partition, const Uuid& topic_id,
                                      const Uuid& directory_id);
  // True when the directory is not given up and may be one of the offline directories.
  bool MayBeOffline(const Uuid& directory_id) const;
  absl::StatusOr<LogDirectory*> DirectoryForNewLog(const TopicPartition& topic_partition,
                                                   Uuid directory_id);
  // Null when there is no such directory.
  LogDirectory* FindDirectory(const Uuid& directory_id) const;
  LogDirectory* HomeOf(const PartitionLog& log) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(lookup_mutex_);
  // UNAVAILABLE when the directory has an unfinished copy of a partition whose log is absent.
  absl::Status CheckNoFuture(const TopicPartition& topic_partition, const Uuid& topic_id,
                             const Uuid& directory_id) const;
  // Forgets the wish. Null without a wish, or when the wished directory takes no new logs.
  LogDirectory* TakePreferredDirectory(const TopicPartition& topic_partition);
  // Calls `write` for every directory that has not failed, and returns the first error.
  absl::Status WriteEach(absl::Status (LogDirectory::*write)());

  const LogManagerOptions options_;
  Flusher flusher_;
  Flusher always_durable_flusher_;
  int recovered_log_count_ = 0;
  bool has_lost_records_ = false;
  std::vector<std::unique_ptr<LogDirectory>> directories_;
  // Logs are made on several threads at once, and each choice must count the earlier choices.
  Mutex placement_mutex_;
  // Keeps deletions and the last step of a move apart. Before the locks of logs.
  Mutex removal_mutex_;
  // A lookup in several directories must not miss a log that moves. Never held over I/O.
  mutable Mutex lookup_mutex_;
  std::map<const PartitionLog*, DataDirectory*> next_directories_ ABSL_GUARDED_BY(lookup_mutex_);
  std::map<TopicPartition, Uuid> preferred_directories_ ABSL_GUARDED_BY(lookup_mutex_);
  std::atomic<bool> closed_{false};  // Relaxed: only lets the first Close through.
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_MANAGER_H_
