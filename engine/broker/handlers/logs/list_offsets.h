// ListOffsets (2): the start or the end of a partition, or the offset of a timestamp.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_LOGS_LIST_OFFSETS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_LOGS_LIST_OFFSETS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleListOffsets(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_LOGS_LIST_OFFSETS_H_
