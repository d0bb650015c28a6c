#include "tools/gyred/flags/security_values.h"

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/problem_list.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/security_flags.h"
#include "engine/broker/config/security_protocol.h"
#include "engine/config/flag_text.h"
#include "engine/config/saved_text.h"
#include "engine/config/secret_source.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Any bytes make a valid secret, but these two forms usually explain a "wrong password".
void WarnIfOdd(const std::string& name, const std::string& secret) {
  LOG_IF(WARNING, BeginsWithQuotationMark(secret))
      << name
      << ": the quotation marks are part of the secret; remove them unless they belong to it";
  LOG_IF(WARNING, !IsUtf8(secret))
      << name << ": the secret is not UTF-8; check the encoding of its file";
}

absl::Status Add(const SecurityKey& key, const std::string& value, SecuritySettings& settings) {
  // A variable that a script forgot to set must not turn a check off.
  if (value.empty() && absl::StartsWith(key.row->name, "admin_token")) {
    return absl::InvalidArgumentError(
        "the value is empty; for admin pages without a token, remove the setting");
  }
  if (value.empty() && key.FlagName() == "ssl_client_auth") {
    return absl::InvalidArgumentError("the value is empty; use none, requested or required");
  }
  // An empty value for one listener hides the value for all listeners.
  const bool empty_counts =
      !key.listener.empty() || key.FlagName() == "ssl_endpoint_identification_algorithm";
  if (value.empty() && (!empty_counts || key.is_secret_file())) return absl::OkStatus();
  const std::string name = key.is_secret_file() ? key.Twin().ToString() : key.ToString();
  if (!settings.Text(name).empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--", key.Twin().FlagName(), " gives the same secret; remove one of the two flags"));
  }
  GYRE_ASSIGN_OR_RETURN(std::string text,
                        key.is_secret_file() ? ReadSecretFile(value) : ResolveReferences(value));
  if (NamesSecret(name)) WarnIfOdd(name, text);
  settings.Set(name, std::move(text));
  return absl::OkStatus();
}

absl::Status LacksProtocol(const std::string& listener) {
  return absl::InvalidArgumentError(absl::StrCat(
      "listener ", listener, " has no protocol; add ", listener,
      ":SASL_SSL (or SSL, SASL_PLAINTEXT, PLAINTEXT) to --listener_security_protocol_map"));
}

// A listener without a protocol speaks plain text, but only while no setting suggests otherwise.
absl::Status CheckListeners(const SecuritySettings& settings,
                            const std::vector<ListenerOptions>& listeners) {
  GYRE_ASSIGN_OR_RETURN(const ProtocolMap map, ParseProtocolMap(settings.Text(kProtocolMapKey)),
                        "--listener_security_protocol_map");
  const bool expects_protocols = !map.empty() ||
                                 settings.Find("ssl.keystore.location") != nullptr ||
                                 settings.Find("ssl.keystore.certificate.chain") != nullptr ||
                                 settings.Find("sasl.enabled.mechanisms") != nullptr;
  std::set<std::string> names;
  for (const ListenerOptions& listener : listeners) {
    const std::string& name = listener.endpoint.listener_name;
    names.insert(name);
    if (expects_protocols && !map.contains(name) && !ParseSecurityProtocol(name).has_value())
      return LacksProtocol(name);
  }
  for (const auto& [key, value] : settings.entries()) {
    const std::string name =
        absl::AsciiStrToUpper(ParseSecurityKey(key).value_or(SecurityKey()).listener);
    if (name.empty() || name == "ADMIN_PAGES" || map.contains(name)) continue;
    if (!names.contains(name)) {
      return absl::InvalidArgumentError(
          absl::StrCat(key, " would never be read, because there is no listener ", name,
                       "; the listeners are ", absl::StrJoin(names, ", ")));
    }
    if (!ParseSecurityProtocol(name).has_value()) return Annotate(LacksProtocol(name), key);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<SecuritySettings> SecurityFromFlags(const FlagRegistry& flags,
                                                   const std::vector<ListenerOptions>& listeners) {
  SecuritySettings settings;
  ProblemList problems;
  for (const auto& [flag, value] : flags.Given()) {
    const std::optional<SecurityKey> key = ParseSecurityKey(flag);
    if (!key.has_value()) continue;
    problems.Add(Add(*key, value, settings), absl::StrCat("--", flag));
  }
  GYRE_RETURN_IF_ERROR(problems.status());
  GYRE_RETURN_IF_ERROR(CheckListeners(settings, listeners));
  return settings;
}

}  // namespace gyre
