#include "engine/broker/security/sasl/exchange.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/sasl/scram.h"

namespace gyre {

SaslStep SaslStep::Challenge(std::string reply) {
  return {.kind = Kind::kChallenge, .reply = std::move(reply)};
}

SaslStep SaslStep::Accepted(std::string user, std::string reply, int64_t lifetime_ms) {
  return {Kind::kAccepted, std::move(reply), std::move(user), lifetime_ms};
}

SaslStep SaslStep::Refused(std::string reason) {
  return {.kind = Kind::kRefused, .reason = std::move(reason)};
}

SaslStep SaslStep::WrongPassword(absl::string_view user, bool user_exists) {
  if (user_exists) return Refused(absl::StrCat("wrong password for user ", user));
  return Refused("unknown user (the name may be a misplaced password, and is not shown)");
}

SaslStep SaslStep::Malformed(std::string reason) {
  return {.kind = Kind::kMalformed, .reason = std::move(reason)};
}

SaslStep SaslStep::ForeignAuthorizationId() {
  return Malformed("the authorization id must be empty or equal to the user name");
}

std::optional<std::string> ConsumeGs2Header(absl::string_view& message) {
  // "y" comes from a client that could bind the channel and sees that the server cannot.
  if (!absl::ConsumePrefix(&message, "n,") && !absl::ConsumePrefix(&message, "y,"))
    return std::nullopt;
  const size_t end = message.find(',');
  if (end == absl::string_view::npos) return std::nullopt;
  absl::string_view id = message.substr(0, end);
  message.remove_prefix(end + 1);
  if (!id.empty() && !absl::ConsumePrefix(&id, "a=")) return std::nullopt;
  return UnescapeSaslName(id);
}

}  // namespace gyre
