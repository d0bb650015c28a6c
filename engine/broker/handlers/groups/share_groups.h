// The membership of share groups (KIP-932).
#ifndef GYRE_ENGINE_BROKER_HANDLERS_GROUPS_SHARE_GROUPS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_GROUPS_SHARE_GROUPS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleShareGroupHeartbeat(const BrokerServices& services, RequestContext context);
void HandleShareGroupDescribe(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_GROUPS_SHARE_GROUPS_H_
