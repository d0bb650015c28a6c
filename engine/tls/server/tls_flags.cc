#include "engine/tls/server/tls_flags.h"

#include "absl/strings/str_replace.h"
#include "engine/tls/tls_options.h"
#include "gflags/gflags.h"

DEFINE_string(tls_certificate, "", "PEM file with the certificate chain; empty: plain text");
DEFINE_string(tls_key, "", "PEM file with the private key; empty: the key is in --tls_certificate");
DEFINE_string(tls_client_ca, "", "PEM file of authorities; clients then need their certificates");

namespace gyre {

absl::Status SecureByFlags(TlsListeners& tls, ListenerOptions& listener) {
  const TlsOptions options = {
      .key_store = {.path = FLAGS_tls_certificate, .key_path = FLAGS_tls_key},
      .trust_store = {.path = FLAGS_tls_client_ca},
      .client_auth = FLAGS_tls_client_ca.empty() ? ClientAuth::kNone : ClientAuth::kRequired};
  if (options.key_store.empty() && options.trust_store.empty()) return absl::OkStatus();
  if (FLAGS_tls_certificate.empty()) {
    return absl::InvalidArgumentError("--tls_key and --tls_client_ca need --tls_certificate");
  }
  const absl::Status status = tls.Secure(listener, options);
  return {status.code(),
          absl::StrReplaceAll(status.message(), {{"ssl.keystore.location", "--tls_certificate"},
                                                 {"ssl.key.location", "--tls_key"},
                                                 {"ssl.truststore.location", "--tls_client_ca"}})};
}

}  // namespace gyre
