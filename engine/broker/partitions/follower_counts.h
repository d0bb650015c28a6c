// Counts of the fetches that followers send to this broker.
//
// Threads: any. The counters publish nothing.
#ifndef GYRE_ENGINE_BROKER_PARTITIONS_FOLLOWER_COUNTS_H_
#define GYRE_ENGINE_BROKER_PARTITIONS_FOLLOWER_COUNTS_H_

#include <atomic>
#include <cstdint>

#include "engine/base/log_every.h"

namespace gyre {

struct FollowerCounts {
  // One reason to refuse a partition of a fetch.
  struct Fault {
    std::atomic<int64_t> count{0};
    LogEvery log{/*lines=*/2};
  };

  std::atomic<int64_t> bytes_out{0};
  Fault impossible_offset;
  Fault old_broker_epoch;
  Fault no_replica;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_PARTITIONS_FOLLOWER_COUNTS_H_
