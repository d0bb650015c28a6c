// Protects the records of a release without retention from a default that nobody chose. The
// broker's last registration tells which program had the data before (decision 0023).
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_CONTROLLER_RETENTION_UPGRADE_H_
#define GYRE_ENGINE_BROKER_CONTROLLER_RETENTION_UPGRADE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

// A registration with this feature comes from a Gyre that applies retention.
inline constexpr absl::string_view kRetentionFeature = "gyre.retention";

// Whether the node wrote its metadata log as a single node. `leader_id` is that of the last
// election behind the snapshot that gave `image`. The registrations of controllers cannot tell,
// since a single node that has joined a cluster stays among them.
bool WasOwnController(int32_t node_id, std::optional<int32_t> leader_id,
                      const MetadataImage& image);

// The config records to write before this broker registers; none unless a Gyre without retention
// registered last. Logs each decision, with the way to change it.
std::vector<std::string> PlanRetentionUpgrade(const MetadataImage& image,
                                              const BrokerConfig& config);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONTROLLER_RETENTION_UPGRADE_H_
