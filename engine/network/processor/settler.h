// The only call from a processor's parts back to the processor. A part uses the call after changing
// a connection on its own initiative, as when a wait ends. After a step or a completion the
// processor settles the connection itself.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_SETTLER_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_SETTLER_H_

#include "engine/network/connection/connection_table.h"

namespace gyre {

class Settler {
 public:
  // Carries out the connection's steps until none is left. The slot may be gone afterwards.
  virtual void Settle(ConnectionSlot& slot) = 0;

 protected:
  ~Settler() = default;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_SETTLER_H_
