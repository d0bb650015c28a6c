// Runs a StatefulDecoder for one connection, and keeps the decoder's state, its place in the frame
// under way and that frame's fields.
//
// Threads: owner (the connection's).
// Owns: the parse.  Borrows: the decoder.
// Invariant: the decoder never reads a byte of a frame twice, however often Inspect is called.
#ifndef GYRE_ENGINE_NETWORK_CONNECTION_DECODER_H_
#define GYRE_ENGINE_NETWORK_CONNECTION_DECODER_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "engine/network/frame_decoder.h"
#include "engine/network/frame_parse.h"

namespace gyre {

class StatefulDecoderBase;

class ConnectionDecoder {
 public:
  // `decoder` keeps state.
  explicit ConnectionDecoder(const FrameDecoder& decoder);

  // `bytes` begins at the frame's first byte, and may have moved since the last call. The verdict
  // is checked (CheckedVerdict), and a frame with its parse has at most `max_frame_bytes`. The
  // verdict kFrame is repeated until EndFrame().
  const FrameDecoder::Verdict& Inspect(absl::string_view bytes, int64_t max_frame_bytes);
  // After kNeedMore: the size of `bytes` with which the decoder can go on.
  int64_t wanted_bytes() const { return static_cast<int64_t>(wanted_bytes_); }
  const FrameParse& parse() const { return parse_; }

  // Turns to the next frame. The caller takes or clears the fields of the returned parse, whose
  // offsets count from the payload.
  FrameParse& EndFrame() {
    verdict_.kind = FrameDecoder::Kind::kNeedMore;
    position_ = searched_bytes_ = wanted_bytes_ = 0;
    return parse_;
  }

 private:
  // Returns the reason why the decoder's verdict cannot stand, or null.
  const char* CheckFrame(int64_t max_frame_bytes);
  const char* CheckUndecided(int64_t max_frame_bytes) const;

  const StatefulDecoderBase& decoder_;
  const size_t max_undecided_bytes_;
  FrameDecoder::Verdict verdict_;
  size_t position_ = 0;
  size_t searched_bytes_ = 0;
  size_t wanted_bytes_ = 0;
  FrameParse parse_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTION_DECODER_H_
