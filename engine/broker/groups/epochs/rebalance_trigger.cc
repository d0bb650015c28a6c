#include "engine/broker/groups/epochs/rebalance_trigger.h"

#include <algorithm>
#include <utility>

namespace gyre {

void RebalanceTrigger::Invalidate(absl::string_view reason) {
  is_pending_ = true;
  if (reason_.empty()) reason_ = std::string(reason);
}

int64_t RebalanceTrigger::HashOf(const Tally& topic_names, const MetadataImage& image,
                                 MetadataHasher& hasher) {
  if (!hash_.has_value() || hash_->image_offset != image.offset() ||
      hash_->topics_version != topic_names.version()) {
    hash_ = {image.offset(), topic_names.version(), hasher.HashOf(topic_names, image)};
  }
  return hash_->value;
}

std::optional<int32_t> RebalanceTrigger::TakeNextEpoch(const GroupEpochs& epochs,
                                                       int64_t metadata_hash) {
  if (!epochs.has_group_record) Invalidate("the group is new");
  if (metadata_hash != epochs.metadata_hash) Invalidate("its topics changed");
  if (!std::exchange(is_pending_, false)) return std::nullopt;
  return std::min(epochs.group, INT32_MAX - 1) + 1;
}

std::string RebalanceTrigger::TakeReason() {
  return reason_.empty() ? "" : ", because " + std::exchange(reason_, "");
}

}  // namespace gyre
