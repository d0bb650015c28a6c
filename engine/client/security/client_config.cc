#include "engine/client/security/client_config.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/config/saved_text.h"
#include "engine/config/secret_source.h"
#include "engine/sasl/jaas.h"
#include "engine/sasl/mechanism.h"
#include "engine/tls/tls_options.h"

namespace gyre {
namespace {

constexpr char kProtocol[] = "security.protocol";
constexpr char kJaas[] = "sasl.jaas.config";
constexpr char kTokenUrl[] = "sasl.oauthbearer.token.endpoint.url";

// librdkafka's name, then Java's name.
constexpr std::pair<absl::string_view, absl::string_view> kSynonyms[] = {
    {"sasl.mechanisms", "sasl.mechanism"},
    {"ssl.ca.location", "ssl.truststore.location"},
    {"ssl.ca.pem", "ssl.truststore.certificates"},
    {"ssl.certificate.location", "ssl.keystore.location"},
    {"ssl.certificate.pem", "ssl.keystore.certificate.chain"},
    {"ssl.key.pem", "ssl.keystore.key"},
};

absl::Status Refuse(const Property& property, absl::string_view reason) {
  return absl::InvalidArgumentError(
      absl::StrCat("line ", property.line, ": ", property.key, ": ", reason));
}

// The properties by Java's names. Remembers the properties that nobody asked for.
class Settings {
 public:
  absl::Status Add(Property property) {
    std::string name = property.key;
    for (const auto& [theirs, ours] : kSynonyms) {
      if (name == theirs) name = std::string(ours);
    }
    if (absl::StartsWith(name, "ssl.") || absl::StartsWith(name, "sasl.") || name == kProtocol) {
      GYRE_ASSIGN_OR_RETURN(property.value, ResolveReferences(property.value),
                            absl::StrCat("line ", property.line));
    }
    Property& known = entries_[name].property;
    if (known.line != 0 && known.key != property.key && known.value != property.value) {
      return Refuse(property, absl::StrCat(known.key, " in line ", known.line,
                                           " is the same setting; remove one of them"));
    }
    known = std::move(property);
    return absl::OkStatus();
  }

  // Null if the file lacks the property.
  const Property* Use(absl::string_view name) {
    const auto found = entries_.find(std::string(name));
    if (found == entries_.end()) return nullptr;
    found->second.used = true;
    return &found->second.property;
  }

  std::string Value(absl::string_view name) {
    const Property* const property = Use(name);
    return property == nullptr ? "" : property->value;
  }

  std::vector<size_t> UnusedLines() const {
    std::vector<size_t> lines;
    for (const auto& [name, entry] : entries_) {
      if (!entry.used) lines.push_back(entry.property.line);
    }
    std::sort(lines.begin(), lines.end());
    return lines;
  }

 private:
  struct Entry {
    Property property;
    bool used = false;
  };
  std::map<std::string, Entry> entries_;
};

// For a value that must be one word of a list.
absl::Status RefuseWord(const Property& property, absl::string_view words) {
  const bool has_extras = property.value.find_first_of("#\"';") != std::string::npos;
  return Refuse(
      property,
      absl::StrCat(
          "expected ", words,
          has_extras ? "; quotes and a comment behind a value count as part of the value" : ""));
}

absl::StatusOr<TlsOptions> ReadTls(Settings& settings) {
  if (const Property* const list = settings.Use("ssl.crl.location"); list != nullptr) {
    return Refuse(*list, "revocation lists are not checked; remove the line to go on without");
  }
  const Property* const verify = settings.Use("enable.ssl.certificate.verification");
  if (verify != nullptr && !absl::EqualsIgnoreCase(verify->value, "true")) {
    return Refuse(*verify,
                  "certificates are always verified; name the server's certificate or its "
                  "authority in ssl.ca.location");
  }
  return TlsOptionsFromProperties([&](absl::string_view name) -> std::optional<std::string> {
    const Property* const property = settings.Use(name);
    if (property == nullptr) return std::nullopt;
    // This is librdkafka's word for the system's authorities.
    if (property->key == "ssl.ca.location" && property->value == "probe") return "";
    return property->value;
  });
}

absl::StatusOr<std::string> ReadToken(const std::string& path) {
  GYRE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, ReadSavedLines(path), kTokenUrl);
  std::string token = absl::StrJoin(lines, "\n");
  absl::StripAsciiWhitespace(&token);
  // RFC 6750, section 2.1.
  const auto is_allowed = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains("-._~+/=", c);
  };
  if (!token.empty() && absl::c_all_of(token, is_allowed)) return token;
  return absl::InvalidArgumentError(absl::StrCat(
      path, " must hold the token alone, on one line, without quotes, JSON or \"Bearer\""));
}

absl::Status ReadTokenSource(Settings& settings, SaslClientOptions& options) {
  const std::string url = settings.Value(kTokenUrl);
  absl::string_view path = url;
  if (!absl::ConsumePrefix(&path, "file://") && !absl::ConsumePrefix(&path, "file:")) {
    return absl::InvalidArgumentError(
        absl::StrCat("OAUTHBEARER takes its token from a file; save a token, and set ", kTokenUrl,
                     "=file:///PATH"));
  }
  options.read_token = [file = std::string(path)] { return ReadToken(file); };
  return options.read_token().status();
}

absl::Status ReadPassword(Settings& settings, SaslClientOptions& options) {
  options.user = settings.Value("sasl.username");
  options.password = settings.Value("sasl.password");
  if (const Property* const jaas = settings.Use(kJaas); jaas != nullptr) {
    const absl::StatusOr<JaasModule> login = ParseJaasLine(jaas->value);
    if (!login.ok()) {
      return Refuse(*jaas, absl::StrCat("within the value, ", login.status().message()));
    }
    if (login->Option("tokenauth") == "true") {
      return Refuse(*jaas, "delegation tokens are not supported; log in as a user");
    }
    if ((!options.user.empty() && options.user != login->Option("username")) ||
        (!options.password.empty() && options.password != login->Option("password"))) {
      return Refuse(*jaas, "sasl.username or sasl.password says otherwise; keep one of the forms");
    }
    options.user = login->Option("username");
    options.password = login->Option("password");
  }
  if (!options.user.empty() && !options.password.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "the ", options.user.empty() ? "user name" : "password",
      " is missing; set sasl.username and sasl.password, or ", kJaas, "=",
      JaasClassOf(options.mechanism), R"( required username="NAME" password="PASSWORD";)"));
}

absl::StatusOr<SaslClientOptions> ReadSasl(Settings& settings) {
  constexpr char kMechanisms[] = "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER";
  const Property* const name = settings.Use("sasl.mechanism");
  if (name == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat(
        "sasl.mechanism is missing, and its default GSSAPI is not supported; set ", kMechanisms));
  }
  const std::optional<SaslMechanism> mechanism =
      ParseSaslMechanism(absl::AsciiStrToUpper(name->value));
  if (!mechanism.has_value()) return RefuseWord(*name, kMechanisms);
  SaslClientOptions options;
  options.mechanism = *mechanism;
  GYRE_RETURN_IF_ERROR(options.mechanism == SaslMechanism::kOAuthBearer
                           ? ReadTokenSource(settings, options)
                           : ReadPassword(settings, options));
  return options;
}

}  // namespace

absl::StatusOr<ClientProperties> InterpretClientProperties(
    const std::vector<Property>& properties) {
  constexpr char kProtocols[] = "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL";
  Settings settings;
  for (const Property& property : properties) GYRE_RETURN_IF_ERROR(settings.Add(property));
  const Property* const protocol = settings.Use(kProtocol);
  // Kafka's default would turn a misspelt name into a connection without TLS.
  if (protocol == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat(
        "no line sets ", kProtocol, " (in lower case); add ", kProtocol, "=", kProtocols));
  }
  const std::string word = absl::AsciiStrToUpper(protocol->value);
  absl::string_view transport = word;
  const bool uses_sasl = absl::ConsumePrefix(&transport, "SASL_");
  if (transport != "SSL" && transport != "PLAINTEXT") return RefuseWord(*protocol, kProtocols);
  ClientProperties result;
  if (transport == "SSL") {
    GYRE_ASSIGN_OR_RETURN(result.security.tls, ReadTls(settings));
  }
  if (uses_sasl) {
    GYRE_ASSIGN_OR_RETURN(result.security.sasl, ReadSasl(settings));
  }
  result.unused_lines = settings.UnusedLines();
  return result;
}

absl::StatusOr<ClientConfig> ReadClientConfig(const std::string& path) {
  GYRE_ASSIGN_OR_RETURN(const std::vector<Property> properties, ReadProperties(path));
  GYRE_ASSIGN_OR_RETURN(const ClientProperties read, InterpretClientProperties(properties), path);
  ClientConfig config;
  GYRE_ASSIGN_OR_RETURN(config.security, ClientSecurity::Make(read.security, Clock::Real()), path);
  config.summary = config.security->Describe();
  // Keys stay unnamed, because the rest of a wrapped secret reads as a key.
  if (!read.unused_lines.empty()) {
    absl::StrAppend(&config.summary, "; without effect in ", path, ": line ",
                    absl::StrJoin(read.unused_lines, ", "));
  }
  return config;
}

}  // namespace gyre
