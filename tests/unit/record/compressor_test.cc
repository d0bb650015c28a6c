#include "engine/record/compressor.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/random.h"
#include "engine/record/codec_memory.h"
#include "engine/record/compression.h"
#include "gtest/gtest.h"
#include "tests/fuzz/gzip_check.h"

namespace gyre {
namespace {

class CompressorTest : public testing::Test {
 protected:
  // Anything from one repeated byte to bytes that do not compress.
  std::string Draw(size_t size_bytes) {
    const uint64_t symbol_count = uint64_t{1} << random_.Below(9);
    std::string bytes(size_bytes, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random_.Below(symbol_count));
    return bytes;
  }

  Random random_{1};
  Compressor used_;
};

TEST_F(CompressorTest, EarlierCallsChangeNoResult) {
  for (int round = 0; round < 200; ++round) {
    SCOPED_TRACE(round);
    const std::string bytes = Draw(random_.Below(uint64_t{1} << random_.Below(18)));
    const int level = round / 3 % 11 - 1;
    const std::string member = used_.Gzip(bytes, level);
    ASSERT_TRUE(member == Compressor().Gzip(bytes, level));
    ASSERT_TRUE(ExpandWithZlib(member) == bytes);
    const std::string frame = used_.Zstd(bytes, level);
    ASSERT_TRUE(frame == Compressor().Zstd(bytes, level));
    ASSERT_TRUE(Decompress(Codec::kZstd, frame).value_or("refused") == bytes);
  }
}

TEST_F(CompressorTest, BothContextsAreKeptAtTheDefaultLevels) {
  used_.Gzip("small", CompressionLevels().gzip);
  used_.Zstd(Draw(100'000), CompressionLevels().zstd);
  EXPECT_GT(used_.KeptBytes(), kGzipCompressorBytes + 100'000);
}

TEST_F(CompressorTest, AnOversizedZstdContextLeavesThatOfGzip) {
  used_.Gzip("small", 6);
  used_.Zstd(Draw(1 << 20), 9);
  EXPECT_EQ(used_.KeptBytes(), kGzipCompressorBytes);
}

TEST_F(CompressorTest, ManyThreadsKeepLess) {
  CodecMemory memory(96 << 20);
  const CodecScope scope(&memory, CodecScope::kUnbounded);
  for (const int32_t count : {8, 64}) {
    memory.SetThreadCount(count);
    used_.Gzip("small", 6);
    EXPECT_EQ(used_.KeptBytes(), count == 8 ? kGzipCompressorBytes : 0);
  }
  memory.SetThreadCount(1024);
  EXPECT_EQ(CodecScope::UnleasedBytes(), kQuickExpansionBytes);
}

TEST_F(CompressorTest, OnlyASmallContextIsKeptUnderALowLimit) {
  CodecMemory memory(24 << 20);
  const CodecScope scope(&memory, CodecScope::kUnbounded);
  used_.Zstd(Draw(16 << 10), 3);
  const int64_t zstd_bytes = used_.KeptBytes();
  EXPECT_GT(zstd_bytes, 0);
  used_.Gzip("small", 6);
  EXPECT_EQ(used_.KeptBytes(), zstd_bytes);
  used_.Zstd(Draw(1 << 20), 3);
  EXPECT_EQ(used_.KeptBytes(), 0);
}

}  // namespace
}  // namespace gyre
