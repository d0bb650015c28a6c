#include "engine/broker/handlers/sasl/unexpected_sasl.h"

#include "proto/sasl_authenticate.h"
#include "proto/sasl_handshake.h"
#include "proto/wire/error_code.h"

namespace gyre {

void HandleUnexpectedSaslHandshake(const BrokerServices& services, RequestContext context) {
  proto::SaslHandshakeRequest request;
  if (!context.Decode(request)) return;
  proto::SaslHandshakeResponse response;
  response.error_code = ErrorCode::kIllegalSaslState;
  context.Reply(response);
}

void HandleUnexpectedSaslAuthenticate(const BrokerServices& services, RequestContext context) {
  proto::SaslAuthenticateRequest request;
  if (!context.Decode(request)) return;
  proto::SaslAuthenticateResponse response;
  response.error_code = ErrorCode::kIllegalSaslState;
  response.error_message = "The listener has no SASL, or the connection is logged in already.";
  context.Reply(response);
}

}  // namespace gyre
