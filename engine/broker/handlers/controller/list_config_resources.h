// ListConfigResources (74): the resources that DescribeConfigs answers for.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_LIST_CONFIG_RESOURCES_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_LIST_CONFIG_RESOURCES_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleListConfigResources(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_LIST_CONFIG_RESOURCES_H_
