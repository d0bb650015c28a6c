// Compares a cluster's feature levels with the ranges that this broker claims.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_QUORUM_LACKING_FEATURES_H_
#define GYRE_ENGINE_BROKER_QUORUM_LACKING_FEATURES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/metadata/control_record.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

// Names each level that this broker lacks, and the remedies; empty if there is none. The command in
// the text goes to `controller_address`.
std::string DescribeLackingLevels(const std::map<std::string, int16_t, std::less<>>& levels,
                                  absl::string_view controller_address);
// The same for the levels of a metadata log.
std::string DescribeLackingLevels(const MetadataImage& image, const QuorumRecords& quorum,
                                  absl::string_view controller_address);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_LACKING_FEATURES_H_
