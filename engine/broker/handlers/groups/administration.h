// ListGroups (16), DescribeGroups (15) and DeleteGroups (42). Each asks several shards.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_GROUPS_ADMINISTRATION_H_
#define GYRE_ENGINE_BROKER_HANDLERS_GROUPS_ADMINISTRATION_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleListGroups(const BrokerServices& services, RequestContext context);
void HandleDescribeGroups(const BrokerServices& services, RequestContext context);
void HandleDeleteGroups(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_GROUPS_ADMINISTRATION_H_
