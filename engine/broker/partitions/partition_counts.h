// Counts of the requests that name a partition. They lie in the partition, so counting
// takes no look-up, and they end with it.
//
// Threads: any. The counters share a cache line that requests for the partition touch anyway.
#ifndef GYRE_ENGINE_BROKER_PARTITIONS_PARTITION_COUNTS_H_
#define GYRE_ENGINE_BROKER_PARTITIONS_PARTITION_COUNTS_H_

#include <atomic>
#include <cstdint>

namespace gyre {

struct alignas(64) PartitionCounts {
  std::atomic<int64_t> messages_in{0};
  std::atomic<int64_t> bytes_in{0};
  std::atomic<int64_t> bytes_out{0};
  std::atomic<int64_t> bytes_rejected{0};
  std::atomic<int64_t> produce_requests{0};
  std::atomic<int64_t> failed_produce_requests{0};
  std::atomic<int64_t> fetch_requests{0};
  std::atomic<int64_t> failed_fetch_requests{0};
};
static_assert(sizeof(PartitionCounts) == 64);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_PARTITIONS_PARTITION_COUNTS_H_
