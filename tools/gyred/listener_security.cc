#include "tools/gyred/listener_security.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "engine/admin/host_names.h"
#include "engine/base/status_macros.h"
#include "engine/broker/config/security_protocol.h"
#include "engine/broker/security/tls/tls_settings.h"
#include "engine/network/login_options.h"
#include "engine/sasl/secrets.h"
#include "engine/tls/tls_options.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// The flags have checked every number that is set.
int64_t NumberOr(absl::string_view text, int64_t unset) {
  int64_t number = 0;
  return absl::SimpleAtoi(text, &number) ? number : unset;
}

void WarnIfExposed(const Endpoint& endpoint, const AdminAccess& access) {
  const absl::StatusOr<SocketAddress> address = ToSocketAddress(endpoint);
  if (!address.ok() || address->is_loopback()) return;
  LOG_IF(WARNING, access.is_token && access.streams == nullptr)
      << "the admin token crosses the network in plain text; set admin.ssl=true";
  LOG_IF(WARNING, access.is_open() && access.streams != nullptr)
      << "the admin pages can be reached from other machines and authenticate nobody; set "
         "admin.token";
}

}  // namespace

ListenerSecurity::ListenerSecurity(SecuritySettings settings, MetricRegistry& metrics)
    : settings_(std::move(settings)),
      tls_(&metrics, NumberOr(settings_.Text("ssl.reload.interval.ms"),
                              TlsListeners::kDefaultReloadIntervalMs)) {}

absl::Status ListenerSecurity::Secure(ListenerOptions& listener) {
  const std::string& name = listener.endpoint.listener_name;
  const SecurityProtocol protocol = ProtocolOf(settings_, name);
  LoginOptions& login = listener.login;
  login.required = UsesSasl(protocol);
  login.timeout_ms = NumberOr(settings_.Text("authentication.timeout.ms", name), login.timeout_ms);
  login.max_frame_bytes =
      NumberOr(settings_.Text("sasl.server.max.receive.size", name), login.max_frame_bytes);
  if (!UsesTls(protocol)) return absl::OkStatus();
  GYRE_ASSIGN_OR_RETURN(const TlsOptions options, TlsOptionsOf(settings_, name),
                        "listener " + name);
  const bool kernel_offload = settings_.Text("ssl.kernel.offload", name) == "true";
  return Annotate(tls_.Secure(listener, options, kernel_offload), "listener " + name);
}

absl::StatusOr<NodeSecurity> ListenerSecurity::SecureCalls(const BrokerConfig& config) {
  GYRE_ASSIGN_OR_RETURN(calls_, ReadNodeSecurity(config));
  const ClusterConfig& cluster = config.cluster;
  for (const auto& [name, security] :
       {std::pair(cluster.quorum.controller_listener_name, calls_.to_controllers),
        std::pair(cluster.replication.inter_broker_listener_name, calls_.to_brokers)}) {
    if (security == nullptr || security->tls() == nullptr) continue;
    GYRE_RETURN_IF_ERROR(tls_.Renew(name, *security->tls()));
  }
  return calls_;
}

absl::StatusOr<AdminAccess> ListenerSecurity::SecureAdminPages(
    const Endpoint& endpoint, const std::vector<ListenerOptions>& listeners) {
  AdminAccess access;
  GYRE_ASSIGN_OR_RETURN(access.host_names, ParseAdminHostNames(settings_.Text("admin.host.names")),
                        "--admin_host_names");
  access.checks_host = !access.host_names.empty();
  for (const ListenerOptions& listener : listeners) {
    if (!listener.advertised_host.empty()) access.host_names.push_back(listener.advertised_host);
  }
  if (const SecuritySettings::Entry* token = settings_.Find("admin.token")) {
    access.is_token = [token](absl::string_view given) {
      return !given.empty() && SecretsAreEqual(given, token->second);
    };
  }
  if (settings_.Text("admin.ssl") == "true") {
    ListenerOptions listener = {.endpoint = {.listener_name = kAdminPagesName}};
    GYRE_ASSIGN_OR_RETURN(const TlsOptions options, TlsOptionsOf(settings_, kAdminPagesName));
    GYRE_RETURN_IF_ERROR(tls_.Secure(listener, options), "admin.ssl");
    access.streams = listener.streams;
    access.needs_certificate = options.client_auth != ClientAuth::kNone;
  }
  WarnIfExposed(endpoint, access);
  return access;
}

}  // namespace gyre
