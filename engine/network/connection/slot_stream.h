// A connection's stream and the wire bytes around it. The slot holds only a pointer, which is null
// for plain text. The object moves with its connection to another processor.
//
// Threads: owner (the connection's processor); OnStepDone any.
// Owns: the stream and the buffers.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_SLOT_STREAM_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_SLOT_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "engine/base/intrusive_list.h"
#include "engine/concurrent/mpsc_queue.h"
#include "engine/memory/buffer.h"
#include "engine/network/stream/stream.h"

namespace gyre {

// A socket's low-water mark, which the processor's ReceiveMarks sets.
struct ReceiveMark : IntrusiveListNode<> {
  int64_t deadline_ns = 0;
  int fd = -1;
  int32_t bytes = 0;         // 0: the socket has no mark
  bool has_expired = false;  // during the frame or the delay under way
};

struct SlotStream final : MpscNode, Stream::StepListener {
  class StepSink {
   public:
    virtual void EnqueueStepDone(SlotStream* stream) = 0;

   protected:
    ~StepSink() = default;
  };

  void OnStepDone() override { sink->EnqueueStepDone(this); }

  std::unique_ptr<Stream> protocol;

  // The way back from a handshake step.
  StepSink* sink = nullptr;
  uint32_t slot_index = 0;
  // Copies of the protocol's answers, because nobody may ask during a step.
  bool mid_record = false;
  int64_t held_bytes = 0;
  int64_t state_bytes = 0;
  int64_t counted_state_bytes = 0;  // in NetworkThreads
  // Promised by the ReceiveGate, and counted as received ahead until the stream reports again.
  int64_t reserved_bytes = 0;

  // A direct receive lands here, and is decoded into so many bytes of the large frame.
  Buffer direct_wire;
  size_t direct_room_bytes = 0;
  ReceiveMark mark;

  Buffer unsent;                     // encoded, and so bound to leave next
  int64_t piece_bytes = 0;           // the size of `unsent` at its first send on this processor
  int64_t counted_unsent_bytes = 0;  // in the response budget
  bool offloaded = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_SLOT_STREAM_H_
