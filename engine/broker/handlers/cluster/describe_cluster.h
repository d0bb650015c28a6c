// DescribeCluster (60): the brokers, and the node that takes admin requests.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_DESCRIBE_CLUSTER_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_DESCRIBE_CLUSTER_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleDescribeCluster(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_DESCRIBE_CLUSTER_H_
