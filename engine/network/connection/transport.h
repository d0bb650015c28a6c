// A released interface that the engine no longer calls. A protocol between the socket and the
// frames is now a Stream (network/stream/stream.h).
//
// Threads: one at a time.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_TRANSPORT_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_TRANSPORT_H_

#include <utility>

#include "engine/memory/buffer.h"
#include "engine/network/request/network_send.h"

namespace gyre {

class Transport {
 public:
  virtual ~Transport() = default;

  // Decodes the socket's next bytes. `*plain` may be empty while a record is incomplete. False: the
  // peer broke the protocol.
  virtual bool Unwrap(Buffer wire, Buffer* plain) = 0;
  // Encodes a response in place. False: the connection must close.
  virtual bool Wrap(NetworkSend* send) = 0;
  // Whether wire bytes and plain bytes are the same.
  virtual bool passes_through() const = 0;
};

class PlaintextTransport final : public Transport {
 public:
  bool Unwrap(Buffer wire, Buffer* plain) override {
    *plain = std::move(wire);
    return true;
  }
  bool Wrap(NetworkSend*) override { return true; }
  bool passes_through() const override { return true; }
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_TRANSPORT_H_
