#include "engine/network/connection_decoder.h"

#include <algorithm>
#include <new>

#include "engine/network/checked_verdict.h"
#include "engine/network/stateful_decoder.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr char kTooManyFields[] = "a request that is larger than the limit with its fields";

}  // namespace

ConnectionDecoder::ConnectionDecoder(const FrameDecoder& decoder)
    : decoder_(static_cast<const StatefulDecoderBase&>(decoder)),
      max_undecided_bytes_(decoder.max_undecided_bytes()) {
  DCHECK(decoder.keeps_state());
  decoder_.ConstructState(parse_.state.data());
}

const FrameDecoder::Verdict& ConnectionDecoder::Inspect(absl::string_view bytes,
                                                        int64_t max_frame_bytes) {
  // The verdict must not depend on how many bytes happen to be at hand.
  bytes = bytes.substr(0, std::min(max_undecided_bytes_, static_cast<size_t>(max_frame_bytes)));
  if (verdict_.kind != FrameDecoder::Kind::kNeedMore) return verdict_;
  if (bytes.size() >= wanted_bytes_) {
    FrameReader reader(bytes, position_, searched_bytes_, parse_.fields,
                       std::max(FrameParse::kFreeFieldCount,
                                static_cast<size_t>(max_frame_bytes / FrameParse::kFieldBytes)));
    // Constructed in place: a copy would wait for the stores that have just written the verdict.
    new (&verdict_) FrameDecoder::Verdict(decoder_.DecodeWithState(reader, parse_.state.data()));
    position_ = reader.position_;
    searched_bytes_ = reader.searched_bytes_;
    wanted_bytes_ = std::max<size_t>(reader.wanted_bytes_, bytes.size() + 1);
  }
  const char* const reason = verdict_.kind == FrameDecoder::Kind::kNeedMore
                                 ? CheckUndecided(max_frame_bytes)
                                 : CheckFrame(max_frame_bytes);
  if (reason != nullptr) verdict_ = FrameDecoder::Verdict::Invalid(reason);
  return verdict_;
}

const char* ConnectionDecoder::CheckFrame(int64_t max_frame_bytes) {
  const FrameDecoder::Verdict checked = CheckedVerdict(verdict_);
  if (checked.kind == FrameDecoder::Kind::kInvalid) return checked.reason;
  if (verdict_.frame_bytes() > max_frame_bytes) return kFrameTooLarge;
  if (verdict_.frame_bytes() > max_frame_bytes - parse_.charged_bytes()) return kTooManyFields;
  for (FieldPlace& field : parse_.fields) {
    // An empty view may point anywhere. A field before the payload wraps around.
    field.offset_bytes = field.size_bytes == 0 ? 0 : field.offset_bytes - verdict_.skip_bytes;
    if (int64_t{field.offset_bytes} + field.size_bytes > verdict_.payload_bytes) {
      return "the decoder added a field that lies outside the frame's payload";
    }
  }
  return nullptr;
}

const char* ConnectionDecoder::CheckUndecided(int64_t max_frame_bytes) const {
  if (wanted_bytes() > max_frame_bytes) return kFrameTooLarge;
  if (wanted_bytes() > max_frame_bytes - parse_.charged_bytes()) return kTooManyFields;
  return wanted_bytes_ > max_undecided_bytes_ ? kFrameUndecided : nullptr;
}

}  // namespace gyre
