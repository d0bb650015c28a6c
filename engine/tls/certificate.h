// The facts of an X.509 certificate that principals, reloads and log lines need.
#ifndef GYRE_ENGINE_TLS_CERTIFICATE_H_
#define GYRE_ENGINE_TLS_CERTIFICATE_H_

#include <openssl/x509.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"

namespace gyre {

// The name as Java's X500Principal.getName() writes it. Existing ACLs and mapping rules depend on
// that text, and OpenSSL's RFC 2253 output differs in keywords, escapes and order.
std::string DistinguishedName(const X509_NAME& name);

struct CertificateInfo {
  static CertificateInfo Of(const X509& certificate);

  // The error gives the dates and the clock.
  absl::Status CheckValidAt(absl::Time now) const;

  std::string subject;
  std::string issuer;
  std::vector<std::string> alternative_names;  // "DNS:kafka-1", "IP:10.0.0.1", "URI:…"
  absl::Time not_before;
  absl::Time not_after;
};

// "2030-01-31 12:00:00 UTC"
std::string CertificateTime(absl::Time time);

}  // namespace gyre

#endif  // GYRE_ENGINE_TLS_CERTIFICATE_H_
