// Turns a connection's whole frames into a run of requests, and starts the run inline or hands it
// to the handlers. A connection that has had its share of a turn yields to the others.
//
// A pipelined run lasts while the handler answers before it returns, so its requests never overlap.
// Inline, each frame is taken when the request before it is answered. For a handler thread, the
// dispatcher peeks at the frames behind the first, and takes them when it knows which have started.
//
// Threads: owner (the processor).
// Owns: the line of connections that yielded.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_DISPATCHER_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_DISPATCHER_H_

#include <array>
#include <cstdint>

#include "engine/base/intrusive_list.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/connection/creation_rate.h"
#include "engine/network/connection/network_receive.h"
#include "engine/network/network_metrics.h"
#include "engine/network/network_threads.h"
#include "engine/network/processor/close_log.h"
#include "engine/network/processor/connection_driver.h"
#include "engine/network/processor/frame_cursor.h"
#include "engine/network/processor/processor_seat.h"
#include "engine/network/processor/receiver.h"
#include "engine/network/processor/request_memory.h"
#include "engine/network/processor/responder.h"
#include "engine/network/processor/response_memory.h"
#include "engine/network/processor/run_clock.h"
#include "engine/network/processor/run_handover.h"
#include "engine/network/processor/turn.h"
#include "engine/network/request/request_channel.h"
#include "engine/network/request/request_handler.h"
#include "engine/network/request/request_run.h"
#include "engine/network/server_options.h"

namespace gyre {

class Dispatcher {
 public:
  Dispatcher(ConnectionDriver& driver, const Turn& turn, ProcessorSeat& seat,
             const ProcessorOptions& options, const Connection::Limits& limits,
             RequestChannel& channel, RequestHandler& handler, RequestMemory& request_memory,
             ResponseMemory& response_memory, Receiver& receiver, Responder& responder,
             RunHandover& handover, CloseLog& close_log, NetworkThread& thread,
             NetworkMetrics& metrics);

  // ConnectionStep::kDispatch.
  void DispatchFrames(ConnectionSlot& slot);
  // A handler thread has finished starting the run.
  void OnRunStarted(ConnectionSlot& slot, ConnectionRequest* first);
  // Takes the frame's payload and charge.
  ConnectionRequest* MakeRequest(ConnectionSlot& slot, NetworkReceive::Frame& frame);
  // Releases slot.next_request, if there is such a request.
  void DropNextRequest(ConnectionSlot& slot);
  // Tells a request in flight if it holds up received bytes that should not wait.
  void MaybeEndWait(ConnectionSlot& slot);
  // Tells the handler that the session's connection has ended, if the handler has asked for that.
  void MaybeTellClosed(const Session& session) {
    if (session.close_tag != 0) handler_.OnTaggedConnectionClosed(session.close_tag);
  }

  bool has_yielded() const { return !yielded_.empty(); }
  void ServeYielded();
  static void StopWaiting(ConnectionSlot& slot);
  // From now on a connection drains once it has dispatched a run.
  void OnDrain() { draining_ = true; }

 private:
  // False: the connection has had its share of this turn, and now waits in line.
  bool MayTakeMore(ConnectionSlot& slot);
  int64_t QuantumBytes() const;
  // The next whole frame as a request, or null. In the connection's share of the turn, the request
  // counts at least `least_bytes`.
  ConnectionRequest* TakeFrame(ConnectionSlot& slot, int64_t least_bytes);
  void AfterTaking(ConnectionSlot& slot);
  void RefuseFrame(ConnectionSlot& slot, const char* reason);
  // The first of a run's linked requests, or null.
  ConnectionRequest* TakeRun(ConnectionSlot& slot, RequestRun* run, int64_t* bytes);
  bool RunsInline(const Request& request) const {
    return options_.connection.dispatch == Dispatch::kInline && handler_.RunsInline(request);
  }
  void SendRun(ConnectionSlot& slot, ConnectionRequest* first);
  void StartInline(ConnectionSlot& slot, ConnectionRequest* first);
  ConnectionRequest* NewRequest(ConnectionSlot& slot, Buffer frame, int64_t charged_bytes);
  // Asks the handler how the request may run.
  void Classify(ConnectionSlot& slot, ConnectionRequest* request);

  // --- pipelined runs --------------------------------------------------------------
  bool MayPipeline(const ConnectionSlot& slot) const;
  // A run ends when its answers have so many bytes. 0: memory is short, and runs have one request.
  int64_t RoomForAnswers() const;
  // False: no request was started. A request for the handlers is left in slot.next_request.
  bool StartPipelined(ConnectionSlot& slot);
  // The next request if it runs inline, or else null.
  ConnectionRequest* TakeInlineRequest(ConnectionSlot& slot);
  // Starts `request`, and reuses the object for the following frames while their answers go to the
  // send buffer. Returns the request if its last answer did not go there, or else null.
  ConnectionRequest* StartIntoSendBuffer(ConnectionSlot& slot, ConnectionRequest* request,
                                         int64_t room_bytes, RunClock& clock);
  // Gives the answered `request` the next frame of `frames`. False: TakeFrame must take that frame.
  bool TryRefill(ConnectionSlot& slot, FrameCursor& frames, ConnectionRequest& request);
  // Queues the send buffer's answers as one response. Their requests ran in the given time.
  void QueueSendBuffer(ConnectionSlot& slot, int64_t begin_ns, int64_t end_ns);
  // Queues a started request whose answer is not in the send buffer. Returns what the answer
  // counts towards the run's bytes, which is kEndsRun if the next request must wait.
  int64_t QueueStarted(ConnectionSlot& slot, ConnectionRequest* request, int64_t started_ns);
  bool MayPeek(const ConnectionSlot& slot, const ConnectionRequest& first) const;
  // Links the whole frames of the oldest received buffer behind `first`, and leaves their bytes.
  void PeekFrames(ConnectionSlot& slot, ConnectionRequest* first, RequestRun* run, int64_t* bytes);
  void CountFrames(ConnectionSlot& slot, int64_t count);
  // Releases a request that is not in flight.
  void Discard(ConnectionRequest* request);

  ConnectionDriver& driver_;
  const Turn& turn_;
  ProcessorSeat& seat_;
  const ProcessorOptions& options_;
  const Connection::Limits& limits_;
  RequestChannel& channel_;
  RequestHandler& handler_;
  RequestMemory& request_memory_;
  ResponseMemory& response_memory_;
  Receiver& receiver_;
  Responder& responder_;
  RunHandover& handover_;
  CloseLog& close_log_;
  NetworkThread& thread_;
  NetworkMetrics& metrics_;

  IntrusiveList<ConnectionSlot, YieldTag> yielded_;
  int64_t inline_request_ns_ = 0;  // a moving average
  bool draining_ = false;
  // Connections share these by a hash, because a slot has no room for one.
  std::array<CreationRate, 256> ended_waits_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_DISPATCHER_H_
