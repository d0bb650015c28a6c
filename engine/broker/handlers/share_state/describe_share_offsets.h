// DescribeShareGroupOffsets: the start offset and the lag of share-partitions (KIP-1226).
//
// Threads: a handler.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_DESCRIBE_SHARE_OFFSETS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_DESCRIBE_SHARE_OFFSETS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleDescribeShareGroupOffsets(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_DESCRIBE_SHARE_OFFSETS_H_
