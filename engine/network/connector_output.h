// The unsent bytes of one outgoing connection, which leave in gathered sends.
//
// Threads: its connector's owner.
// Invariant: Push moves no byte that the last message points to.
#ifndef GYRE_ENGINE_NETWORK_CONNECTOR_OUTPUT_H_
#define GYRE_ENGINE_NETWORK_CONNECTOR_OUTPUT_H_

#include <sys/socket.h>
#include <sys/uio.h>

#include <cstddef>
#include <string>
#include <vector>

#include "engine/network/lead_segment.h"

namespace gyre {

class ConnectorOutput {
 public:
  size_t size_bytes() const { return size_bytes_; }
  bool empty() const { return size_bytes_ == 0; }

  void Push(std::string bytes);
  // A message with the oldest bytes, valid until OnSent or the next Gather. Requires !empty().
  const msghdr* Gather();
  void OnSent(size_t sent_bytes);

 private:
  std::vector<std::string> batch_;  // the message points into these
  std::vector<std::string> queue_;  // follows the batch
  size_t batch_bytes_ = 0;
  size_t batch_sent_bytes_ = 0;
  size_t size_bytes_ = 0;
  std::vector<iovec> parts_;
  msghdr message_ = {};
  LeadSegment lead_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTOR_OUTPUT_H_
