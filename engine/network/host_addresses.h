// The addresses of one host name, and the one with which a connect begins. All connections to the
// host share the object, so that an address that fails delays only the first of them.
//
// Threads: any.
#ifndef GYRE_ENGINE_NETWORK_HOST_ADDRESSES_H_
#define GYRE_ENGINE_NETWORK_HOST_ADDRESSES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "engine/network/endpoint.h"

namespace gyre {

class HostAddresses {
 public:
  // At least one address, with any port.
  explicit HostAddresses(std::vector<SocketAddress> addresses);

  size_t size() const { return addresses_.size(); }
  SocketAddress At(size_t index, uint16_t port) const;
  // Ignores the order, which name servers vary.
  bool Equals(const std::vector<SocketAddress>& addresses) const;

  size_t first_index() const { return first_index_.load(std::memory_order_relaxed); }
  // If connects begin with that address, they begin with the next one from now on.
  void OnFailed(size_t index);

 private:
  const std::vector<SocketAddress> addresses_;
  std::atomic<size_t> first_index_{0};  // Relaxed: guards no data.
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_HOST_ADDRESSES_H_
