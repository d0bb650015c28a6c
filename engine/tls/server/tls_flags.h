// The flags --tls_certificate, --tls_key and --tls_client_ca, for a server of your own protocol.
// Only a program that calls SecureByFlags has these flags.
#ifndef GYRE_ENGINE_TLS_SERVER_TLS_FLAGS_H_
#define GYRE_ENGINE_TLS_SERVER_TLS_FLAGS_H_

#include "absl/status/status.h"
#include "engine/network/server_options.h"
#include "engine/tls/server/tls_listeners.h"

namespace gyre {

// Leaves the listener in plain text if none of the flags is given.
absl::Status SecureByFlags(TlsListeners& tls, ListenerOptions& listener);

}  // namespace gyre

#endif  // GYRE_ENGINE_TLS_SERVER_TLS_FLAGS_H_
