// SCRAM (RFC 5802) without channel binding: the client names a user, gets a salt, and proves the
// password.
//
// Threads: one at a time.
// Borrows: the users.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_SCRAM_EXCHANGE_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_SCRAM_EXCHANGE_H_

#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/broker/security/sasl/exchange.h"
#include "engine/broker/security/sasl/scram_users.h"
#include "engine/sasl/scram.h"

namespace gyre {

class ScramExchange : public ServerExchange {
 public:
  ScramExchange(ScramHash hash, const ScramUsers& users, std::string server_nonce)
      : hash_(hash), users_(users), server_nonce_(std::move(server_nonce)) {}

  SaslStep OnMessage(absl::string_view message) override;

 private:
  SaslStep OnFirstMessage(absl::string_view message);
  SaslStep OnFinalMessage(absl::string_view message) const;
  bool IsOwnNonce(absl::string_view nonce) const;

  const ScramHash hash_;
  const ScramUsers& users_;
  const std::string server_nonce_;
  std::string client_nonce_;
  std::string user_;
  std::string gs2_header_;
  std::string first_messages_;  // both, as the proof covers them; empty at the start
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_SCRAM_EXCHANGE_H_
