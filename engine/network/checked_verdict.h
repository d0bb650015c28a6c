// A decoder's verdict, made safe to act on: a user's decoder may be wrong, and its sizes come off
// the wire.
//
// Threads: any; pure.
#ifndef GYRE_ENGINE_NETWORK_CHECKED_VERDICT_H_
#define GYRE_ENGINE_NETWORK_CHECKED_VERDICT_H_

#include <cstdint>

#include "engine/network/frame_decoder.h"

namespace gyre {

inline constexpr char kFrameTooLarge[] = "a request larger than the limit";
inline constexpr char kFrameUndecided[] =
    "no end of the request within the decoder's max_undecided_bytes";

// In the result a frame has 1 to `most_frame_bytes` bytes, and a refusal has a reason.
constexpr FrameDecoder::Verdict CheckedVerdict(const FrameDecoder::Verdict& verdict,
                                               int64_t most_frame_bytes = INT64_MAX) {
  using Verdict = FrameDecoder::Verdict;
  switch (verdict.kind) {
    case FrameDecoder::Kind::kNeedMore:
      return verdict;
    case FrameDecoder::Kind::kInvalid:
      return verdict.reason != nullptr ? verdict : Verdict::Invalid("no frame of its protocol");
    case FrameDecoder::Kind::kFrame:
      break;
  }
  if (verdict.payload_bytes < 0 || verdict.body_bytes < 0 ||
      verdict.trailer_bytes > FrameDecoder::kMostTrailerBytes ||
      verdict.payload_bytes > most_frame_bytes - verdict.skip_bytes - verdict.trailer_bytes) {
    return Verdict::Invalid("a frame of a size that none may have");
  }
  return verdict.frame_bytes() > 0 ? verdict : Verdict::Invalid("a frame without a byte");
}

}  // namespace gyre

#endif  // GYRE_ENGINE_NETWORK_CHECKED_VERDICT_H_
