// Hands out producer ids from the blocks that the active controller reserves for this broker. The
// next block is fetched while half of the last block is left, so no producer waits for a
// controller.
//
// Threads: any, without blocking. The work runs on the NodeThread.
// Borrows: clock, thread, contacts and link.
// Invariant: the blocks are not empty, ascend and do not overlap, so no id is given out twice.
#ifndef GYRE_ENGINE_BROKER_FORWARDING_PRODUCER_ID_BLOCKS_H_
#define GYRE_ENGINE_BROKER_FORWARDING_PRODUCER_ID_BLOCKS_H_

#include <cstdint>
#include <deque>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "engine/base/clock.h"
#include "engine/base/log_every.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "engine/broker/nodes/node_link.h"
#include "engine/concurrent/mutex.h"
#include "engine/metrics/exposition.h"

namespace gyre {

namespace proto {
struct AllocateProducerIdsResponse;
}  // namespace proto

class ProducerIdBlocks {
 public:
  ProducerIdBlocks(int32_t node_id, const Clock& clock, NodeThread& nodes,
                   const ClusterContacts& contacts, NodeLink& link)
      : node_id_(node_id), clock_(clock), nodes_(nodes), contacts_(contacts), link_(link) {}

  // Fetches the first block as soon as the broker is registered.
  void Start() ABSL_LOCKS_EXCLUDED(mutex_);
  // Null while no block has an id left.
  std::optional<int64_t> TryTake() ABSL_LOCKS_EXCLUDED(mutex_);

  void Collect(MetricSink& sink) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Block {
    int64_t next = 0;
    int64_t end = 0;
  };

  void MaybeFetch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Fetch();
  absl::Status Add(const proto::AllocateProducerIdsResponse& response) ABSL_LOCKS_EXCLUDED(mutex_);
  void OnFailure(const absl::Status& failure) ABSL_LOCKS_EXCLUDED(mutex_);

  const int32_t node_id_;
  const Clock& clock_;
  NodeThread& nodes_;
  const ClusterContacts& contacts_;
  NodeLink& link_;
  LogEvery failure_log_{1};

  Mutex mutex_;
  std::deque<Block> blocks_ ABSL_GUARDED_BY(mutex_);
  int64_t reserved_end_ ABSL_GUARDED_BY(mutex_) = 0;  // of the newest block
  int64_t left_count_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t refill_at_count_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t failure_count_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_fetching_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_FORWARDING_PRODUCER_ID_BLOCKS_H_
