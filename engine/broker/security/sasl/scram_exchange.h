// SCRAM (RFC 5802) without channel binding: the client names a user, gets a salt, and proves the
// password. With the extension `tokenauth=true` the name is the id of a delegation token.
//
// Threads: one at a time.
// Borrows: the users and the tokens.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_SCRAM_EXCHANGE_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_SCRAM_EXCHANGE_H_

#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/broker/security/sasl/delegation_tokens.h"
#include "engine/broker/security/sasl/exchange.h"
#include "engine/broker/security/sasl/scram_users.h"
#include "engine/sasl/scram.h"

namespace gyre {

class ScramExchange : public ServerExchange {
 public:
  ScramExchange(ScramHash hash, const ScramUsers& users, const DelegationTokens& tokens,
                std::string server_nonce)
      : hash_(hash), users_(users), tokens_(tokens), server_nonce_(std::move(server_nonce)) {}

  SaslStep OnMessage(absl::string_view message) override;

 private:
  SaslStep OnFirstMessage(absl::string_view message);
  SaslStep OnFinalMessage(absl::string_view message) const;
  bool IsOwnNonce(absl::string_view nonce) const;
  SaslStep CheckUser(absl::string_view auth_message, absl::string_view proof) const;
  SaslStep CheckToken(absl::string_view auth_message, absl::string_view proof) const;
  std::string Verifier(absl::string_view server_key, absl::string_view auth_message) const;

  const ScramHash hash_;
  const ScramUsers& users_;
  const DelegationTokens& tokens_;
  const std::string server_nonce_;
  std::string client_nonce_;
  std::string user_;  // or the id of a token
  bool is_token_ = false;
  std::string gs2_header_;
  std::string first_messages_;  // both, as the proof covers them; empty at the start
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_SCRAM_EXCHANGE_H_
