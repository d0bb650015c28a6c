// Kafka's framing as a client needs it: a TLS alert or an HTTP status line in place of a length
// says what the port speaks.
//
// Threads: any; immutable.
#ifndef GYRE_ENGINE_CLIENT_ANSWER_DECODER_H_
#define GYRE_ENGINE_CLIENT_ANSWER_DECODER_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "engine/network/frame_decoder.h"

namespace gyre {

class AnswerDecoder final : public FrameDecoder {
 public:
  explicit AnswerDecoder(int64_t max_payload_bytes) : lengths_(max_payload_bytes) {}

  Verdict Inspect(absl::string_view bytes, size_t seen_bytes) const override {
    const Verdict verdict = lengths_.Inspect(bytes, seen_bytes);
    if (verdict.kind != Kind::kInvalid) return verdict;
    if (absl::StartsWith(bytes, "HTTP")) {
      return Verdict::Invalid("the port speaks HTTP; name a port of the broker's listeners");
    }
    if (!absl::StartsWith(bytes, "\x15\x03")) return verdict;
    return Verdict::Invalid(
        "the port wants TLS; set security.protocol to SSL or SASL_SSL in a file for "
        "--client_config");
  }
  uint32_t max_undecided_bytes() const override { return lengths_.max_undecided_bytes(); }

 private:
  const Int32LengthPrefixed lengths_;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_CLIENT_ANSWER_DECODER_H_
