// DescribeUserScramCredentials (50) and AlterUserScramCredentials (51), of KIP-554.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_SASL_SCRAM_CREDENTIALS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_SASL_SCRAM_CREDENTIALS_H_

#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"

namespace gyre {

// Tells mechanisms and iteration counts, never salts or keys.
void HandleDescribeUserScramCredentials(const BrokerServices& services, RequestContext context);
// Stores keys that are derived from the salted password, never the salted password itself.
void HandleAlterUserScramCredentials(const BrokerServices& services, RequestContext context);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_SASL_SCRAM_CREDENTIALS_H_
