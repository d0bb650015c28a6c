#include "engine/broker/handlers/records/produce_order.h"

#include <algorithm>

#include "absl/hash/hash.h"
#include "absl/types/span.h"
#include "glog/logging.h"

namespace gyre {

ProduceOrder::Place::Place(absl::string_view transactional_id, DelayedOperation& operation)
    : id_hash_(absl::Hash<absl::string_view>()(transactional_id)), operation_(operation) {}

void ProduceOrder::Place::AddPartition(const Uuid& topic_id, int32_t index) {
  // Topic ids are random, and up to 64 partitions of one topic get different bits.
  partition_bits_ |= uint64_t{1} << ((topic_id.lo + static_cast<uint64_t>(index)) % 64);
}

void ProduceOrder::Enter(Place& place) {
  Shard& shard = ShardOf(place);
  MutexLock lock(shard.mutex);
  Queue& queue = shard.queues[place.id_hash_];
  queue.push_back(&place);
  GiveTurns(queue);
}

void ProduceOrder::Leave(Place& place) {
  Shard& shard = ShardOf(place);
  MutexLock lock(shard.mutex);
  const auto entry = shard.queues.find(place.id_hash_);
  DCHECK(entry != shard.queues.end());
  Queue& queue = entry->second;
  queue.erase(std::ranges::find(queue, &place));
  if (!queue.empty()) return GiveTurns(queue);
  shard.queues.erase(entry);
}

void ProduceOrder::GiveTurns(const Queue& queue) {
  uint64_t earlier_bits = 0;
  for (Place* place : absl::MakeConstSpan(queue).subspan(0, kMaxTurnCount)) {
    if ((place->partition_bits_ & earlier_bits) == 0 && !place->has_turn()) {
      place->has_turn_.store(true, std::memory_order_release);
      // The lock keeps the operation from leaving, and so alive.
      place->operation_.RequestCheck();
    }
    earlier_bits |= place->partition_bits_;
  }
}

void ProduceOrder::CheckInvariants() const {
  for (const Shard& shard : shards_) {
    MutexLock lock(shard.mutex);
    for (const auto& [id_hash, queue] : shard.queues) {
      CHECK(!queue.empty());
      uint64_t earlier_bits = 0;
      for (size_t rank = 0; rank < queue.size(); ++rank) {
        const Place& place = *queue[rank];
        const bool is_due = rank < kMaxTurnCount && (place.partition_bits_ & earlier_bits) == 0;
        CHECK_EQ(place.has_turn(), is_due);
        earlier_bits |= place.partition_bits_;
      }
    }
  }
}

}  // namespace gyre
