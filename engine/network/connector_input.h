// Cuts the bytes that one outgoing connection receives into frames and pieces of streamed bodies.
// A frame that lies whole in one receive is delivered in place. Any other frame is assembled, and
// its memory grows with the bytes that came, not with the size that the peer announced.
//
// Threads: its connector's owner.
// Owns: the start of a frame, and the decoder's state.  Borrows: the decoder.
// Invariant: every received byte is delivered once and in order, or belongs to the frame under way.
#ifndef GYRE_ENGINE_NETWORK_CONNECTOR_INPUT_H_
#define GYRE_ENGINE_NETWORK_CONNECTOR_INPUT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/network/connection_decoder.h"
#include "engine/network/frame_decoder.h"

namespace gyre {

class ConnectorInput {
 public:
  // A frame's payload or a piece of a body, valid during its delivery.
  struct Part {
    absl::string_view bytes;
    bool is_body_piece = false;
    int64_t remaining_body_bytes = 0;
    // An assembled frame, which holds `bytes` and may be swapped for another string; or null.
    std::string* storage = nullptr;
  };
  // A delivery that returns false ends Receive, and may have called Reset.
  using Deliver = absl::FunctionRef<bool(const Part&)>;

  // The memory of an assembled frame serves the next frame, up to `kept_frame_bytes`.
  ConnectorInput(const FrameDecoder& decoder, size_t kept_frame_bytes)
      : decoder_(decoder), kept_frame_bytes_(kept_frame_bytes) {}

  // CANCELLED: a delivery returned false. DATA_LOSS: what came is no frame. After either, only
  // Reset may be called.
  absl::Status Receive(absl::string_view bytes, Deliver deliver);
  // See Connector::LimitFrames.
  void LimitFrames(int64_t max_payload_bytes) { max_payload_bytes_ = max_payload_bytes; }
  bool is_between_frames() const { return partial_.empty() && remaining_body_bytes_ == 0; }
  // Forgets the connection and frees its memory.
  void Reset();

 private:
  size_t frame_bytes() const { return static_cast<size_t>(verdict_.frame_bytes()); }
  FrameDecoder::Verdict Inspect(absl::string_view bytes, size_t seen_bytes);
  // Fails unless the frame may be assembled, of which the decoder has seen `seen_bytes`.
  absl::Status CheckAssembly(size_t seen_bytes) const;
  // These three take what they use from the front of `bytes`.
  absl::Status BeginFrame(absl::string_view& bytes, Deliver deliver);
  absl::Status ContinueFrame(absl::string_view& bytes, Deliver deliver);
  absl::Status ContinueBody(absl::string_view& bytes, Deliver deliver);
  absl::Status DeliverAssembled(Deliver deliver);
  absl::Status DeliverFrame(absl::string_view frame, std::string* storage, Deliver deliver);

  const FrameDecoder& decoder_;
  const size_t kept_frame_bytes_;
  std::unique_ptr<ConnectionDecoder> stateful_;  // null unless the decoder keeps state
  int64_t max_payload_bytes_ = INT64_MAX;
  std::string partial_;            // the start of a frame
  FrameDecoder::Verdict verdict_;  // on the frame under way
  int64_t remaining_body_bytes_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CONNECTOR_INPUT_H_
