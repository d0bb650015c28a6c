// OffsetForLeaderEpoch (23): where a leader epoch ended. A consumer learns from the answer whether
// the log was truncated below its position (KIP-320).
#ifndef GYRE_ENGINE_BROKER_HANDLERS_LOGS_OFFSET_FOR_LEADER_EPOCH_H_
#define GYRE_ENGINE_BROKER_HANDLERS_LOGS_OFFSET_FOR_LEADER_EPOCH_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleOffsetForLeaderEpoch(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_LOGS_OFFSET_FOR_LEADER_EPOCH_H_
