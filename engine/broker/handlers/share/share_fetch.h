// ShareFetch (KIP-932): stores a share consumer's acknowledgements, then acquires records for it.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SHARE_SHARE_FETCH_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SHARE_SHARE_FETCH_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleShareFetch(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SHARE_SHARE_FETCH_H_
