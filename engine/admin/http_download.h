// An HTTP or HTTPS GET by libcurl. The library is loaded at the first call, because it brings some
// thirty other libraries, and most processes never download anything.
//
// Threads: any that may block.
#ifndef GYRE_ENGINE_ADMIN_HTTP_DOWNLOAD_H_
#define GYRE_ENGINE_ADMIN_HTTP_DOWNLOAD_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace gyre {

// kFromEnvironment follows http_proxy, https_proxy and no_proxy.
enum class HttpProxy : uint8_t { kFromEnvironment, kNone };

// False if libcurl is not installed.
bool CanDownload();

// Checks the server's certificate against the PEM file `ca_path` and the system's authorities.
// Follows no redirect. Gives up after five seconds, or within a second of `cancelled`.
absl::StatusOr<std::string> Download(const std::string& url, const std::string& ca_path,
                                     size_t max_bytes, const std::atomic<bool>& cancelled,
                                     HttpProxy proxy = HttpProxy::kFromEnvironment);

}  // namespace gyre

#endif  // GYRE_ENGINE_ADMIN_HTTP_DOWNLOAD_H_
