// Decides whether a JSON Web Token (RFC 7519) proves a user. Keys and URLs in the token's own
// header are never used.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_TOKEN_CHECK_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_TOKEN_CHECK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/broker/security/sasl/jwt/key_set.h"

namespace gyre {

struct TokenRules {
  std::string issuer;                  // "": not checked
  std::vector<std::string> audiences;  // Any of them suffices. Empty: not checked.
  std::string user_claim = "sub";
  int64_t clock_skew_seconds = 30;  // for `nbf`; an expired token has no lifetime to give
  bool expects_unsigned = false;    // for tests of clients: anybody can be any user
};

struct TokenOwner {
  std::string user;
  int64_t lifetime_ms = 0;  // positive
};

// NOT_FOUND if `keys` lacks the token's key. An error never holds the token.
absl::StatusOr<TokenOwner> CheckToken(absl::string_view token, const TokenRules& rules,
                                      const KeySet& keys, int64_t wall_time_ms);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_TOKEN_CHECK_H_
