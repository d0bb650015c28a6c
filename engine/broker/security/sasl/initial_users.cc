#include "engine/broker/security/sasl/initial_users.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/broker/security/sasl/salt_shape.h"
#include "engine/sasl/mechanism.h"
#include "engine/sasl/secrets.h"

namespace gyre {
namespace {

absl::string_view ConsumeUntil(absl::string_view& text, absl::string_view stops) {
  const absl::string_view part = text.substr(0, text.find_first_of(stops));
  text.remove_prefix(part.size());
  return part;
}

bool TryConsumeField(absl::string_view& text, InitialUser& user) {
  const absl::string_view key = absl::StripAsciiWhitespace(ConsumeUntil(text, "="));
  if (!absl::ConsumePrefix(&text, "=")) return false;
  const bool is_quoted = absl::ConsumePrefix(&text, "\"");
  const absl::string_view value = ConsumeUntil(text, is_quoted ? "\"" : ",]");
  if (is_quoted && !absl::ConsumePrefix(&text, "\"")) return false;
  if (key == "iterations") return absl::SimpleAtoi(value, &user.iterations);
  if (key == "salt") return absl::Base64Unescape(value, &user.salt);
  if (key == "saltedpassword") return absl::Base64Unescape(value, &user.salted_password);
  if (key != "name" && key != "password") return false;
  (key == "name" ? user.name : user.password) = std::string(value);
  return true;
}

bool TryConsumeUser(absl::string_view& text, InitialUser& user) {
  const std::optional<SaslMechanism> mechanism = ParseSaslMechanism(ConsumeUntil(text, "="));
  if (!mechanism || !IsScram(*mechanism) || !absl::ConsumePrefix(&text, "=[")) return false;
  user.hash = ScramHashOf(*mechanism);
  do {
    if (!TryConsumeField(text, user)) return false;
  } while (absl::ConsumePrefix(&text, ","));
  return absl::ConsumePrefix(&text, "]");
}

absl::StatusOr<InitialUser> ConsumeUser(absl::string_view& text) {
  InitialUser user;
  if (!TryConsumeUser(text, user) || user.name.empty() ||
      user.password.empty() == user.salted_password.empty()) {
    return absl::InvalidArgumentError(
        "expected SCRAM-SHA-512=[name=NAME,password=PASSWORD] or the same with SCRAM-SHA-256; put "
        "a value with ',' or ']' in double quotes");
  }
  if (user.password.empty() &&
      (user.salt.empty() || user.salted_password.size() != ScramKeyBytes(user.hash))) {
    return absl::InvalidArgumentError(absl::StrCat("saltedpassword needs a salt, and ",
                                                   ScramKeyBytes(user.hash), " bytes in base64"));
  }
  if (user.iterations < kMinScramIterations || user.iterations > kMaxScramIterations) {
    return absl::InvalidArgumentError(
        absl::StrCat("iterations must be from ", kMinScramIterations, " to ", kMaxScramIterations));
  }
  return user;
}

}  // namespace

StoredScramCredential InitialUser::MakeCredential() const {
  std::string used_salt = salt.empty() ? SaltShape().MakeSalt(SecureRandomBytes(32)) : salt;
  std::string salted =
      password.empty() ? salted_password : SaltPassword(hash, password, used_salt, iterations);
  ScramKeys keys = DeriveScramKeys(hash, salted);
  Wipe(salted);
  return {std::move(used_salt), std::move(keys.stored_key), std::move(keys.server_key), iterations};
}

absl::StatusOr<std::vector<InitialUser>> ParseInitialUsers(absl::string_view text) {
  std::vector<InitialUser> users;
  std::set<std::pair<std::string, ScramHash>> seen;
  while (true) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n,;"), text.size()));
    if (text.empty()) return users;
    const std::string entry = absl::StrCat("entry ", users.size() + 1);
    GYRE_ASSIGN_OR_RETURN(InitialUser user, ConsumeUser(text), entry);
    if (!seen.emplace(user.name, user.hash).second) {
      return absl::InvalidArgumentError(entry +
                                        " repeats the name and mechanism of an earlier entry");
    }
    users.push_back(std::move(user));
  }
}

}  // namespace gyre
