#include "engine/broker/publisher/metadata_publisher.h"

#include <cstddef>
#include <cstdint>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "engine/broker/config/topic_config_keys.h"
#include "engine/broker/metadata/topic_defaults.h"
#include "engine/broker/publisher/server_configs.h"
#include "glog/logging.h"

namespace gyre {

namespace {

// A controller of Apache Kafka accepts topic configs that this broker would refuse, such as tiered
// storage. The replicas run as if those configs were not set. `before` may be null.
void WarnAboutIgnoredConfigs(const MetadataImage* before, const MetadataChanges& changes) {
  constexpr int kMaxLines = 20;
  int line_count = 0;
  for (const TopicChange& change : changes.topics) {
    const TopicImage& topic = *change.topic;
    const MetadataImage::TopicPtr old = before == nullptr ? nullptr : before->FindTopic(topic.id);
    if (old != nullptr && old->configs == topic.configs) continue;
    for (const auto& [name, value] : topic.configs) {
      const absl::Status valid = ValidateStoredTopicConfig(name, value);
      if (valid.ok()) continue;
      LOG(WARNING) << "topic " << topic.name << ": this broker ignores the config " << name << " ("
                   << valid.message() << "); delete the config, or keep the topic's replicas on "
                   << "brokers of Apache Kafka";
      if (++line_count == kMaxLines) return;
    }
  }
}

}  // namespace

void MetadataPublisher::Publish(const MetadataDelta& delta, ImagePtr image,
                                ServerFlags::Done done) {
  // A delta on top of an image that was never published names only a part of the changes.
  const MetadataChanges changes =
      delta.base() == image_ ? MetadataChanges::Of(delta) : ChangesUpTo(*image);
  Follow(changes, std::move(image), ReplicaManager::Removal::kDelete, std::move(done));
}

void MetadataPublisher::PublishImage(ImagePtr image) {
  const MetadataChanges changes = ChangesUpTo(*image);
  Follow(changes, std::move(image), ReplicaManager::Removal::kSetAside, [](const absl::Status&) {});
}

void MetadataPublisher::Advance(ImagePtr image) {
  DCHECK(image_ != nullptr && image->offset() >= image_->offset());
  image_ = std::move(image);
  cache_.Publish(image_);
}

MetadataChanges MetadataPublisher::ChangesUpTo(const MetadataImage& image) const {
  if (image_ == nullptr) return MetadataChanges::Between(MetadataImage(), image);
  return MetadataChanges::Between(*image_, image);
}

void MetadataPublisher::Follow(const MetadataChanges& changes, ImagePtr image,
                               ReplicaManager::Removal removal, ServerFlags::Done done) {
  const bool is_first = image_ == nullptr;
  DCHECK(is_first || image->offset() >= image_->offset());
  if (config_.cluster.is_member()) WarnAboutIgnoredConfigs(image_.get(), changes);
  UpdateReplicas(changes, *image, removal);
  image_ = std::move(image);
  is_image_checked_ = false;
  cache_.Publish(image_);
  for (const Listener& listener : listeners_) listener(changes, image_);
  if (is_first) return done(absl::OkStatus());
  ReloadNamedCertificates(config_, changes.configs, *image_);
  ChangeLiveFlags(config_, changes.configs, *image_, std::move(done));
}

void MetadataPublisher::UpdateReplicas(const MetadataChanges& changes, const MetadataImage& image,
                                       ReplicaManager::Removal removal) {
  std::vector<MetadataImage::TopicPtr> topics;
  std::vector<std::vector<int32_t>> partitions;
  if (TopicConfigDefaults defaults = TopicDefaults(config_, image); defaults != topic_defaults_) {
    topic_defaults_ = defaults;
    replicas_.SetTopicDefaults(std::move(defaults));
    topics = image.Topics();
  } else {
    for (const TopicChange& change : changes.topics) {
      topics.push_back(change.topic);
      partitions.push_back(change.partitions);
    }
  }
  replicas_.Apply(changes.removed_topics, topics, partitions, removal);
}

void MetadataPublisher::CheckInvariants() const {
  if (image_ == nullptr) return;
  CHECK(cache_.Current() == image_) << "an image has reached the cache without the publisher";
  // The simulation calls this after every step, and few steps publish.
  if (std::exchange(is_image_checked_, true)) return;
  image_->CheckInvariants();
  CHECK(topic_defaults_ == TopicDefaults(config_, *image_));
  for (const MetadataImage::TopicPtr& topic : image_->Topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionImage& expected = topic->partitions[i];
      if (!absl::c_linear_search(expected.replicas, config_.node_id)) continue;
      if (!replicas_.UnmadeOf(topic->name).ok()) break;
      const PartitionRef partition = replicas_.Find(topic->name, static_cast<int32_t>(i));
      CHECK(partition) << topic->name << "-" << i << " has no replica";
      CHECK(partition->topic_id() == topic->id) << topic->name << "-" << i;
      CHECK_EQ(partition->leader_epoch(), expected.leader_epoch) << topic->name << "-" << i;
    }
  }
}

}  // namespace gyre
