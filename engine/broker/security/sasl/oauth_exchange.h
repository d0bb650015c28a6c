// OAUTHBEARER (RFC 7628): one message with a token. A bad token gets a challenge that announces the
// failure, and the client's next message gets the refusal.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_OAUTH_EXCHANGE_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_OAUTH_EXCHANGE_H_

#include <functional>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/broker/security/sasl/exchange.h"
#include "engine/broker/security/sasl/jwt/token_check.h"

namespace gyre {

class OAuthExchange : public ServerExchange {
 public:
  // UNAVAILABLE means that no token can be checked now.
  using Check = std::function<absl::StatusOr<TokenOwner>(absl::string_view token)>;

  explicit OAuthExchange(Check check) : check_(std::move(check)) {}
  SaslStep OnMessage(absl::string_view message) override;

 private:
  const Check check_;
  bool has_failed_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_OAUTH_EXCHANGE_H_
