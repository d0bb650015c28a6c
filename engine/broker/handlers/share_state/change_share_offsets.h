// AlterShareGroupOffsets and DeleteShareGroupOffsets. The handlers check rights and look up names;
// the group's coordinator changes the state.
//
// Threads: a handler.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_CHANGE_SHARE_OFFSETS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_CHANGE_SHARE_OFFSETS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleAlterShareGroupOffsets(const BrokerServices& services, RequestContext context);
void HandleDeleteShareGroupOffsets(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_CHANGE_SHARE_OFFSETS_H_
