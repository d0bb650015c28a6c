// DescribeClientQuotas (48) and AlterClientQuotas (49): quotas of users, client ids and addresses.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CLIENT_QUOTAS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CLIENT_QUOTAS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleDescribeClientQuotas(const BrokerServices& services, RequestContext context);
void HandleAlterClientQuotas(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CLIENT_QUOTAS_H_
