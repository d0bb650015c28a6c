// Lies between the socket of one outgoing connection and the connection's owner, for encryption and
// logins. A layer does no network I/O: the Connector takes the layer's output after each call.
//
// Threads: its connector's owner.
#ifndef GYRE_ENGINE_NETWORK_CONNECTOR_LAYER_H_
#define GYRE_ENGINE_NETWORK_CONNECTOR_LAYER_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace gyre {

class ConnectorLayer {
 public:
  virtual ~ConnectorLayer() = default;

  // Called when the socket is connected.
  virtual void Start() = 0;
  // Called before the socket is closed. The output of this call is sent if the socket has room.
  virtual void Finish() = 0;
  // Once true, stays true. The owner's OnConnected waits for this.
  virtual bool established() const = 0;

  // Takes the owner's bytes, also before Start. The layer may hold them back.
  virtual void Send(std::string bytes) = 0;
  virtual size_t held_bytes() const = 0;
  // The bytes for the socket.
  virtual std::string TakeOutput() = 0;

  // Consumes from `wire`, and returns the next piece of plain text, which lies in `wire` or in
  // `scratch`. An empty piece means that `wire` is used up or that the layer has failed.
  virtual absl::string_view Receive(absl::string_view* wire, absl::Span<char> scratch) = 0;
  // Returns true if the frame is the layer's own, and must not reach the owner.
  virtual bool TakeFrame(absl::string_view payload) = 0;

  // An error ends the connection.
  virtual absl::Status failure() const = 0;
  // Words to put behind "closed by the peer" if that happened now; may be empty.
  virtual absl::string_view ExplainLoss() const = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTOR_LAYER_H_
