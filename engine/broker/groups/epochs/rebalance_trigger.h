// Decides when a group begins a new epoch, and keeps the reason for the log line of the assignment.
//
// Threads: the shard's turn.
#ifndef GYRE_ENGINE_BROKER_GROUPS_EPOCHS_REBALANCE_TRIGGER_H_
#define GYRE_ENGINE_BROKER_GROUPS_EPOCHS_REBALANCE_TRIGGER_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/groups/epochs/epoch_group.h"
#include "engine/broker/groups/epochs/metadata_hash.h"
#include "engine/broker/groups/epochs/tally.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

class RebalanceTrigger {
 public:
  // The target no longer fits the group, so the next TakeNextEpoch begins an epoch.
  void Invalidate(absl::string_view reason);
  bool is_pending() const { return is_pending_; }
  void Cancel() { is_pending_ = false; }

  // The hasher's result, in constant time while neither the names nor the image change.
  // Precondition: every call passes the same tally.
  int64_t HashOf(const Tally& topic_names, const MetadataImage& image, MetadataHasher& hasher);
  // The epoch that the group must now store with `metadata_hash`. Null when the old one holds.
  std::optional<int32_t> TakeNextEpoch(const GroupEpochs& epochs, int64_t metadata_hash);
  // ", because ..." for the first change since the last call; empty without a change.
  std::string TakeReason();

 private:
  // A hash with the versions of its two inputs.
  struct KnownHash {
    int64_t image_offset;
    int64_t topics_version;
    int64_t value;
  };

  bool is_pending_ = false;
  std::string reason_;
  std::optional<KnownHash> hash_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_EPOCHS_REBALANCE_TRIGGER_H_
