// DeleteTopics (20): topics by name, or (from version 6 on) by id.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_DELETE_TOPICS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_DELETE_TOPICS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleDeleteTopics(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_CONTROLLER_DELETE_TOPICS_H_
