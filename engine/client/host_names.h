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
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/network/endpoint.h"
#include "engine/network/host_addresses.h"

namespace gyre {

// One address of a host, with the name that TLS looks for in the certificate.
struct NamedAddress : SocketAddress {
  std::string name;
  // All addresses of the name; null for a literal.
  std::shared_ptr<HostAddresses> addresses = nullptr;
  // Not OK if the addresses are old, because a later look-up has failed.
  absl::Status look_up_failure = absl::OkStatus();
};

class HostNames {
 public:
  using Addresses = std::vector<SocketAddress>;
  // At least one address of a host, with any port. Called on a thread of its own.
  using LookUpAll = std::function<absl::StatusOr<Addresses>(const std::string& host)>;
  // The same for hosts with one address. Programs of earlier releases pass this form.
  using LookUp = std::function<absl::StatusOr<SocketAddress>(const std::string& host)>;

  HostNames();  // getaddrinfo(3)
  explicit HostNames(LookUp look_up);
  static HostNames WithAllAddresses(LookUpAll look_up);

  // Returns a literal or the cached addresses at once. Otherwise starts a look-up and returns
  // UNAVAILABLE, with the failure of the previous look-up if there was one. IPv4 comes first, as in
  // Java's clients, because a listener without a host has only that family.
  absl::StatusOr<NamedAddress> Find(const std::string& host, uint16_t port);
  // Waits for the first look-up: DEADLINE_EXCEEDED after `timeout_ns`, CANCELLED when
  // `interrupted`.
  absl::StatusOr<NamedAddress> Await(const std::string& host, uint16_t port, int64_t timeout_ns,
                                     const std::atomic<bool>& interrupted);

 private:
  struct Known;

  explicit HostNames(std::shared_ptr<Known> known) : known_(std::move(known)) {}

  const std::shared_ptr<Known> known_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_HOST_NAMES_H_
