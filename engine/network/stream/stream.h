// A protocol between a connection's socket and its frames, such as TLS. Every received byte passes
// the stream before the frame decoder, and every answer and push passes the stream at the moment
// of sending. A stream also has output of its own. A plain connection has no stream.
//
// Threads: the connection's processor of the moment. During a handshake step the processor calls
// only TryCancelStep and OnDeadlinePassed.
// Owns: the protocol's state and an incomplete record.  Borrows: its factory and the slab.
#ifndef GYRE_ENGINE_NETWORK_STREAM_STREAM_H_
#define GYRE_ENGINE_NETWORK_STREAM_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/base/io_result.h"
#include "engine/memory/buffer.h"

namespace gyre {

class SlabPool;
namespace uring {
class Ring;
}

class Stream {
 public:
  enum class State : uint8_t {
    kHandshaking,
    kOpen,
    kPeerFinished,  // the peer sends no more, and may still read
    kFailed,        // only the stream's own output may still leave
  };

  class StepListener {
   public:
    // Runs on the step's thread, and gives the stream back to the processor.
    virtual void OnStepDone() = 0;

   protected:
    ~StepListener() = default;
  };

  struct Established {
    std::string principal;
    std::string early_wire;  // came behind the handshake, and belongs to Decode
  };

  // The stream's next step in receiving, for a processor that is short of memory.
  struct Need {
    size_t wire_bytes = 0;     // complete the record under way; 0: no record's size is known
    int64_t memory_bytes = 0;  // are held beyond held_bytes() once those bytes have come
  };

  virtual ~Stream() = default;

  virtual State state() const = 0;
  // The reason for kFailed, for the log.
  virtual const char* failure() const = 0;
  // The memory of the handshake or of an incomplete record.
  virtual int64_t held_bytes() const = 0;
  // The memory that the stream keeps from its handshake's end on, even while idle.
  virtual int64_t state_bytes() const { return 0; }
  virtual Need need() const { return {}; }
  // The bytes at a record's beginning that tell its size.
  virtual size_t header_bytes() const { return 0; }
  // CHECK-fails on a contradiction in the stream's state.
  virtual void CheckInvariants() const {}

  // --- the handshake ---------------------------------------------------------------
  // Copies `wire`. True: a step has gone to another thread, which will tell `listener`.
  virtual bool Handshake(absl::string_view wire, StepListener& listener) = 0;
  // True: the step had not begun, and the listener will not be told.
  virtual bool TryCancelStep() = 0;
  // The connection is about to be closed because its login took too long.
  virtual void OnDeadlinePassed() = 0;
  // Once, after the step that led to kOpen.
  virtual Established TakeEstablished() = 0;

  // --- receiving -------------------------------------------------------------------
  // Takes bytes off `*wire` while the stream is open and `plain` has room for the next record.
  // Returns the count of plain bytes; the rest of `plain` may have been overwritten. Room for
  // undecoded_bytes() + wire->size() is always enough.
  virtual size_t Decode(absl::string_view* wire, absl::Span<char> plain) = 0;
  virtual size_t undecoded_bytes() const = 0;

  // --- sending ---------------------------------------------------------------------
  virtual bool has_output() const = 0;
  // The stream's own output, followed by `plain` in its wire form. The results must reach the
  // socket whole and in order.
  virtual Buffer Encode(absl::string_view plain) = 0;
  // Adds the protocol's goodbye to the own output. No plain bytes follow.
  virtual void End() = 0;

  // --- sending through the kernel --------------------------------------------------
  virtual bool may_offload() const = 0;
  // All results of Encode have reached the socket. True: from now on the kernel encodes the plain
  // bytes that the socket is given. may_offload() is false afterwards.
  virtual bool TryOffload(uring::Ring& ring, int socket_fd) = 0;
  // Takes the place of Encode for the own output of an offloaded stream. Does not block.
  virtual IoResult SendOutput(uring::Ring& ring, int socket_fd) = 0;
};

// Threads: any. Outlives the server.
class StreamFactory {
 public:
  virtual ~StreamFactory() = default;
  // Runs on a processor for each new connection, and must be cheap. Null `slab`: the heap.
  virtual std::unique_ptr<Stream> NewStream(SlabPool* slab) = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_STREAM_STREAM_H_
