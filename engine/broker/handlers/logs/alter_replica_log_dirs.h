// AlterReplicaLogDirs (34): begins or cancels moves of replicas between this broker's data
// directories. The answer does not wait for the moves; DescribeLogDirs shows their progress.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_LOGS_ALTER_REPLICA_LOG_DIRS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_LOGS_ALTER_REPLICA_LOG_DIRS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleAlterReplicaLogDirs(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_LOGS_ALTER_REPLICA_LOG_DIRS_H_
