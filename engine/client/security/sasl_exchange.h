// The client's messages of PLAIN (RFC 4616), SCRAM (RFC 5802) and OAUTHBEARER (RFC 7628). No error
// quotes a secret.
#ifndef GYRE_ENGINE_CLIENT_SECURITY_SASL_EXCHANGE_H_
#define GYRE_ENGINE_CLIENT_SECURITY_SASL_EXCHANGE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/concurrent/mutex.h"
#include "engine/sasl/mechanism.h"

namespace gyre {

struct SaslClientOptions {
  SaslMechanism mechanism = SaslMechanism::kPlain;
  std::string user;
  std::string password;
  // For OAUTHBEARER. Any thread calls this at each login, so the token may change meanwhile.
  std::function<absl::StatusOr<std::string>()> read_token;
};

// The secrets that all connections of a client share.
//
// Threads: any.
class SaslCredentials {
 public:
  explicit SaslCredentials(SaslClientOptions options) : options_(std::move(options)) {}

  const SaslClientOptions& options() const { return options_; }
  // Remembers the last result, because salting would stall an event loop at every connect.
  std::string SaltedPassword(const std::string& salt, int32_t iterations)
      ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  const SaslClientOptions options_;
  Mutex mutex_;
  std::string salt_ ABSL_GUARDED_BY(mutex_);
  int32_t iterations_ ABSL_GUARDED_BY(mutex_) = 0;
  std::string salted_password_ ABSL_GUARDED_BY(mutex_);
};

// The messages of one connection's logins.
//
// Threads: one at a time.
// Borrows: the credentials.
class SaslExchange {
 public:
  explicit SaslExchange(SaslCredentials& credentials) : credentials_(credentials) {}

  // Returns the first message of a new login. Only SCRAM uses `nonce`.
  absl::StatusOr<std::string> Begin(std::string nonce);
  // Returns the next message, or an empty string if the login is complete.
  absl::StatusOr<std::string> Answer(absl::string_view challenge);

 private:
  std::string ScramGreeting() const;
  absl::StatusOr<std::string> ProveScram(absl::string_view challenge);

  SaslCredentials& credentials_;
  std::string nonce_;
  std::string expected_verifier_;  // empty until the SCRAM proof is made
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_SECURITY_SASL_EXCHANGE_H_
