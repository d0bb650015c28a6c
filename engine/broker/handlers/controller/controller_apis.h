// The served APIs that change the cluster's metadata.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CONTROLLER_APIS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CONTROLLER_APIS_H_

#include "engine/broker/api/served_api.h"
#include "engine/broker/handlers/controller/create_topics.h"
#include "engine/broker/handlers/controller/delete_topics.h"

namespace gyre {

inline constexpr ServedApi kControllerApis[] = {
    {ApiKey::kCreateTopics, HandleCreateTopics, 2, 2, 7},
    {ApiKey::kDeleteTopics, HandleDeleteTopics, 1, 1, 6},
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CONTROLLER_APIS_H_
