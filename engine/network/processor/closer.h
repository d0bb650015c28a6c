// Ends a processor's connections. A connection lingers until its last answers have arrived and is
// then shut down. The socket is closed once no operation is in the kernel, and the slot is freed
// once no request is with a handler.
//
// Threads: owner (the processor).
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_CLOSER_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_CLOSER_H_

#include <cstdint>

#include "engine/network/connection/connection_table.h"
#include "engine/network/connection/new_connection.h"
#include "engine/network/connection/push_sender.h"
#include "engine/network/network_metrics.h"
#include "engine/network/network_threads.h"
#include "engine/network/processor/close_log.h"
#include "engine/network/processor/connection_driver.h"
#include "engine/network/processor/deadlines.h"
#include "engine/network/processor/dispatcher.h"
#include "engine/network/processor/processor_seat.h"
#include "engine/network/processor/receiver.h"
#include "engine/network/processor/request_memory.h"
#include "engine/network/processor/responder.h"
#include "engine/network/processor/response_memory.h"
#include "engine/network/processor/turn.h"
#include "engine/network/server_options.h"
#include "engine/uring/ring.h"

namespace gyre {

class Closer {
 public:
  Closer(ConnectionDriver& driver, const Turn& turn, uring::Ring& ring, ConnectionTable& table,
         ProcessorSeat& seat, const ProcessorOptions& options, RequestMemory& request_memory,
         ResponseMemory& response_memory, Receiver& receiver, Responder& responder,
         Dispatcher& dispatcher, Deadlines& deadlines, CloseLog& close_log, NetworkThread& thread,
         NetworkMetrics& metrics);

  // --- steps (ConnectionStep), in order ----------------------------------------------
  void Linger(ConnectionSlot& slot);
  void Shutdown(ConnectionSlot& slot);
  void CloseSocket(ConnectionSlot& slot);
  void Free(ConnectionSlot& slot);

  // Whether the connection's entry in the wheel is for OnDeadline.
  static bool IsEnding(const ConnectionSlot& slot) {
    return slot.connection.shutdown_done() || slot.connection.lingering();
  }
  void OnDeadline(ConnectionSlot& slot);

  // Cancels the connection's operations and waits.
  void CallOff(ConnectionSlot& slot);
  // Takes the connection out of the lines for buffers, memory and dispatch.
  void StopWaiting(ConnectionSlot& slot);

  // Closes the connection that matters least, if a limit on connections still needs a place.
  void Shed();
  // Aborts every connection.
  void CloseAll();
  bool closing_all() const { return closing_all_; }
  // Closes a connection that has no slot here.
  void Drop(NewConnection connection, CloseReason reason);
  // Closes the remaining sockets when the thread ends. Their operations go with the ring.
  void AbandonAll();

 private:
  void OnLingerCheck(ConnectionSlot& slot);
  // Begins to measure how fast the peer acknowledges the `left_bytes` that were sent.
  void BeginTaking(ConnectionSlot& slot, int64_t left_bytes);
  // The peer has bytes left to acknowledge, and is less than `max_lag_ms` behind.
  bool KeepsTaking(ConnectionSlot& slot, int64_t max_lag_ms);
  void AwaitZeroCopy(ConnectionSlot& slot);
  void ResetIfPinned(ConnectionSlot& slot);

  ConnectionDriver& driver_;
  const Turn& turn_;
  uring::Ring& ring_;
  ConnectionTable& table_;
  ProcessorSeat& seat_;
  const ProcessorOptions& options_;
  RequestMemory& request_memory_;
  ResponseMemory& response_memory_;
  Receiver& receiver_;
  Responder& responder_;
  Dispatcher& dispatcher_;
  Deadlines& deadlines_;
  CloseLog& close_log_;
  NetworkThread& thread_;
  NetworkMetrics& metrics_;
  PushSender* const push_sender_;  // may be null

  bool closing_all_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_CLOSER_H_
