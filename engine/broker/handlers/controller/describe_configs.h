// DescribeConfigs (32): the configs of topics and brokers, each with its values and their sources.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_DESCRIBE_CONFIGS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_DESCRIBE_CONFIGS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleDescribeConfigs(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_DESCRIBE_CONFIGS_H_
