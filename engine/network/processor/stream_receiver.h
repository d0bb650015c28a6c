// Passes the received bytes of connections with a stream through that stream: into the handshake,
// whose steps run on other threads, and afterwards into the connection's NetworkReceive. The caller
// reports the input to the Connection.
//
// Threads: owner (the processor); the steps come back from any thread.
// Owns: the mailbox of finished steps.
// Invariant: a step counts as an operation of its connection, and no receive is armed beside it.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_STREAM_RECEIVER_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_STREAM_RECEIVER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "engine/concurrent/mpsc_queue.h"
#include "engine/memory/slab_pool.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/connection/network_receive.h"
#include "engine/network/connection/slot_stream.h"
#include "engine/network/processor/close_log.h"
#include "engine/network/processor/receive_buffers.h"
#include "engine/network/processor/request_memory.h"
#include "engine/network/processor/response_budget.h"

namespace gyre {

class StreamReceiver final : private SlotStream::StepSink {
 public:
  StreamReceiver(ConnectionTable& table, Waker& waker, SlabPool& slab,
                 RequestMemory& request_memory, CloseLog& close_log);

  // Gives a new connection a stream from its listener.
  void Open(ConnectionSlot& slot);
  void OnWire(ConnectionSlot& slot, absl::string_view wire);

  // --- large frames ----------------------------------------------------------------
  // The place for a direct receive, whose bytes may fill `room_bytes` of the frame. The place
  // is small unless `budget` has plenty of room.
  NetworkReceive::Target BeginDirect(ConnectionSlot& slot, size_t room_bytes,
                                     const ResponseBudget& budget);
  // Decodes into the frame, and calls NetworkReceive::OnDirectDone.
  void OnDirectDone(ConnectionSlot& slot, size_t wire_bytes);

  // --- handshake steps -------------------------------------------------------------
  bool HasMail() const { return !finished_steps_.Empty(); }
  // The connection of the next finished step, or null.
  ConnectionSlot* PopStep();
  // Follows PopStep. True: the step has completed the handshake.
  bool OnStepDone(ConnectionSlot& slot);
  void MaybeCancelStep(ConnectionSlot& slot);
  // Returns when no other thread touches a stream or this processor any more.
  void Stop();

 private:
  void EnqueueStepDone(SlotStream* stream) override;
  // True: a step has begun.
  bool Handshake(ConnectionSlot& slot, absl::string_view wire);
  void Decode(ConnectionSlot& slot, absl::string_view wire);
  // Tells the Connection the stream's state.
  void Report(ConnectionSlot& slot);

  ConnectionTable& table_;
  Waker& waker_;
  SlabPool& slab_;
  RequestMemory& request_memory_;
  CloseLog& close_log_;

  MpscQueue finished_steps_;
  int64_t begun_steps_ = 0;  // without the cancelled steps
  // A step's last touch of this processor; Stop acquires it.
  std::atomic<int64_t> returned_steps_{0};
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_STREAM_RECEIVER_H_
