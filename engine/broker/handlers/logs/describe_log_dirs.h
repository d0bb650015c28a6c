// DescribeLogDirs (35): each data directory, its free space, and the size of each partition and
// of each copy that a move is making.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_LOGS_DESCRIBE_LOG_DIRS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_LOGS_DESCRIBE_LOG_DIRS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleDescribeLogDirs(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_LOGS_DESCRIBE_LOG_DIRS_H_
