// The feature levels that this program understands. ApiVersions offers them, a member of a cluster
// registers with them, and a single node's new metadata log starts with their initial levels.
#ifndef GYRE_ENGINE_BROKER_METADATA_FEATURES_H_
#define GYRE_ENGINE_BROKER_METADATA_FEATURES_H_

#include <cstdint>
#include <iterator>
#include <vector>

#include "absl/strings/string_view.h"

namespace gyre {

inline constexpr char kMetadataVersionFeature[] = "metadata.version";
// Level 1 writes the transaction log's records in their flexible version. At level 2 producers
// leave it to the broker to add partitions, and get a new epoch for each transaction (KIP-890).
inline constexpr char kTransactionVersionFeature[] = "transaction.version";
// Level 1 allows the consumer groups of KIP-848.
inline constexpr char kGroupVersionFeature[] = "group.version";
// Level 1 allows share groups (KIP-932), and level 2 their dead letters (KIP-1191).
inline constexpr char kShareVersionFeature[] = "share.version";
inline constexpr int16_t kShareVersionWithDeadLetters = 2;
// Level 1 allows streams groups (KIP-1071).
inline constexpr char kStreamsVersionFeature[] = "streams.version";
// Only Kafka turns these two on: eligible leader replicas (KIP-966), and a quorum whose voters are
// in the metadata log (KIP-853).
inline constexpr char kEligibleLeadersFeature[] = "eligible.leader.replicas.version";
inline constexpr char kKraftVersionFeature[] = "kraft.version";

struct SupportedFeature {
  absl::string_view name;
  int16_t min_level;
  int16_t max_level;
  // The level a new cluster begins with; 0 = not enabled.
  int16_t initial_level;
};

// A new cluster starts with metadata.version 25, Kafka 4.0's: every record we
// write exists there, and the tools of that release and later ones read it. The
// records of 33, 4.4's, are understood.
inline constexpr SupportedFeature kSupportedFeatures[] = {
    {kMetadataVersionFeature, 7, 33, 25},  {kGroupVersionFeature, 0, 1, 1},
    {kTransactionVersionFeature, 0, 2, 2}, {kShareVersionFeature, 0, 2, 2},
    {kStreamsVersionFeature, 0, 1, 1},
};

// The ranges that a member of a cluster claims. A feature that is not listed has the range 0 to 0.
inline std::vector<SupportedFeature> FeaturesOfMember() {
  std::vector<SupportedFeature> features(std::begin(kSupportedFeatures),
                                         std::end(kSupportedFeatures));
  features.push_back({kEligibleLeadersFeature, 0, 1, 0});
  features.push_back({kKraftVersionFeature, 0, 1, 0});
  return features;
}

// The levels of metadata.version from which controllers register (KIP-919), and from which the
// controller tracks each replica's directory (KIP-858), and cordoned directories (KIP-1066).
inline constexpr int16_t kMetadataVersionWithControllers = 15;
inline constexpr int16_t kMetadataVersionWithDirectories = 17;
inline constexpr int16_t kMetadataVersionWithCordons = 30;

// The version of Fetch that every broker serves to followers at this metadata.version.
constexpr int16_t ReplicaFetchVersion(int16_t metadata_version) {
  if (metadata_version >= 27) return 18;
  if (metadata_version >= 21) return 17;
  if (metadata_version >= 19) return 16;
  if (metadata_version >= 10) return 15;
  return metadata_version == 9 ? 14 : 13;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_METADATA_FEATURES_H_
