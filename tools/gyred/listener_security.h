// Gives gyred's listeners the TLS and the login that their security settings ask for.
//
// Threads: the Secure… calls on one thread, before the server starts; the rest any.
// Owns: the listeners' TLS, so this object outlives the server.  Borrows: the registry.
#ifndef GYRE_TOOLS_GYRED_LISTENER_SECURITY_H_
#define GYRE_TOOLS_GYRED_LISTENER_SECURITY_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/admin/admin_gate.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/security_settings.h"
#include "engine/broker/security/tls/certificate_reloader.h"
#include "engine/metrics/metric_registry.h"
#include "engine/network/endpoint.h"
#include "engine/network/server_options.h"
#include "engine/tls/server/tls_listeners.h"
#include "tools/gyred/node_security.h"

namespace gyre {

class ListenerSecurity final : public CertificateReloader {
 public:
  ListenerSecurity(SecuritySettings settings, MetricRegistry& metrics);

  // Sets the listener's `login` and `streams` by its security protocol.
  absl::Status Secure(ListenerOptions& listener);
  // Reads the settings of a member's calls to other nodes, and renews their certificates too.
  absl::StatusOr<NodeSecurity> SecureCalls(const BrokerConfig& config);
  // The pages accept the advertised hosts of `listeners` as their own names.
  absl::StatusOr<AdminAccess> SecureAdminPages(const Endpoint& endpoint,
                                               const std::vector<ListenerOptions>& listeners);

  // Names the listeners whose certificate is not valid now.
  absl::Status Health() const { return tls_.Health(); }

  absl::Status Reload(absl::string_view listener, bool validate_only) override {
    return tls_.Reload(listener, validate_only);
  }

 private:
  const SecuritySettings settings_;
  NodeSecurity calls_;
  TlsListeners tls_;
};

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_LISTENER_SECURITY_H_
