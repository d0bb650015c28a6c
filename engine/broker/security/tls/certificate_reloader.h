// The broker's way to the certificates of the server above it.
//
// Threads: any; a call reads files.
#ifndef GYRE_ENGINE_BROKER_SECURITY_TLS_CERTIFICATE_RELOADER_H_
#define GYRE_ENGINE_BROKER_SECURITY_TLS_CERTIFICATE_RELOADER_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace gyre {

class CertificateReloader {
 public:
  virtual ~CertificateReloader() = default;
  // Reads the configured stores again. After a failure the old certificate still serves.
  virtual absl::Status Reload(absl::string_view listener, bool validate_only) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_TLS_CERTIFICATE_RELOADER_H_
