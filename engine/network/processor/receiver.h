// Brings bytes from the sockets into each connection's NetworkReceive: through the ring's provided
// buffers, or straight into the range of a large frame. Also notices the peer's end.
//
// Threads: owner (the processor).
// Owns: the line of connections that found no provided buffer, the gate, the marks, the delays
// and the quick acknowledgements.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_RECEIVER_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_RECEIVER_H_

#include <algorithm>
#include <cstdint>

#include "engine/base/intrusive_list.h"
#include "engine/memory/buffer.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/network_metrics.h"
#include "engine/network/processor/connection_driver.h"
#include "engine/network/processor/quick_acks.h"
#include "engine/network/processor/receive_buffers.h"
#include "engine/network/processor/receive_delays.h"
#include "engine/network/processor/receive_gate.h"
#include "engine/network/processor/receive_marks.h"
#include "engine/network/processor/request_memory.h"
#include "engine/network/processor/response_memory.h"
#include "engine/network/processor/stream_receiver.h"
#include "engine/network/processor/turn.h"
#include "engine/network/server_options.h"
#include "engine/uring/completion.h"
#include "engine/uring/ring.h"

namespace gyre {

class Receiver {
 public:
  Receiver(ConnectionDriver& driver, const Turn& turn, uring::Ring& ring,
           ReceiveBuffers& receive_buffers, const ProcessorOptions& options,
           const Connection::Limits& limits, RequestMemory& request_memory,
           ResponseMemory& response_memory, StreamReceiver& streams, NetworkMetrics& metrics);

  // --- steps (ConnectionStep) ------------------------------------------------------
  void Receive(ConnectionSlot& slot);
  void ReceiveDirect(ConnectionSlot& slot);
  void CancelReceive(ConnectionSlot& slot);
  void WatchHangup(ConnectionSlot& slot);

  // --- completions (Operation) -----------------------------------------------------
  void OnReceive(ConnectionSlot& slot, const uring::Completion& completion);
  void OnReceiveDirect(ConnectionSlot& slot, const uring::Completion& completion);
  void OnReadable(ConnectionSlot& slot, const uring::Completion& completion);
  void OnHangup(ConnectionSlot& slot, const uring::Completion& completion);

  // Tells the Connection the state of slot.receive. `news`: there are bytes to look at.
  void ReportInput(ConnectionSlot& slot, bool news);
  // Cancels the receive, the watch for a hang-up and a queued handshake step.
  void CancelAll(ConnectionSlot& slot);
  void StopWaiting(ConnectionSlot& slot);

  // Gives released buffers back to the ring, and lets starved connections receive again.
  void RunOnce() {
    if (receive_buffers_.ReturnReleased() > 0 || !starved_.empty()) RearmStarved();
    marks_.RunOnce();
  }
  int64_t NextDeadlineNs() const {
    return std::min(gate_.NextDeadlineNs(), marks_.NextDeadlineNs());
  }
  ReceiveGate& gate() { return gate_; }
  ReceiveDelays& delays() { return delays_; }
  QuickAcks& quick_acks() { return quick_acks_; }
  bool HasWork() const { return wants_buffers() && receive_buffers_.has_released(); }
  // From now on each released buffer wakes the processor, which cannot retire while any is lent.
  void AwaitAllBuffers();

 private:
  bool wants_buffers() const { return awaits_all_buffers_ || !starved_.empty(); }
  void OnBytes(ConnectionSlot& slot, Buffer bytes);
  void NoteReceived(ConnectionSlot& slot, int64_t bytes);
  void StartDirect(ConnectionSlot& slot);
  // As ReceiveMarks::OnReceived.
  bool MarkSocket(ConnectionSlot& slot, int64_t received_bytes);
  void OnPeerLost(ConnectionSlot& slot);
  void RearmStarved();
  void NoteStarved() { receive_buffers_.SetStarved(wants_buffers()); }

  ConnectionDriver& driver_;
  const Turn& turn_;
  uring::Ring& ring_;
  ReceiveBuffers& receive_buffers_;
  const ProcessorOptions& options_;
  const Connection::Limits& limits_;
  RequestMemory& request_memory_;
  ResponseMemory& response_memory_;
  StreamReceiver& streams_;
  NetworkMetrics& metrics_;

  ReceiveGate gate_;
  ReceiveMarks marks_;
  ReceiveDelays delays_{marks_, metrics_};
  QuickAcks quick_acks_{turn_, ring_, metrics_};
  IntrusiveList<ConnectionSlot, StarvedTag> starved_;
  bool awaits_all_buffers_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_RECEIVER_H_
