// Reads the key store and the trust store that TlsOptions name. Errors name the setting and the
// file. Only regular files are opened, so a path that names a pipe or a device blocks no thread.
#ifndef GYRE_ENGINE_TLS_STORES_H_
#define GYRE_ENGINE_TLS_STORES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/tls/openssl_ptr.h"
#include "engine/tls/tls_options.h"

namespace gyre {

struct Identity {
  KeyPtr key;
  std::vector<X509Ptr> chain;  // the key's certificate, then its issuers
};

// An empty store yields no key and no chain.
absl::StatusOr<Identity> LoadIdentity(const KeyStoreOptions& store);
absl::StatusOr<std::vector<X509Ptr>> LoadTrusted(const TrustStoreOptions& store);

// A value that changes with the content of the stores' files, or when a file becomes unreadable.
std::string DigestOfFiles(const TlsOptions& options);

}  // namespace gyre

#endif  // GYRE_ENGINE_TLS_STORES_H_
