// Keeps a shard for each partition of one internal topic that this broker leads, and finds the
// shard of a key. An election loads a shard; the loss of the leadership, or a new leader epoch,
// resigns the shard. The runtime knows nothing of the state that the shards hold.
//
// Threads: any, unless a method says otherwise.
// Owns: the shards.  Borrows: the metadata cache and the replica manager.
#ifndef GYRE_ENGINE_BROKER_COORDINATOR_COORDINATOR_RUNTIME_H_
#define GYRE_ENGINE_BROKER_COORDINATOR_COORDINATOR_RUNTIME_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/coordinator_shard.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"
#include "proto/wire/error_code.h"

namespace gyre {

class CoordinatorRuntime {
 public:
  using ShardPtr = std::shared_ptr<CoordinatorShard>;

  CoordinatorRuntime(absl::string_view topic, ShardOptions options, const MetadataCache& metadata,
                     const ReplicaManager& replicas)
      : topic_(topic), options_(std::move(options)), metadata_(metadata), replicas_(replicas) {}
  ~CoordinatorRuntime() { Stop(); }

  void Start();
  // Between Start and Stop, makes the shards match the published topic, which may be new, deleted
  // or grown, and may have new leaders.
  void Reconcile();
  // Answers all that waits. Precondition: no handler or processor runs any more.
  void Stop();

  // Null when this broker does not coordinate `key`.
  ShardPtr Find(absl::string_view key) const;
  // Null when this broker does not lead that partition of the topic.
  ShardPtr FindPartition(int32_t partition) const;
  std::vector<ShardPtr> All() const;
  // True when the shard of `key` serves, or will serve after its load.
  bool Coordinates(absl::string_view key) const;
  // The id of the broker that leads the partition of `key`, or kNoLeader.
  int32_t LeaderOf(absl::string_view key) const;
  // The partitions of the topic that this broker leads. All of them should have a shard.
  size_t led_count() const;

  // Calls `operation(Machine&)` in the shard of `key`, and then `done` as ShardOperation says. The
  // caller holds no lock.
  template <typename Machine, typename Operation>
  void Run(absl::string_view key, Operation operation, StateMachineHost::Done done,
           InlineLane* inline_lane = nullptr) const {
    const ShardPtr shard = Find(key);
    if (shard == nullptr) return done(ErrorCode::kNotCoordinator);
    ShardOperation whole = ShardOperation::Of<Machine>(std::move(operation), std::move(done));
    whole.inline_lane = inline_lane;
    shard->Run(std::move(whole));
  }
  // False for a while after a turn has stalled a processor.
  bool AllowsBriefTurns(int64_t now_ns) const { return !options_.stall_guard->IsPaused(now_ns); }
  // Has handlers call a copy of `operation` in each shard that is active.
  template <typename Machine, typename Operation>
  void EnqueueEverywhere(const Operation& operation) const {
    for (const ShardPtr& shard : All()) {
      ShardOperation upkeep = ShardOperation::Of<Machine>(operation, [](ErrorCode) {});
      upkeep.is_upkeep = true;
      shard->Enqueue(std::move(upkeep));
    }
  }

  // The first trouble of the topic or of a shard, and the fix.
  absl::Status Health() const;
  // Tells a gauge of the shards by their state.
  void CollectShardStates(absl::string_view metric_name, MetricSink& sink) const;

  // Ends the process if a shard is inconsistent or has outlived its leader epoch. Precondition: no
  // other thread takes a shard's turn or publishes metadata.
  void CheckInvariants() const;

 private:
  bool Leads(const PartitionImage& partition) const;
  void ReconcileShard(size_t index) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Precondition: shards_ is not empty.
  size_t IndexOf(absl::string_view key) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string topic_;
  const ShardOptions options_;
  const MetadataCache& metadata_;
  const ReplicaManager& replicas_;

  // Taken before the lock of a shard.
  mutable Mutex mutex_;
  bool is_running_ ABSL_GUARDED_BY(mutex_) = false;
  MetadataImage::TopicPtr image_ ABSL_GUARDED_BY(mutex_);  // as of the last Reconcile; may be null
  // By partition; null where this broker leads no log. The size stays when the topic grows, since
  // another size would send keys to shards that do not have their state.
  std::vector<ShardPtr> shards_ ABSL_GUARDED_BY(mutex_);
  bool has_grown_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_COORDINATOR_COORDINATOR_RUNTIME_H_
