#include "engine/broker/groups/share/share_topics.h"

namespace gyre {

ShareTopics ShareTopicsOf(const proto::ShareGroupStatePartitionMetadataValue& value) {
  ShareTopics topics;
  const auto add = [&](const auto& listed) -> ShareTopic& {
    ShareTopic& topic = topics[listed.topic_id];
    topic.name = std::string(listed.topic_name);
    return topic;
  };
  for (const auto& listed : value.initializing_topics) {
    if (listed.partitions.empty()) continue;
    add(listed).initializing.insert(listed.partitions.begin(), listed.partitions.end());
  }
  for (const auto& listed : value.initialized_topics) {
    if (listed.partitions.empty()) continue;
    add(listed).initialized.insert(listed.partitions.begin(), listed.partitions.end());
  }
  for (const auto& listed : value.deleting_topics) add(listed).is_deleting = true;
  return topics;
}

proto::ShareGroupStatePartitionMetadataValue ValueOfShareTopics(const ShareTopics& topics) {
  proto::ShareGroupStatePartitionMetadataValue value;
  for (const auto& [id, topic] : topics) {
    const auto& [name, initializing, initialized, is_deleting] = topic;
    if (!initializing.empty()) {
      value.initializing_topics.push_back({id, name, {initializing.begin(), initializing.end()}});
    }
    if (!initialized.empty()) {
      value.initialized_topics.push_back({id, name, {initialized.begin(), initialized.end()}});
    }
    if (is_deleting) value.deleting_topics.push_back({id, name});
  }
  return value;
}

int64_t BytesOfShareTopics(const ShareTopics& topics) {
  constexpr int64_t kNodeBytes = 48;  // with the allocator's overhead
  int64_t bytes = 0;
  for (const auto& [id, topic] : topics) {
    bytes += int64_t{sizeof(ShareTopics::value_type)} + std::ssize(topic.name) +
             kNodeBytes * (1 + std::ssize(topic.initializing) + std::ssize(topic.initialized));
  }
  return bytes;
}

}  // namespace gyre
