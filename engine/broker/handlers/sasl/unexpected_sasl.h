// SaslHandshake (17) and SaslAuthenticate (36) outside a login: on a listener without SASL, or in a
// session that may not re-authenticate now. login_gate.h answers these requests within a login.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SASL_UNEXPECTED_SASL_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SASL_UNEXPECTED_SASL_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

void HandleUnexpectedSaslHandshake(const BrokerServices& services, RequestContext context);
void HandleUnexpectedSaslAuthenticate(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SASL_UNEXPECTED_SASL_H_
