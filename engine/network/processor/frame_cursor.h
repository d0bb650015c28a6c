// Walks over the whole frames of a connection's oldest received buffer, at a fraction of the cost
// of NetworkReceive::Next. The cursor stops at anything else: a part of a frame, an invalid frame,
// or the head of a body. The frames stay in the buffer until the caller skips them.
//
// Threads: owner (the processor).
// Borrows: the buffer and the decoder's state, so the connection's input must not change meanwhile.
#ifndef GYRE_ENGINE_NETWORK_PROCESSOR_FRAME_CURSOR_H_
#define GYRE_ENGINE_NETWORK_PROCESSOR_FRAME_CURSOR_H_

#include <algorithm>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "engine/memory/buffer.h"
#include "engine/memory/large_ranges.h"
#include "engine/network/checked_verdict.h"
#include "engine/network/connection/connection_table.h"
#include "engine/network/connection_decoder.h"
#include "engine/network/frame_decoder.h"
#include "engine/network/frame_parse.h"

namespace gyre {

class FrameCursor {
 public:
  struct Frame {
    const char* payload = nullptr;
    uint32_t payload_bytes = 0;
    uint32_t frame_bytes = 0;  // with the framing
    int64_t charge_bytes = 0;  // with the parse too
  };

  // The connection has had a frame, and awaits no login.
  explicit FrameCursor(ConnectionSlot& slot)
      : decoder_(slot.decoder()),
        stateful_(slot.receive.connection_decoder()),
        max_frame_bytes_(std::min<int64_t>(slot.max_frame_bytes(), LargeRanges::kMaxRangeBytes)) {
    if (const Buffer* const front = slot.receive.PeekFront()) {
      block_ = front->block();
      bytes_ = front->view();
    }
  }

  // Null: there are no bytes to walk over.
  const BufferBlock* block() const { return block_; }
  // The bytes of the frames that were passed.
  uint32_t offset_bytes() const { return offset_bytes_; }

  // False: no whole frame lies at the cursor.
  [[gnu::always_inline]] bool Peek(Frame* frame) {
    const absl::string_view rest(bytes_.data() + offset_bytes_, bytes_.size() - offset_bytes_);
    if (rest.empty()) return false;
    if (stateful_ == nullptr) return Describe(decoder_.Inspect(rest, 0), rest, frame);
    if (!Describe(stateful_->Inspect(rest, max_frame_bytes_), rest, frame)) return false;
    frame->charge_bytes += stateful_->parse().charged_bytes();
    return true;
  }
  // Moves behind the frame that Peek has found. Returns its parse, as ConnectionDecoder::EndFrame
  // does, or null. A stateful decoder cannot go back, so its frame must then be skipped.
  FrameParse* Pass(const Frame& frame) {
    offset_bytes_ += frame.frame_bytes;
    return stateful_ == nullptr ? nullptr : &stateful_->EndFrame();
  }

 private:
  bool Describe(const FrameDecoder::Verdict& verdict, absl::string_view rest, Frame* frame) const {
    const int64_t most_bytes = std::min(static_cast<int64_t>(rest.size()), max_frame_bytes_);
    const bool is_whole = CheckedVerdict(verdict, most_bytes).kind == FrameDecoder::Kind::kFrame;
    if (!is_whole || verdict.body_bytes != 0) return false;
    const int64_t frame_bytes = verdict.frame_bytes();
    *frame = {rest.data() + verdict.skip_bytes, static_cast<uint32_t>(verdict.payload_bytes),
              static_cast<uint32_t>(frame_bytes), frame_bytes};
    return true;
  }

  const FrameDecoder& decoder_;
  ConnectionDecoder* const stateful_;
  const int64_t max_frame_bytes_;
  const BufferBlock* block_ = nullptr;
  absl::string_view bytes_;
  uint32_t offset_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_PROCESSOR_FRAME_CURSOR_H_
