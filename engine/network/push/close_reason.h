// The reasons for which a connection ends.
#ifndef GYRE_ENGINE_NETWORK_PUSH_CLOSE_REASON_H_
#define GYRE_ENGINE_NETWORK_PUSH_CLOSE_REASON_H_

#include <cstdint>

namespace gyre {

// A failure during an orderly close replaces the orderly reason.
enum class CloseReason : uint8_t {
  kPeerClosed,       // the peer closed, or ended its sending side
  kClosedByHandler,  // Close, ReplyThenClose, CloseConnection or a dropped RequestPtr
  kDrained,          // the server drains, as after a takeover
  kRefused,          // the peer sent an invalid or oversized frame
  kReset,            // the peer reset the connection, or the network lost the peer
  kIdle,             // connections_max_idle_ms or frame_timeout_ms passed
  kTooSlow,          // the peer held too much memory by reading or sending slowly
  kShed,             // a limit on the number of connections needed the place
  kSendFailed,       // a file could not be read, or the kernel refused a send
  kStopped,          // the server stopped
};

// A few words for a log line or a goodbye: "peer closed", "too slow".
const char* ToString(CloseReason reason);

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_CLOSE_REASON_H_
