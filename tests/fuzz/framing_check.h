// The property behind framing_fuzz: frames, parses and bodies come out the same however the bytes
// are cut, memory is refused and the connection is moved. A connector gets the same frames and
// bodies as a server.
#ifndef GYRE_TESTS_FUZZ_FRAMING_CHECK_H_
#define GYRE_TESTS_FUZZ_FRAMING_CHECK_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "engine/network/frame_decoder.h"

namespace gyre {

// Lines, by default of up to 100 bytes. A line that is a number announces a body of that size.
class LinesWithBodies final : public FrameDecoder {
 public:
  explicit LinesWithBodies(uint32_t max_line_bytes = kMaxLineBytes) : lines_(max_line_bytes) {}

  Verdict Inspect(absl::string_view bytes, size_t seen_bytes) const override;
  uint32_t max_undecided_bytes() const override { return lines_.max_undecided_bytes(); }

  static constexpr uint32_t kMaxLineBytes = 100;

 private:
  const LineDelimited lines_;
};

// CHECKs the property for `input`; `seed` chooses the cuts, the refusals and the moves.
void CheckFraming(absl::string_view input, uint32_t seed);
// The same for a StatefulDecoder. The first four bytes of its state are compared too.
void CheckStateful(const FrameDecoder& decoder, absl::string_view input, uint32_t seed);
// The same for a CommandDecoder.
void CheckCommands(absl::string_view input, uint32_t seed);
// The same for long lines and for commands. Each of the first few '~' stands for kTildeBytes.
void CheckLargeFrames(absl::string_view input, uint32_t seed);
inline constexpr size_t kTildeBytes = 70'000;

}  // namespace gyre

#endif  // GYRE_TESTS_FUZZ_FRAMING_CHECK_H_
