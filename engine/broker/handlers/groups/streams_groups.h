// The requests of streams groups (KIP-1071).
#ifndef GYRE_ENGINE_BROKER_HANDLERS_GROUPS_STREAMS_GROUPS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_GROUPS_STREAMS_GROUPS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleStreamsGroupHeartbeat(const BrokerServices& services, RequestContext context);
void HandleStreamsGroupDescribe(const BrokerServices& services, RequestContext context);
// Always refuses, as a Kafka broker does that has no plug-in to store the description.
void HandleStreamsGroupTopologyDescriptionUpdate(const BrokerServices& services,
                                                 RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_GROUPS_STREAMS_GROUPS_H_
