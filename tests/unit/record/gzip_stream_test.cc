// The choice between libdeflate and zlib changes no result.
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/record/codec_memory.h"
#include "engine/record/compression.h"
#include "engine/record/gzip_member.h"
#include "gtest/gtest.h"
#include "tests/fuzz/gzip_check.h"

namespace gyre {
namespace {

class GzipStreamTest : public testing::Test {
 protected:
  static std::string Events(size_t size_bytes) {
    std::string text;
    for (int i = 0; text.size() < size_bytes; ++i) absl::StrAppend(&text, "event ", i % 100, "\n");
    return text.substr(0, size_bytes);
  }
  size_t FirstChunkBytes(const std::string& payload) {
    decompressor_.Start(Codec::kGzip, payload);
    return decompressor_.NextChunk().value_or("").size();
  }
  std::string Expand(const std::string& payload) {
    decompressor_.Start(Codec::kGzip, payload);
    std::string all;
    return decompressor_.AppendAll(all).ok() ? all : "refused";
  }

  Decompressor decompressor_;
  const std::string text_ = Events(100'000);
  const std::string member_ = GzipWithZlib(text_);
};

TEST_F(GzipStreamTest, OnlyASmallMemberComesInOnePiece) {
  constexpr size_t kMaxBytes = 512 << 10;
  EXPECT_EQ(FirstChunkBytes(GzipWithZlib(Events(kMaxBytes))), kMaxBytes);
  EXPECT_EQ(FirstChunkBytes(GzipWithZlib(Events(kMaxBytes + 1))), size_t{64} << 10);
}

TEST_F(GzipStreamTest, BytesBehindASimpleMemberMakeThePayloadOdd) {
  const std::string shorter = Events(1000);
  const std::map<std::string, std::string> content_by_rest = {
      {"", ""},
      {member_, text_},
      {GzipWithZlib(shorter), shorter},
      {member_.substr(member_.size() - 8), ""}};
  for (const auto& [rest, content] : content_by_rest) {
    EXPECT_TRUE(Expand(member_ + rest) == text_ + content) << rest.size();
    EXPECT_EQ(decompressor_.is_read_by_all(), rest.empty()) << rest.size();
  }
}

TEST_F(GzipStreamTest, AWrongChecksumOrSizeIsRefused) {
  for (size_t from_end = 1; from_end <= 8; ++from_end) {
    std::string damaged = member_;
    damaged[damaged.size() - from_end] ^= 1;
    EXPECT_TRUE(Expand(damaged) == "refused") << from_end;
    EXPECT_TRUE(Expand(member_) == text_) << from_end;
  }
}

TEST_F(GzipStreamTest, TheLimitsHoldForAMemberInOnePiece) {
  const int64_t size_bytes = std::ssize(text_);
  EXPECT_TRUE(Decompress(Codec::kGzip, member_, size_bytes).ok());
  EXPECT_TRUE(
      absl::IsResourceExhausted(Decompress(Codec::kGzip, member_, size_bytes - 1).status()));
  std::string damaged = member_;
  damaged[damaged.size() - 8] ^= 1;
  const CodecScope scope(nullptr, 2 * size_bytes);
  EXPECT_EQ(FirstChunkBytes(damaged), size_t{0});
  EXPECT_FALSE(CodecScope::TryExpand(1));
}

TEST_F(GzipStreamTest, AMemberThatEndsWithinItsCodesIsNotSimple) {
  EXPECT_TRUE(StartsWithSimpleGzipMember(member_));
  for (size_t size_bytes = 0; size_bytes < 30; ++size_bytes) {
    EXPECT_FALSE(StartsWithSimpleGzipMember(member_.substr(0, size_bytes))) << size_bytes;
  }
}

TEST_F(GzipStreamTest, DamagedStreamsAreReadAsZlibReadsThem) {
  Random random(1);
  std::map<GzipReaders, int> counts;
  for (const std::string& seed : GzipSeeds()) {
    ASSERT_EQ(CheckGzip(seed), GzipReaders::kZlib);
    for (int round = 0; round < 1000; ++round) {
      std::string stream = seed;
      stream[random.Below(stream.size())] = static_cast<char>(random.Below(256));
      ++counts[CheckGzip(stream)];
    }
  }
  EXPECT_GT(counts[GzipReaders::kNone], 0);
  EXPECT_GT(counts[GzipReaders::kOnlyLibdeflate], 0)
      << "libdeflate has become stricter; see whether decision 0084 still holds";
  EXPECT_GT(counts[GzipReaders::kZlib], 0);
}

}  // namespace
}  // namespace gyre
