// Computes the target assignment of a consumer group with the assignor that its members choose.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_GROUPS_CONSUMER_TARGET_ASSIGNMENT_H_
#define GYRE_ENGINE_BROKER_GROUPS_CONSUMER_TARGET_ASSIGNMENT_H_

#include <vector>

#include "engine/broker/config/group_config.h"
#include "engine/broker/groups/assignors/assignors.h"
#include "engine/broker/groups/consumer/consumer_state.h"
#include "engine/broker/groups/epochs/partition_set.h"
#include "engine/broker/metadata/metadata_image.h"

namespace gyre {

// The configured assignor that most members ask for. The order of the config breaks a tie.
const NamedAssignor& ElectAssignor(const ConsumerGroupConfig& config, const ConsumerState& group);

// The target of each member, in the order of the members.
std::vector<PartitionSet> ComputeTargets(const NamedAssignor& assignor, const ConsumerState& group,
                                         const MetadataImage& image);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_GROUPS_CONSUMER_TARGET_ASSIGNMENT_H_
