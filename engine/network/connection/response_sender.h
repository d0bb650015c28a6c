// Puts responses on the wire: buffers gathered into one send through the ring,
// file slices by the cheapest way that does not stall the processor. One operation
// per connection at a time; short sends and short splices go on where they ended.
// No send waits in the kernel: after a short one the connection polls for room (decision 0039).
//
//   buffers       one sendmsg of up to kGatherParts pieces, over several responses
//                 (from zero_copy_min_bytes on without a copy, zero_copy.h)
//   small slices  copied behind the header (pages that are resident; else read
//                 through the ring)
//   hot slices    inline sendfile, a quantum per turn, then the others' turn; a long chunk
//                 while no other connection waits (decision 0065)
//   cold slices   spliced into a pooled pipe by the ring's workers, from there to
//                 the socket inline; with no pipe free, or no worker, read through
//                 the ring
//   a stream      one piece is gathered, encoded and sent, and only then the next; cold
//                 slices are read through the ring. Once the kernel encodes, slices go as
//                 above and buffers by an inline sendmsg.
//
// Every write to the socket passes the slot's LeadSegment, which may shorten the write.
//
// Threads: owner (the processor).
// Owns: transfers (leased while a send needs more than a pointer) and the pipes.
// Borrows: ring, slab, options, metrics.
// Invariant: slot.sending names the operation in flight, if any, and exactly then
// the connection's send side is busy.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_RESPONSE_SENDER_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_RESPONSE_SENDER_H_

#include <sys/socket.h>

#include <cstdint>
#include <memory>
#include <optional>

#include "engine/base/object_pool.h"
#include "engine/memory/buffer_allocator.h"
#include "engine/memory/slab_pool.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/connection/resident_ranges.h"
#include "engine/network/connection/slice_copier.h"
#include "engine/network/connection/stream_gatherer.h"
#include "engine/network/connection/zero_copy.h"
#include "engine/network/network_metrics.h"
#include "engine/network/server_options.h"
#include "engine/uring/ring.h"
#include "engine/uring/splice_pipe.h"

namespace gyre {

// What an operation in the kernel points to, and a pipe's content.
struct Transfer {
  msghdr message = {};
  iovec parts[kGatherParts];
  Buffer read;
  iovec read_part = {};
  uring::PipeFds pipe;
  bool has_pipe = false;
  uint32_t pipe_bytes = 0;
};

class ResponseSender {
 public:
  // What the processor does about it.
  class Host {
   public:
    // The front request of slot.output has left (or needs no bytes).
    virtual void OnFrontSent(ConnectionSlot& slot) = 0;
    // The front response asks for the connection's end.
    virtual void OnCloseResponse(ConnectionSlot& slot) = 0;
    // `reason` null: the peer is gone, which is no news.
    virtual void OnSendFailed(ConnectionSlot& slot, const char* reason) = 0;
    // The quantum is used up: call Continue in a later turn.
    virtual void OnQuantumUsed(ConnectionSlot& slot) = 0;

   protected:
    ~Host() = default;
  };

  ResponseSender(Host& host, uring::Ring& ring, SlabPool& slab, const ProcessorOptions& options,
                 NetworkMetrics& metrics);
  // Precondition: the ring's thread has ended, or no splice is in flight.
  ~ResponseSender();

  // Sends from where the front response stands until an operation is in flight,
  // the quantum is used up, or nothing is ready.
  void Continue(ConnectionSlot& slot) { Continue(slot, std::nullopt); }
  // Whether the next chunk of a file may take several quanta, because no other connection waits.
  void set_allows_long_chunk(bool allows) { allows_long_chunk_ = allows; }
  // Queues the goodbye of the connection's stream.
  static void EndStream(ConnectionSlot& slot);
  // An operation of the sending side was retired. The completions of one `turn` were reaped
  // together, and share their probes of the page cache.
  void OnCompletion(ConnectionSlot& slot, Operation operation, const uring::Completion& completion,
                    std::optional<uint32_t> turn = std::nullopt);
  // A completion of OpKind::kSendZeroCopy: whose connection it moved on; null when
  // it names none.
  ConnectionSlot* OnZeroCopy(const uring::Completion& completion);
  // The bytes that the peer has taken out of the full socket since the wait for room began, or
  // since the last call. The wait itself ends only when a third of the socket's buffer is free.
  int64_t MeasureTakenBytes(ConnectionSlot& slot);
  // Cancels the send in flight (SendOperation::kZeroCopy).
  void CancelZeroCopy(ConnectionSlot& slot) { zero_copy_.Cancel(slot); }
  // As ZeroCopySends'.
  int64_t zero_copy_excess_bytes() const { return zero_copy_.excess_bytes(); }
  // The ring has the slab as fixed buffers.
  void OnSlabRegistered() { zero_copy_.OnSlabRegistered(); }
  // Nothing of the slot is in flight and nothing more will be sent.
  void Abandon(ConnectionSlot& slot);
  // Once, before the ring goes.
  void Stop() { pipes_.reset(); }

 private:
  // `turn`, here and below: as ResidentRanges::Find has it, for the front response.
  void Continue(ConnectionSlot& slot, std::optional<uint32_t> turn);
  void OnCloseResponse(ConnectionSlot& slot);
  // True: the stream has nothing left to do, and the front of the output goes the plain way.
  bool ContinueStream(ConnectionSlot& slot);
  // True: no encoded byte and no output of the stream's own waits.
  bool FlushStream(ConnectionSlot& slot);
  void OnSendDone(ConnectionSlot& slot, int32_t bytes);
  void CountPiece(SlotStream& stream, int64_t bytes);
  // True, for these three: go on at once.
  bool SendBuffers(ConnectionSlot& slot);
  bool SendNow(ConnectionSlot& slot, iovec* parts, int count);
  bool ContinueSlice(ConnectionSlot& slot, std::optional<uint32_t> turn);
  // True: the quantum is used up, and the connection now waits for its next turn.
  bool YieldsTurn(ConnectionSlot& slot);
  // The quantum for the slot's next chunk, which uses up the permission for a long chunk.
  int64_t TakeQuantum(const ConnectionSlot& slot);
  bool CopySmallSlice(ConnectionSlot& slot, int64_t position, int64_t chunk_bytes);
  bool Sendfile(ConnectionSlot& slot, const FileSlice& slice, int64_t position,
                int64_t chunk_bytes);
  bool StartSplice(ConnectionSlot& slot, const FileSlice& slice, int64_t position,
                   int64_t left_bytes);
  bool DrainPipe(ConnectionSlot& slot);
  void StartSend(ConnectionSlot& slot, iovec* parts, int count, int64_t bytes, bool more_follows);
  // After an inline call that moved no byte: true where it is to be made again. `if_none`
  // is why there was none to move.
  bool OnNothingSent(ConnectionSlot& slot, const IoResult& sent, const char* if_none);
  void OnSentInline(ConnectionSlot& slot, int64_t bytes);
  void StartRead(ConnectionSlot& slot, const FileSlice& slice, int64_t position,
                 int64_t chunk_bytes);
  // What is left of the front part.
  void StartRead(ConnectionSlot& slot);
  // The read that the kernel did not begin. This thread waits for the disk, as a last resort.
  static IoResult ReadHere(ConnectionSlot& slot);
  bool CopyParts() const;
  void OnShortSend(ConnectionSlot& slot);
  // `is_short`: the send has left some of its bytes behind.
  void OnSendCompletion(ConnectionSlot& slot, IoResult result, bool is_short,
                        std::optional<uint32_t> turn);
  void OnWritable(ConnectionSlot& slot, IoResult polled);
  void WaitWritable(ConnectionSlot& slot);
  uring::Token BeginWait(ConnectionSlot& slot);
  void SetBusy(ConnectionSlot& slot, ConnectionSlot::SendOperation operation);
  void Fail(ConnectionSlot& slot, const char* reason);
  Transfer& TransferOf(ConnectionSlot& slot);
  void ReleasePipe(Transfer& transfer);
  void ReleaseTransfer(ConnectionSlot& slot);

  Host& host_;
  uring::Ring& ring_;
  SlabAllocator buffers_;
  const ProcessorOptions& options_;
  NetworkMetrics& metrics_;
  SliceCopier copier_;
  ResidentRanges resident_;
  ZeroCopySends zero_copy_;
  StreamGatherer gatherer_;
  std::unique_ptr<uring::SplicePipePool> pipes_;
  ObjectPool<Transfer, 4> transfers_;
  bool allows_long_chunk_ = false;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_RESPONSE_SENDER_H_
