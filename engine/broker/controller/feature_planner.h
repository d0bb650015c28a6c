// Plans a change of feature levels against an image, by Kafka's rules (KIP-584, KIP-778). Either
// all updates get their FeatureLevelRecord, or the first fault refuses them all.
//
// Only this broker's ranges count. The registrations of a former cluster's brokers stay in the
// image for ever, and would forbid every level that those brokers lacked.
//
// Threads: one at a time.
// Borrows: the image.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_FEATURE_PLANNER_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_FEATURE_PLANNER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/metadata/control_record.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

class FeaturePlanner {
 public:
  explicit FeaturePlanner(const MetadataImage& image) : image_(image) {}

  // `quorum` holds the level of kraft.version.
  FeatureUpdateResult Update(const FeatureUpdates& updates, const QuorumRecords& quorum);

  // The frames of the records, for one batch.
  const std::vector<std::string>& records() const { return records_; }

 private:
  const MetadataImage& image_;
  std::vector<std::string> records_;
};

// The level of kraft.version, which is in control records and not in the image.
int16_t KraftVersionOf(const QuorumRecords& quorum);

// The frame of a FeatureLevelRecord. Level 0 turns the feature off.
std::string EncodeFeatureLevelRecord(absl::string_view name, int16_t level);

// The arguments of kafka-features.sh that raise the features of `image` to the levels of a new
// directory, metadata.version excepted. Empty if no such feature is lower.
std::string MissingFeatureUpgrades(const MetadataImage& image);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_FEATURE_PLANNER_H_
