// Copies the partitions that other brokers lead (decision 0057). Each fetcher thread has one
// LeaderFetcher for each leader, and a partition always belongs to the same thread.
//
// Threads: any; OnMetadataPublished one at a time.
// Owns: the fetchers.
// Borrows: the objects in the options. The threads stop before this object is destroyed, and are
// destroyed after it.
#ifndef GYRE_ENGINE_BROKER_FOLLOWER_REPLICA_FETCHERS_H_
#define GYRE_ENGINE_BROKER_FOLLOWER_REPLICA_FETCHERS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "engine/base/clock.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/follower/follower_duty.h"
#include "engine/broker/leader/replication_throttle.h"
#include "engine/broker/metadata/metadata_changes.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/broker/partitions/partition.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"
#include "engine/storage/parallel_for.h"

namespace gyre {

class LeaderFetcher;
struct FetcherContext;

struct ReplicaFetchersOptions {
  const BrokerConfig* config = nullptr;
  const Clock* clock = nullptr;
  std::vector<NodeThread*> threads;  // at least one; their work may wait for the disk
  const ClusterContacts* contacts = nullptr;
  // ReplicaManager::Find. Called on the fetcher threads, and again while the result is unusable.
  std::function<PartitionRef(const Uuid& topic_id, int32_t partition)> find_replica;
  ReplicationThrottle* throttle = nullptr;  // of the follower's side
  // For the records of all answers under way. An answer's first batch may exceed its share.
  int64_t memory_bytes = INT64_MAX;
  int log_thread_count = 1;  // of each fetcher, with its own thread
  std::function<ThreadRange()> roll_threads = [] { return ThreadRange(); };
};

class ReplicaFetchers final : public MetricCollector {
 public:
  explicit ReplicaFetchers(ReplicaFetchersOptions options);
  ~ReplicaFetchers();

  // Call after the replicas have taken the roles of `image`. Does not block.
  void OnMetadataPublished(const MetadataChanges& changes,
                           const std::shared_ptr<const MetadataImage>& image)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // None unless this broker follows the partition and the partition has a leader.
  std::optional<FollowerStatus> StatusOf(const Uuid& topic_id, int32_t partition) const
      ABSL_LOCKS_EXCLUDED(mutex_);

  void Collect(MetricSink& sink) override ABSL_LOCKS_EXCLUDED(mutex_);
  // Precondition: neither a fetcher thread nor log-io is in a turn.
  void CheckInvariants() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  // The index of a thread, and the id of a leader.
  using FetcherId = std::pair<size_t, int32_t>;
  struct Reassignment {
    std::vector<FollowedKey> dropped;
    std::vector<std::shared_ptr<FollowerDuty>> added;
  };
  using Reassignments = std::map<FetcherId, Reassignment>;

  FetcherId FetcherOf(const FollowerDuty& duty) const;
  // `image` is null for a partition that no longer exists.
  void Assign(const TopicImage& topic, int32_t index, const PartitionImage* image,
              Reassignments& reassignments) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void CollectLags(MetricSink& sink) ABSL_LOCKS_EXCLUDED(mutex_);

  const std::vector<NodeThread*> threads_;
  const std::unique_ptr<FetcherContext> context_;
  mutable Mutex mutex_;
  std::map<FollowedKey, std::shared_ptr<FollowerDuty>> duties_ ABSL_GUARDED_BY(mutex_);
  // A fetcher stays when its last partition leaves, because posted tasks point to it.
  std::map<FetcherId, std::unique_ptr<LeaderFetcher>> fetchers_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FOLLOWER_REPLICA_FETCHERS_H_
