// Asks the system for the addresses of a host. The answer for a name can take long.
//
// Threads: any.
#ifndef GYRE_ENGINE_NETWORK_LOOK_UP_H_
#define GYRE_ENGINE_NETWORK_LOOK_UP_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/network/endpoint.h"

namespace gyre {

// At least one address, with port 0. `flags` are those of getaddrinfo(3). The message of a failure
// begins with the host in quotes.
absl::StatusOr<std::vector<SocketAddress>> LookUpAddresses(const std::string& host, int flags = 0);

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_LOOK_UP_H_
