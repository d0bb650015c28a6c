#include "engine/network/host_addresses.h"

#include <netinet/in.h>

#include <algorithm>
#include <utility>

#include "glog/logging.h"

namespace gyre {

HostAddresses::HostAddresses(std::vector<SocketAddress> addresses)
    : addresses_(std::move(addresses)) {
  CHECK(!addresses_.empty());
}

SocketAddress HostAddresses::At(size_t index, uint16_t port) const {
  SocketAddress address = addresses_[index];
  if (address.storage.ss_family == AF_INET6) {
    reinterpret_cast<sockaddr_in6*>(&address.storage)->sin6_port = htons(port);
  } else {
    reinterpret_cast<sockaddr_in*>(&address.storage)->sin_port = htons(port);
  }
  return address;
}

bool HostAddresses::Equals(const std::vector<SocketAddress>& addresses) const {
  return std::ranges::is_permutation(addresses_, addresses, {}, KeyOf, KeyOf);
}

void HostAddresses::OnFailed(size_t index) {
  first_index_.compare_exchange_strong(index, (index + 1) % size(), std::memory_order_relaxed);
}

}  // namespace gyre
