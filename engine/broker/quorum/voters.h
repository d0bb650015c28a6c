// The controllers of a quorum, as the control records of its metadata log name them.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_QUORUM_VOTERS_H_
#define GYRE_ENGINE_BROKER_QUORUM_VOTERS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/config/cluster_config.h"
#include "engine/broker/metadata/metadata_replayer.h"

namespace gyre {

struct QuorumVoters {
  std::optional<int32_t> leader_id;  // none if no election followed the snapshot
  std::set<int32_t> ids;
  // Only a dynamic quorum (KIP-853) has addresses in its log.
  std::vector<ControllerEndpoint> endpoints;
};

// Takes the endpoints of the listener `listener_name`. Malformed records name nobody.
QuorumVoters ReadVoters(const MetadataReplayer& replayer, absl::string_view listener_name);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUORUM_VOTERS_H_
