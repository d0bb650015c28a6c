// The served APIs of logins and their credentials.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SASL_SASL_APIS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SASL_SASL_APIS_H_

#include "engine/broker/api/served_api.h"
#include "engine/broker/handlers/sasl/scram_credentials.h"
#include "engine/broker/handlers/sasl/token_requests.h"
#include "engine/broker/handlers/sasl/unexpected_sasl.h"

namespace gyre {

// The gate relies on the defaults: a re-authentication runs alone, and never on a processor.
inline constexpr ServedApi kSaslApis[] = {
    {ApiKey::kSaslHandshake, HandleUnexpectedSaslHandshake, 0, 0, 1},
    {ApiKey::kSaslAuthenticate, HandleUnexpectedSaslAuthenticate, 0, 0, 2},
    {ApiKey::kCreateDelegationToken, HandleCreateDelegationToken, 1, 1, 3},
    {ApiKey::kRenewDelegationToken, HandleRenewDelegationToken, 1, 1, 2},
    {ApiKey::kExpireDelegationToken, HandleExpireDelegationToken, 1, 1, 2},
    {ApiKey::kDescribeDelegationToken, HandleDescribeDelegationToken, 1, 1, 3},
    {ApiKey::kDescribeUserScramCredentials, HandleDescribeUserScramCredentials, 0, 0, 0},
    {ApiKey::kAlterUserScramCredentials, HandleAlterUserScramCredentials, 0, 0, 0},
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SASL_SASL_APIS_H_
