#include "tests/fuzz/framing_check.h"

#include <random>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/network/connection/network_receive.h"
#include "glog/logging.h"

namespace gyre {
namespace {

using Status = NetworkReceive::Status;
constexpr char kInvalid[] = "<invalid>";

int64_t BodyBytesOf(absl::string_view line) {
  int64_t size_bytes = 0;
  return absl::SimpleAtoi(line, &size_bytes) ? size_bytes : 0;
}

// The oracle: each line in brackets, followed by its body.
std::string Expected(absl::string_view input) {
  std::string text;
  for (size_t end = input.find('\n'); end != absl::string_view::npos; end = input.find('\n')) {
    const absl::string_view line = absl::StripSuffix(input.substr(0, end), "\r");
    if (line.size() > LinesWithBodies::kMaxLineBytes || BodyBytesOf(line) < 0)
      return text + kInvalid;
    const absl::string_view body = input.substr(end + 1, static_cast<size_t>(BodyBytesOf(line)));
    absl::StrAppend(&text, "[", line, "]", body);
    input.remove_prefix(end + 1 + body.size());
  }
  return input.size() >= LinesWithBodies::kMaxLineBytes + 2 ? text + kInvalid : text;
}

class Receiver final : private ReceiveMemory {
 public:
  explicit Receiver(uint32_t seed) : random_(seed) {}

  std::string Receive(absl::string_view input) {
    Status status = Status::kNeedMore;
    while (!input.empty() && status != Status::kInvalid) {
      const size_t most_bytes = OneIn(2) ? 4 : 300;
      const absl::string_view bytes = input.substr(0, 1 + random_() % most_bytes);
      input.remove_prefix(bytes.size());
      receive_.Append(Buffer::CopyOf(bytes), *this);
      if (OneIn(8)) Migrate();
      if (input.empty() || OneIn(2)) status = TakeFrames();
    }
    receive_.Clear(*this);
    CHECK_EQ(charged_bytes_, 0);
    return status == Status::kInvalid ? text_ + kInvalid : text_;
  }

 private:
  Status TakeFrames() {
    for (;;) {
      NetworkReceive::Frame frame;
      const char* reason = nullptr;
      const Status status = receive_.Next(decoder_, *this, &frame, &reason);
      if (status == Status::kNoMemory) continue;
      if (status != Status::kFrame) return status;
      const absl::string_view payload = frame.payload.view();
      CHECK_EQ(frame.is_body_piece, remaining_bytes_ > 0);
      if (frame.is_body_piece) {
        absl::StrAppend(&text_, payload);
        remaining_bytes_ -= frame.payload.size_bytes();
      } else {
        absl::StrAppend(&text_, "[", payload, "]");
        remaining_bytes_ = BodyBytesOf(payload);
      }
      CHECK_EQ(frame.remaining_body_bytes, remaining_bytes_);
      charged_bytes_ -= frame.charged_bytes;
    }
  }
  void Migrate() {
    NetworkReceive travelling;
    receive_.MoveTo(&travelling, *this);
    travelling.MoveTo(&receive_, *this);
  }
  bool OneIn(uint32_t count) const { return random_() % count == 0; }

  bool TryCharge(int64_t bytes, MemoryUse) override {
    if (OneIn(4)) return false;
    charged_bytes_ += bytes;
    return true;
  }
  void Uncharge(int64_t bytes, MemoryUse) override { charged_bytes_ -= bytes; }
  void MakeWhole(int64_t) override {}
  Buffer Allocate(uint32_t size_bytes) override { return Buffer::Allocate(size_bytes); }
  Buffer TryAllocateLarge(uint32_t size_bytes) override { return Buffer::Allocate(size_bytes); }
  bool TryOpenLarge(const Buffer&, int64_t) override { return true; }
  bool lent_too_many() const override { return OneIn(4); }

  const LinesWithBodies decoder_;
  mutable std::minstd_rand random_;
  NetworkReceive receive_;
  std::string text_;
  int64_t remaining_bytes_ = 0;
  int64_t charged_bytes_ = 0;
};

}  // namespace

FrameDecoder::Verdict LinesWithBodies::Inspect(absl::string_view bytes, size_t seen_bytes) const {
  const Verdict line = lines_.Inspect(bytes, seen_bytes);
  return line.WithBody(BodyBytesOf(bytes.substr(0, static_cast<size_t>(line.payload_bytes))));
}

void CheckFraming(absl::string_view input, uint32_t seed) {
  CHECK_EQ(Receiver(seed).Receive(input), Expected(input)) << "seed " << seed;
}

}  // namespace gyre
