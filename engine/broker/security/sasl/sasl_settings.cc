#include "engine/broker/security/sasl/sasl_settings.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/security_protocol.h"
#include "engine/broker/security/sasl/sasl_session.h"
#include "engine/fs/file_system.h"
#include "engine/sasl/jaas.h"

namespace gyre {
namespace {

constexpr char kJaasKey[] = "sasl.jaas.config";
constexpr char kLifetimeKey[] = "connections.max.reauth.ms";
constexpr char kKeysUrlKey[] = "sasl.oauthbearer.jwks.endpoint.url";
constexpr char kUnsignedKey[] = "sasl.oauthbearer.insecure.accept.unsigned.tokens";
constexpr char kInitialUsersKey[] = "sasl.scram.initial.users";
constexpr char kChoices[] = "SCRAM-SHA-512, SCRAM-SHA-256, PLAIN or OAUTHBEARER";
// Thirty years in milliseconds. Longer times mean the same, and would overflow as nanoseconds.
constexpr int64_t kLongestTime = 1'000'000'000'000;

// Gyre has the behaviour of these classes built in.
constexpr absl::string_view kKafkasHandlers[] = {
    "plain.internals.PlainServerCallbackHandler", "scram.internals.ScramServerCallbackHandler",
    "oauthbearer.OAuthBearerValidatorCallbackHandler",
    "oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
    "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"};

template <typename... Parts>
absl::Status Invalid(const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(parts...));
}

// The settings as one listener, or one mechanism of that listener, sees them.
struct Scope {
  std::string Text(absl::string_view key) const { return settings.Text(key, listener, mechanism); }
  bool IsOn(absl::string_view key) const { return Text(key) == "true"; }
  bool has_tls() const { return UsesTls(ProtocolOf(settings, listener)); }
  std::string Prefixed(absl::string_view key) const {
    return absl::AsciiStrToLower(
        absl::StrCat("listener.name.", listener, ".", mechanism, ".", key));
  }

  // Without blanks and repetitions.
  std::vector<std::string> List(absl::string_view key) const {
    std::vector<std::string> items;
    for (absl::string_view item : absl::StrSplit(Text(key), ',', absl::SkipWhitespace())) {
      item = absl::StripAsciiWhitespace(item);
      if (!absl::c_linear_search(items, item)) items.emplace_back(item);
    }
    return items;
  }

  // Leaves `value` alone if the key is not set.
  absl::Status ReadTime(absl::string_view key, int64_t minimum, int64_t& value) const {
    const std::string text = Text(key);
    if (!text.empty() && (!absl::SimpleAtoi(text, &value) || value < minimum)) {
      return Invalid(key, " must be a whole number of at least ", minimum);
    }
    value = std::min(value, kLongestTime);
    return absl::OkStatus();
  }

  const SecuritySettings& settings;
  absl::string_view listener;
  absl::string_view mechanism;
};

absl::StatusOr<JaasModule> ReadModuleFromFile(const std::string& path, absl::string_view listener,
                                              SaslMechanism mechanism) {
  GYRE_ASSIGN_OR_RETURN(const std::string text, FileSystem::Real().ReadFile(path));
  GYRE_ASSIGN_OR_RETURN(const JaasFile file, ParseJaasFile(text), path);
  const std::string own_section = absl::AsciiStrToLower(listener) + ".KafkaServer";
  const auto section = file.find(file.contains(own_section) ? own_section : "KafkaServer");
  if (section == file.end()) return Invalid(path, " has no section KafkaServer or ", own_section);
  JaasModule merged;
  for (const JaasModule& module : section->second) {
    if (absl::c_none_of(kSaslMechanisms, [&](SaslMechanism each) {
          return module.class_name == JaasClassOf(each);
        })) {
      return Invalid(path, ": ", section->first,
                     " may hold only Kafka's PlainLoginModule, ScramLoginModule and "
                     "OAuthBearerLoginModule; Gyre has no Kerberos and loads no classes");
    }
    if (module.class_name == JaasClassOf(mechanism))
      merged.options.insert(module.options.begin(), module.options.end());
  }
  // Taken literally, the name of the property would be a password that anybody can guess.
  for (const auto& [key, value] : merged.options) {
    if (!key.starts_with("user_") || value.find('}', value.find("${")) == value.npos) continue;
    return Invalid(path, ": ", key,
                   " refers to a Java system property with ${...}; write the password itself");
  }
  return merged;
}

// Empty if the mechanism has no JAAS text; only PLAIN needs any.
absl::StatusOr<JaasModule> ReadModule(const Scope& scope, SaslMechanism mechanism) {
  const std::string key = scope.Prefixed(kJaasKey);
  if (const auto* line = scope.settings.Find(kJaasKey, scope.listener, scope.mechanism)) {
    if (line->first != key)
      return Invalid("a broker never reads ", line->first, "; did you mean ", key, "?");
    GYRE_ASSIGN_OR_RETURN(JaasModule module, ParseJaasLine(line->second), key);
    if (module.class_name == JaasClassOf(mechanism)) return module;
    return Invalid(key, ": the class must be ", JaasClassOf(mechanism), "; Gyre loads no classes");
  }
  const std::string path = scope.Text("sasl.jaas.file");
  if (path.empty()) return JaasModule();
  GYRE_ASSIGN_OR_RETURN(JaasModule module, ReadModuleFromFile(path, scope.listener, mechanism),
                        "sasl.jaas.file");
  return module;
}

absl::Status CheckCallbackHandler(const Scope& scope) {
  const std::string name = scope.Text("sasl.server.callback.handler.class");
  if (name.empty() ||
      absl::c_linear_search(kKafkasHandlers,
                            absl::StripPrefix(name, "org.apache.kafka.common.security."))) {
    return absl::OkStatus();
  }
  return Invalid("sasl.server.callback.handler.class: Gyre cannot run ", name,
                 "; remove the key to use the built-in checks");
}

absl::Status ReadPlain(const Scope& scope, const JaasModule& module, PlainPasswords& passwords) {
  if (!scope.has_tls() && !scope.IsOn("sasl.plain.allow.without.tls")) {
    return Invalid(
        "PLAIN without TLS shows passwords to the network; use SASL_SSL or SCRAM, or set "
        "sasl.plain.allow.without.tls=true");
  }
  for (const auto& [key, password] : module.options) {
    absl::string_view user = key;
    if (absl::ConsumePrefix(&user, "user_")) passwords.emplace(user, password);
  }
  if (!passwords.empty()) return absl::OkStatus();
  return Invalid("PLAIN has no users; set ", scope.Prefixed(kJaasKey), "=",
                 JaasClassOf(SaslMechanism::kPlain), R"( required user_NAME="PASSWORD";)");
}

absl::Status ReadTokenRules(const Scope& scope, const JaasModule& module, TokenRules& rules) {
  rules.expects_unsigned = scope.IsOn(kUnsignedKey);
  rules.issuer = scope.Text("sasl.oauthbearer.expected.issuer");
  rules.audiences = scope.List("sasl.oauthbearer.expected.audience");
  std::string claim = scope.Text("sasl.oauthbearer.sub.claim.name");
  if (claim.empty() && rules.expects_unsigned)
    claim = module.Option("unsecuredValidatorPrincipalClaimName");
  if (!claim.empty()) rules.user_claim = std::move(claim);
  for (const auto& [party, is_missing] : {std::pair{"issuer", rules.issuer.empty()},
                                          std::pair{"audience", rules.audiences.empty()}}) {
    const std::string waiver = absl::StrCat("sasl.oauthbearer.allow.unverified.", party);
    if (!is_missing || rules.expects_unsigned || scope.IsOn(waiver)) continue;
    return Invalid(
        "tokens that are meant for other services would be accepted; set "
        "sasl.oauthbearer.expected.",
        party, ", or ", waiver, "=true");
  }
  return scope.ReadTime("sasl.oauthbearer.clock.skew.seconds", 0, rules.clock_skew_seconds);
}

absl::Status ReadKeySource(const Scope& scope, const JaasModule& module, KeySourceOptions& keys) {
  keys.url = scope.Text(kKeysUrlKey);
  if (scope.IsOn(kUnsignedKey)) {
    if (keys.url.empty()) return absl::OkStatus();
    return Invalid(kUnsignedKey, " would make ", kKeysUrlKey, " useless; remove one of the two");
  }
  if (keys.url.empty()) {
    return Invalid("OAUTHBEARER needs the keys that sign the tokens; set ", kKeysUrlKey,
                   ", or for a test ", kUnsignedKey, "=true");
  }
  keys.ca_path = module.Option("ssl.truststore.location");
  if (!keys.ca_path.empty() && module.Option("ssl.truststore.type") != "PEM") {
    return Invalid(
        R"(OAuthBearerLoginModule takes only ssl.truststore.type="PEM"; convert the store with `keytool -list -rfc -keystore STORE > ca.pem`)");
  }
  GYRE_RETURN_IF_ERROR(
      scope.ReadTime("sasl.oauthbearer.jwks.endpoint.refresh.ms", 1, keys.refresh_ms));
  return Annotate(CheckKeySource(keys), kKeysUrlKey);
}

absl::Status ReadMechanism(const Scope& scope, SaslListenerSettings& listener) {
  const std::optional<SaslMechanism> mechanism = ParseSaslMechanism(scope.mechanism);
  if (!mechanism)
    return Invalid(scope.mechanism, " is not supported; set sasl.enabled.mechanisms to ", kChoices);
  listener.mechanisms.push_back({*mechanism});
  GYRE_RETURN_IF_ERROR(scope.ReadTime(kLifetimeKey, 0, listener.mechanisms.back().max_lifetime_ms));
  GYRE_RETURN_IF_ERROR(CheckCallbackHandler(scope));
  GYRE_ASSIGN_OR_RETURN(const JaasModule module, ReadModule(scope, *mechanism));
  if (IsScram(*mechanism)) return absl::OkStatus();
  if (*mechanism == SaslMechanism::kPlain) return ReadPlain(scope, module, listener.passwords);
  GYRE_RETURN_IF_ERROR(ReadKeySource(scope, module, listener.keys));
  return ReadTokenRules(scope, module, listener.token_rules);
}

absl::StatusOr<SaslListenerSettings> ReadListener(const Scope& scope) {
  SaslListenerSettings listener{std::string(scope.listener)};
  for (const std::string& mechanism : scope.List("sasl.enabled.mechanisms")) {
    GYRE_RETURN_IF_ERROR(ReadMechanism({scope.settings, scope.listener, mechanism}, listener));
  }
  if (listener.mechanisms.empty()) {
    return Invalid("GSSAPI, Kafka's default, is not supported; set sasl.enabled.mechanisms to ",
                   kChoices);
  }
  GYRE_RETURN_IF_ERROR(
      scope.ReadTime("connection.failed.authentication.delay.ms", 0, listener.failure_delay_ms));
  return listener;
}

absl::Status ReadDelegationTokens(const Scope& scope, DelegationTokenSettings& tokens) {
  tokens.secret_key = scope.Text("delegation.token.secret.key");
  GYRE_RETURN_IF_ERROR(
      scope.ReadTime("delegation.token.max.lifetime.ms", 1, tokens.max_lifetime_ms));
  GYRE_RETURN_IF_ERROR(scope.ReadTime("delegation.token.expiry.time.ms", 1, tokens.expiry_time_ms));
  return scope.ReadTime("delegation.token.expiry.check.interval.ms", 1,
                        tokens.expiry_check_interval_ms);
}

void AddWarnings(const SaslListenerSettings& listener, bool has_tls,
                 std::vector<std::string>& warnings) {
  const auto warn = [&](const auto&... parts) {
    warnings.push_back(absl::StrCat("listener ", listener.name, " ", parts...));
  };
  if (listener.token_rules.expects_unsigned) {
    warn("accepts unsigned tokens, so anybody can log in as any user; remove ", kUnsignedKey);
  }
  if (!listener.keys.url.empty() && !has_tls) {
    warn("takes tokens without TLS, so an eavesdropper can reuse them; use SASL_SSL");
  }
  if (absl::StartsWith(listener.keys.url, "http:")) {
    warn("downloads its keys without TLS, so the network can replace them; use https in ",
         kKeysUrlKey);
  }
  // A client logs in again in the second half of its session.
  constexpr int64_t kMinLifetimeMs = 2 * SaslSession::kMinRenewalIntervalMs;
  const auto is_brief = [](const SaslListenerSettings::Mechanism& each) {
    return each.max_lifetime_ms > 0 && each.max_lifetime_ms < kMinLifetimeMs;
  };
  if (absl::c_any_of(listener.mechanisms, is_brief)) {
    warn("has sessions so short that clients may fail, since they can log in only once a second; ",
         "raise ", kLifetimeKey, " to ", kMinLifetimeMs, " or more");
  }
}

}  // namespace

absl::StatusOr<JaasModule> ReadJaasModule(const SecuritySettings& settings,
                                          absl::string_view listener, SaslMechanism mechanism) {
  return ReadModule({settings, listener, SaslMechanismName(mechanism)}, mechanism);
}

absl::StatusOr<SaslSettings> ReadSaslSettings(const SecuritySettings& settings,
                                              const std::vector<ListenerOptions>& listeners) {
  SaslSettings sasl;
  GYRE_RETURN_IF_ERROR(ReadDelegationTokens({settings}, sasl.delegation_tokens));
  GYRE_ASSIGN_OR_RETURN(sasl.initial_users, ParseInitialUsers(settings.Text(kInitialUsersKey)),
                        kInitialUsersKey);
  for (const ListenerOptions& options : listeners) {
    const std::string& name = options.endpoint.listener_name;
    if (!UsesSasl(ProtocolOf(settings, name))) continue;
    const Scope scope{settings, name};
    absl::StatusOr<SaslListenerSettings> listener = ReadListener(scope);
    if (!listener.ok()) return Invalid("listener ", name, ": ", listener.status().message());
    AddWarnings(*listener, scope.has_tls(), sasl.warnings);
    sasl.listeners.push_back(*std::move(listener));
  }
  return sasl;
}

}  // namespace gyre
