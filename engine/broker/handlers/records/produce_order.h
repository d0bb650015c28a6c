// Keeps the pipelined Produce requests of each transactional id in order (decision 0054). A batch
// that awaits verification is not in its log's queue yet, so a later batch could overtake it. A
// request therefore appends only after the earlier requests with one of its partitions have left.
//
// Threads: any. A lock covers one transactional id's queue, and is never held over an append.
// Owns: nothing; the places belong to requests, whose memory is counted.
// Invariant: no queue is empty, and the first place of each queue has its turn.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_PRODUCE_ORDER_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_PRODUCE_ORDER_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"
#include "engine/base/limits.h"
#include "engine/base/uuid.h"
#include "engine/concurrent/mutex.h"
#include "engine/purgatory/delayed_operation.h"

namespace gyre {

class ProduceOrder {
 public:
  // A request's place in the queue of its transactional id. Ids and partitions are hashed, since a
  // collision costs only a needless wait.
  class Place {
   public:
    // `operation` gets a RequestCheck when the turn comes.
    Place(absl::string_view transactional_id, DelayedOperation& operation);

    // Precondition: the place has not entered.
    void AddPartition(const Uuid& topic_id, int32_t index);
    bool has_turn() const { return has_turn_.load(std::memory_order_acquire); }

   private:
    friend class ProduceOrder;

    const uint64_t id_hash_;
    DelayedOperation& operation_;
    uint64_t partition_bits_ = 0;
    std::atomic<bool> has_turn_{false};  // stored with release under the shard's lock
  };

  // `place` stays alive until Leave.
  void Enter(Place& place);
  // May come before the turn. Precondition: `place` has entered.
  void Leave(Place& place);

  // Ends the process if a place has its turn too early, or lacks a turn that is due.
  void CheckInvariants() const;

 private:
  static constexpr size_t kShardCount = 16;
  // Places further back get no turn, which bounds the work of a call.
  static constexpr size_t kMaxTurnCount = 64;

  using Queue = absl::InlinedVector<Place*, 2>;
  struct alignas(kCacheLineBytes) Shard {
    mutable Mutex mutex;
    absl::flat_hash_map<uint64_t, Queue> queues ABSL_GUARDED_BY(mutex);
  };

  Shard& ShardOf(const Place& place) { return shards_[place.id_hash_ % kShardCount]; }
  static void GiveTurns(const Queue& queue);

  std::array<Shard, kShardCount> shards_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_PRODUCE_ORDER_H_
