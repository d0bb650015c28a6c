// The four APIs of delegation tokens (KIP-48). A member of a cluster answers only
// DescribeDelegationToken itself, and forwards the other requests once it has admitted them.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SASL_TOKEN_REQUESTS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SASL_TOKEN_REQUESTS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace proto {
struct CreateDelegationTokenRequest;
}  // namespace proto

// A token stands for a login, so a client must have logged in, and not with a token.
ErrorCode AdmitTokenRequest(const Session& session);
// Checks the principals of the request too.
ErrorCode AdmitTokenCreation(const BrokerServices& services, const RequestContext& context,
                             const proto::CreateDelegationTokenRequest& request);

void HandleCreateDelegationToken(const BrokerServices& services, RequestContext context);
void HandleRenewDelegationToken(const BrokerServices& services, RequestContext context);
void HandleExpireDelegationToken(const BrokerServices& services, RequestContext context);
void HandleDescribeDelegationToken(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SASL_TOKEN_REQUESTS_H_
