// Resolves host names and caches their addresses. The system's look-up can take long and cannot be
// cancelled, so each look-up runs on its own thread. Event loops call Find, which never waits;
// other callers use Await, which has a timeout.
//
// Threads: any.
// Owns: the cache, together with running look-ups, which may outlive this object.
#ifndef GYRE_ENGINE_CLIENT_HOST_NAMES_H_
#define GYRE_ENGINE_CLIENT_HOST_NAMES_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "engine/network/endpoint.h"

namespace gyre {

// An address that remembers the name it was found by, which TLS looks for in the certificate.
struct NamedAddress : SocketAddress {
  std::string name;
};

class HostNames {
 public:
  // The first address of a host, with any port. Called on a thread of its own.
  using LookUp = std::function<absl::StatusOr<SocketAddress>(const std::string& host)>;

  HostNames();  // getaddrinfo(3)
  explicit HostNames(LookUp look_up);

  // Returns a literal or cached address at once. Otherwise starts a look-up and returns
  // UNAVAILABLE, with the failure of the previous look-up if there was one.
  absl::StatusOr<NamedAddress> Find(const std::string& host, uint16_t port);
  // Waits for the first look-up: DEADLINE_EXCEEDED after `timeout_ns`, CANCELLED when
  // `interrupted`.
  absl::StatusOr<NamedAddress> Await(const std::string& host, uint16_t port, int64_t timeout_ns,
                                     const std::atomic<bool>& interrupted);

 private:
  struct Known;

  const std::shared_ptr<Known> known_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_HOST_NAMES_H_
