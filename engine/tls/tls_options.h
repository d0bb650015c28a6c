// The settings of one TLS listener or client. The comments give Kafka's names, which error
// messages use too. The content of a store decides its format, PEM, PKCS#12 or JKS.
//
// Threads: a value type.
#ifndef GYRE_ENGINE_TLS_TLS_OPTIONS_H_
#define GYRE_ENGINE_TLS_TLS_OPTIONS_H_

#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/problem_list.h"

namespace gyre {

// A private key and its certificate chain, from files or from PEM text.
struct KeyStoreOptions {
  std::string path;          // ssl.keystore.location
  std::string key_path;      // ssl.key.location: a PEM key that `path` does not hold
  std::string password;      // ssl.keystore.password
  std::string key_password;  // ssl.key.password
  std::string key_pem;       // ssl.keystore.key
  std::string chain_pem;     // ssl.keystore.certificate.chain

  bool empty() const {
    return path.empty() && key_path.empty() && key_pem.empty() && chain_pem.empty();
  }
};

// The certificates that a peer's chain must lead to, from a file or from PEM text.
struct TrustStoreOptions {
  std::string path;      // ssl.truststore.location
  std::string password;  // ssl.truststore.password
  std::string pem;       // ssl.truststore.certificates

  bool empty() const { return path.empty() && pem.empty(); }
};

// Whether a server asks for a certificate. An untrusted certificate fails under kRequested too.
enum class ClientAuth { kNone, kRequested, kRequired };

struct TlsOptions {
  // A client needs a key store only for servers that ask for a certificate.
  KeyStoreOptions key_store;
  // A client without a trust store trusts the system's authorities. A server never does.
  TrustStoreOptions trust_store;
  std::string protocols = "TLSv1.2,TLSv1.3";  // ssl.enabled.protocols
  // ssl.cipher.suites: IANA names with commas. Empty: the AEAD suites with forward secrecy.
  std::string cipher_suites;

  // Servers only.
  ClientAuth client_auth = ClientAuth::kNone;       // ssl.client.auth
  std::string principal_mapping_rules = "DEFAULT";  // ssl.principal.mapping.rules
  bool allow_dn_changes = false;                    // ssl.allow.dn.changes, at a reload
  bool allow_san_changes = false;                   // ssl.allow.san.changes, at a reload

  // Clients only.
  bool check_host_name = true;  // ssl.endpoint.identification.algorithm: https, or empty
};

// Reads the options under Kafka's names. `find` returns the value of a name that is set. An error
// has a line for each wrong value.
absl::StatusOr<TlsOptions> TlsOptionsFromProperties(
    absl::FunctionRef<std::optional<std::string>(absl::string_view name)> find);
// The same, with the default in place of each wrong value, so that the caller can check on.
TlsOptions TlsOptionsFromProperties(
    absl::FunctionRef<std::optional<std::string>(absl::string_view name)> find,
    ProblemList& problems);

}  // namespace gyre

#endif  // GYRE_ENGINE_TLS_TLS_OPTIONS_H_
