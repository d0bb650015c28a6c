#include "tests/fuzz/framing_check.h"

#include <algorithm>
#include <random>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/network/connection/network_receive.h"
#include "engine/network/connection_decoder.h"
#include "engine/network/connector_input.h"
#include "glog/logging.h"
#include "tests/fuzz/command_decoder.h"

namespace gyre {
namespace {

using Status = NetworkReceive::Status;
constexpr char kInvalid[] = "<invalid>";
constexpr int64_t kMostFrameBytes = 5 * kTildeBytes - 1000;
constexpr int kMostTildes = 8;

int64_t BodyBytesOf(absl::string_view line) {
  int64_t size_bytes = 0;
  return absl::SimpleAtoi(line, &size_bytes) ? size_bytes : 0;
}

// The oracle: each line in brackets, followed by its body.
std::string Expected(absl::string_view input, uint32_t max_line_bytes) {
  std::string text;
  for (size_t end = input.find('\n'); end != absl::string_view::npos; end = input.find('\n')) {
    const absl::string_view line = absl::StripSuffix(input.substr(0, end), "\r");
    if (line.size() > max_line_bytes || BodyBytesOf(line) < 0) return text + kInvalid;
    const absl::string_view body = input.substr(end + 1, static_cast<size_t>(BodyBytesOf(line)));
    absl::StrAppend(&text, "[", line, "]", body);
    input.remove_prefix(end + 1 + body.size());
  }
  return input.size() >= max_line_bytes + 2 ? text + kInvalid : text;
}

std::string Describe(absl::string_view payload, const FrameParse& parse) {
  std::string text = absl::StrCat("[", parse.StateAs<int32_t>());
  for (absl::string_view field : Fields(payload.data(), parse.fields)) {
    absl::StrAppend(&text, "|", field);
  }
  return text + "]";
}

// A connector shows no parse.
std::string DescribePayload(absl::string_view payload, const FrameParse& /*parse*/) {
  return absl::StrCat("[", payload, "]");
}

// The oracle for commands: the decoder sees all the bytes at once.
std::string ExpectedCommands(const FrameDecoder& commands, absl::string_view input,
                             decltype(Describe) describe) {
  ConnectionDecoder decoder(commands);
  std::string text;
  while (!input.empty()) {
    const FrameDecoder::Verdict verdict = decoder.Inspect(input, kMostFrameBytes);
    if (verdict.kind == FrameDecoder::Kind::kInvalid) return text + kInvalid;
    if (verdict.kind == FrameDecoder::Kind::kNeedMore) break;
    FrameParse& parse = decoder.EndFrame();
    const absl::string_view body = input.substr(verdict.frame_bytes(), verdict.body_bytes);
    absl::StrAppend(&text, describe(input.substr(verdict.skip_bytes, verdict.payload_bytes), parse),
                    body);
    parse.ClearFields();
    input.remove_prefix(verdict.frame_bytes() + body.size());
  }
  return text;
}

// The bytes of the next receive.
absl::string_view TakeSome(absl::string_view& input, std::minstd_rand& random) {
  const size_t most_bytes = random() % 2 == 0 ? 4 : std::max<size_t>(300, input.size() / 4);
  const absl::string_view bytes = input.substr(0, 1 + random() % most_bytes);
  input.remove_prefix(bytes.size());
  return bytes;
}

std::string ReceiveAsConnector(const FrameDecoder& decoder, absl::string_view input,
                               uint32_t seed) {
  std::minstd_rand random(seed);
  ConnectorInput connection(decoder, /*kept_frame_bytes=*/kTildeBytes);
  connection.LimitFrames(kMostFrameBytes);
  std::string text;
  std::string kept;
  const auto note = [&](const ConnectorInput::Part& part) {
    text += part.is_body_piece ? std::string(part.bytes) : absl::StrCat("[", part.bytes, "]");
    if (part.storage != nullptr && random() % 2 == 0) kept.swap(*part.storage);
    return true;
  };
  while (!input.empty()) {
    // The copy ends with the receive, as a receive buffer's bytes do.
    const std::string bytes(TakeSome(input, random));
    if (!connection.Receive(bytes, note).ok()) return text + kInvalid;
  }
  return text;
}

class Receiver final : private ReceiveMemory {
 public:
  Receiver(const FrameDecoder& decoder, uint32_t seed) : decoder_(decoder), random_(seed) {
    max_frame_bytes = kMostFrameBytes;
  }

  std::string Receive(absl::string_view input) {
    Status status = Status::kNeedMore;
    while (!input.empty() && status != Status::kInvalid) {
      receive_.Append(Buffer::CopyOf(TakeSome(input, random_)), *this);
      if (OneIn(8)) Migrate();
      if (input.empty() || OneIn(2)) status = TakeFrames();
    }
    receive_.Clear(*this);
    CHECK_EQ(charged_bytes_, 0);
    return status == Status::kInvalid ? text_ + kInvalid : text_;
  }

 private:
  Status TakeFrames() {
    NetworkReceive::Frame frame;
    for (;;) {
      const char* reason = nullptr;
      const Status status = receive_.Next(decoder_, *this, &frame, &reason);
      CHECK_EQ(partial_bytes_, receive_.charged_bytes());
      if (status == Status::kNoMemory) {
        CHECK(receive_.has_unseen()) << "no call would follow the wait";
        CHECK(partial_bytes_ == 0 || receive_.uncharged_bytes() > 0)
            << "a frame holds memory and waits, and has not declared its need";
        if (OneIn(4)) Migrate();
        continue;
      }
      if (status != Status::kFrame) return status;
      Note(frame);
      CHECK_LE(frame.charged_bytes, kMostFrameBytes);
      charged_bytes_ -= frame.charged_bytes;
    }
  }
  void Note(const NetworkReceive::Frame& frame) {
    const absl::string_view payload = frame.payload.view();
    CHECK_EQ(frame.is_body_piece, remaining_bytes_ > 0);
    if (frame.is_body_piece) {
      absl::StrAppend(&text_, payload);
      remaining_bytes_ -= frame.payload.size_bytes();
    } else if (frame.parse == nullptr) {
      absl::StrAppend(&text_, "[", payload, "]");
      remaining_bytes_ = BodyBytesOf(payload);
    } else {
      CHECK_GE(frame.charged_bytes, frame.payload.size_bytes() + frame.parse->charged_bytes());
      parse_.TakeFrom(*frame.parse);
      text_ += Describe(payload, parse_);
      remaining_bytes_ = frame.remaining_body_bytes;
    }
    CHECK_EQ(frame.remaining_body_bytes, remaining_bytes_);
  }
  void Migrate() {
    NetworkReceive travelling;
    receive_.MoveTo(&travelling, *this);
    travelling.MoveTo(&receive_, *this);
  }
  bool OneIn(uint32_t count) const { return random_() % count == 0; }

  bool TryCharge(int64_t bytes, MemoryUse use) override {
    const int64_t need_bytes = charged_bytes_ + std::max(bytes, receive_.uncharged_bytes());
    CHECK_LE(need_bytes, kMostFrameBytes) << "the smallest budget could never serve this frame";
    CHECK(partial_bytes_ == 0 || need_bytes <= declared_bytes_) << "a holder's need has grown";
    declared_bytes_ = need_bytes;
    if (OneIn(4)) return false;
    Count(bytes, use);
    return true;
  }
  void Uncharge(int64_t bytes, MemoryUse use) override { Count(-bytes, use); }
  void Count(int64_t bytes, MemoryUse use) {
    charged_bytes_ += bytes;
    if (use == MemoryUse::kPartial) partial_bytes_ += bytes;
  }
  void MakeWhole(int64_t bytes) override { partial_bytes_ -= bytes; }
  Buffer Allocate(uint32_t size_bytes) override { return Buffer::Allocate(size_bytes); }
  Buffer TryAllocateLarge(uint32_t size_bytes) override {
    return OneIn(4) ? Buffer() : Buffer::Allocate(size_bytes);
  }
  bool TryOpenLarge(const Buffer&, int64_t) override { return true; }
  bool has_spare_ranges() const override { return !OneIn(4); }
  bool lent_too_many() const override { return OneIn(4); }

  const FrameDecoder& decoder_;
  mutable std::minstd_rand random_;
  NetworkReceive receive_;
  FrameParse parse_;
  std::string text_;
  int64_t remaining_bytes_ = 0;
  int64_t charged_bytes_ = 0;
  int64_t partial_bytes_ = 0;   // of those
  int64_t declared_bytes_ = 0;  // the need at the last charge
};

void CheckLines(uint32_t max_line_bytes, absl::string_view input, uint32_t seed) {
  const LinesWithBodies decoder(max_line_bytes);
  const std::string expected = Expected(input, max_line_bytes);
  CHECK_EQ(Receiver(decoder, seed).Receive(input), expected) << "seed " << seed;
  CHECK_EQ(ReceiveAsConnector(decoder, input, seed), expected) << "seed " << seed;
}

}  // namespace

FrameDecoder::Verdict LinesWithBodies::Inspect(absl::string_view bytes, size_t seen_bytes) const {
  const Verdict line = lines_.Inspect(bytes, seen_bytes);
  return line.WithBody(BodyBytesOf(bytes.substr(0, static_cast<size_t>(line.payload_bytes))));
}

void CheckFraming(absl::string_view input, uint32_t seed) {
  CheckLines(LinesWithBodies::kMaxLineBytes, input, seed);
}

void CheckStateful(const FrameDecoder& decoder, absl::string_view input, uint32_t seed) {
  CHECK(Receiver(decoder, seed).Receive(input) == ExpectedCommands(decoder, input, Describe))
      << "seed " << seed;
  CHECK(ReceiveAsConnector(decoder, input, seed) ==
        ExpectedCommands(decoder, input, DescribePayload))
      << "seed " << seed;
}

void CheckCommands(absl::string_view input, uint32_t seed) {
  CheckStateful(testing::CommandDecoder(), input, seed);
}

void CheckLargeFrames(absl::string_view input, uint32_t seed) {
  std::string bytes;
  int tilde_count = 0;
  for (const char byte : input) {
    bytes.append(byte == '~' && ++tilde_count <= kMostTildes ? kTildeBytes : 1, byte);
  }
  CheckCommands(bytes, seed);
  CheckLines(2 * kTildeBytes, bytes, seed);
}

}  // namespace gyre
