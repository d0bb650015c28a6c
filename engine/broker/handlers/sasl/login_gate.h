// The gate through which every frame of a SASL listener passes before its header is read. The gate
// conducts logins itself, and passes other requests only within a session's lifetime.
//
// Threads: any. A connection's requests start one after another, so its session needs no lock.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SASL_LOGIN_GATE_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SASL_LOGIN_GATE_H_

#include "engine/broker/api/broker_services.h"
#include "engine/memory/buffer_allocator.h"
#include "engine/network/request/request.h"
#include "engine/network/request/session.h"

namespace gyre {

inline bool HasLoginGate(const Session& session) {
  return session.login() != nullptr && session.listener->login.required;
}

// While this is true, a frame may be a raw token that only looks like a request.
inline bool AwaitsLogin(const Session& session) {
  return HasLoginGate(session) && !session.login()->complete();
}

// Precondition: the caller holds a request of the session.
bool IsLoggedInByDelegationToken(const Session& session);

// True if the caller is to serve the request. Otherwise the gate has taken the request over.
// Precondition: HasLoginGate.
bool TryPassLoginGate(const BrokerServices& services, BufferAllocator& allocator,
                      RequestPtr& request);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SASL_LOGIN_GATE_H_
