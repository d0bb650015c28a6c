#include "engine/broker/groups/epochs/metadata_hash.h"

#include <xxhash.h>

#include <algorithm>
#include <bit>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/coordinator/java_string.h"

namespace gyre {
namespace {

// XXH3 of values that are laid out as by hash4j, the library that Kafka uses.
class HashedValues {
 public:
  template <typename Integer>
  void Put(Integer value) {
    static_assert(std::endian::native == std::endian::little);
    bytes_.append(reinterpret_cast<const char*>(&value), sizeof value);
  }
  void PutInt32(size_t value) { Put(static_cast<int32_t>(value)); }
  void PutString(const std::u16string& text) {
    bytes_.append(reinterpret_cast<const char*>(text.data()), text.size() * sizeof(char16_t));
    PutInt32(text.size());
  }

  bool empty() const { return bytes_.empty(); }
  int64_t Hash() const { return static_cast<int64_t>(XXH3_64bits(bytes_.data(), bytes_.size())); }

 private:
  std::string bytes_;
};

}  // namespace

int64_t MetadataHasher::HashTopic(const TopicImage& topic) const {
  constexpr int8_t kLayoutVersion = 0;
  HashedValues values;
  values.Put(kLayoutVersion);
  values.Put(topic.id.hi);
  values.Put(topic.id.lo);
  values.PutString(JavaString(topic.name));
  values.PutInt32(topic.partitions.size());
  std::vector<const std::u16string*> racks;
  for (size_t index = 0; index < topic.partitions.size(); ++index) {
    values.PutInt32(index);
    if (racks_.empty()) continue;
    racks.clear();
    for (const int32_t replica : topic.partitions[index].replicas) {
      const auto found = racks_.find(replica);
      if (found != racks_.end()) racks.push_back(&found->second);
    }
    std::ranges::sort(racks, [](const auto* left, const auto* right) { return *left < *right; });
    for (const std::u16string* rack : racks) {
      values.PutInt32(rack->size());
      values.PutString(*rack);
    }
  }
  return values.Hash();
}

void MetadataHasher::ForgetOutdated(const MetadataImage& image) {
  if (std::exchange(image_offset_, image.offset()) == image.offset()) return;
  const auto old_racks = std::exchange(racks_, {});
  for (const auto& [id, broker] : image.brokers()) {
    if (broker.has_rack) racks_[id] = JavaString(broker.rack);
  }
  if (racks_ != old_racks) known_.clear();
  absl::erase_if(known_, [](const auto& entry) { return entry.second.topic.expired(); });
}

int64_t MetadataHasher::HashOf(const Tally& topic_names, const MetadataImage& image) {
  ForgetOutdated(image);
  HashedValues values;
  for (const auto& [name, count] : topic_names) {
    const MetadataImage::TopicPtr topic = image.FindTopic(name);
    if (topic == nullptr) continue;
    KnownTopic& known = known_[topic->id];
    // Images share the topics that have not changed.
    if (known.topic.lock() != topic) known = {topic, HashTopic(*topic)};
    values.Put(known.hash);
  }
  return values.empty() ? 0 : values.Hash();
}

}  // namespace gyre
