// One partition that this broker leads: its log, its leader epoch, and how far readers may see.
// This broker is the only replica, so the high watermark follows the log's settled offset (the
// durable offset in --log_flush=group, else the log end).
//
// Threads: any.
// Owns: a reference to the log.
// Invariant: high_watermark() never falls while the partition is held, and never
// passes the log's settled offset.
#ifndef GYRE_ENGINE_BROKER_PARTITIONS_PARTITION_H_
#define GYRE_ENGINE_BROKER_PARTITIONS_PARTITION_H_

#include <atomic>
#include <cstdint>

#include "engine/base/ref_ptr.h"
#include "engine/base/uuid.h"
#include "engine/broker/partitions/partition_counts.h"
#include "engine/broker/partitions/partition_watch.h"
#include "engine/purgatory/delayed_operation.h"
#include "engine/storage/directory/topic_partition.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/log_manager.h"
#include "proto/wire/error_code.h"

namespace gyre {

class Partition final : public RefCounted {
 public:
  Partition(const Uuid& topic_id, LogRef log, int32_t leader_epoch);

  const TopicPartition& topic_partition() const { return log_->topic_partition(); }
  const Uuid& topic_id() const { return topic_id_; }
  PartitionLog& log() const { return *log_; }
  // The purgatory key of requests that wait for this partition.
  WatchKey watch_key() const { return {kWatchKind, reinterpret_cast<uintptr_t>(this)}; }
  // Fired by each change that a Fetch reports.
  PartitionWatchList& watches() const { return *watches_; }

  int32_t leader_epoch() const { return leader_epoch_.load(std::memory_order_acquire); }
  // Precondition: the log has started `epoch` (PartitionLog::StartLeaderEpoch).
  void SetLeaderEpoch(int32_t epoch) { leader_epoch_.store(epoch, std::memory_order_release); }

  int64_t high_watermark() const { return high_watermark_.load(std::memory_order_acquire); }
  // Without transactions nothing keeps readers of committed records back.
  int64_t last_stable_offset() const { return high_watermark(); }
  // Raises the high watermark to the log's settled offset. True when the watermark rose.
  bool AdvanceHighWatermark();

  // kNone, kFencedLeaderEpoch when the client's epoch is older than ours,
  // kUnknownLeaderEpoch when it is newer; -1 is not checked.
  ErrorCode CheckLeaderEpoch(int32_t current_leader_epoch) const;

  // Whether requests may still use the partition: kNone, kKafkaStorageError when
  // its log is offline, kUnknownTopicOrPartition once it was deleted.
  ErrorCode CheckUsable() const;
  // CheckUsable, then CheckLeaderEpoch.
  ErrorCode CheckLeader(int32_t current_leader_epoch) const;

  // PartitionLog::DeleteRecordsBefore for a client: kPolicyViolation when the topic is only
  // compacted, kOffsetOutOfRange outside [0, high watermark]. Blocks on the disk.
  ErrorCode DeleteRecordsBefore(int64_t offset);
  void SetOnlyCompacted(bool value) { is_only_compacted_.store(value, std::memory_order_relaxed); }

  // Counts of this partition's requests, since it was made or the broker started.
  PartitionCounts& counts() { return counts_; }
  const PartitionCounts& counts() const { return counts_; }

  void MarkDeleted() { deleted_.store(true, std::memory_order_release); }

 private:
  static constexpr uint32_t kWatchKind = 1;

  ~Partition() override = default;

  const Uuid topic_id_;
  const LogRef log_;
  const RefPtr<PartitionWatchList> watches_ = MakeRef<PartitionWatchList>();
  std::atomic<int32_t> leader_epoch_;
  std::atomic<int64_t> high_watermark_;
  std::atomic<bool> deleted_{false};
  std::atomic<bool> is_only_compacted_{false};
  PartitionCounts counts_;
};

using PartitionRef = RefPtr<Partition>;

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_PARTITIONS_PARTITION_H_
