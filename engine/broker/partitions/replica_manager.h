// The partitions on this broker: found by name or id in a sharded table on the produce
// and fetch paths, and made, given their roles and removed when the metadata image
// changes. A change of a partition wakes the requests that wait for it.
//
// Threads: any; Apply one at a time. A shard's lock covers a lookup and nothing else.
// Owns: the partitions, shared with the holders of a PartitionRef.
// Borrows: the purgatories and, from SetLogManager on, the LogManager; all outlive every request.
#ifndef GYRE_ENGINE_BROKER_PARTITIONS_REPLICA_MANAGER_H_
#define GYRE_ENGINE_BROKER_PARTITIONS_REPLICA_MANAGER_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/follower_counts.h"
#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/replica_state.h"
#include "engine/concurrent/mutex.h"
#include "engine/purgatory/delayed_operation_purgatory.h"
#include "engine/storage/log/partition_log.h"
#include "engine/storage/log_manager.h"
#include "proto/wire/error_code.h"

namespace gyre {

class ReplicaManager {
 public:
  ReplicaManager(const BrokerConfig& config, DelayedOperationPurgatory& produce_purgatory,
                 DelayedOperationPurgatory& fetch_purgatory);
  ~ReplicaManager();

  // Must be the first call.
  void SetLogManager(LogManager* logs) { logs_ = logs; }
  LogManager& logs() const { return *logs_; }

  // Values for topics that have none of their own. A topic takes the values at its next Apply.
  // Must not run at the same time as Apply.
  void SetTopicDefaults(TopicConfigDefaults defaults) { topic_defaults_ = std::move(defaults); }

  // A standalone broker is the only replica of the partitions that it leads. A data directory from
  // a cluster may name other replicas, but those will never fetch. Must not run beside requests or
  // Apply. A partition follows at its next Apply.
  void SetStandalone(bool is_standalone) { is_standalone_ = is_standalone; }
  bool is_standalone() const { return is_standalone_; }

  // `listener` hears of each partition that begins to want a change of its ISR, under the rules for
  // a PartitionListener. Must precede the first Apply.
  void SetIsrListener(std::function<void(Partition&)> listener) {
    isr_listener_ = std::move(listener);
  }
  FollowerCounts& follower_counts() { return follower_counts_; }

  // Null when this broker has no such partition.
  PartitionRef Find(absl::string_view topic, int32_t partition) const;
  PartitionRef Find(const Uuid& topic_id, int32_t partition) const;
  // Sets `partition` of each item to Find(topic, item.index). One lock serves many items, and their
  // cache misses overlap. Precondition: each `partition` is null.
  template <typename Topic, typename Item>
  void FindEach(const Topic& topic, std::vector<Item>& items) const {
    for (size_t first = 0; first < items.size(); first += kMaxLookupCount) {
      Lookup lookups[kMaxLookupCount];
      const size_t count = std::min(items.size() - first, kMaxLookupCount);
      for (size_t i = 0; i < count; ++i) {
        lookups[i] = {items[first + i].index, &items[first + i].partition};
      }
      LookUp(topic, {lookups, count});
    }
  }
  // In no particular order.
  std::vector<PartitionRef> All() const;
  // By topic and index, for work whose order has effects. The order of All differs from process to
  // process, so a simulation could not repeat it.
  std::vector<PartitionRef> AllSorted() const;
  // True when the partition is ours and its log is broken, or could not be made.
  bool IsOffline(absl::string_view topic, int32_t partition) const;
  // The error for a partition that Find does not know.
  ErrorCode WhyMissing(absl::string_view topic, int32_t partition) const;

  // The fate of the logs that this broker no longer needs.
  enum class Removal : uint8_t { kDelete, kSetAside };

  // Makes this broker's partitions match the image: creates logs, assigns roles, applies configs,
  // and deletes removed topics and the replicas that have moved away. Blocks on the disk. A
  // partition that cannot be made is logged and answers KAFKA_STORAGE_ERROR until RetryUnmade
  // succeeds; the other partitions serve.
  // `partitions`, unless empty, names the changed partitions of each changed topic, ascending.
  void Apply(absl::Span<const MetadataImage::TopicPtr> removed,
             absl::Span<const MetadataImage::TopicPtr> changed,
             absl::Span<const std::vector<int32_t>> partitions = {},
             Removal removal = Removal::kDelete);

  // Tries again to make or delete the partitions that failed, for example for lack of space.
  // Must not run at the same time as Apply.
  void RetryUnmade();

  // An error names, in one line, the partitions that could not be made and the reason.
  absl::Status UnmadeOf(absl::string_view topic) const;
  absl::Status Unmade() const;
  int64_t unmade_count() const;
  // An error while the files of a deleted topic are left.
  absl::Status Undeleted() const;
  bool needs_retry() const { return unmade_count() > 0 || !Undeleted().ok(); }

  // Deletes the logs of removed topics that a crash left behind. Reports but keeps logs that the
  // metadata does not explain. Forgets missing logs that no topic needs. In a cluster, where
  // `image` must be current, sets aside the logs of unknown topics, as Kafka does.
  void RemoveStrayLogs(const MetadataImage& image, absl::Span<const Uuid> removed_topic_ids);

  // The partition's directories as the metadata should list them; none when the metadata is right.
  // An operator may have moved the partition, or have given up its directory.
  std::optional<std::vector<Uuid>> CorrectedDirectories(const TopicImage& topic,
                                                        int32_t index) const;

  // Completes every waiting Fetch as if its time were up, so that a drain need not wait for them.
  void CompleteDelayedFetches();

  // Lets every waiting Fetch check that its client is still connected. An abandoned Fetch could
  // otherwise hold memory for weeks.
  void CheckDelayedFetches();

  DelayedOperationPurgatory& produce_purgatory() { return produce_purgatory_; }
  DelayedOperationPurgatory& fetch_purgatory() { return fetch_purgatory_; }

  // Partition::CheckInvariants for every partition. Precondition: no other thread works on them.
  void CheckInvariants() const;

 private:
  static constexpr size_t kShardCount = 64;
  // This limit bounds the time under a lock that all partitions of the topic share.
  static constexpr size_t kMaxLookupCount = 64;
  // Index = partition number; null where this broker has none.
  using Partitions = std::vector<PartitionRef>;
  struct Shard {
    mutable Mutex mutex;
    absl::flat_hash_map<std::string, Partitions> topics ABSL_GUARDED_BY(mutex);
    // Every topic again, in the shard of its id.
    absl::flat_hash_map<Uuid, Partitions> topics_by_id ABSL_GUARDED_BY(mutex);
  };

  struct Lookup {
    int32_t index;
    PartitionRef* result;
  };

  // The partitions of one topic that could not be made.
  struct UnmadePartitions {
    MetadataImage::TopicPtr topic;
    std::vector<int32_t> partitions;  // ascending
    std::string why;                  // of the first

    absl::Status Describe() const;
  };

  class Waker final : public PartitionListener {
   public:
    explicit Waker(ReplicaManager& manager) : manager_(manager) {}
    void OnPartitionChanged(const Partition& partition) override;
    void OnNewsForFollowers(const Partition& partition) override;
    void OnIsrChangeWanted(Partition& partition) override;

   private:
    ReplicaManager& manager_;
  };

  Shard& ShardOf(absl::string_view topic) const;
  Shard& ShardOf(const Uuid& topic_id) const { return shards_[topic_id.lo % kShardCount]; }
  void LookUp(absl::string_view topic, absl::Span<const Lookup> lookups) const;
  void LookUp(const Uuid& topic_id, absl::Span<const Lookup> lookups) const;
  static void Pick(const Partitions& partitions, absl::Span<const Lookup> lookups);
  // `partition` may be null.
  void Put(const TopicImage& topic, int32_t index, const PartitionRef& partition);
  void Remove(const TopicImage& topic, Removal removal);
  // Notes whether other brokers have partitions of the topic, and deletes our copies of those.
  void RemoveMovedAway(const MetadataImage::TopicPtr& topic, Removal removal);
  void RemoveLogsOf(const TopicImage& topic, absl::Span<const LogRef> logs, Removal removal);
  void SetAside(absl::Span<const LogRef> logs);
  ReplicaAssignment AssignmentOf(const PartitionImage& image, int32_t min_insync_replicas) const;
  void RetryUndeleted();
  void SetUndeleted(const absl::Status& failure);
  // Precondition: the names of the topics differ.
  void Change(absl::Span<const MetadataImage::TopicPtr> topics,
              absl::Span<const std::vector<int32_t>> partitions = {});
  // `results` has an element for each partition.
  void RememberUnmade(const MetadataImage::TopicPtr& changed_topic,
                      absl::Span<const absl::Status> results);
  absl::Status ChangePartition(const TopicImage& topic, int32_t index, const TopicConfig& config);
  absl::StatusOr<LogRef> OpenLog(const TopicPartition& topic_partition, const Uuid& topic_id,
                                 const LogConfig& config, const Uuid& directory_id);

  const BrokerConfig& config_;
  DelayedOperationPurgatory& produce_purgatory_;
  DelayedOperationPurgatory& fetch_purgatory_;
  Waker waker_{*this};
  std::function<void(Partition&)> isr_listener_;
  FollowerCounts follower_counts_;
  LogManager* logs_ = nullptr;
  bool is_standalone_ = true;
  TopicConfigDefaults topic_defaults_;
  // Topics with logs that are no longer served but could not be deleted. Only Apply, RetryUnmade
  // and RemoveStrayLogs use this set, and they never run at the same time.
  absl::flat_hash_set<Uuid> undeleted_topic_ids_;
  // Topics with partitions that could not be made, by name.
  mutable Mutex unmade_mutex_;
  std::map<std::string, UnmadePartitions, std::less<>> unmade_ ABSL_GUARDED_BY(unmade_mutex_);
  // Topics with partitions that only other brokers have, by name.
  std::map<std::string, MetadataImage::TopicPtr, std::less<>> elsewhere_
      ABSL_GUARDED_BY(unmade_mutex_);
  absl::Status undeleted_ ABSL_GUARDED_BY(unmade_mutex_);
  mutable std::array<Shard, kShardCount> shards_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_PARTITIONS_REPLICA_MANAGER_H_
