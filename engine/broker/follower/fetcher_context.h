// The settings, services and counters that all fetchers of a broker share.
//
// Threads: any. The atomics are only values, and order nothing.
#ifndef GYRE_ENGINE_BROKER_FOLLOWER_FETCHER_CONTEXT_H_
#define GYRE_ENGINE_BROKER_FOLLOWER_FETCHER_CONTEXT_H_

#include <atomic>
#include <cstdint>
#include <functional>

#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/base/uuid.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/leader/replication_throttle.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/partitions/partition.h"
#include "engine/storage/parallel_for.h"

namespace gyre {

// The first version of Fetch with topic ids. Every metadata.version of KRaft has it.
inline constexpr int16_t kOldestReplicaFetchVersion = 13;
// A fault that is usual during an election is logged once it has lasted this long.
inline constexpr int64_t kQuietFetchFaultMs = 5000;

struct FetcherContext {
  const ReplicationConfig& replication() const { return config.cluster.replication; }

  const BrokerConfig& config;
  const Clock& clock;
  const ClusterContacts& contacts;
  const std::function<PartitionRef(const Uuid& topic_id, int32_t partition)> find_replica;
  ReplicationThrottle& throttle;
  const int64_t memory_bytes;
  const int log_thread_count;
  const std::function<ThreadRange()> roll_threads;

  std::atomic<int16_t> fetch_version{kOldestReplicaFetchVersion};
  std::atomic<int32_t> link_count{0};

  std::atomic<int64_t> truncation_count{0};
  std::atomic<int64_t> committed_truncation_count{0};
  std::atomic<int64_t> restart_count{0};
  std::atomic<int64_t> bad_answer_count{0};
  LogEvery problem_log{5};
  LogEvery progress_log{1, 30'000'000'000};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FOLLOWER_FETCHER_CONTEXT_H_
