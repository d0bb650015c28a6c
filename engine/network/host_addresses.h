// The addresses at which one server may listen, and the one with which a connect begins. All
// connections to the server share the object, so a later one does not wait for a failed address.
//
// Threads: any.
#ifndef GYRE_ENGINE_NETWORK_HOST_ADDRESSES_H_
#define GYRE_ENGINE_NETWORK_HOST_ADDRESSES_H_

#include <atomic>
#include <cstddef>
#include <utility>
#include <vector>

#include "engine/network/endpoint.h"
#include "glog/logging.h"

namespace gyre {

class HostAddresses {
 public:
  explicit HostAddresses(std::vector<SocketAddress> addresses) : addresses_(std::move(addresses)) {
    CHECK(!addresses_.empty());
  }

  const std::vector<SocketAddress>& all() const { return addresses_; }
  size_t first_index() const { return first_index_.load(std::memory_order_relaxed); }
  size_t IndexAfter(size_t index) const { return (index + 1) % addresses_.size(); }

  // If connects begin with that address, they begin with the next one from now on.
  void OnFailed(size_t index) {
    first_index_.compare_exchange_strong(index, IndexAfter(index), std::memory_order_relaxed);
  }

 private:
  const std::vector<SocketAddress> addresses_;
  std::atomic<size_t> first_index_{0};  // Relaxed: guards no data.
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_HOST_ADDRESSES_H_
