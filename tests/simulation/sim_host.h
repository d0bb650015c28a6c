// The machines of a simulation. Each socket, pipe and actor belongs to one of them.
#ifndef GYRE_TESTS_SIMULATION_SIM_HOST_H_
#define GYRE_TESTS_SIMULATION_SIM_HOST_H_

#include <netinet/in.h>

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"

namespace gyre::sim {

// A machine's IPv4 address, in host order.
using Host = uint32_t;

// The home of everything that names no host.
inline constexpr Host kLoopback = INADDR_LOOPBACK;

// 10.0.0.number
constexpr Host NumberedHost(uint8_t number) { return (Host{10} << 24) | number; }

inline std::string HostText(Host host) {
  return absl::StrCat(host >> 24, ".", (host >> 16) & 0xff, ".", (host >> 8) & 0xff, ".",
                      host & 0xff);
}

struct Address {
  Host host = kLoopback;
  uint16_t port = 0;

  bool operator==(const Address&) const = default;
};

}  // namespace gyre::sim

#endif  // GYRE_TESTS_SIMULATION_SIM_HOST_H_
