// The errors of decompression. Each message begins with the codec's name.
#ifndef GYRE_ENGINE_RECORD_CODEC_ERROR_H_
#define GYRE_ENGINE_RECORD_CODEC_ERROR_H_

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/record/codec_memory.h"
#include "engine/record/record_batch.h"

namespace gyre::codec_error {

inline absl::Status Damaged(Codec codec, absl::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat(CodecName(codec), ": ", why));
}

inline absl::Status BeyondLimit(Codec codec) {
  return absl::ResourceExhaustedError(absl::StrCat(CodecName(codec), ": expands beyond the limit"));
}

inline absl::Status BeyondMemory(Codec codec) {
  return absl::ResourceExhaustedError(
      absl::StrCat(CodecName(codec), ": expands to more than the ", CodecScope::MaxLeasedBytes(),
                   " bytes that memory_limit_bytes has for one window"));
}

inline absl::Status BeyondWork(Codec codec) {
  return absl::ResourceExhaustedError(absl::StrCat(
      CodecName(codec), ": the batches of the request expand too far for the request's size"));
}

}  // namespace gyre::codec_error

#endif  // GYRE_ENGINE_RECORD_CODEC_ERROR_H_
