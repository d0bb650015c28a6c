#include "tools/gyred/node_security.h"

#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/security_protocol.h"
#include "engine/broker/security/sasl/sasl_settings.h"
#include "engine/broker/security/tls/tls_settings.h"
#include "engine/sasl/jaas.h"
#include "engine/sasl/mechanism.h"

namespace gyre {
namespace {

absl::StatusOr<SaslClientOptions> ReadNodeLogin(const SecuritySettings& settings,
                                                const std::string& listener,
                                                const char* mechanism_key) {
  const std::optional<SaslMechanism> mechanism = ParseSaslMechanism(settings.Text(mechanism_key));
  if (!mechanism.has_value() || *mechanism == SaslMechanism::kOAuthBearer) {
    return absl::InvalidArgumentError(
        absl::StrCat("gyred logs in to other nodes with a password; set ", mechanism_key,
                     " to PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512"));
  }
  GYRE_ASSIGN_OR_RETURN(const JaasModule module, ReadJaasModule(settings, listener, *mechanism));
  SaslClientOptions login{*mechanism, module.Option("username"), module.Option("password")};
  if (!login.user.empty() && !login.password.empty()) return login;
  return absl::InvalidArgumentError(absl::StrCat(
      "the broker's own login is missing; set listener.name.",
      absl::AsciiStrToLower(absl::StrCat(listener, ".", SaslMechanismName(*mechanism))),
      ".sasl.jaas.config=", JaasClassOf(*mechanism),
      R"( required username="NAME" password="PASSWORD";)"));
}

absl::StatusOr<std::shared_ptr<const ClientSecurity>> SecureCallsTo(
    const SecuritySettings& settings, const std::string& listener, const char* mechanism_key) {
  const SecurityProtocol protocol = ProtocolOf(settings, listener);
  if (protocol == SecurityProtocol::kPlaintext) return nullptr;
  ClientSecurityOptions options;
  if (UsesTls(protocol)) {
    GYRE_ASSIGN_OR_RETURN(options.tls, TlsOptionsOf(settings, listener));
  }
  if (UsesSasl(protocol)) {
    GYRE_ASSIGN_OR_RETURN(options.sasl, ReadNodeLogin(settings, listener, mechanism_key));
  }
  return ClientSecurity::Make(options, Clock::Real());
}

// As in Kafka, the controllers' listener defaults to plain text only while no listener is secured.
absl::Status CheckControllerProtocol(const SecuritySettings& settings,
                                     const std::string& listener) {
  GYRE_ASSIGN_OR_RETURN(const ProtocolMap map, ParseProtocolMap(settings.Text(kProtocolMapKey)));
  const auto is_plain = [](const auto& entry) {
    return entry.second == SecurityProtocol::kPlaintext;
  };
  if (map.contains(listener) || ParseSecurityProtocol(listener).has_value() ||
      absl::c_all_of(map, is_plain)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("the controllers' listener has no protocol; add ", listener,
                   ":SSL (or SASL_SSL, SASL_PLAINTEXT, PLAINTEXT) to ", kProtocolMapKey));
}

}  // namespace

absl::StatusOr<NodeSecurity> ReadNodeSecurity(const BrokerConfig& config) {
  NodeSecurity security;
  if (!config.cluster.is_member()) return security;
  const std::string& controllers = config.cluster.quorum.controller_listener_name;
  const std::string& brokers = config.cluster.replication.inter_broker_listener_name;
  GYRE_RETURN_IF_ERROR(CheckControllerProtocol(config.security, controllers));
  GYRE_ASSIGN_OR_RETURN(
      security.to_controllers,
      SecureCallsTo(config.security, controllers, "sasl.mechanism.controller.protocol"),
      "calls to the controllers' listener " + controllers);
  GYRE_ASSIGN_OR_RETURN(
      security.to_brokers,
      SecureCallsTo(config.security, brokers, "sasl.mechanism.inter.broker.protocol"),
      "calls to the other brokers' listener " + brokers);
  return security;
}

}  // namespace gyre
