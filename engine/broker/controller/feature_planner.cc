#include "engine/broker/controller/feature_planner.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/metadata_record.h"
#include "proto/feature_level_record.h"
#include "proto/kraft_version_record.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

// Kafka's other features. Their range on this broker is 0 to 0.
constexpr absl::string_view kFeaturesOfKafkaOnly[] = {kEligibleLeadersFeature,
                                                      kKraftVersionFeature};

// The levels of metadata.version that brought new records or fields. No downgrade may pass such a
// level. That also keeps the only dependency between features: eligible leader replicas need 23.
constexpr int16_t kMetadataVersionsWithNewRecords[] = {8, 11, 13, 14, 15, 17, 23, 30, 32, 33};

// Each of the following functions returns "" if it has no objection.

std::string WhyDirectionIsWrong(const FeatureUpdate& update, int16_t current) {
  using Type = FeatureUpdate::Type;
  if (update.type < Type::kUpgrade || update.type > Type::kUnsafeDowngrade) {
    return absl::StrCat("the upgrade type ", static_cast<int>(update.type), " is unknown");
  }
  if (update.type == Type::kUpgrade && update.level < current) {
    return absl::StrCat("an upgrade cannot lower the level from ", current,
                        "; ask for a downgrade");
  }
  if (update.type != Type::kUpgrade && update.level > current) {
    return absl::StrCat("a downgrade cannot raise the level from ", current,
                        "; ask for an upgrade");
  }
  return "";
}

// A level that Kafka finalized may stay, so that `upgrade --release-version` can repeat it.
std::string WhyKafkasFeatureIsRefused(absl::string_view name, int16_t level, int16_t current) {
  if (current == 0 && std::ranges::count(kFeaturesOfKafkaOnly, name) == 0) {
    return "there is no such feature";
  }
  if (level == current || (level == 0 && name != kKraftVersionFeature)) return "";
  if (level == 0) return "the level can never be lowered";
  return "this broker lacks the feature; name each wanted feature with --feature";
}

std::string WhyLevelIsRefused(absl::string_view name, int16_t level, int16_t current) {
  const auto* const feature = std::ranges::find(kSupportedFeatures, name, &SupportedFeature::name);
  if (feature == std::end(kSupportedFeatures)) {
    return WhyKafkasFeatureIsRefused(name, level, current);
  }
  if (level < feature->min_level || level > feature->max_level) {
    return absl::StrCat("this broker supports the levels ", feature->min_level, " to ",
                        feature->max_level);
  }
  if (name != kMetadataVersionFeature) return "";
  int16_t lowest = feature->min_level;
  for (const int16_t each : kMetadataVersionsWithNewRecords) {
    if (each <= current) lowest = each;
  }
  if (level >= lowest) return "";
  return absl::StrCat("the metadata log may hold records that need level ", lowest);
}

}  // namespace

int16_t KraftVersionOf(const QuorumRecords& quorum) {
  const auto found = quorum.find(MetadataControl::kKraftVersion);
  if (found == quorum.end()) return 0;
  const auto record = DecodeControlValue<proto::KraftVersionRecord>(found->second);
  return record.has_value() ? record->kraft_version : int16_t{0};
}

FeatureUpdateResult FeaturePlanner::Update(const FeatureUpdates& updates,
                                           const QuorumRecords& quorum) {
  constexpr size_t kShownNameBytes = 100;
  std::vector<std::string> records;
  for (const auto& [name, update] : updates) {
    const bool is_of_quorum = name == kKraftVersionFeature;
    const int16_t current = is_of_quorum ? KraftVersionOf(quorum) : image_.FeatureLevel(name);
    std::string why = WhyLevelIsRefused(name, update.level, current);
    if (why.empty()) why = WhyDirectionIsWrong(update, current);
    if (!why.empty()) {
      return {ErrorCode::kInvalidUpdateVersion,
              absl::StrCat("No feature was changed, because ", name.substr(0, kShownNameBytes),
                           " cannot get level ", update.level, ": ", why, ".")};
    }
    if (!is_of_quorum) records.push_back(EncodeFeatureLevelRecord(name, update.level));
  }
  records_ = std::move(records);
  return {};
}

std::string EncodeFeatureLevelRecord(absl::string_view name, int16_t level) {
  return EncodeMetadataRecord(proto::FeatureLevelRecord{.name = name, .feature_level = level}, 0);
}

std::string MissingFeatureUpgrades(const MetadataImage& image) {
  std::string arguments;
  for (const SupportedFeature& feature : kSupportedFeatures) {
    if (feature.name == kMetadataVersionFeature) continue;
    if (image.FeatureLevel(feature.name) >= feature.initial_level) continue;
    absl::StrAppend(&arguments, arguments.empty() ? "upgrade" : "", " --feature ", feature.name,
                    "=", feature.initial_level);
  }
  return arguments;
}

}  // namespace gyre
