// An HTTP or HTTPS GET by libcurl. The library is loaded at the first call, because it brings some
// thirty other libraries, and most brokers never download anything.
//
// Threads: any that may block.
#ifndef GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_DOWNLOAD_H_
#define GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_DOWNLOAD_H_

#include <atomic>
#include <cstddef>
#include <string>

#include "absl/status/statusor.h"

namespace gyre {

// False if libcurl is not installed.
bool CanDownload();

// Checks the server's certificate against the PEM file `ca_path` and the system's authorities.
// Follows no redirect. Gives up after five seconds, or within a second of `cancelled`.
absl::StatusOr<std::string> Download(const std::string& url, const std::string& ca_path,
                                     size_t max_bytes, const std::atomic<bool>& cancelled);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_SASL_JWT_DOWNLOAD_H_
