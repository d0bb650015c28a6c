// CreatePartitions (37): more partitions for existing topics, each topic with its own outcome.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CREATE_PARTITIONS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CREATE_PARTITIONS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleCreatePartitions(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CREATE_PARTITIONS_H_
