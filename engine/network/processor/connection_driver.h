// The only call from a processor's parts back to the processor. A part uses the call after changing
// a connection on its own initiative, as when a wait ends. After a step or a completion the
// processor advances the connection itself.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_CONNECTION_DRIVER_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_CONNECTION_DRIVER_H_

#include "engine/network/connection/connection_table.h"

namespace gyre {

class ConnectionDriver {
 public:
  // Carries out the connection's steps until none is left. The slot may be gone afterwards.
  virtual void Advance(ConnectionSlot& slot) = 0;

 protected:
  ~ConnectionDriver() = default;
};

// The released form of ConnectionDriver.
class Settler : public ConnectionDriver {
 public:
  virtual void Settle(ConnectionSlot& slot) = 0;
  void Advance(ConnectionSlot& slot) final { Settle(slot); }

 protected:
  ~Settler() = default;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_CONNECTION_DRIVER_H_
