// Makes an SSL_CTX with the versions, suites, groups and resumption of Gyre, and without
// certificates. Everything is set explicitly: a machine's openssl.cnf that prefers P-384, for
// example, makes handshakes several times dearer.
#ifndef GYRE_ENGINE_TLS_TLS_POLICY_H_
#define GYRE_ENGINE_TLS_TLS_POLICY_H_

#include "absl/status/statusor.h"
#include "engine/tls/openssl_ptr.h"
#include "engine/tls/tls_options.h"

namespace gyre {

absl::StatusOr<SslContextPtr> NewSslContext(bool is_server, const TlsOptions& options);

}  // namespace gyre

#endif  // GYRE_ENGINE_TLS_TLS_POLICY_H_
