// The counters of all share-partitions that a broker has led.
//
// Threads: any. Relaxed: the counts order nothing.
#ifndef GYRE_ENGINE_BROKER_SHARE_LEADER_SHARE_LEADER_COUNTS_H_
#define GYRE_ENGINE_BROKER_SHARE_LEADER_SHARE_LEADER_COUNTS_H_

#include <atomic>
#include <cstdint>

#include "engine/broker/share/partition/share_partition_messages.h"
#include "engine/metrics/exposition.h"

namespace gyre {

class ShareLeaderCounts {
 public:
  void Add(const SharePartitionCounts& counts);
  void CountLoad() { loads_.fetch_add(1, std::memory_order_relaxed); }
  // A read or a write of the share coordinator has failed.
  void CountStateFailure() { state_failures_.fetch_add(1, std::memory_order_relaxed); }

  void Collect(MetricSink& sink) const;

 private:
  std::atomic<int64_t> acquired_{0};
  std::atomic<int64_t> accepted_{0};
  std::atomic<int64_t> released_{0};
  std::atomic<int64_t> rejected_{0};
  std::atomic<int64_t> renewed_{0};
  std::atomic<int64_t> expired_{0};
  std::atomic<int64_t> exhausted_{0};
  std::atomic<int64_t> loads_{0};
  std::atomic<int64_t> state_failures_{0};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SHARE_LEADER_SHARE_LEADER_COUNTS_H_
