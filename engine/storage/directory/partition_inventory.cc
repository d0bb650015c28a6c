#include "engine/storage/directory/partition_inventory.h"

#include <utility>

namespace gyre {

void PartitionInventory::AdoptMovedFrom(PartitionInventory& other) {
  for (const TopicPartition& partition : found) {
    if (other.found.contains(partition)) continue;
    auto point = other.recovery_points.extract(partition);
    auto start = other.log_starts.extract(partition);
    // A start without a recovery point may be left over from a deleted partition of the same name.
    if (!recovery_points.insert(std::move(point)).inserted) continue;
    log_starts.insert(std::move(start));
    moved_here.insert(partition);
  }
}

}  // namespace gyre
