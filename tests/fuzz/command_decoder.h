// A StatefulDecoder for tests, which uses every read of a FrameReader. A frame is one of these:
//   *2 CRLF $3 CRLF GET CRLF $1 CRLF k CRLF   Redis' array of arguments
//   < LF text END                             one field that ends at a word
//   +5 LF bytes                               a head without its '+', and a streamed body
//   GET k LF                                  a line of words
#ifndef GYRE_TESTS_FUZZ_COMMAND_DECODER_H_
#define GYRE_TESTS_FUZZ_COMMAND_DECODER_H_

#include <cstdint>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "engine/network/stateful_decoder.h"

namespace gyre::testing {

struct CommandState {
  int32_t frame_number = 0;  // of this connection, from 1
  int32_t missing_count = 0;
  int32_t argument_bytes = -1;
  bool in_text = false;
};

class CommandDecoder : public StatefulDecoder<CommandState> {
 public:
  Verdict Decode(FrameReader& reader, CommandState& state) const override {
    absl::string_view text;
    if (reader.at_start()) {
      if (!reader.TryReadLine(&text)) return Verdict::NeedMore();
      ++state.frame_number;
      if (int32_t body_bytes = 0; TryParse("+", text, &body_bytes)) {
        reader.AddField(text.substr(1));
        return Verdict::Frame(1, reader.EndFrame().payload_bytes - 1).WithBody(body_bytes);
      }
      state.in_text = text == "<";
      if (!state.in_text && !TryParse("*", text, &state.missing_count)) {
        for (absl::string_view word : absl::StrSplit(text, ' ')) reader.AddField(word);
      }
    }
    if (state.in_text) {
      if (!reader.TryReadUntil("END", &text)) return Verdict::NeedMore();
      reader.AddField(text);
    }
    for (; state.missing_count > 0; --state.missing_count, state.argument_bytes = -1) {
      if (state.argument_bytes < 0) {
        if (!reader.TryReadLine(&text)) return Verdict::NeedMore();
        if (!TryParse("$", text, &state.argument_bytes)) return Verdict::Invalid("no size");
      }
      if (!reader.TryRead(int64_t{state.argument_bytes} + 2, &text)) return Verdict::NeedMore();
      reader.AddField(text.substr(0, text.size() - 2));
    }
    return reader.EndFrame();
  }

 private:
  static bool TryParse(absl::string_view prefix, absl::string_view text, int32_t* number) {
    int32_t value = 0;
    if (!absl::ConsumePrefix(&text, prefix) || !absl::SimpleAtoi(text, &value) || value < 0) {
      return false;
    }
    *number = value;
    return true;
  }
};

}  // namespace gyre::testing

#endif  // GYRE_TESTS_FUZZ_COMMAND_DECODER_H_
