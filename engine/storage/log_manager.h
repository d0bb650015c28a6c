// All partition logs of one data directory: opens (recovering where needed),
// creates, deletes and closes them.
//
// Threads: any; mutex_ is never held over I/O. Create and Delete of one partition must not run at
// the same time (the broker's metadata orders them).
// Owns: the logs, shared with the holders of a LogRef.
// Borrows: the directory and the objects in the options, which outlive every LogRef.
#ifndef GYRE_ENGINE_STORAGE_LOG_MANAGER_H_
#define GYRE_ENGINE_STORAGE_LOG_MANAGER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/clock.h"
#include "engine/base/uuid.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/mutex.h"
#include "engine/fs/file_io.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/directory/topic_partition.h"
#include "engine/storage/log/flusher.h"
#include "engine/storage/log/log_config.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/producers/producer_budget.h"

namespace gyre {

// The broker's partition holds a LogRef for its whole life, so hot paths need not copy one.
using LogRef = std::shared_ptr<PartitionLog>;

struct LogManagerOptions {
  LogConfig default_config;
  ProducerLimits producer_limits;
  FlushMode flush_mode = FlushMode::kGroup;
  FileIo* file_io = nullptr;         // required: carries out the syncs
  const Clock* clock = nullptr;      // required
  ContinuationLane* lane = nullptr;  // may be null; see PartitionLogOptions
  WritePath* write_path = nullptr;   // likewise
  int recovery_thread_count = 2;     // 0: on the calling thread
};

class LogManager {
 public:
  // Opens every partition directory with default_config and finishes interrupted deletions. After
  // an unclean stop each log is scanned from its recovery point and cut at its last whole batch. A
  // log that cannot be opened is kept offline, as is a log with a recovery point but no directory
  // (PartitionLog::is_missing). The call fails only for errors of the data directory itself.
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
  // gives ALREADY_EXISTS.
  absl::StatusOr<LogRef> Create(const TopicPartition& topic_partition, const Uuid& topic_id,
                                const LogConfig& config);
  // Renames the directory out of the way (durably), answers queued and later
  // appends with UNKNOWN_TOPIC_OR_PARTITION, and removes the files; reads that
  // are being sent keep theirs open. Files that are gone already are no error.
  // NOT_FOUND when there is no such log.
  absl::Status Delete(const TopicPartition& topic_partition);
  // As Delete, but the files stay, in a directory that ends in "-stray", which
  // no start looks into.
  absl::Status SetAside(const TopicPartition& topic_partition);

  // The broker calls this periodically in FlushMode::kInterval.
  void RequestFlushAll();
  // Forgets the idempotent producers that have expired. The broker calls this periodically.
  void ExpireProducers();
  // Writes the recovery-point and log-start checkpoints: now and then, so that
  // less is scanned after a crash.
  absl::Status WriteCheckpoints();
  // Makes the start offsets of all logs durable. Writes nothing when they already are.
  absl::Status WriteLogStarts();

  // Clean stop. Precondition: no append is running or will come. Syncs every
  // log and its indexes on this thread, writes checkpoints and, unless a log is
  // offline or failed to sync, the clean-stop marker. Later calls do nothing.
  absl::Status Close(int64_t broker_epoch);

  const DataDirectory& directory() const { return directory_; }
  Flusher& flusher() { return flusher_; }
  // For a log that needs FlushMode::kGroup whatever flush_mode says (PartitionLog::SetFlusher).
  Flusher& always_durable_flusher() { return always_durable_flusher_; }
  // Logs whose tail was truncated, or whose index was rebuilt, by Open.
  int recovered_log_count() const { return recovered_log_count_; }

 private:
  LogManager(DataDirectory& directory, const LogManagerOptions& options);

  absl::Status OpenAll();
  // Removes the directories `names` of interrupted deletions, and their recovery points unless a
  // partition of the same name is among `found`.
  absl::Status FinishDeletions(const std::vector<std::string>& names,
                               const std::set<TopicPartition>& found, OffsetMap* recovery_points);
  PartitionLogOptions MakeLogOptions(const LogConfig& config);
  // Renames the log's directory, forgets the log and returns it.
  absl::StatusOr<LogRef> Retire(const TopicPartition& topic_partition, absl::string_view suffix);
  absl::Status RemoveFromCheckpoints(const TopicPartition& topic_partition);
  absl::Status ReplaceLogStarts(OffsetMap log_starts)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(checkpoint_mutex_);
  std::string DirectoryOf(const TopicPartition& topic_partition) const;

  DataDirectory& directory_;
  const LogManagerOptions options_;
  Flusher flusher_;
  Flusher always_durable_flusher_;
  const std::shared_ptr<ProducerBudget> producer_budget_;
  int recovered_log_count_ = 0;
  // Held over the checkpoint files' I/O; before mutex_.
  Mutex checkpoint_mutex_;
  OffsetMap recovery_points_ ABSL_GUARDED_BY(checkpoint_mutex_);  // as last written
  OffsetMap log_starts_ ABSL_GUARDED_BY(checkpoint_mutex_);
  // After a failed write the file may hold either the old or the new offsets.
  bool are_log_starts_uncertain_ ABSL_GUARDED_BY(checkpoint_mutex_) = false;

  mutable Mutex mutex_;
  std::map<TopicPartition, LogRef> logs_ ABSL_GUARDED_BY(mutex_);
  uint64_t deletion_count_ ABSL_GUARDED_BY(mutex_) = 0;
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_LOG_MANAGER_H_
