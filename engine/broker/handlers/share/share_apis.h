// The served APIs that share consumers send to the leaders of partitions.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SHARE_SHARE_APIS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SHARE_SHARE_APIS_H_

#include "engine/broker/api/served_api.h"
#include "engine/broker/handlers/share/share_acknowledge.h"
#include "engine/broker/handlers/share/share_fetch.h"

namespace gyre {

inline constexpr ServedApi kShareApis[] = {
    {ApiKey::kShareFetch, HandleShareFetch, 1, 1, 2, BrokerLane::kFetch},
    {ApiKey::kShareAcknowledge, HandleShareAcknowledge, 1, 1, 2, BrokerLane::kFetch},
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SHARE_SHARE_APIS_H_
