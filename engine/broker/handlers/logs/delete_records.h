// DeleteRecords (21): moves the start of partitions forward. The new starts are durable before the
// answer; the handler waits for the disk.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_LOGS_DELETE_RECORDS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_LOGS_DELETE_RECORDS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleDeleteRecords(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_LOGS_DELETE_RECORDS_H_
