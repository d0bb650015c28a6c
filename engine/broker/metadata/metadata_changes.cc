#include "engine/broker/metadata/metadata_changes.h"

#include <cstddef>
#include <numeric>
#include <utility>

#include "absl/container/flat_hash_set.h"

namespace gyre {

namespace {

using TopicPtr = MetadataImage::TopicPtr;

// `old` is null for a new topic.
void AddTopicChange(const TopicPtr& old, TopicPtr topic, std::vector<TopicChange>& changes) {
  if (old == nullptr || old->configs != topic->configs) {
    return changes.push_back(TopicChange::Whole(std::move(topic)));
  }
  std::vector<int32_t> partitions;
  for (size_t i = 0; i < topic->partitions.size(); ++i) {
    if (i < old->partitions.size() && old->partitions[i] == topic->partitions[i]) continue;
    partitions.push_back(static_cast<int32_t>(i));
  }
  if (!partitions.empty()) changes.push_back({std::move(topic), std::move(partitions)});
}

// Null unless `image` has a topic with the id and the name of `topic`.
TopicPtr FindSameTopic(const MetadataImage& image, const TopicImage& topic) {
  TopicPtr found = image.FindTopic(topic.id);
  return found != nullptr && found->name == topic.name ? found : nullptr;
}

void AddConfigsThatDiffer(const MetadataImage& image, const MetadataImage& other,
                          ConfigKeys& keys) {
  for (const auto& [resource, configs] : image.other_configs()) {
    const TopicConfigOverrides& others = other.ConfigsOf(resource);
    for (const auto& [name, value] : configs) {
      const auto found = others.find(name);
      if (found == others.end() || found->second != value) keys.emplace(resource, name);
    }
  }
}

}  // namespace

TopicChange TopicChange::Whole(MetadataImage::TopicPtr topic) {
  std::vector<int32_t> partitions(topic->partitions.size());
  std::iota(partitions.begin(), partitions.end(), 0);
  return {std::move(topic), std::move(partitions)};
}

MetadataChanges MetadataChanges::Of(const MetadataDelta& delta) {
  MetadataChanges changes{delta.removed_topics(), {}, delta.written_configs()};
  const absl::flat_hash_set<Uuid> removed(delta.removed_topic_ids().begin(),
                                          delta.removed_topic_ids().end());
  for (TopicPtr& topic : delta.ChangedTopics()) {
    const TopicPtr old = removed.contains(topic->id) ? nullptr : delta.base()->FindTopic(topic->id);
    AddTopicChange(old, std::move(topic), changes.topics);
  }
  return changes;
}

MetadataChanges MetadataChanges::Between(const MetadataImage& before, const MetadataImage& after) {
  MetadataChanges changes;
  for (TopicPtr& old : before.Topics()) {
    if (FindSameTopic(after, *old) == nullptr) changes.removed_topics.push_back(std::move(old));
  }
  for (TopicPtr& topic : after.Topics()) {
    const TopicPtr old = FindSameTopic(before, *topic);
    AddTopicChange(old, std::move(topic), changes.topics);
  }
  AddConfigsThatDiffer(before, after, changes.configs);
  AddConfigsThatDiffer(after, before, changes.configs);
  return changes;
}

}  // namespace gyre
