#include "engine/broker/handlers/records/leader_hints.h"

#include <cstddef>

#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/metadata_image.h"
#include "engine/broker/partitions/replica_manager.h"

namespace gyre {

Partition::Leader LeaderHints::Find(const Partition* partition, absl::string_view topic,
                                    const Uuid& topic_id, int32_t index) {
  if (partition != nullptr) return partition->leader();
  if (services_.replicas.is_standalone()) return {};
  const MetadataImage& image = brokers().image();
  const MetadataImage::TopicPtr found =
      topic_id.is_zero() ? image.FindTopic(topic) : image.FindTopic(topic_id);
  const auto place = static_cast<size_t>(index);
  if (found == nullptr || place >= found->partitions.size()) return {};
  return {found->partitions[place].leader, found->partitions[place].leader_epoch};
}

const ListenerBrokers& LeaderHints::brokers() {
  if (brokers_.has_value()) return *brokers_;
  return brokers_.emplace(services_.metadata.Current(),
                          context_.session().listener->bound.listener_name);
}

}  // namespace gyre
