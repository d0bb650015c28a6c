// The partitions that lie in a data directory, and their checkpointed offsets.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_STORAGE_DIRECTORY_PARTITION_INVENTORY_H_
#define GYRE_ENGINE_STORAGE_DIRECTORY_PARTITION_INVENTORY_H_

#include <set>

#include "engine/storage/directory/offset_checkpoint.h"
#include "engine/storage/directory/topic_partition.h"

namespace gyre {

struct PartitionInventory {
  // Takes over the checkpoints of the partitions that an operator moved here from `other`.
  void AdoptMovedFrom(PartitionInventory& other);

  std::set<TopicPartition> found;
  // The clean-stop marker of this directory says nothing about these partitions.
  std::set<TopicPartition> moved_here;
  OffsetMap recovery_points;
  OffsetMap log_starts;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_STORAGE_DIRECTORY_PARTITION_INVENTORY_H_
