// Bounds the rate at which replicas outside the ISR are copied (KIP-73), as
// `kafka-reassign-partitions.sh --throttle` sets it: a broker config gives the rate, and a topic
// config lists the throttled replicas. All traffic of a listed replica counts towards the rate, but
// the caller holds back only a replica that is out of sync.
//
// Threads: any; OnMetadataPublished one at a time. Without a rate no call takes a lock.
// Borrows: the config and the clock.
#ifndef GYRE_ENGINE_BROKER_LEADER_REPLICATION_THROTTLE_H_
#define GYRE_ENGINE_BROKER_LEADER_REPLICATION_THROTTLE_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "engine/base/clock.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/metadata/metadata_changes.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/quotas/quota_budget.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"
#include "engine/storage/directory/topic_partition.h"

namespace gyre {

class ReplicationThrottle final : public MetricCollector {
 public:
  enum class Side : uint8_t {
    kLeader,    // the bytes that this broker sends to followers
    kFollower,  // the bytes that this broker fetches
  };

  ReplicationThrottle(Side side, const BrokerConfig& config, const Clock& clock);

  void OnMetadataPublished(const MetadataChanges& changes,
                           const std::shared_ptr<const MetadataImage>& image)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // Whether a rate is set and this broker's replica is listed.
  bool IsThrottled(const TopicPartition& topic_partition) const ABSL_LOCKS_EXCLUDED(mutex_);
  // The bytes that throttled replicas may copy now: at most those of one second, and 0 while the
  // rate is exceeded. A batch that is larger may be copied whole, and lengthens the next wait.
  int64_t AllowanceBytes();
  // The time until the allowance is positive again, at the present rate.
  int64_t WaitMs();
  // Counts bytes of throttled replicas.
  void Record(int64_t size_bytes);

  void Collect(MetricSink& sink) override;

 private:
  static constexpr int64_t kNoRate = INT64_MAX;

  struct Listed {
    bool has_all = false;
    absl::flat_hash_set<int32_t> partitions;
  };

  bool has_rate() const { return rate_.load(std::memory_order_relaxed) != kNoRate; }
  int64_t RateIn(const MetadataImage& image) const;
  Listed ListedIn(const TopicImage& topic) const;

  const std::string side_name_;
  const BrokerConfig& config_;
  std::atomic<int64_t> rate_{kNoRate};  // only a value; the budget has its own lock
  QuotaBudget budget_;
  mutable Mutex mutex_;
  absl::flat_hash_map<std::string, Listed> listed_ ABSL_GUARDED_BY(mutex_);  // by topic
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_LEADER_REPLICATION_THROTTLE_H_
