// AlterPartitionReassignments (45) and ListPartitionReassignments (46). A single node cannot move
// a partition: only the present assignment is accepted, and no reassignment is ever in progress.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_REASSIGNMENTS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_REASSIGNMENTS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleAlterPartitionReassignments(const BrokerServices& services, RequestContext context);
void HandleListPartitionReassignments(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CLUSTER_REASSIGNMENTS_H_
