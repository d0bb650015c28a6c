// DescribeQuorum (55): the quorum of the metadata log, whose only voter and leader is this node.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_DESCRIBE_QUORUM_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_DESCRIBE_QUORUM_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleDescribeQuorum(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_DESCRIBE_QUORUM_H_
