// The work that framing takes, counted in bytes and calls.
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/network/connection/network_receive.h"
#include "engine/network/connection_decoder.h"
#include "engine/network/stateful_decoder.h"
#include "gtest/gtest.h"
#include "tests/fuzz/command_decoder.h"

namespace gyre::testing {
namespace {

class DecodingCostTest : public ::testing::Test, private ReceiveMemory {
 protected:
  DecodingCostTest() { max_frame_bytes = 1 << 20; }

  // Returns the number of frames.
  int Receive(const FrameDecoder& decoder, absl::string_view bytes, size_t piece_bytes) {
    int frame_count = 0;
    for (size_t at = 0; at < bytes.size(); at += piece_bytes) {
      receive_.Append(Buffer::CopyOf(bytes.substr(at, piece_bytes)), *this);
      NetworkReceive::Frame frame;
      const char* reason = nullptr;
      while (receive_.Next(decoder, *this, &frame, &reason) == NetworkReceive::Status::kFrame) {
        ++frame_count;
        if (frame.parse == nullptr) continue;
        parse_.TakeFrom(*frame.parse);
        field_lists_.insert(parse_.fields.data());
      }
    }
    return frame_count;
  }

  int64_t allocated_bytes_ = 0;  // bounds the bytes that the growth of assemblies copies
  std::set<const FieldPlace*> field_lists_;

 private:
  bool TryCharge(int64_t, MemoryUse) override { return true; }
  void Uncharge(int64_t, MemoryUse) override {}
  void MakeWhole(int64_t) override {}
  Buffer Allocate(uint32_t size_bytes) override {
    allocated_bytes_ += size_bytes;
    return Buffer::Allocate(size_bytes);
  }
  Buffer TryAllocateLarge(uint32_t size_bytes) override { return Allocate(size_bytes); }
  bool lent_too_many() const override { return false; }

  NetworkReceive receive_;
  FrameParse parse_;
};

struct CountedCommands final : CommandDecoder {
  Verdict Decode(FrameReader& reader, CommandState& state) const override {
    ++call_count;
    const size_t unread_bytes = reader.unread().size();
    const Verdict verdict = CommandDecoder::Decode(reader, state);
    read_bytes += unread_bytes - reader.unread().size();
    return verdict;
  }
  mutable size_t call_count = 0;
  mutable size_t read_bytes = 0;
};

struct CountedLines final : FrameDecoder {
  Verdict Inspect(absl::string_view bytes, size_t seen_bytes) const override {
    examined_bytes += bytes.size() - seen_bytes;
    return lines.Inspect(bytes, seen_bytes);
  }
  uint32_t max_undecided_bytes() const override { return lines.max_undecided_bytes(); }
  const LineDelimited lines{300'000};
  mutable size_t examined_bytes = 0;
};

TEST_F(DecodingCostTest, ARequestThatComesByteByByteIsReadOnce) {
  std::string bytes = absl::StrCat("*1001\r\n$300000\r\n", std::string(300'000, 'v'), "\r\n");
  for (int i = 0; i < 1000; ++i) bytes += "$2\r\nPX\r\n";
  const CountedCommands decoder;
  EXPECT_EQ(Receive(decoder, bytes, 1), 1);
  EXPECT_EQ(decoder.read_bytes, bytes.size());
  EXPECT_LT(decoder.call_count, bytes.size() - 300'000) << "no call while a value is awaited";
  EXPECT_LT(allocated_bytes_, 2 << 20);
}

TEST_F(DecodingCostTest, ALongLineThatComesByteByByteIsExaminedOnce) {
  const std::string bytes = std::string(300'000, 'x') + "\n";
  const CountedLines decoder;
  EXPECT_EQ(Receive(decoder, bytes, 1), 1);
  EXPECT_EQ(decoder.examined_bytes, bytes.size());
  EXPECT_LT(allocated_bytes_, 2 << 20);
}

TEST_F(DecodingCostTest, PipelinedRequestsAreParsedOnceInPlace) {
  constexpr int kCount = 10'000;
  constexpr size_t kBufferBytes = 16'384;
  std::string bytes;
  for (int i = 0; i < kCount; ++i) bytes += "*2\r\n$3\r\nGET\r\n$2\r\nkk\r\n";
  const size_t buffer_count = bytes.size() / kBufferBytes + 1;
  const CountedCommands decoder;
  EXPECT_EQ(Receive(decoder, bytes, kBufferBytes), kCount);
  EXPECT_LE(decoder.call_count, kCount + buffer_count);
  EXPECT_LE(allocated_bytes_, 512 * buffer_count) << "only straddling requests are copied";
  EXPECT_EQ(field_lists_.size(), 2) << "the connection and the request trade two lists";
}

// A delimiter that is put into bytes that were searched before can only be found by a new search.
TEST(FrameReaderTest, NoByteIsSearchedTwice) {
  const CommandDecoder commands;
  for (const std::string head : {"", "<\n"}) {
    ConnectionDecoder decoder(commands);
    std::string bytes = head + std::string(100, 'x');
    ASSERT_EQ(decoder.Inspect(bytes, 1000).kind, FrameDecoder::Kind::kNeedMore);
    bytes.replace(5, 4, "\nEND");
    bytes += head.empty() ? "\n" : "END";
    EXPECT_EQ(decoder.Inspect(bytes, 1000).frame_bytes(), bytes.size());
  }
}

TEST(FrameReaderTest, AFieldOutsideThePayloadMakesTheFrameInvalid) {
  struct Stray final : StatefulDecoder<int> {
    Verdict Decode(FrameReader& reader, int&) const override {
      reader.AddField(reader.unread().substr(reader.unread()[0] - '0', 2));
      return Verdict::Frame(1, 2, 1);
    }
  } const decoder;
  EXPECT_EQ(decoder.Inspect("0abc", 0).kind, FrameDecoder::Kind::kInvalid);
  EXPECT_EQ(decoder.Inspect("1abc", 0).kind, FrameDecoder::Kind::kFrame);
  EXPECT_EQ(decoder.Inspect("2abc", 0).kind, FrameDecoder::Kind::kInvalid);
}

TEST(FrameReaderTest, MaxUndecidedBytesHoldsWhenMoreBytesAreAtHand) {
  struct Short final : CommandDecoder {
    uint32_t max_undecided_bytes() const override { return 4; }
  } const decoder;
  EXPECT_EQ(decoder.Inspect("abc\n", 0).kind, FrameDecoder::Kind::kFrame);
  EXPECT_EQ(decoder.Inspect("abcd\n", 0).kind, FrameDecoder::Kind::kInvalid);
}

}  // namespace
}  // namespace gyre::testing
