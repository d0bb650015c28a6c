// The choice between one pass and a stream changes no result.
#include <zstd.h>

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/record/codec_memory.h"
#include "engine/record/compression.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

class ZstdStreamTest : public testing::Test {
 protected:
  static constexpr size_t kWindowAt = 5;

  // Java's producer announces no content size, flushes, and ends with an empty block.
  static std::string FrameAsFromJava(size_t size_bytes) {
    std::string text;
    for (int i = 0; text.size() < size_bytes; ++i) absl::StrAppend(&text, "event ", i % 100, "\n");
    std::string frame(ZSTD_compressBound(size_bytes), '\0');
    ZSTD_inBuffer in = {text.data(), size_bytes, 0};
    ZSTD_outBuffer out = {frame.data(), frame.size(), 0};
    ZSTD_CCtx* const context = ZSTD_createCCtx();
    EXPECT_EQ(ZSTD_compressStream2(context, &out, &in, ZSTD_e_flush), 0U);
    EXPECT_EQ(ZSTD_endStream(context, &out), 0U);
    ZSTD_freeCCtx(context);
    return frame.substr(0, out.pos);
  }
  size_t FirstChunkBytes(const std::string& payload) {
    decompressor_.Start(Codec::kZstd, payload);
    return decompressor_.NextChunk().value_or("").size();
  }
  static std::optional<std::string> Expand(Decompressor& decompressor, const std::string& payload) {
    decompressor.Start(Codec::kZstd, payload);
    std::string all;
    return decompressor.AppendAll(all).ok() ? std::optional(all) : std::nullopt;
  }

  Decompressor decompressor_;
  // A payload that begins with this frame is always streamed.
  const std::string skippable_{"\x50\x2a\x4d\x18\0\0\0\0", 8};
};

TEST_F(ZstdStreamTest, OnlyALoneFrameOfOneBlockComesInOnePiece) {
  constexpr size_t kMaxBytes = 128 << 10;
  EXPECT_EQ(FirstChunkBytes(FrameAsFromJava(kMaxBytes)), kMaxBytes);
  EXPECT_EQ(FirstChunkBytes(FrameAsFromJava(kMaxBytes + 1)), size_t{64} << 10);
  EXPECT_EQ(FirstChunkBytes(skippable_ + FrameAsFromJava(kMaxBytes)), size_t{64} << 10);
}

TEST_F(ZstdStreamTest, TheWindowMustHoldTheBlockAndSuitConsumers) {
  std::string frame = FrameAsFromJava(100'000);
  for (int window_log = 10; window_log <= 31; ++window_log) {
    frame[kWindowAt] = static_cast<char>((window_log - 10) << 3);
    EXPECT_EQ(Expand(decompressor_, frame).has_value(), window_log >= 17 && window_log <= 27)
        << window_log;
  }
}

TEST_F(ZstdStreamTest, BothAttemptsAtADamagedFrameCountAsWork) {
  std::string frame = FrameAsFromJava(1000);
  frame[frame.size() - 4] = 0;  // The block's sequences lose their end mark.
  const CodecScope scope(nullptr, 256 << 10);
  EXPECT_EQ(FirstChunkBytes(frame), size_t{0});
  EXPECT_TRUE(CodecScope::TryExpand(0));
  EXPECT_FALSE(CodecScope::TryExpand(1));
}

TEST_F(ZstdStreamTest, DamagedFramesAreReadAsAStreamReadsThem) {
  Random random(1);
  int refused_count = 0;
  for (const size_t size_bytes : {1U, 1000U, 100'000U, 128U << 10}) {
    const std::string intact = FrameAsFromJava(size_bytes);
    for (int round = 0; round < 1000; ++round) {
      std::string frame = intact;
      frame[random.Below(frame.size())] = static_cast<char>(random.Below(256));
      Decompressor streaming;
      const std::optional<std::string> expected = Expand(streaming, skippable_ + frame);
      ASSERT_TRUE(Expand(decompressor_, frame) == expected) << size_bytes << " " << round;
      ASSERT_EQ(decompressor_.is_read_by_all(), streaming.is_read_by_all());
      refused_count += expected.has_value() ? 0 : 1;
    }
  }
  EXPECT_GT(refused_count, 100);
  EXPECT_LT(refused_count, 3900);
}

}  // namespace
}  // namespace gyre
