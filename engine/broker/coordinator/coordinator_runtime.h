// Keeps a shard for each partition of one internal topic that this broker leads, and finds the
// shard of a key. The runtime knows nothing of the state that the shards hold.
//
// Threads: any, unless a method says otherwise.
// Owns: the shards.  Borrows: the metadata cache and the replica manager.
#ifndef GYRE_ENGINE_BROKER_COORDINATOR_COORDINATOR_RUNTIME_H_
#define GYRE_ENGINE_BROKER_COORDINATOR_COORDINATOR_RUNTIME_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/coordinator/coordinator_shard.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/partitions/replica_manager.h"
#include "engine/concurrent/mutex.h"

namespace gyre {

class CoordinatorRuntime {
 public:
  using ShardPtr = std::shared_ptr<CoordinatorShard>;

  CoordinatorRuntime(absl::string_view topic, ShardOptions options, const MetadataCache& metadata,
                     const ReplicaManager& replicas)
      : topic_(topic), options_(std::move(options)), metadata_(metadata), replicas_(replicas) {}
  ~CoordinatorRuntime() { Stop(); }

  void Start();
  // Between Start and Stop, makes the shards match the topic, which may be new, deleted or grown.
  void Reconcile();
  // Answers all that waits. Precondition: no handler runs any more.
  void Stop();

  // Null when this broker does not coordinate `key`.
  ShardPtr Find(absl::string_view key) const;
  std::vector<ShardPtr> All() const;

  // The first trouble of the topic or of a shard, and the fix.
  absl::Status Health() const;

 private:
  void StartMissingShards() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string topic_;
  const ShardOptions options_;
  const MetadataCache& metadata_;
  const ReplicaManager& replicas_;

  // Taken before the lock of a shard.
  mutable Mutex mutex_;
  bool is_running_ ABSL_GUARDED_BY(mutex_) = false;
  Uuid topic_id_ ABSL_GUARDED_BY(mutex_);
  // By partition; null where this broker has no log. The size stays when the topic grows, since
  // another size would send keys to shards that do not have their state.
  std::vector<ShardPtr> shards_ ABSL_GUARDED_BY(mutex_);
  bool has_grown_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_COORDINATOR_COORDINATOR_RUNTIME_H_
