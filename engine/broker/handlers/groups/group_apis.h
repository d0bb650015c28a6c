// The served APIs that concern consumer groups.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_GROUPS_GROUP_APIS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_GROUPS_GROUP_APIS_H_

#include "engine/broker/api/served_api.h"
#include "engine/broker/handlers/groups/find_coordinator.h"

namespace gyre {

inline constexpr ServedApi kGroupApis[] = {
    {ApiKey::kFindCoordinator, HandleFindCoordinator, 0, 0, 4, BrokerLane::kControl,
     Pipelining::kAlone, true},
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_GROUPS_GROUP_APIS_H_
