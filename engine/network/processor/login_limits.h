// A listener's LoginOptions as they apply to one connection now. The limits follow from the Login
// and the time of the accept, which both move with the connection.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_LOGIN_LIMITS_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_LOGIN_LIMITS_H_

#include <algorithm>
#include <cstdint>

#include "engine/concurrent/thread_runner.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/server_options.h"

namespace gyre {

inline bool AwaitsLogin(const ConnectionSlot& slot) {
  // The listener comes first: a plain request does not otherwise touch the login's cache line.
  return slot.session.listener->has_logins() && !slot.session.login()->complete();
}

inline int64_t LoginDeadlineNs(const ConnectionSlot& slot) {
  if (!AwaitsLogin(slot)) return ThreadBody::kNever;
  return slot.traffic.opened_ns + slot.session.listener->login.timeout_ms * 1'000'000;
}

// The largest frame, with its framing, that the connection may begin.
inline int64_t MaxFrameBytes(const ConnectionSlot& slot) {
  if (!AwaitsLogin(slot)) [[likely]] {
    return slot.max_frame_bytes();
  }
  return std::min(slot.max_frame_bytes(),
                  slot.session.listener->login.max_frame_bytes + kLengthBytes);
}

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_LOGIN_LIMITS_H_
