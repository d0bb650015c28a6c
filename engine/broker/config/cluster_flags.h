// The rows of the flags that only a member of a cluster acts on, which FlagSettings lists.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_CONFIG_CLUSTER_FLAGS_H_
#define GYRE_ENGINE_BROKER_CONFIG_CLUSTER_FLAGS_H_

#include <vector>

#include "engine/broker/config/setting.h"

namespace gyre {

std::vector<Setting> MembershipFlags();
std::vector<Setting> ReplicationFlags();

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_CONFIG_CLUSTER_FLAGS_H_
