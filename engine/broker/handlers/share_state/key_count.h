// Weighs the share-partitions of a request for SharedCall::CheckItemCount.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_KEY_COUNT_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_KEY_COUNT_H_

#include <cstddef>

#include "absl/strings/string_view.h"

namespace gyre {

// A request names its group once, but each share-partition's key repeats the name. So a partition
// of a group with a long id counts as several items.
template <typename Topics>
size_t CountShareKeys(absl::string_view group_id, const Topics& topics) {
  constexpr size_t kIdBytesPerItem = 128;
  size_t count = 0;
  for (const auto& topic : topics) count += topic.partitions.size();
  return count * (1 + (group_id.size() / kIdBytesPerItem));
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_KEY_COUNT_H_
