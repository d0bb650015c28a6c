// Turns the bytes of one connection into frames. A frame that lies whole in one
// received buffer becomes a slice of it, without a copy; one that straddles is
// copied into slab memory that grows with the bytes that came; one above
// kSlabMaxBytes goes into a large range, and once the bytes at hand are used up
// the rest is received straight into it (wants_direct). Behind any frame in a range, a frame
// above 64 KiB counts as large too, if ranges are to spare. A streamed body is never gathered:
// each received buffer of the body comes out as a frame of its own.
//
// The size a peer announces reserves nothing but address space. A frame that is not
// whole is charged for the memory it lies in as that grows (MemoryUse::kPartial); one
// that is, for its size, all at once. A frame's parse is charged with the frame.
//
// A frame is undecided until its decoder knows its size. Such a frame is gathered and inspected
// first, and charged afterwards. Bytes whose charge was refused count as received ahead. The budget
// avoids deadlock only if it knows what each holder still needs. So an undecided frame is either
// a head, which is small and gives back its charge before it asks for more, or it has claimed
// the most that it can take while undecided as its need.
//
// Threads: owner (the connection's processor).
// Owns: bytes not yet given out, and a stateful decoder's state.
// Borrows: the memory, per call; the decoder, which is the same in every call.
// Invariant: bytes come out in the order they were appended, each exactly once,
// less the framing.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_NETWORK_RECEIVE_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_NETWORK_RECEIVE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "engine/memory/buffer.h"
#include "engine/memory/memory_pool.h"
#include "engine/network/connection/received_pieces.h"
#include "engine/network/connection_decoder.h"
#include "engine/network/frame_decoder.h"
#include "engine/network/frame_parse.h"

namespace gyre {

// Where frames get their memory and its price; refusal is backpressure.
class ReceiveMemory {
 public:
  // Charges the budget; false: no room now.
  virtual bool TryCharge(int64_t bytes, MemoryUse use) = 0;
  virtual void Uncharge(int64_t bytes, MemoryUse use) = 0;
  // Of what was charged as partial: the rest of the frame is here.
  virtual void MakeWhole(int64_t bytes) = 0;
  // A buffer of that size, at most kSlabMaxBytes.
  virtual Buffer Allocate(uint32_t size_bytes) = 0;
  Buffer CopyOf(const Buffer& bytes) {
    Buffer copy = Allocate(bytes.size_bytes());
    std::copy_n(bytes.data(), bytes.size_bytes(), copy.data());
    return copy;
  }
  // A range of which nothing may be touched yet; empty when all are in use.
  virtual Buffer TryAllocateLarge(uint32_t size_bytes) = 0;
  // Lets the first `size_bytes` of such a range be used. False: no memory for them now.
  // The default fits ranges that are usable from the start.
  virtual bool TryOpenLarge(const Buffer& range, int64_t size_bytes) { return true; }
  // True: frames that slab memory could hold may take ranges too.
  virtual bool has_spare_ranges() const { return false; }
  // True: too many received buffers are held already; copy out.
  virtual bool lent_too_many() const = 0;
  // A frame with its framing takes no more, whatever its decoder says.
  int64_t max_frame_bytes = INT64_MAX;
  // Grows by the bytes that are copied from received buffers into frames.
  int64_t assembled_bytes = 0;

 protected:
  ~ReceiveMemory() = default;
};

class NetworkReceive {
 public:
  enum class Status : uint8_t {
    kFrame,
    kNeedMore,  // everything appended was looked at
    kNoMemory,  // refused; ask again when there is room
    kInvalid,   // no further call
  };
  struct Frame {
    Buffer payload;             // may be empty
    int64_t charged_bytes = 0;  // as whole; the taker uncharges them
    int64_t remaining_body_bytes = 0;
    bool is_body_piece = false;
    // Null unless the decoder keeps state. The taker takes the fields before the next call.
    FrameParse* parse = nullptr;
  };
  struct Target {
    char* to = nullptr;
    size_t size_bytes = 0;
  };

  NetworkReceive() = default;
  NetworkReceive(const NetworkReceive&) = delete;
  NetworkReceive& operator=(const NetworkReceive&) = delete;

  // Received bytes, in order. Small pieces that must wait are packed together.
  void Append(Buffer bytes, ReceiveMemory& memory);

  // For the end of a run of frames: moves the bytes that must wait out of a much larger block.
  void MaybeShrinkFront(ReceiveMemory& memory);

  // The next whole frame. On kInvalid `*reason` says why. `*frame` may hold an earlier frame.
  Status Next(const FrameDecoder& decoder, ReceiveMemory& memory, Frame* frame,
              const char** reason);

  // The oldest received buffer, if it begins with a frame that Next has not begun; else null.
  const Buffer* PeekFront() const {
    return assembling_ || in_body() || pending_bytes_ == 0 ? nullptr : &front();
  }
  // Drops whole frames from the start of that buffer.
  void SkipFront(uint32_t bytes) { DropFront(bytes); }
  // For a caller that inspects that buffer itself, and calls EndFrame for each frame that it skips.
  // Null unless the decoder keeps state and Next has used it.
  ConnectionDecoder* connection_decoder() { return decoder_.get(); }

  // The bytes that are held and not charged: those not yet looked at, and those that are owed.
  int64_t unparsed_bytes() const { return pending_bytes_ + owed_bytes_; }
  // What the frame under way holds of the budget, as partial.
  int64_t charged_bytes() const { return charged_bytes_; }
  // The most that the frame may still be charged while it holds a charge.
  int64_t uncharged_bytes() const { return std::max<int64_t>(0, NeededBytes() - charged_bytes_); }
  // What its peer has still to send of it, as far as can be told.
  int64_t missing_bytes() const {
    return std::max<int64_t>(0, total_bytes_ - assembled_bytes_ - pending_bytes_);
  }
  // There is something for Next() to look at.
  bool has_unseen() const {
    return unparsed_bytes() > 0 || (decided_ && assembled_bytes_ == total_bytes_);
  }
  // False: what came cannot hold a whole frame.
  bool MayHoldFrame(const FrameDecoder& decoder) const;
  // Between a frame's first byte and its last.
  bool mid_frame() const { return assembling_ || pending_bytes_ > 0 || in_body(); }
  // The head of a streamed body was given out, and the last piece was not.
  bool in_body() const { return remaining_body_bytes_ > 0 && !assembling_; }

  // A large frame is under way and nothing is pending: receive into direct_target.
  bool wants_direct() const { return in_large_frame() && unparsed_bytes() == 0; }
  // A large frame of a known size is under way and not whole yet.
  bool in_large_frame() const { return decided_ && large_ && assembled_bytes_ < total_bytes_; }
  // An undecided frame has declared its need.
  bool has_claim() const { return undecided() && claimed_bytes_ > 0; }
  // The frame under way lies in a large range, decided or not.
  bool in_range() const { return assembling_ && large_; }
  // The frame under way, or else the last frame, is large. The next frame is likely to be so too.
  bool expects_large_frames() const { return large_ && !undecided(); }
  Target direct_target(size_t max_bytes) const;
  // Charges for up to `max_bytes` ahead of a direct receive whose data is known to be
  // waiting, and says for how many; 0: refused.
  int64_t TryChargeDirect(int64_t max_bytes, ReceiveMemory& memory);
  // The direct receive is over, and filled in so many. What it left is given back.
  void OnDirectDone(int64_t bytes, ReceiveMemory& memory);

  // Gives up on the frame under way: what came of it, framing included, is `*frame`.
  // False: nothing was gathered, or a receive may be writing into it.
  bool TakeUnfinished(Frame* frame, ReceiveMemory& memory);
  // Hands everything to `to`, which is empty, and is empty afterwards. Bytes that lie
  // in received buffers are copied out of them; what a frame under way was charged
  // goes along. No direct receive is in flight.
  void MoveTo(NetworkReceive* to, ReceiveMemory& memory);

  // Drops everything; the connection is going.
  void Clear(ReceiveMemory& memory);

 private:
  bool undecided() const { return assembling_ && !decided_; }
  int64_t parse_bytes() const {
    return decoder_ == nullptr ? 0 : decoder_->parse().charged_bytes();
  }
  const Buffer& front() const { return pending_.front().bytes; }
  void DropFront(uint32_t bytes);
  void PushFront(Buffer bytes, ReceiveMemory& memory);

  // A checked verdict on the frame that begins with `bytes`.
  FrameDecoder::Verdict Inspect(const FrameDecoder& decoder, absl::string_view bytes,
                                int64_t seen_bytes, const ReceiveMemory& memory);
  // The next piece of the body, described as the head of the rest of the body.
  FrameDecoder::Verdict NextBodyPiece(int64_t max_bytes) const;
  // For a frame that lies whole in the front buffer.
  Status TakeFront(const FrameDecoder::Verdict& verdict, ReceiveMemory& memory, Frame* frame);
  // Goes on with the assembly, as far as the bytes and the memory reach.
  Status Assemble(const FrameDecoder& decoder, ReceiveMemory& memory, Frame* frame,
                  const char** reason);
  // Notes the bytes that stay without a charge, and returns kNoMemory.
  Status Refused();

  // --- an undecided frame. kFrame: the frame is decided ------------------------------
  Status Gather(const FrameDecoder& decoder, ReceiveMemory& memory, const char** reason);
  // Notes the size at which the decoder, having seen `seen_bytes`, is asked again.
  void AwaitMore(int64_t seen_bytes);
  // `max_bytes` is the most that the frame can gather.
  void Claim(int64_t max_bytes, ReceiveMemory& memory);
  // The most that the undecided frame may have, with its parse.
  int64_t MostFrameBytes(const ReceiveMemory& memory) const;
  bool TryMakeRoom(int64_t needed_bytes, int64_t max_bytes, ReceiveMemory& memory);
  Status Decide(const FrameDecoder::Verdict& verdict, ReceiveMemory& memory);

  // --- a decided frame ---------------------------------------------------------------
  // The size above which the next frame gets a range.
  int64_t MostCopiedBytes(const FrameDecoder& decoder, const ReceiveMemory& memory) const;
  bool TryStartAssembly(const FrameDecoder::Verdict& verdict, int64_t most_copied_bytes,
                        ReceiveMemory& memory);
  Status FillAssembly(ReceiveMemory& memory);
  void TakeAssembly(Frame* frame);

  void Grow(uint32_t capacity_bytes, ReceiveMemory& memory);
  bool TryMoveToRange(int64_t size_bytes, ReceiveMemory& memory);
  // The most that the frame under way, with its parse, can be charged; 0 for a head.
  int64_t NeededBytes() const;
  // The memory that the assembly takes now, without the parse.
  int64_t HeldBytes() const;
  // What the first `bytes` of the frame take of a large range.
  int64_t InRange(int64_t bytes) const;
  // Charges until the frame holds `bytes` of the budget, and the charge of its parse.
  bool TryChargeUpTo(int64_t bytes, ReceiveMemory& memory);
  void UnchargeDownTo(int64_t bytes, ReceiveMemory& memory);

  ReceivedPieces pending_;
  int64_t pending_bytes_ = 0;
  int64_t remaining_body_bytes_ = 0;            // behind the assembly, if there is one
  std::unique_ptr<ConnectionDecoder> decoder_;  // null unless the decoder keeps state
  union {
    uint32_t skip_bytes_ = 0;  // of a decided frame
    uint32_t claimed_bytes_;   // of an undecided frame; 0: it is a head
  };
  uint16_t trailer_bytes_ = 0;
  bool assembling_ : 1 = false;
  bool decided_ : 1 = false;  // the size of the assembly's frame is known
  bool large_ : 1 = false;

  // A frame has at most LargeRanges::kMaxRangeBytes, so 32 bits keep the slot small.
  Buffer assembly_;  // its size is its capacity
  int32_t assembled_bytes_ = 0;
  int32_t total_bytes_ = 0;  // framing and payload; while undecided, the least that can decide
  int32_t charged_bytes_ = 0;
  int32_t owed_bytes_ = 0;  // of the assembly and the parse, since their charge was refused
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_NETWORK_RECEIVE_H_
