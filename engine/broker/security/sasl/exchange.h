// The server's side of one attempt to log in with one mechanism: a client's message goes in, and a
// step comes out.
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_EXCHANGE_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_EXCHANGE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace gyre {

struct SaslStep {
  enum class Kind : uint8_t {
    kChallenge,  // The client must send another message.
    kAccepted,
    kRefused,      // The credentials are wrong; only the log learns why.
    kMalformed,    // The message is wrong whatever the credentials; the client learns why.
    kUnavailable,  // The broker cannot check credentials now.
  };

  static SaslStep Challenge(std::string reply);
  static SaslStep Accepted(std::string user, std::string reply = "", int64_t lifetime_ms = 0);
  static SaslStep Refused(std::string reason);
  static SaslStep WrongPassword(absl::string_view user, bool user_exists);
  static SaslStep Malformed(std::string reason);
  // For a client that proves one name and asks to act under another.
  static SaslStep ForeignAuthorizationId();

  Kind kind = Kind::kRefused;
  std::string reply;
  std::string user;
  int64_t lifetime_ms = 0;  // of the credential; 0 = unlimited
  // Why the attempt has failed, without secrets. A challenge has a reason if it announces failure.
  std::string reason;
  bool is_by_delegation_token = false;
};

class ServerExchange {
 public:
  virtual ~ServerExchange() = default;
  // Precondition: every earlier step was a challenge.
  virtual SaslStep OnMessage(absl::string_view message) = 0;
};

// Removes "n,," or "n,a=NAME," (RFC 5801) from the front and returns the authorization id, which
// may be empty. Nullopt if the header is malformed or demands channel binding.
std::optional<std::string> ConsumeGs2Header(absl::string_view& message);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_EXCHANGE_H_
