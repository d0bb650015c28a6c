// The order in which one outgoing connection tries the addresses of its host. An address that
// refuses drops out. A silent address goes to the back, and gets twice the time at its next
// attempt, so that a distant host is reached too.
//
// Threads: its connector's owner.
// Invariant: at least one address is left.
#ifndef GYRE_ENGINE_NETWORK_CONNECT_ATTEMPTS_H_
#define GYRE_ENGINE_NETWORK_CONNECT_ATTEMPTS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/network/endpoint.h"
#include "engine/network/host_addresses.h"

namespace gyre {

class ConnectAttempts {
 public:
  ConnectAttempts(std::shared_ptr<HostAddresses> host, uint16_t port, int64_t connect_timeout_ns);

  // Of the present attempt. Its time limit holds only if another address is left.
  SocketAddress address() const { return host_->At(left_.front().index, port_); }
  int64_t time_limit_ns() const { return left_.front().time_limit_ns; }
  bool has_other_address() const { return left_.size() > 1; }

  // Both begin the next attempt, and require has_other_address().
  void OnRefused(const absl::Status& why);
  void OnSilent();
  void OnAccepted() { refusals_.clear(); }
  // The connection ends before its first frame, so the next connection begins elsewhere.
  void OnUnanswered() { host_->OnFailed(left_.front().index); }

  // Puts the refusals of other addresses in front of the message, unless an address has accepted.
  absl::Status WithRefusals(const absl::Status& why) const;

 private:
  struct Attempt {
    size_t index;
    int64_t time_limit_ns;
  };

  const std::shared_ptr<HostAddresses> host_;
  const uint16_t port_;
  std::vector<Attempt> left_;
  std::string refusals_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECT_ATTEMPTS_H_
