// DescribeAcls, CreateAcls and DeleteAcls. A change is answered when it is durable and in force.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_ACLS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_ACLS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleDescribeAcls(const BrokerServices& services, RequestContext context);
void HandleCreateAcls(const BrokerServices& services, RequestContext context);
void HandleDeleteAcls(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_ACLS_H_
