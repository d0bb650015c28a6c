// The differences between two images, in the form in which the parts of a broker follow them.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_BROKER_METADATA_METADATA_CHANGES_H_
#define GYRE_ENGINE_BROKER_METADATA_METADATA_CHANGES_H_

#include <cstdint>
#include <vector>

#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

struct TopicChange {
  // Names every partition of `topic`.
  static TopicChange Whole(MetadataImage::TopicPtr topic);

  MetadataImage::TopicPtr topic;  // as in the later image
  // The partitions that are new or changed, ascending. A change of the topic's configs names all.
  std::vector<int32_t> partitions;
};

struct MetadataChanges {
  // Looks only at the topics that the delta's records name.
  static MetadataChanges Of(const MetadataDelta& delta);
  // Looks at every topic: for a snapshot, which comes without a delta.
  static MetadataChanges Between(const MetadataImage& before, const MetadataImage& after);

  // As in the earlier image. A topic in `topics` may have taken the name of a removed topic.
  std::vector<MetadataImage::TopicPtr> removed_topics;
  std::vector<TopicChange> topics;
  // The configs of other resources that were set or deleted. A delta also names a config that was
  // set to its old value.
  ConfigKeys configs;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_METADATA_CHANGES_H_
