// Moves connections to other processors, and takes in connections from them. The peer notices
// nothing. ConnectionMigration lists the state that travels.
//
// Threads: owner (the processor).
// Borrows: the set of the latest order, which outlives the moves.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_MIGRATOR_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_MIGRATOR_H_

#include "engine/network/accept/processor_set.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/connection/new_connection.h"
#include "engine/network/connection/push_sender.h"
#include "engine/network/network_metrics.h"
#include "engine/network/processor/closer.h"
#include "engine/network/processor/connection_driver.h"
#include "engine/network/processor/deadlines.h"
#include "engine/network/processor/dispatcher.h"
#include "engine/network/processor/processor_seat.h"
#include "engine/network/processor/request_memory.h"
#include "engine/network/processor/responder.h"
#include "engine/network/processor/response_memory.h"
#include "engine/network/processor/turn.h"

namespace gyre {

class Migrator {
 public:
  Migrator(ConnectionDriver& driver, const Turn& turn, ConnectionTable& table, ProcessorSeat& seat,
           const Connection::Limits& limits, RequestMemory& request_memory,
           ResponseMemory& response_memory, Responder& responder, Dispatcher& dispatcher,
           Deadlines& deadlines, Closer& closer, NetworkMetrics& metrics);

  // Moves every connection to `others`, each as soon as its requests are answered.
  void Retire(ProcessorSet* others);
  bool retiring() const { return retiring_; }
  // Moves idle connections until this processor has no more than its share of `set`.
  void GiveSurplus(ProcessorSet* set);
  // Gives a connection without a slot to the set of the latest order.
  void PassOn(NewConnection connection);

  // --- steps (ConnectionStep), in order ----------------------------------------------
  void Detach(ConnectionSlot& slot);
  // Releases the slot.
  void Migrate(ConnectionSlot& slot);

  // Continues a connection in a new slot, which already has the socket.
  void Arrive(ConnectionSlot& slot, ConnectionMigration& migration);

 private:
  void PackInput(ConnectionSlot& slot, ConnectionMigration& migration);

  ConnectionDriver& driver_;
  const Turn& turn_;
  ConnectionTable& table_;
  ProcessorSeat& seat_;
  const Connection::Limits& limits_;
  RequestMemory& request_memory_;
  ResponseMemory& response_memory_;
  Responder& responder_;
  Dispatcher& dispatcher_;
  Deadlines& deadlines_;
  Closer& closer_;
  NetworkMetrics& metrics_;
  PushSender* const push_sender_;  // may be null

  ProcessorSet* others_ = nullptr;
  bool retiring_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_MIGRATOR_H_
