// ElectLeaders (43). A single node has no other replica to elect, so the answer says for each
// partition why no election takes place.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_ELECT_LEADERS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_ELECT_LEADERS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleElectLeaders(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_ELECT_LEADERS_H_
