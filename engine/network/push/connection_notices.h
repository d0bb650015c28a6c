// A ConnectionHandler as its processors see it, without the type of the state.
//
// Threads: each Tell… runs on the connection's processor.
#ifndef GYRE_ENGINE_NETWORK_PUSH_CONNECTION_NOTICES_H_
#define GYRE_ENGINE_NETWORK_PUSH_CONNECTION_NOTICES_H_

#include <cstdint>

#include "engine/network/push/close_reason.h"
#include "engine/network/push/connection_link.h"
#include "engine/network/request/session.h"

namespace gyre {

enum class AfterHalfClose : uint8_t {
  kClose,        // close when the requests are answered and the pushes have left
  kKeepSending,  // stay open until Close, a failed send, idle expiry or a drain
};

class ConnectionNotices {
 public:
  virtual PushRouter& post_office() = 0;  // keeps its released name
  virtual void TellOpen(ConnectionLink& link, const Session& session) = 0;
  virtual void TellSent(ConnectionLink& link) = 0;
  virtual AfterHalfClose TellHalfClose(ConnectionLink& link) = 0;
  virtual void TellDrain(ConnectionLink& link) = 0;
  virtual void TellClose(ConnectionLink& link, CloseReason reason) = 0;

 protected:
  ~ConnectionNotices() = default;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PUSH_CONNECTION_NOTICES_H_
