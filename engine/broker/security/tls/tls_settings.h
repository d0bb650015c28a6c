// Reads the TLS settings of the broker's listeners and of the admin pages.
//
// Threads: any; no state.
#ifndef GYRE_ENGINE_BROKER_SECURITY_TLS_TLS_SETTINGS_H_
#define GYRE_ENGINE_BROKER_SECURITY_TLS_TLS_SETTINGS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/broker/config/security_settings.h"
#include "engine/network/server_options.h"
#include "engine/tls/tls_options.h"

namespace gyre {

// The listener's name under which the admin pages read their TLS settings.
inline constexpr char kAdminPagesName[] = "ADMIN_PAGES";

// A key with the listener's prefix wins. As in Kafka, a SASL_SSL listener ignores an
// ssl.client.auth without its prefix.
absl::StatusOr<TlsOptions> TlsOptionsOf(const SecuritySettings& settings,
                                        absl::string_view listener);

// Loads every store that a start would load, and logs why clients may refuse a certificate.
absl::Status CheckTls(const SecuritySettings& settings,
                      const std::vector<ListenerOptions>& listeners);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_TLS_TLS_SETTINGS_H_
