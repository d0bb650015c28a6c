#include "engine/network/stateful_decoder.h"

#include "engine/network/connection_decoder.h"

namespace gyre {

bool FrameReader::TryReadUntil(absl::string_view delimiter, absl::string_view* bytes) {
  if (has_failed()) return false;
  const size_t found = bytes_.find(delimiter, std::max(position_, searched_bytes_));
  if (found == absl::string_view::npos) {
    // The last bytes may be the beginning of the delimiter.
    searched_bytes_ = bytes_.size() - std::min(bytes_.size(), delimiter.size() - 1);
    return Await(bytes_.size() + 1);
  }
  *bytes = bytes_.substr(position_, found - position_);
  position_ = found + delimiter.size();
  return true;
}

FrameDecoder::Verdict StatefulDecoderBase::Inspect(absl::string_view bytes, size_t) const {
  return ConnectionDecoder(*this).Inspect(bytes, UINT32_MAX);
}

}  // namespace gyre
