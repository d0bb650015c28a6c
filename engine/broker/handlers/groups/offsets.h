// OffsetCommit (8), OffsetFetch (9) and OffsetDelete (47). Every answer waits until the offsets
// that it confirms or shows are committed, so OffsetFetch needs no `require_stable`.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_GROUPS_OFFSETS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_GROUPS_OFFSETS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleOffsetCommit(const BrokerServices& services, RequestContext context);
void HandleOffsetFetch(const BrokerServices& services, RequestContext context);
void HandleOffsetDelete(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_GROUPS_OFFSETS_H_
