// Moves replicas between this broker's data directories while they serve (decision 0069). The
// replicas are copied one at a time:
//
//   copying --caught up--> announced --the metadata names the target--> confirmed --> swapped
//
// An empty "-future" directory stands for each move that waits, so a start resumes the moves.
//
// Threads: the ThreadBody on the thread `log-mover`; Start before that thread and Close after it;
// the rest any. Lock order: work_mutex_, which is held over I/O, and then mutex_.
// Owns: the copies.  Borrows: the objects in its options.
// Invariant: while the metadata names a target, the target keeps the copy. A start without the old
// directory would otherwise begin the partition anew.
#ifndef GYRE_ENGINE_BROKER_DIRECTORIES_REPLICA_MOVER_H_
#define GYRE_ENGINE_BROKER_DIRECTORIES_REPLICA_MOVER_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "engine/base/clock.h"
#include "engine/base/random.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/concurrent/event_count.h"
#include "engine/concurrent/mutex.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/metrics/exposition.h"
#include "engine/storage/cleaning/io_throttle.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/directory/topic_partition.h"
#include "engine/storage/log_manager.h"
#include "engine/storage/moving/future_log.h"
#include "engine/storage/moving/old_files.h"

namespace gyre {

struct ReplicaMoverOptions {
  const BrokerConfig* config = nullptr;
  const Clock* clock = nullptr;
  const MetadataCache* metadata = nullptr;
  const ReplicaManager* replicas = nullptr;
  // Has the metadata name the replica's LogManager::NextDirectoryOf soon. Repeated until it does.
  std::function<void(const Uuid& topic_id, int32_t index)> record_directory;
  uint64_t seed = 0;  // of the copies' names
};

// The copy of a replica, as DescribeLogDirs shows it.
struct FutureReplica {
  const DataDirectory* directory = nullptr;
  int64_t size_bytes = 0;
  int64_t offset_lag = 0;
};

class ReplicaMover final : public ThreadBody, public MetricCollector {
 public:
  explicit ReplicaMover(ReplicaMoverOptions options);

  // Begins anew the moves that the start has found, and discards the other copies. True when the
  // mover needs its thread. Precondition: the metadata is right about the replicas' directories.
  bool Start() ABSL_LOCKS_EXCLUDED(work_mutex_);
  // Leaves the copies in a state from which Kafka can go on too. Precedes LogManager::Close.
  void Close() ABSL_LOCKS_EXCLUDED(work_mutex_);

  // Begins to move `partition`, unless it lies in `target` or is on its way there. Cancels a move
  // to any other directory. Blocks on the disk. Precondition: HasFutureName.
  absl::Status Move(const PartitionRef& partition, DataDirectory& target)
      ABSL_LOCKS_EXCLUDED(work_mutex_);
  std::map<TopicPartition, FutureReplica> Futures() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Has the thread look at the metadata and the partitions again.
  void Wake();

  EventCount& wakeup() { return wakeup_; }
  // A turn blocks on the disk for one step of a copy, one swap, or the removal of one file.
  bool RunOnce(int64_t now_ns) override ABSL_LOCKS_EXCLUDED(work_mutex_);
  int64_t NextDeadlineNs() const override { return deadline_ns_; }
  void CheckInvariants() const override ABSL_LOCKS_EXCLUDED(work_mutex_);

  void Collect(MetricSink& sink) override;

 private:
  enum class Stage : uint8_t { kCopying, kAnnounced, kConfirmed };
  struct Transfer {
    PartitionRef partition;
    std::unique_ptr<FutureLog> future;
    Stage stage = Stage::kCopying;
    int64_t begun_at_ms = 0;
    // The bytes after which the other moves come first; -1 between two turns.
    int64_t turn_bytes = -1;
    // The partition's epoch and the time at the last announcement of the target.
    std::optional<int32_t> announced_in_epoch = std::nullopt;
    int64_t announced_at_ms = 0;
  };
  using Transfers = std::map<TopicPartition, std::shared_ptr<Transfer>>;

  LogManager& logs() const { return options_.replicas->logs(); }
  absl::Status Begin(const PartitionRef& partition, DataDirectory& target)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(work_mutex_);
  // Takes the move out of the table, and returns it.
  std::shared_ptr<Transfer> End(const Transfer& transfer)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(work_mutex_);
  void Cancel(const Transfer& transfer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(work_mutex_);
  void Fail(const Transfer& transfer, const absl::Status& reason)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(work_mutex_);
  void Discard(DataDirectory& directory, const TopicPartition& name, const std::string& path)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(work_mutex_);
  void Discard(const FutureLog& future) ABSL_EXCLUSIVE_LOCKS_REQUIRED(work_mutex_);
  // Has the metadata name `directory`; null: the log's own.
  void Announce(Transfer& transfer, DataDirectory* directory);
  // Also true while a record that names the target may be on its way into the metadata.
  bool MayNameTarget(const MetadataImage& image, const Transfer& transfer) const;

  // Compares the moves with the partitions and the metadata, and reads the throttle.
  void Review(int64_t now_ns) ABSL_EXCLUSIVE_LOCKS_REQUIRED(work_mutex_);
  // Null when no move can go on.
  std::shared_ptr<Transfer> Next() ABSL_EXCLUSIVE_LOCKS_REQUIRED(work_mutex_);
  absl::Status Advance(Transfer& transfer, int64_t now_ns)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(work_mutex_);
  absl::Status Swap(Transfer& transfer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(work_mutex_);
  void EndTurn(Transfer& transfer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(work_mutex_);
  void RemoveOldFile() ABSL_EXCLUSIVE_LOCKS_REQUIRED(work_mutex_);

  const ReplicaMoverOptions options_;
  EventCount wakeup_;
  int64_t deadline_ns_ = kNever;  // the thread's own
  // Relaxed: wakeup_ orders the first, and the others are only values.
  std::atomic<bool> has_news_{false};
  std::atomic<int> waiting_request_count_{0};
  std::atomic<int64_t> copied_bytes_{0};
  std::atomic<int64_t> finished_count_{0};
  std::atomic<int64_t> failed_count_{0};

  mutable Mutex work_mutex_;
  Random random_ ABSL_GUARDED_BY(work_mutex_);
  // The copying moves take their turns in the order of their names, from this name on.
  TopicPartition next_name_ ABSL_GUARDED_BY(work_mutex_);
  std::deque<std::weak_ptr<Transfer>> confirmed_ ABSL_GUARDED_BY(work_mutex_);
  // Cancelled moves whose target the metadata may still name.
  std::vector<std::shared_ptr<Transfer>> cancelled_ ABSL_GUARDED_BY(work_mutex_);
  std::deque<OldFiles> old_files_ ABSL_GUARDED_BY(work_mutex_);
  int64_t bytes_per_second_ ABSL_GUARDED_BY(work_mutex_) = 0;  // 0: no limit
  std::optional<IoThrottle> throttle_ ABSL_GUARDED_BY(work_mutex_);
  int64_t next_step_ns_ ABSL_GUARDED_BY(work_mutex_) = 0;
  int64_t reviewed_at_ns_ ABSL_GUARDED_BY(work_mutex_) = INT64_MIN / 2;
  int64_t reported_at_ns_ ABSL_GUARDED_BY(work_mutex_) = 0;

  mutable Mutex mutex_;
  Transfers transfers_;  // changed under both locks, read under either
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_DIRECTORIES_REPLICA_MOVER_H_
