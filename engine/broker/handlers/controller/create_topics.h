// CreateTopics (19): new topics, each with its own outcome.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CREATE_TOPICS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CREATE_TOPICS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleCreateTopics(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_CREATE_TOPICS_H_
