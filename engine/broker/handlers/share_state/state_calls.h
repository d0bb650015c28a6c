// InitializeShareGroupState, ReadShareGroupState, WriteShareGroupState, DeleteShareGroupState and
// ReadShareGroupStateSummary: the calls of other brokers to this broker's share coordinator.
//
// Threads: a handler.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_STATE_CALLS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_STATE_CALLS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleInitializeShareGroupState(const BrokerServices& services, RequestContext context);
void HandleReadShareGroupState(const BrokerServices& services, RequestContext context);
void HandleWriteShareGroupState(const BrokerServices& services, RequestContext context);
void HandleDeleteShareGroupState(const BrokerServices& services, RequestContext context);
void HandleReadShareGroupStateSummary(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SHARE_STATE_STATE_CALLS_H_
