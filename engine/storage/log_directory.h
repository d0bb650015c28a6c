// The logs of one data directory, with their checkpoints and their write-ahead log. LogManager has
// one for each directory, and documents the calls that it passes on.
//
// Threads: as LogManager.
// Owns: the logs, shared with the holders of a LogRef.  Borrows: the directory.
#ifndef GYRE_ENGINE_STORAGE_LOG_DIRECTORY_H_
#define GYRE_ENGINE_STORAGE_LOG_DIRECTORY_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/base/uuid.h"
#include "engine/concurrent/mutex.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/directory/offset_checkpoint.h"
#include "engine/storage/directory/partition_inventory.h"
#include "engine/storage/directory/topic_partition.h"
#include "engine/storage/log/log_checkpoints.h"
#include "engine/storage/log/log_config.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/parallel_for.h"
#include "engine/storage/recovery/log_summary.h"
#include "engine/storage/wal/write_ahead_log.h"

namespace gyre {

class FutureLog;

// The broker's partition holds a LogRef for its whole life, so hot paths need not copy one.
using LogRef = std::shared_ptr<PartitionLog>;

class LogDirectory final : private LogCheckpoints {
 public:
  // The findings of Scan, from which the logs are opened.
  struct Contents : PartitionInventory {
    // Includes the partitions with a recovery point but no directory, which will be offline.
    std::set<TopicPartition> ToOpen() const;

    OffsetMap cleaned_offsets;
    OffsetMap high_watermarks;
    LogSummaries summaries;
  };

  LogDirectory(DataDirectory& directory, PartitionLogOptions log_options, WalOptions wal_options,
               int thread_count);
  ~LogDirectory() override { wal_->Abandon(); }

  // For work on many logs that mostly waits for syncs, and needs little memory.
  ThreadRange SyncThreads() const ABSL_LOCKS_EXCLUDED(mutex_);

  // --- The start: Scan, then OpenLog for each partition on any thread, then SyncUnlessUnchanged,
  // ReplayWal and FinishOpen.

  // Also finishes interrupted deletions.
  absl::StatusOr<Contents> Scan();
  absl::Status OpenLog(const TopicPartition& topic_partition, const Contents& contents);
  // The logs take their records below a recovery point for synced, but cp and mv do not sync.
  void SyncUnlessUnchanged(const Contents& contents);
  // Completes the logs, and starts the write-ahead log. `all` are the logs of every directory.
  absl::Status ReplayWal(const std::vector<LogRef>& all, bool accepts_damage);
  absl::Status FinishOpen(const Contents& contents);

  // --- A second start for the logs that lacked room at the first: OpenWaitingLogs, then
  // ReplayKeptWal of every directory, then AdoptReopened. Not beside Create or Delete.

  // True while `log` is offline only because its recovery or its replay found no room.
  bool IsWaitingForRoom(const PartitionLog& log) const;
  // Opens those logs anew, if the disk has room. Nobody else knows the new logs yet.
  std::vector<LogRef> OpenWaitingLogs();
  absl::Status ReplayKeptWal(const std::vector<LogRef>& reopened);
  void AdoptReopened(const std::vector<LogRef>& reopened);

  DataDirectory& data() const { return directory_; }
  LogRef Find(const TopicPartition& topic_partition) const;
  std::vector<LogRef> All() const;
  size_t log_count() const;
  // The logs for which this directory was chosen, and which are being made.
  size_t coming_log_count() const {
    return static_cast<size_t>(coming_log_count_.load(std::memory_order_relaxed));
  }
  void AddComingLogs(int count) { coming_log_count_.fetch_add(count, std::memory_order_relaxed); }
  WriteAheadLog& wal() const { return *wal_; }

  // Precondition: the directory has no such log.
  absl::StatusOr<LogRef> Create(const TopicPartition& topic_partition, const Uuid& topic_id,
                                const LogConfig& config);
  absl::Status Delete(absl::Span<const LogRef> logs);
  absl::Status SetAside(absl::Span<const LogRef> logs);

  // --- A move; see LogManager::FinishMove.

  // The "-future" directories that Scan has found.
  const std::vector<std::string>& found_futures() const { return found_futures_; }
  // Moves `log` here from `source`. `lookup_mutex` is held while the log changes between the two
  // tables. Returns the path of the old files.
  absl::StatusOr<std::string> MoveHere(const LogRef& log, FutureLog& future, LogDirectory& source,
                                       Mutex& lookup_mutex);
  // Removes the checkpoints of a partition that is not in this directory.
  void ForgetMovedAway(const TopicPartition& topic_partition);

  absl::Status WriteCheckpoints();
  absl::Status WriteLogStarts();
  absl::Status WriteHighWatermarks();
  absl::Status Close(int64_t broker_epoch);

  // Measures the free space. After an error in this directory,
  // also probes the disk and calls Fail when the probe fails. One thread at a time.
  void CheckDisk();
  void RefillBallast();
  // Not OK while a call to the disk has lasted for ten seconds, which is also logged. Touches no
  // disk. A call is timed from the first check that meets it.
  absl::Status CheckForHang();
  // Takes every log offline until the next start.
  void Fail(const absl::Status& reason);
  absl::Status failure() const;
  // False when the directory has failed, or when CheckDisk found it full or removed.
  bool is_fit_for_new_logs() const;

 private:
  static constexpr absl::string_view kDeletedSuffix = "-delete";
  static constexpr absl::string_view kSummariesName = ".gyre-log-summaries";

  absl::Status LowerAround(const TopicPartition& topic_partition, int64_t kept_offset,
                           int64_t max_start_offset, RemoveRecords remove_records) override;
  absl::Status LowerOffsets(const TopicPartition& topic_partition, int64_t kept_offset,
                            int64_t max_start_offset)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(checkpoint_mutex_);
  // Calls that wait at the same time share one write.
  absl::Status WriteLogStart(const TopicPartition& topic_partition, int64_t start);
  // Precedes a checkpoint of the logs' present offsets, which a truncation may be about to take
  // back.
  void AwaitTruncations() ABSL_EXCLUSIVE_LOCKS_REQUIRED(checkpoint_mutex_);

  std::string PathOf(absl::string_view name) const;
  // Removes the directories `names` of interrupted deletions, and their recovery points unless a
  // partition of the same name is among `found`.
  absl::Status FinishDeletions(const std::vector<std::string>& names,
                               const std::set<TopicPartition>& found, OffsetMap* recovery_points);
  absl::StatusOr<LogRef> CreateFiles(const TopicPartition& topic_partition, const Uuid& topic_id,
                                     const LogConfig& config);
  // Renames the directories of `logs` and forgets the logs.
  absl::Status Retire(absl::Span<const LogRef> logs, absl::string_view suffix);
  void Forget(absl::Span<const LogRef> logs);
  absl::Status AddToCheckpoints(const PartitionLog& log)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(checkpoint_mutex_);
  // Gives a complete `future` its partition's name, durably, and opens its segments.
  absl::StatusOr<std::vector<LogSegmentRef>> Promote(PartitionLog& log, FutureLog& future);
  // Renames the files that `log` has left here, durably, and returns their path.
  std::string RetireMovedAway(const PartitionLog& log);
  absl::Status RemoveFromCheckpoints(absl::Span<const TopicPartition> partitions);
  absl::Status ReplaceRecoveryPoints(OffsetMap recovery_points)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(checkpoint_mutex_);
  absl::Status ReplaceLogStarts(OffsetMap log_starts)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(checkpoint_mutex_);
  absl::Status ReplaceHighWatermarks(OffsetMap high_watermarks)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(checkpoint_mutex_);
  absl::Status ReplaceCleanedOffsets(OffsetMap offsets)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(checkpoint_mutex_);
  void SaveEpochs();
  void SaveResumePoints();
  OffsetMap CurrentLogStarts() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(checkpoint_mutex_);
  OffsetMap CurrentHighWatermarks() const;
  absl::Status WriteCleanedOffsets() ABSL_EXCLUSIVE_LOCKS_REQUIRED(checkpoint_mutex_);
  void WriteSummaries(const std::vector<LogRef>& logs);
  // Returns `status`. An error makes the next CheckDisk probe the disk.
  absl::Status Watch(absl::Status status);

  DataDirectory& directory_;
  const std::shared_ptr<WriteAheadLog> wal_;
  PartitionLogOptions log_options_;
  const int thread_count_;
  std::vector<std::string> found_futures_;  // set by the start
  std::set<wal::PartitionId> deleted_ids_;  // of the deletions that Scan has finished
  bool is_wal_kept_ = false;                // set by the start
  int64_t probed_offline_count_ = 0;        // Only CheckDisk uses this count.
  // Relaxed: no other data depends on these values.
  std::atomic<bool> needs_probe_{false};
  std::atomic<uint64_t> checkpoint_count_{0};
  std::atomic<bool> is_there_{true};
  std::atomic<bool> hangs_{false};
  std::atomic<bool> has_refill_failed_{false};
  std::atomic<uint64_t> deletion_count_{0};
  std::atomic<int> coming_log_count_{0};

  // Held over the checkpoint files' I/O; after a log's write lock, and before mutex_.
  Mutex checkpoint_mutex_;
  OffsetMap recovery_points_ ABSL_GUARDED_BY(checkpoint_mutex_);  // as last written
  OffsetMap cleaned_offsets_ ABSL_GUARDED_BY(checkpoint_mutex_);
  OffsetMap high_watermarks_ ABSL_GUARDED_BY(checkpoint_mutex_);
  OffsetMap log_starts_ ABSL_GUARDED_BY(checkpoint_mutex_);
  // After a failed write the file may hold either the old or the new offsets.
  bool are_log_starts_uncertain_ ABSL_GUARDED_BY(checkpoint_mutex_) = false;
  bool are_recovery_points_uncertain_ ABSL_GUARDED_BY(checkpoint_mutex_) = false;
  int truncating_count_ ABSL_GUARDED_BY(checkpoint_mutex_) = 0;
  int waiting_checkpoint_count_ ABSL_GUARDED_BY(checkpoint_mutex_) = 0;
  CondVar count_is_zero_;  // either of the two

  mutable Mutex mutex_;
  std::map<TopicPartition, LogRef> logs_ ABSL_GUARDED_BY(mutex_);
  std::set<TopicPartition> waiting_for_room_ ABSL_GUARDED_BY(mutex_);
  OffsetMap waiting_log_starts_ ABSL_GUARDED_BY(mutex_);  // of the calls of WriteLogStart
  absl::Status failure_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_DIRECTORY_H_
