#include "engine/broker/security/sasl/plain_exchange.h"

#include <vector>

#include "absl/strings/str_split.h"
#include "engine/sasl/secrets.h"

namespace gyre {

SaslStep PlainExchange::OnMessage(absl::string_view message) {
  const std::vector<absl::string_view> parts = absl::StrSplit(message, absl::MaxSplits('\0', 3));
  if (parts.size() != 3 || parts[1].empty() || parts[2].empty()) {
    return SaslStep::Malformed("a PLAIN message must be [authorization id] NUL user NUL password");
  }
  const absl::string_view user = parts[1];
  if (!parts[0].empty() && parts[0] != user) return SaslStep::ForeignAuthorizationId();
  const auto found = passwords_.find(user);
  const bool exists = found != passwords_.end();
  // An unknown user costs the same comparison.
  const bool matches = SecretsAreEqual(parts[2], exists ? found->second : absl::string_view());
  if (!exists || !matches) return SaslStep::WrongPassword(user, exists);
  return SaslStep::Accepted(std::string(user));
}

}  // namespace gyre
