// A listener's limits for connections whose login (request/login.h) is not complete.
//
// Threads: a value.
#ifndef GYRE_ENGINE_NETWORK_LOGIN_OPTIONS_H_
#define GYRE_ENGINE_NETWORK_LOGIN_OPTIONS_H_

#include <cstdint>

namespace gyre {

struct LoginOptions {
  // The handler must complete each connection's Login. Until then the connection has one request at
  // a time and at most one buffer received ahead. The handler decides which requests to serve.
  bool required = false;
  // The largest request, not counting four bytes of framing. A larger length closes the connection
  // before the payload arrives. [1, ConnectionOptions::kMaxRequestBytes]
  int64_t max_frame_bytes = 512 * 1024;
  // From the accept to the complete login, including a stream's handshake. [1, kMaxTimeMs]
  int64_t timeout_ms = 10'000;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_LOGIN_OPTIONS_H_
