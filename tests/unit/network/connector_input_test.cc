// Costs, limits and resets. tests/fuzz/framing_check.h compares the frames with an oracle.
#include "engine/network/connector_input.h"

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr size_t kKeptBytes = 10'000;

class CountingLines final : public FrameDecoder {
 public:
  Verdict Inspect(absl::string_view bytes, size_t seen_bytes) const override {
    ++look_count;
    return lines_.Inspect(bytes, seen_bytes);
  }
  uint32_t max_undecided_bytes() const override { return lines_.max_undecided_bytes(); }

  mutable int look_count = 0;

 private:
  const LineDelimited lines_{4 * kKeptBytes};
};

class ConnectorInputTest : public ::testing::Test {
 protected:
  absl::Status Receive(absl::string_view bytes) {
    return input_.Receive(bytes, [&](const ConnectorInput::Part& part) {
      frames_.push_back(absl::StrCat(part.bytes, part.storage == nullptr ? " in place" : ""));
      if (part.storage != nullptr) capacity_bytes_ = part.storage->capacity();
      return true;
    });
  }
  // The memory in which the connection assembles a line of that size.
  size_t CapacityFor(size_t line_bytes) {
    EXPECT_TRUE(Receive(std::string(line_bytes, 'x')).ok());
    EXPECT_TRUE(Receive("\n").ok());
    return capacity_bytes_;
  }

  CountingLines decoder_;
  ConnectorInput input_{decoder_, kKeptBytes};
  std::vector<std::string> frames_;
  size_t capacity_bytes_ = 0;
};

TEST_F(ConnectorInputTest, OnlyAFrameThatSpansReceivesIsAssembled) {
  ASSERT_TRUE(Receive("a\nb").ok());
  EXPECT_FALSE(input_.is_between_frames());
  ASSERT_TRUE(Receive("c\nd\n").ok());
  EXPECT_TRUE(input_.is_between_frames());
  EXPECT_EQ(frames_, (std::vector<std::string>{"a in place", "bc", "d in place"}));
}

TEST_F(ConnectorInputTest, TheDecoderLooksAtAFrameOnceForEachReceive) {
  for (const char byte : {'a', 'b', 'c'}) ASSERT_TRUE(Receive(std::string(1000, byte)).ok());
  ASSERT_TRUE(Receive("\n").ok());
  EXPECT_EQ(frames_.size(), 1u);
  EXPECT_EQ(decoder_.look_count, 4);
}

TEST_F(ConnectorInputTest, TheMemoryOfAFrameIsKeptUpToALimit) {
  const size_t capacity_bytes = CapacityFor(kKeptBytes / 4);
  EXPECT_EQ(CapacityFor(1), capacity_bytes);
  CapacityFor(2 * kKeptBytes);
  EXPECT_LT(CapacityFor(1), 100u);
}

TEST_F(ConnectorInputTest, AResetFreesTheStartOfAFrameAndLiftsTheLimit) {
  input_.LimitFrames(0);
  ASSERT_TRUE(Receive(std::string(2 * kKeptBytes, 'x')).ok());
  input_.Reset();
  EXPECT_LT(CapacityFor(1), 100u);
  EXPECT_EQ(frames_, std::vector<std::string>{"x"});
}

TEST_F(ConnectorInputTest, AFrameAboveTheLimitIsNotAssembled) {
  input_.LimitFrames(2);
  ASSERT_TRUE(Receive("long\nlo").ok());
  EXPECT_EQ(Receive("ng\n"),
            absl::DataLossError("what came is no frame: its size is above the limit"));
  EXPECT_EQ(frames_, std::vector<std::string>{"long in place"});
}

TEST_F(ConnectorInputTest, AFrameOutlastsAResetDuringItsDelivery) {
  const std::string line(1000, 'x');
  ASSERT_TRUE(Receive(line).ok());
  const absl::Status status = input_.Receive("\nnext\n", [&](const ConnectorInput::Part& part) {
    input_.Reset();
    frames_.emplace_back(part.bytes);
    return false;
  });
  EXPECT_TRUE(absl::IsCancelled(status));
  EXPECT_EQ(frames_, std::vector<std::string>{line});
}

// A frame ends before the next "<>", and the first of these bytes does not tell the end yet.
class UpToTheNextMark final : public FrameDecoder {
 public:
  Verdict Inspect(absl::string_view bytes, size_t /*seen_bytes*/) const override {
    const size_t mark = bytes.find("<>", 2);
    if (mark == absl::string_view::npos) return Verdict::NeedMore();
    return Verdict::Frame(2, static_cast<int64_t>(mark) - 2);
  }
  uint32_t max_undecided_bytes() const override { return 100; }
};

TEST(ConnectorInputLookaheadTest, BytesThatTheDecoderSawBeyondAFrameBeginTheNextFrame) {
  const UpToTheNextMark decoder;
  const absl::string_view stream = "<>one<>t<wo<><>four<>";
  for (size_t receive_bytes = 1; receive_bytes <= stream.size(); ++receive_bytes) {
    ConnectorInput input(decoder, kKeptBytes);
    std::string text;
    const auto note = [&](const ConnectorInput::Part& part) {
      absl::StrAppend(&text, "[", part.bytes, "]");
      if (part.storage != nullptr) part.storage->assign(100, 'x');
      return true;
    };
    for (size_t at = 0; at < stream.size(); at += receive_bytes) {
      ASSERT_TRUE(input.Receive(stream.substr(at, receive_bytes), note).ok());
    }
    EXPECT_EQ(text, "[one][t<wo][][four]") << receive_bytes;
  }
}

}  // namespace
}  // namespace gyre
