// The hash of a group's topics, which the group stores with each epoch (KIP-1101). The value equals
// Kafka's. Otherwise each move of a coordinator between the two brokers would begin an epoch, and
// would fence the members that miss that answer.
//
// Threads: the shard's turn.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_METADATA_HASH_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_METADATA_HASH_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "engine/broker/groups/epochs/tally.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

// Hashing a topic visits every replica, so the groups of a shard share the results.
class MetadataHasher {
 public:
  // Changes when one of the topics is created, deleted or given more partitions, and when the racks
  // of a partition change. 0 when none of the topics exists.
  int64_t HashOf(const Tally& topic_names, const MetadataImage& image);

 private:
  struct KnownTopic {
    std::weak_ptr<const TopicImage> topic;
    int64_t hash = 0;
  };

  void ForgetOutdated(const MetadataImage& image);
  int64_t HashTopic(const TopicImage& topic) const;

  std::optional<int64_t> image_offset_;
  absl::flat_hash_map<int32_t, std::u16string> racks_;  // by broker id
  absl::flat_hash_map<Uuid, KnownTopic> known_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_METADATA_HASH_H_
