// The served APIs that ask about a partition's log.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_LOGS_LOG_APIS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_LOGS_LOG_APIS_H_

#include "engine/broker/api/served_api.h"
#include "engine/broker/handlers/logs/list_offsets.h"

namespace gyre {

inline constexpr ServedApi kLogApis[] = {
    {ApiKey::kListOffsets, HandleListOffsets, 1, 1, 6},
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_LOGS_LOG_APIS_H_
