// Gives the partitions of a member their topics' names, and leaves those of deleted topics out.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_DESCRIBED_PARTITIONS_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_DESCRIBED_PARTITIONS_H_

#include <vector>

#include "engine/broker/groups/epochs/partition_set.h"
#include "engine/broker/groups/group_messages.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

inline std::vector<DescribedPartitions> DescribePartitionSet(const PartitionSet& partitions,
                                                             const MetadataImage& image) {
  std::vector<DescribedPartitions> topics = partitions.ToTopics<DescribedPartitions>();
  for (DescribedPartitions& described : topics) {
    const MetadataImage::TopicPtr topic = image.FindTopic(described.topic_id);
    if (topic != nullptr) described.topic = topic->name;
  }
  std::erase_if(topics, [](const DescribedPartitions& topic) { return topic.topic.empty(); });
  return topics;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_DESCRIBED_PARTITIONS_H_
