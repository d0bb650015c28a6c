// Fetch (1): records as ranges of segment files, waiting for min_bytes up to
// max_wait_ms. A fetch may belong to a session, and names its topics by id from version 13 on.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_RECORDS_FETCH_H_
#define GYRE_ENGINE_BROKER_HANDLERS_RECORDS_FETCH_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleFetch(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_RECORDS_FETCH_H_
