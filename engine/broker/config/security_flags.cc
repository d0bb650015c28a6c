#include "engine/broker/config/security_flags.h"

#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"

namespace gyre {

namespace {

constexpr int64_t kMsPerHour = 3'600'000;
constexpr absl::string_view kFileSuffix = "_file";
constexpr absl::string_view kMechanisms[] = {"plain", "scram-sha-256", "scram-sha-512",
                                             "oauthbearer", "gssapi"};

// The row before this row describes the secret's file.
Setting Secret(const char* name) {
  return StringSetting(name).Text(
      "The same secret as a reference: ${env:NAME} or ${file:PATH:KEY}. The secret itself is "
      "refused as a flag's value.");
}

const Setting* FindRow(absl::string_view name) {
  for (const Setting& row : SecurityFlags()) {
    if (name == row.name) return &row;
  }
  return nullptr;
}

const Setting* TwinOf(const Setting& row) {
  absl::string_view name = row.name;
  if (absl::ConsumeSuffix(&name, kFileSuffix)) return FindRow(name);
  return FindRow(absl::StrCat(name, kFileSuffix));
}

bool DiffersByMechanism(absl::string_view name) {
  return absl::StartsWith(name, "sasl_") || absl::StartsWith(name, "connection");
}

bool DiffersByListener(absl::string_view name) {
  if (name == "ssl_reload_interval_ms" || absl::StartsWith(name, "sasl_mechanism_")) return false;
  return DiffersByMechanism(name) || absl::StartsWith(name, "ssl_") ||
         name == "authentication_timeout_ms";
}

std::string WithUnderscores(absl::string_view name) {
  return absl::StrReplaceAll(name, {{".", "_"}, {"-", "_"}});
}

// `scope` is "LISTENER" or "LISTENER.MECHANISM".
SecurityKey KeyIn(absl::string_view scope, const Setting& row) {
  for (const absl::string_view mechanism : kMechanisms) {
    absl::string_view listener = scope;
    if (DiffersByMechanism(row.name) &&
        absl::ConsumeSuffix(&listener, absl::StrCat(".", mechanism)) && !listener.empty()) {
      return {&row, std::string(listener), std::string(mechanism)};
    }
  }
  return {&row, std::string(scope)};
}

}  // namespace

std::vector<Setting> AccessFlags() {
  return {
      StringSetting("listener_security_protocol_map")
          .Text("The protocol of each listener, as NAME:PROTOCOL,… with PLAINTEXT, SSL, "
                "SASL_PLAINTEXT or SASL_SSL. A listener that is named after its protocol needs no "
                "entry. A flag of TLS or SASL applies to one listener in Kafka's spelling: "
                "--listener.name.client.ssl.client.auth=required."),
      BoolSetting("require_authentication", false)
          .Text("Refuse to start if a listener beyond loopback, the admin listener included, "
                "admits clients that prove no identity."),
      IntSetting("authentication_timeout_ms", 10'000)
          .Between(1, kMsPerHour)
          .Text("The time in which a new connection must finish its TLS handshake and its login."),
      StringSetting("authorizer_class_name")
          .Text("The value org.apache.kafka.metadata.authorizer.StandardAuthorizer turns ACLs on. "
                "By default every client may do everything."),
      StringSetting("super_users")
          .Text("The principals that ACLs do not restrict, with semicolons between them: "
                "User:admin;User:backup."),
      BoolSetting("allow_everyone_if_no_acl_found", false)
          .Text("Open a resource that has no ACL to every client."),
      BoolSetting("ignore_stored_security_configs", false)
          .Text("Start although the metadata log holds other security settings, which Kafka took "
                "from config calls. gyred never applies those settings."),
      ListSetting("admin_host_names")
          .Text("The names under which admin pages without a token may be asked for, beside "
                "addresses, localhost and the advertised hosts. Beyond loopback, an empty list "
                "allows every name."),
      BoolSetting("admin_ssl", false)
          .Text("Serve the admin pages over TLS. Their own TLS settings have the prefix "
                "listener.name.admin_pages."),
      StringSetting("admin_token_file")
          .Text("A file with the token that clients of the admin pages must send."),
      Secret("admin_token"),
  };
}

std::vector<Setting> TlsFlags() {
  return {
      StringSetting("ssl_keystore_location")
          .Text("A PEM, PKCS#12 or JKS file with the broker's certificate chain and private key."),
      StringSetting("ssl_key_location")
          .Text("A PEM file with the private key, if the key store holds only certificates."),
      StringSetting("ssl_keystore_type")
          .Text("PEM, PKCS12 or JKS. gyred recognises the format of the key store without this "
                "flag."),
      StringSetting("ssl_keystore_password_file")
          .Text("A file with the password of a PKCS#12 or JKS key store."),
      Secret("ssl_keystore_password"),
      StringSetting("ssl_key_password_file")
          .Text("A file with the password of an encrypted private key."),
      Secret("ssl_key_password"),
      StringSetting("ssl_keystore_certificate_chain")
          .Text("The broker's certificates as PEM text, in place of a key store."),
      StringSetting("ssl_keystore_key_file")
          .Text("A PEM file with the private key for ssl_keystore_certificate_chain."),
      Secret("ssl_keystore_key"),
      StringSetting("ssl_truststore_location")
          .Text("A PEM, PKCS#12 or JKS file with the authorities that sign the certificates of "
                "clients and of other nodes."),
      StringSetting("ssl_truststore_type")
          .Text("PEM, PKCS12 or JKS. gyred recognises the format of the trust store without this "
                "flag."),
      StringSetting("ssl_truststore_password_file")
          .Text("A file with the password of a PKCS#12 or JKS trust store."),
      Secret("ssl_truststore_password"),
      StringSetting("ssl_truststore_certificates")
          .Text("The authorities as PEM text, in place of a trust store."),
      StringSetting("ssl_client_auth", "none")
          .Text("Whether clients show a certificate: none, requested or required. As in Kafka, a "
                "SASL_SSL listener follows only the setting with its own prefix."),
      StringSetting("ssl_principal_mapping_rules", "DEFAULT")
          .Text("The rules that turn the subject of a client's certificate into a user's name."),
      ListSetting("ssl_enabled_protocols", "TLSv1.2,TLSv1.3")
          .Text("The versions of TLS that clients may use."),
      StringSetting("ssl_protocol", "TLSv1.3")
          .Text("TLSv1.3, TLSv1.2 or TLS. Only ssl_enabled_protocols restricts the versions."),
      ListSetting("ssl_cipher_suites").Text("Restricts the cipher suites to these IANA names."),
      IntSetting("ssl_reload_interval_ms", 60'000)
          .AtLeast(0)
          .Text("The time between two checks for changed key and trust stores; more than an hour "
                "counts as an hour. 0 turns the checks off."),
      BoolSetting("ssl_allow_dn_changes", false)
          .Text("Accept a reloaded certificate that has another subject."),
      BoolSetting("ssl_allow_san_changes", false)
          .Text("Accept a reloaded certificate that lacks a host name of the old certificate."),
      BoolSetting("ssl_kernel_offload", false)
          .Text("Let the kernel encrypt outgoing bytes, if the kernel has TLS."),
  };
}

std::vector<Setting> SaslFlags() {
  return {
      ListSetting("sasl_enabled_mechanisms")
          .Text("The mechanisms of SASL listeners, with commas between them: PLAIN, SCRAM-SHA-256, "
                "SCRAM-SHA-512, OAUTHBEARER."),
      StringSetting("sasl_scram_initial_users_file")
          .Text(
              "A file with the first SCRAM users, each as SCRAM-SHA-512=[name=admin,password=…]."),
      Secret("sasl_scram_initial_users"),
      StringSetting("sasl_jaas_file")
          .Text("A JAAS file with a KafkaServer section, which Kafka gets as "
                "java.security.auth.login.config."),
      StringSetting("sasl_jaas_config_file")
          .Text("A file with the JAAS line of one listener and mechanism. The flag needs both as "
                "its prefix: --listener.name.client.plain.sasl.jaas.config.file."),
      Secret("sasl_jaas_config"),
      BoolSetting("sasl_plain_allow_without_tls", false)
          .Text("Allow PLAIN on a SASL_PLAINTEXT listener, where passwords cross the network "
                "unencrypted."),
      StringSetting("sasl_server_callback_handler_class")
          .Text("gyred accepts the names of Kafka's own handlers, and loads no class."),
      IntSetting("sasl_server_max_receive_size", 512 << 10)
          .AtLeast(1)
          .Text("The largest request of a client that has not logged in, in bytes."),
      LongSetting("connections_max_reauth_ms", 0)
          .AtLeast(0)
          .Text("The time after which a client must log in again. 0 sets no limit."),
      IntSetting("connection_failed_authentication_delay_ms", 100)
          .Between(0, kMsPerHour)
          .Text("The delay of the answer to a failed login."),
      StringSetting("sasl_oauthbearer_jwks_endpoint_url")
          .Text("The https: or file: URL of the public keys that sign tokens."),
      LongSetting("sasl_oauthbearer_jwks_endpoint_refresh_ms", kMsPerHour)
          .AtLeast(1)
          .Text("The time between two downloads of the keys. A file is read every second."),
      StringSetting("sasl_oauthbearer_expected_issuer").Text("The issuer that a token must name."),
      ListSetting("sasl_oauthbearer_expected_audience")
          .Text("The audiences of which a token must name at least one."),
      BoolSetting("sasl_oauthbearer_allow_unverified_issuer", false)
          .Text("Start without an expected issuer."),
      BoolSetting("sasl_oauthbearer_allow_unverified_audience", false)
          .Text("Start without an expected audience."),
      IntSetting("sasl_oauthbearer_clock_skew_seconds", 30)
          .AtLeast(0)
          .Text("The tolerated difference between the clocks of the issuer and the broker."),
      StringSetting("sasl_oauthbearer_sub_claim_name", "sub")
          .Text("The claim of a token that names the user."),
      BoolSetting("sasl_oauthbearer_insecure_accept_unsigned_tokens", false)
          .Text("Accept tokens without a signature, with which any client can log in as any user."),
      StringSetting("delegation_token_secret_key_file")
          .Text("A file with the key that turns delegation tokens on. All nodes of a cluster need "
                "the same key, and another key voids all tokens."),
      Secret("delegation_token_secret_key"),
      LongSetting("delegation_token_expiry_time_ms", 24 * kMsPerHour)
          .AtLeast(1)
          .Text("The time after which a delegation token expires unless it is renewed."),
      LongSetting("delegation_token_max_lifetime_ms", 168 * kMsPerHour)
          .AtLeast(1)
          .Text("The time after which a delegation token cannot be renewed."),
      LongSetting("delegation_token_expiry_check_interval_ms", kMsPerHour)
          .AtLeast(1)
          .Text("The time between two removals of expired delegation tokens."),
  };
}

std::vector<Setting> NodeSecurityFlags() {
  return {
      StringSetting("sasl_mechanism_inter_broker_protocol")
          .Text("The mechanism with which this broker logs in to other brokers: PLAIN, "
                "SCRAM-SHA-256 or SCRAM-SHA-512. The username and the password come from the JAAS "
                "line of the inter-broker listener and that mechanism."),
      StringSetting("sasl_mechanism_controller_protocol")
          .Text("The same for logins to controllers, with the JAAS line of their listener."),
      StringSetting("ssl_endpoint_identification_algorithm", "https")
          .Text("With https, the certificate of another node must name the host that this broker "
                "connects to. An empty value turns that check off."),
  };
}

const std::vector<Setting>& SecurityFlags() {
  static const auto* const all = [] {
    auto* rows = new std::vector<Setting>;
    for (const std::vector<Setting>& subject :
         {AccessFlags(), TlsFlags(), SaslFlags(), NodeSecurityFlags()}) {
      rows->insert(rows->end(), subject.begin(), subject.end());
    }
    return rows;
  }();
  return *all;
}

bool SecurityKey::is_secret() const {
  return !absl::EndsWith(row->name, kFileSuffix) && TwinOf(*row) != nullptr;
}

bool SecurityKey::is_secret_file() const { return Twin().is_secret(); }

SecurityKey SecurityKey::Twin() const {
  const Setting* const twin = TwinOf(*row);
  return {twin == nullptr ? row : twin, listener, mechanism};
}

std::string SecurityKey::ToString() const {
  std::string name = absl::StrReplaceAll(row->name, {{"_", "."}});
  if (listener.empty()) return name;
  return absl::StrCat(kListenerKeyPrefix, listener, ".", mechanism, mechanism.empty() ? "" : ".",
                      name);
}

std::string SecurityKey::FlagName() const { return listener.empty() ? row->name : ToString(); }

std::optional<SecurityKey> ParseSecurityKey(absl::string_view name) {
  if (name.find_first_of("= \t\r\n") != absl::string_view::npos) return std::nullopt;
  const std::string lower = absl::AsciiStrToLower(name);
  const std::string plain = WithUnderscores(lower);
  if (const Setting* row = FindRow(plain); row != nullptr) return SecurityKey{row};
  // A listener's name may hold dots, so the row is found from the end.
  for (const Setting& row : SecurityFlags()) {
    absl::string_view scope = plain;
    if (absl::ConsumePrefix(&scope, "listener_name_") && DiffersByListener(row.name) &&
        absl::ConsumeSuffix(&scope, absl::StrCat("_", row.name)) && !scope.empty()) {
      return KeyIn(lower.substr(kListenerKeyPrefix.size(), scope.size()), row);
    }
  }
  return std::nullopt;
}

bool NamesSecret(absl::string_view name) {
  const std::optional<SecurityKey> key = ParseSecurityKey(name);
  return key.has_value() && key->is_secret();
}

}  // namespace gyre
