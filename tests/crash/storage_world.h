// A small broker's storage on a disk that can lose power, and what clients were
// promised: every acks=all acknowledgement is remembered and compared with what
// the log holds after each crash. Violations are collected, not asserted, so
// that a test can show that the checker sees a loss.
//
// Everything runs on one thread in an order drawn from a seed. Even seeds write through the page
// cache alone; odd seeds mix both methods. Every fifth seed runs without a write-ahead log. Every
// third seed has transactions, of which a start must know exactly the open and the aborted ones.
#ifndef GYRE_TESTS_CRASH_STORAGE_WORLD_H_
#define GYRE_TESTS_CRASH_STORAGE_WORLD_H_

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/manual_clock.h"
#include "engine/base/random.h"
#include "engine/fs/fault_injecting_file_system.h"
#include "engine/fs/file_io.h"
#include "engine/storage/log/write_path.h"
#include "engine/storage/log_manager.h"
#include "engine/timer/timer.h"
#include "tests/unit/storage/producers/transaction_history.h"
#include "tests/unit/storage/writes/queued_lane.h"

namespace gyre {

// The disk thread: operations complete when told, in any order.
class ScheduledFileIo final : public FileIo {
 public:
  void Submit(FileOperation* operation) override { pending_.push_back(operation); }
  bool idle() const { return pending_.empty(); }
  // Carries one of the pending operations out.
  void RunOne(Random& random);
  void RunAll(Random& random);
  int64_t prefix_sync_count() const { return prefix_sync_count_; }

 private:
  std::vector<FileOperation*> pending_;
  int64_t prefix_sync_count_ = 0;
};

class StorageWorld {
 public:
  explicit StorageWorld(uint64_t seed, FlushMode mode = FlushMode::kGroup);
  ~StorageWorld();

  FaultInjectingFileSystem& disk() { return disk_; }
  Random& random() { return random_; }

  // Opens the directory; false when the disk refuses (power is off).
  bool Start();
  // One random thing: an append, a marker, a disk operation, a checkpoint, a deletion of records, a
  // truncation, a partition created or deleted.
  void Step();
  // The process is gone; what was asked of the disk is lost with it.
  void Kill();
  bool StopCleanly();
  // After Start: compares the logs with the promises. What is found there is a
  // promise from now on, since readers may see it.
  void Check();

  const std::vector<std::string>& violations() const { return violations_; }
  int64_t acknowledged_count() const { return acknowledged_count_; }
  int64_t retry_count() const { return retry_count_; }
  int64_t checked_abort_count() const { return checked_abort_count_; }
  int64_t wal_write_count() const { return wal_write_count_; }
  int64_t deferral_count() const { return deferral_count_; }
  int64_t prefix_sync_count() const { return file_io_.prefix_sync_count(); }
  int64_t direct_bytes() { return write_path_.direct_io().direct_bytes; }

 private:
  struct PendingAppend {
    AppendRequest request;
    std::string records;
    std::string value;
    bool done = false;
  };
  // A batch that the log has accepted from an idempotent producer.
  struct SentBatch {
    std::string records;
    int64_t base_offset = 0;
  };
  // An answered truncation: no batch that was made before it may lie at or above `offset`.
  struct Truncation {
    int64_t offset = 0;
    uint64_t next_value = 0;
  };
  struct Promised {
    bool exists = false;   // Create was answered
    bool is_gone = false;  // Delete was answered
    Uuid topic_id;
    int64_t log_start_offset = 0;            // of the last deletion of records that was answered
    std::map<int64_t, std::string> records;  // offset -> value
    std::map<int64_t, std::vector<SentBatch>> sent;  // by producer id, oldest first
    std::vector<Truncation> truncations;
    TransactionHistory transactions;
  };

  void StepAppend(const TopicPartition& partition);
  void StepTransaction(const TopicPartition& partition);
  void StepSyncPrefix(const TopicPartition& partition);
  void StepDeleteRecords(const TopicPartition& partition);
  void StepTruncate(const TopicPartition& partition);
  void StepCreateOrDelete();
  void CollectAcknowledgements();
  void CheckLog(PartitionLog& log, Promised& promised);
  // Every producer retries its last five batches that the log has kept.
  void CheckRetries(PartitionLog& log, Promised& promised);
  void CheckTransactions(const PartitionLog& log, Promised& promised);
  void Violate(const TopicPartition& partition, const std::string& what);

  const bool has_transactions_;
  FaultInjectingFileSystem disk_;
  Random random_;
  ManualClock clock_;
  ScheduledFileIo file_io_;
  Timer timer_{clock_};
  QueuedLane lane_;
  WritePath write_path_;
  LogManagerOptions options_;
  std::unique_ptr<DataDirectory> directory_;
  std::unique_ptr<LogManager> manager_;

  std::vector<TopicPartition> partitions_;
  std::map<TopicPartition, Promised> promised_;
  std::map<TopicPartition, std::deque<std::unique_ptr<PendingAppend>>> pending_;
  uint64_t next_value_ = 0;
  uint64_t next_topic_id_ = 1;
  int64_t acknowledged_count_ = 0;
  int64_t retry_count_ = 0;
  int64_t checked_abort_count_ = 0;
  int64_t wal_write_count_ = 0;
  int64_t deferral_count_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace gyre

#endif  // GYRE_TESTS_CRASH_STORAGE_WORLD_H_
