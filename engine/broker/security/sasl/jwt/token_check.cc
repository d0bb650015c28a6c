#include "engine/broker/security/sasl/jwt/token_check.h"

#include <algorithm>
#include <cmath>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "engine/broker/security/sasl/jwt/json_fields.h"

namespace gyre {
namespace {

using json_fields::Json;
using json_fields::Number;
using json_fields::Text;

constexpr size_t kMaxTokenBytes = 64 * 1024;
// Thirty years. The bound keeps the conversion to an integer defined.
constexpr double kMaxLifetimeMs = 1e12;

template <typename... Parts>
absl::Status Refusal(const Parts&... parts) {
  return absl::UnauthenticatedError(absl::StrCat(parts...));
}

bool IsTokenCharacter(unsigned char c) {
  return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
}

Json DecodePart(absl::string_view part) {
  std::string text;
  return absl::WebSafeBase64Unescape(part, &text) ? json_fields::Parse(text) : Json();
}

absl::Status CheckSignature(absl::string_view token, const Json& header, const TokenRules& rules,
                            const KeySet& keys) {
  const std::string algorithm = Text(header, "alg");
  const bool has_signature = token.back() != '.';
  if (algorithm.empty()) return Refusal("the header is not a JSON object with alg");
  if (header.contains("crit")) return Refusal("the header demands extensions (crit)");
  if (rules.expects_unsigned) {
    if (algorithm == "none" && !has_signature) return absl::OkStatus();
    return Refusal(
        "the token is signed, but the listener has no sasl.oauthbearer.jwks.endpoint.url");
  }
  if (!has_signature) return Refusal("the token is not signed");
  return keys.Verify(token, algorithm, Text(header, "kid"));
}

std::vector<std::string> AudiencesOf(const Json& claims) {
  const auto list = claims.find("aud");
  if (list == claims.end() || !list->is_array()) return {Text(claims, "aud")};
  std::vector<std::string> audiences;
  for (const Json& item : *list) {
    if (item.is_string()) audiences.push_back(item.get<std::string>());
  }
  return audiences;
}

absl::Status CheckParties(const Json& claims, const TokenRules& rules) {
  if (!rules.issuer.empty() && Text(claims, "iss") != rules.issuer) {
    return Refusal("the issuer is [", Text(claims, "iss"), "], expected ", rules.issuer);
  }
  const std::vector<std::string> audiences = AudiencesOf(claims);
  if (!rules.audiences.empty() &&
      absl::c_find_first_of(audiences, rules.audiences) == audiences.end()) {
    return Refusal("the audience is [", absl::StrJoin(audiences, ", "), "], expected ",
                   absl::StrJoin(rules.audiences, " or "));
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> LifetimeMsOf(const Json& claims, const TokenRules& rules,
                                     int64_t wall_time_ms) {
  const auto now_ms = static_cast<double>(wall_time_ms);
  const std::optional<double> end = Number(claims, "exp");
  const std::optional<double> start = claims.contains("nbf") ? Number(claims, "nbf") : 0.0;
  if (!end || !start || (!rules.expects_unsigned && !Number(claims, "iat"))) {
    return Refusal("exp and iat must be numbers, and so must nbf if present");
  }
  if (const double wait = *start - now_ms / 1000;
      wait > static_cast<double>(rules.clock_skew_seconds)) {
    return Refusal("the token becomes valid in ", std::round(wait), " s; compare the clocks");
  }
  const double left_ms = *end * 1000 - now_ms;
  if (left_ms < 1)
    return Refusal("the token expired ", std::round(std::abs(left_ms) / 1000), " s ago");
  return static_cast<int64_t>(std::min(left_ms, kMaxLifetimeMs));
}

}  // namespace

absl::StatusOr<TokenOwner> CheckToken(absl::string_view token, const TokenRules& rules,
                                      const KeySet& keys, int64_t wall_time_ms) {
  if (token.size() > kMaxTokenBytes)
    return Refusal("the token has more than ", kMaxTokenBytes, " bytes");
  const std::vector<absl::string_view> parts = absl::StrSplit(token, absl::MaxSplits('.', 3));
  if (parts.size() != 3 || parts[1].empty() || !absl::c_all_of(token, IsTokenCharacter)) {
    return Refusal("the token is not a JWT, which has three parts in base64url");
  }
  GYRE_RETURN_IF_ERROR(CheckSignature(token, DecodePart(parts[0]), rules, keys));
  const Json claims = DecodePart(parts[1]);
  TokenOwner owner{Text(claims, rules.user_claim)};
  if (absl::StripAsciiWhitespace(owner.user).empty() ||
      absl::c_any_of(owner.user, absl::ascii_iscntrl)) {
    return Refusal("the claim ", rules.user_claim, " does not hold a user name");
  }
  GYRE_RETURN_IF_ERROR(CheckParties(claims, rules), "user " + owner.user);
  GYRE_ASSIGN_OR_RETURN(owner.lifetime_ms, LifetimeMsOf(claims, rules, wall_time_ms),
                        "user " + owner.user);
  return owner;
}

}  // namespace gyre
