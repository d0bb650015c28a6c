// The attempts of one outgoing connection, which go round a server's addresses until one accepts
// or all refuse in a row. A refusing address stays in the round while another is silent, because
// the refusing one may belong to a server that is restarting. The time limit of an attempt grows
// from round to round, so that a distant server is reached too.
//
// Threads: its connector's owner.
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
  ConnectAttempts(std::shared_ptr<HostAddresses> host, int64_t connect_timeout_ns);

  // Of the present attempt.
  const SocketAddress& address() const { return host_->all()[index_]; }
  int64_t time_limit_ns() const { return time_limit_ns_; }

  // Begins the next attempt. False if all addresses have refused in a row.
  bool TryNextAfterRefusal(const absl::Status& why);
  void NextAfterSilence();
  void OnAccepted() { refusals_.clear(); }
  // Lets the next connection begin with the next address.
  void MarkFailed() { host_->OnFailed(index_); }

  // Puts refusals of the first round in front of the message, unless an address has accepted.
  absl::Status WithRefusals(const absl::Status& why) const;

 private:
  void Next();

  const std::shared_ptr<HostAddresses> host_;
  size_t index_;
  int64_t time_limit_ns_;
  size_t ended_count_ = 0;
  size_t refused_in_a_row_count_ = 0;
  std::vector<std::string> refusals_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECT_ATTEMPTS_H_
