// PLAIN (RFC 4616): one message with a name and a password.
//
// Threads: one at a time.
// Borrows: the passwords.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_PLAIN_EXCHANGE_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_PLAIN_EXCHANGE_H_

#include <functional>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/security/sasl/exchange.h"

namespace gyre {

using PlainPasswords = std::map<std::string, std::string, std::less<>>;  // by user

class PlainExchange : public ServerExchange {
 public:
  explicit PlainExchange(const PlainPasswords& passwords) : passwords_(passwords) {}
  SaslStep OnMessage(absl::string_view message) override;

 private:
  const PlainPasswords& passwords_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_PLAIN_EXCHANGE_H_
