// Tells where one frame ends and the next begins. The seam for protocols: the
// engine never looks at a byte except through it.
//
// A decoder looks at the contiguous bytes from the start of a frame, and again with more bytes
// while it cannot tell. One object serves every connection of a listener. A decoder that needs
// state, or has a parse for the handler, derives from StatefulDecoder.
//
// Threads: any; const.
#ifndef GYRE_ENGINE_NETWORK_FRAME_DECODER_H_
#define GYRE_ENGINE_NETWORK_FRAME_DECODER_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace gyre {

class FrameDecoder {
 public:
  enum class Kind : uint8_t {
    kNeedMore,  // cannot tell yet
    kFrame,     // skip_bytes, payload_bytes, trailer_bytes and body_bytes, in this order
    kInvalid,   // not this protocol, or beyond a limit: close
  };
  struct Verdict {
    Kind kind = Kind::kNeedMore;
    uint32_t skip_bytes = 0;
    int64_t payload_bytes = 0;
    const char* reason = nullptr;  // kInvalid; static storage
    uint32_t trailer_bytes = 0;    // at most kMostTrailerBytes
    int64_t body_bytes = 0;

    // The bytes that the engine holds at once: all but the body.
    constexpr int64_t frame_bytes() const { return skip_bytes + payload_bytes + trailer_bytes; }

    static constexpr Verdict NeedMore() { return {}; }
    // The handler sees the payload without the bytes before and behind the payload.
    static constexpr Verdict Frame(uint32_t skip_bytes, int64_t payload_bytes,
                                   uint32_t trailer_bytes = 0) {
      return {Kind::kFrame, skip_bytes, payload_bytes, nullptr, trailer_bytes};
    }
    // This frame as the head of a body of any size, which the decoder does not see. The head is a
    // request, and so is each piece of the body as the piece arrives (Request::is_body_piece).
    // Unanswered pieces hold the peer back, and frame_timeout_ms applies to each piece.
    constexpr Verdict WithBody(int64_t size_bytes) const {
      return {kind, skip_bytes, payload_bytes, reason, trailer_bytes, size_bytes};
    }
    static constexpr Verdict Invalid(const char* reason) { return {Kind::kInvalid, 0, 0, reason}; }
  };

  static constexpr uint32_t kMostTrailerBytes = UINT16_MAX;

  FrameDecoder() = default;
  virtual ~FrameDecoder() = default;

  // `bytes` starts at a frame's first byte and is not empty; the first
  // `seen_bytes` of it were looked at before with the verdict kNeedMore.
  // frame_bytes() is above zero and at most socket_request_max_bytes and the four bytes of
  // a length (as that is when the frame begins), else the frame counts as invalid, whoever
  // decodes; a decoder needs no limit of its own. It may reach beyond `bytes`.
  virtual Verdict Inspect(absl::string_view bytes, size_t seen_bytes) const = 0;

  // A frame that is still undecided with this many bytes, or with the bytes of the largest frame,
  // is invalid. With a high limit Inspect must skip `seen_bytes`, or its time is quadratic.
  virtual uint32_t max_undecided_bytes() const = 0;

  // Whether a request may want no answer (Kafka's acks=0). Then whole frames are served
  // that came before their peer was lost; else they go with the connection.
  virtual bool has_one_way_requests() const { return true; }

  // A frame that was not whole within the frame timeout is handed over as far as it
  // came, so that the handler can answer it; else its connection is closed.
  virtual bool hands_over_late_frames() const { return false; }

  // Whether this object is a StatefulDecoder.
  bool keeps_state() const { return keeps_state_; }

  // A released name. The engine has no such limit.
  static constexpr uint32_t kMostUndecidedBytes = 256 * 1024;

 private:
  friend class StatefulDecoderBase;

  struct KeepsState {};
  explicit FrameDecoder(KeepsState) : keeps_state_(true) {}

  bool keeps_state_ = false;
};

// Kafka's framing: a signed big-endian int32 with the payload's size, then the
// payload. Negative sizes and sizes above the limit are invalid; the limit itself
// and zero are not. A prefix that reads as another protocol's greeting (HTTP, TLS)
// says so in its reason.
//
// Threads: any; the limit may change at any time.
class Int32LengthPrefixed final : public FrameDecoder {
 public:
  // The reason of a verdict, by whose address the engine knows to answer the client.
  static constexpr char kTlsHandshake[] = "a TLS handshake on a plaintext port";

  explicit constexpr Int32LengthPrefixed(int64_t max_payload_bytes)
      : max_payload_bytes_(max_payload_bytes) {}

  Verdict Inspect(absl::string_view bytes, size_t seen_bytes) const override;
  uint32_t max_undecided_bytes() const override { return sizeof(int32_t); }

  // For the frames that begin from now on.
  void set_max_payload_bytes(int64_t bytes) {
    max_payload_bytes_.store(bytes, std::memory_order_relaxed);
  }

 private:
  std::atomic<int64_t> max_payload_bytes_;
};

// Lines that end in LF or CRLF. The payload is the line without its ending, and may be empty. A
// line longer than the limit is invalid. A last line without an ending is no frame.
//
// Threads: any; immutable.
class LineDelimited final : public FrameDecoder {
 public:
  // A released name. A line may be as long as the largest request.
  static constexpr uint32_t kMostLineBytes = kMostUndecidedBytes - 2;

  explicit constexpr LineDelimited(uint32_t max_line_bytes = 4096)
      : max_line_bytes_(std::min(max_line_bytes, UINT32_MAX - 2)) {}

  Verdict Inspect(absl::string_view bytes, size_t seen_bytes) const override;
  uint32_t max_undecided_bytes() const override { return max_line_bytes_ + 2; }

 private:
  const uint32_t max_line_bytes_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_FRAME_DECODER_H_
