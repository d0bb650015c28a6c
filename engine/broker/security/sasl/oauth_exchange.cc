#include "engine/broker/security/sasl/oauth_exchange.h"

#include <algorithm>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace gyre {
namespace {

// Finds the token among the pairs behind the header. "" if the pairs are malformed.
absl::string_view TokenOf(absl::string_view pairs) {
  constexpr absl::string_view kScheme = "Bearer ";
  if (!absl::ConsumePrefix(&pairs, "\1") || !absl::ConsumeSuffix(&pairs, "\1\1")) return "";
  absl::string_view auth;
  for (const absl::string_view pair : absl::StrSplit(pairs, '\1')) {
    const absl::string_view key = pair.substr(0, pair.find('='));
    if (key.empty() || key == pair || !std::all_of(key.begin(), key.end(), absl::ascii_isalpha))
      return "";
    if (key != "auth") continue;
    if (!auth.empty()) return "";
    auth = pair.substr(key.size() + 1);
  }
  if (!absl::StartsWithIgnoreCase(auth, kScheme)) return "";
  return absl::StripAsciiWhitespace(auth.substr(kScheme.size()));
}

}  // namespace

SaslStep OAuthExchange::OnMessage(absl::string_view message) {
  // The reason went with the challenge, because many clients leave at that point.
  if (has_failed_) return SaslStep::Refused("");
  const std::optional<std::string> authorization_id = ConsumeGs2Header(message);
  const absl::string_view token = TokenOf(message);
  if (!authorization_id || token.empty()) {
    return SaslStep::Malformed("an OAUTHBEARER message must be n,,^Aauth=Bearer TOKEN^A^A");
  }
  const absl::StatusOr<TokenOwner> owner = check_(token);
  if (!owner.ok()) {
    has_failed_ = true;
    SaslStep step = absl::IsUnavailable(owner.status())
                        ? SaslStep{SaslStep::Kind::kUnavailable}
                        : SaslStep::Challenge(R"({"status":"invalid_token"})");
    step.reason = std::string(owner.status().message());
    return step;
  }
  if (!authorization_id->empty() && *authorization_id != owner->user)
    return SaslStep::ForeignAuthorizationId();
  return SaslStep::Accepted(owner->user, "", owner->lifetime_ms);
}

}  // namespace gyre
