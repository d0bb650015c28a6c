// The keys that seal a server's session tickets. OpenSSL's own keys last as long as the SSL_CTX, so
// a stolen key would open every recorded TLS 1.2 connection since the last reload.
//
// Threads: any.
#ifndef GYRE_ENGINE_TLS_TICKET_KEYS_H_
#define GYRE_ENGINE_TLS_TICKET_KEYS_H_

#include <openssl/ssl.h>

namespace gyre::tls {

inline constexpr int kTicketLifetimeSeconds = 3600;

// Gives a new context random keys, which the context then owns.
bool TryInstallTicketKeys(SSL_CTX* context);
// Draws the key for new tickets. The previous key still opens its tickets, and the key before that
// is wiped. After a failure the old keys serve on.
bool TryRotateTicketKeys(SSL_CTX* context);

}  // namespace gyre::tls

#endif  // GYRE_ENGINE_TLS_TICKET_KEYS_H_
