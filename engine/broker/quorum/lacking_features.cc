#include "engine/broker/quorum/lacking_features.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/broker/controller/feature_planner.h"
#include "engine/broker/metadata/features.h"

namespace gyre {
namespace {

SupportedFeature ClaimedRange(const std::vector<SupportedFeature>& claims, absl::string_view name) {
  const auto found = std::ranges::find(claims, name, &SupportedFeature::name);
  return found == claims.end() ? SupportedFeature{name, 0, 0, 0} : *found;
}

}  // namespace

std::string DescribeLackingLevels(const MetadataImage& image, const QuorumRecords& quorum,
                                  absl::string_view controller_address) {
  auto levels = image.features();
  levels[kKraftVersionFeature] = KraftVersionOf(quorum);
  return DescribeLackingLevels(levels, controller_address);
}

std::string DescribeLackingLevels(const std::map<std::string, int16_t, std::less<>>& levels,
                                  absl::string_view controller_address) {
  const std::vector<SupportedFeature> claims = FeaturesOfMember();
  std::vector<std::string> lacks;
  std::string downgrades;
  bool is_cluster_too_old = false;
  for (const auto& [name, level] : levels) {
    const SupportedFeature range = ClaimedRange(claims, name);
    if (level >= range.min_level && level <= range.max_level) continue;
    lacks.push_back(absl::StrCat(name, "=", level, " (this broker has ", range.min_level, " to ",
                                 range.max_level, ")"));
    absl::StrAppend(&downgrades, " --feature ", name, "=", range.max_level);
    is_cluster_too_old |= level < range.min_level;
  }
  if (lacks.empty()) return "";
  const std::string lack = absl::StrCat("the cluster uses ", absl::StrJoin(lacks, " and "));
  if (is_cluster_too_old) return lack + "; raise the level with kafka-features.sh upgrade";
  return absl::StrCat(lack, "; if no client needs these levels, run kafka-features.sh ",
                      "--bootstrap-controller ", controller_address, " downgrade", downgrades,
                      "; or run a newer release of Gyre");
}

}  // namespace gyre
