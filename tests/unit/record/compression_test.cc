#include "engine/record/compression.h"

#include <lz4frame.h>
#include <zlib.h>
#include <zstd.h>

#include <string>

#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr Codec kCodecs[] = {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd};

std::string Compressible(size_t size_bytes) {
  Random random(7);
  std::string bytes;
  while (bytes.size() < size_bytes) {
    bytes.append(random.Below(40), static_cast<char>('a' + random.Below(8)));
  }
  bytes.resize(size_bytes);
  return bytes;
}

TEST(CompressionTest, EveryCodecGivesBackWhatWentIn) {
  for (const Codec codec : kCodecs) {
    for (const size_t size : {size_t{1}, size_t{100}, size_t{65536}, size_t{1000000}}) {
      const std::string bytes = Compressible(size);
      const absl::StatusOr<std::string> back = Decompress(codec, Compress(codec, bytes));
      ASSERT_TRUE(back.ok()) << CodecName(codec) << back.status();
      EXPECT_EQ(*back, bytes) << CodecName(codec) << " " << size;
    }
  }
}

TEST(CompressionTest, BothSnappyFramingsAreRead) {
  const std::string bytes = Compressible(100000);
  const std::string xerial = Compress(Codec::kSnappy, bytes, SnappyFraming::kXerial);
  const std::string raw = Compress(Codec::kSnappy, bytes, SnappyFraming::kRaw);
  EXPECT_NE(xerial, raw);
  EXPECT_EQ(*Decompress(Codec::kSnappy, xerial), bytes);
  EXPECT_EQ(*Decompress(Codec::kSnappy, raw), bytes);
}

TEST(CompressionTest, LegacyZstdFramesAreReadUnlessRefused) {
  const std::string legacy("\x27\xb5\x2f\xfd\0\0\x40\0\3old\xc0\0\0", 15);
  const std::string modern = Compress(Codec::kZstd, "new");
  EXPECT_EQ(Decompress(Codec::kZstd, legacy + modern + legacy).value_or(""), "oldnewold");
  EXPECT_FALSE(Decompress(Codec::kZstd, legacy.substr(0, legacy.size() - 1)).ok());

  const std::string payload = modern + legacy;
  Decompressor decompressor;
  decompressor.RefuseLegacyZstd();
  decompressor.Start(Codec::kZstd, payload);
  EXPECT_EQ(decompressor.NextChunk().value_or(""), "new");
  EXPECT_TRUE(absl::IsInvalidArgument(decompressor.NextChunk().status()));
}

// Returns the content of `payload`. is_read_by_all tells whether every client reads the same.
std::string DecompressedBy(Codec codec, absl::string_view payload, bool* is_read_by_all) {
  Decompressor decompressor;
  decompressor.Start(codec, payload);
  std::string all;
  const absl::Status status = decompressor.AppendAll(all);
  EXPECT_TRUE(status.ok()) << status;
  *is_read_by_all = decompressor.is_read_by_all();
  return all;
}

// Seen with Kafka 4.4 and kcat 1.7.1: the broker and Java's consumer read every
// member, kcat loses what is not in the first.
TEST(CompressionTest, GzipMembersMayFollowEachOther) {
  bool is_read_by_all = false;
  const std::string one = Compress(Codec::kGzip, "one ");
  EXPECT_EQ(DecompressedBy(Codec::kGzip, one + Compress(Codec::kGzip, "two"), &is_read_by_all),
            "one two");
  EXPECT_FALSE(is_read_by_all);
  EXPECT_EQ(DecompressedBy(Codec::kGzip, one + Compress(Codec::kGzip, ""), &is_read_by_all),
            "one ");
  EXPECT_TRUE(is_read_by_all);
}

// Kafka 4.4 takes them; Python's clients do not.
TEST(CompressionTest, BytesBehindAGzipMemberAreIgnored) {
  const std::string one = Compress(Codec::kGzip, "one");
  for (const std::string& rest : {std::string("x"), std::string(40, '\0'), one.substr(0, 12)}) {
    bool is_read_by_all = true;
    EXPECT_EQ(DecompressedBy(Codec::kGzip, one + rest, &is_read_by_all), "one");
    EXPECT_FALSE(is_read_by_all);
  }
}

// Kafka 4.4 and Java's consumer read it, kcat refuses it.
TEST(CompressionTest, XerialStreamsMayFollowEachOther) {
  bool is_read_by_all = true;
  const std::string one = Compress(Codec::kSnappy, "one ");
  EXPECT_EQ(DecompressedBy(Codec::kSnappy, one + Compress(Codec::kSnappy, "two"), &is_read_by_all),
            "one two");
  EXPECT_FALSE(is_read_by_all);
  EXPECT_EQ(DecompressedBy(Codec::kSnappy, one + "xyz", &is_read_by_all), "one ");
  EXPECT_FALSE(is_read_by_all);
}

// Read by Kafka 4.4, Java's consumer and kcat alike.
TEST(CompressionTest, ZstdFramesMayFollowEachOther) {
  const std::string skippable("\x50\x2a\x4d\x18\x04\0\0\0skip", 12);
  bool is_read_by_all = false;
  EXPECT_EQ(
      DecompressedBy(Codec::kZstd,
                     skippable + Compress(Codec::kZstd, "one ") + Compress(Codec::kZstd, "two"),
                     &is_read_by_all),
      "one two");
  EXPECT_TRUE(is_read_by_all);
}

// Kafka 4.4 and Java's consumer stop there, kcat refuses the payload.
TEST(CompressionTest, WhatFollowsAnLz4FrameIsIgnored) {
  const std::string one = Compress(Codec::kLz4, "one");
  for (const std::string& rest : {Compress(Codec::kLz4, "two"), std::string("x")}) {
    bool is_read_by_all = true;
    EXPECT_EQ(DecompressedBy(Codec::kLz4, one + rest, &is_read_by_all), "one");
    EXPECT_FALSE(is_read_by_all);
  }
}

std::string Lz4Frame(absl::string_view bytes, LZ4F_blockMode_t mode) {
  LZ4F_preferences_t preferences{};
  preferences.frameInfo.blockMode = mode;
  std::string frame(LZ4F_compressFrameBound(bytes.size(), &preferences), '\0');
  frame.resize(
      LZ4F_compressFrame(frame.data(), frame.size(), bytes.data(), bytes.size(), &preferences));
  return frame;
}

// liblz4 reads all of these, Kafka 4.4 and Java's consumer none.
TEST(CompressionTest, Lz4FramesThatJavaDoesNotReadAreRefused) {
  const std::string bytes = Compressible(200000);
  EXPECT_TRUE(Decompress(Codec::kLz4, Lz4Frame(bytes, LZ4F_blockIndependent)).ok());
  EXPECT_TRUE(
      absl::IsInvalidArgument(Decompress(Codec::kLz4, Lz4Frame(bytes, LZ4F_blockLinked)).status()));

  const std::string skippable("\x50\x2a\x4d\x18\x04\0\0\0skip", 12);
  EXPECT_TRUE(absl::IsInvalidArgument(
      Decompress(Codec::kLz4, skippable + Compress(Codec::kLz4, "one")).status()));

  LZ4F_preferences_t preferences{};
  preferences.frameInfo.blockMode = LZ4F_blockIndependent;
  preferences.frameInfo.dictID = 7;
  std::string needs_dictionary(LZ4F_compressFrameBound(3, &preferences), '\0');
  needs_dictionary.resize(
      LZ4F_compressFrame(needs_dictionary.data(), needs_dictionary.size(), "one", 3, &preferences));
  EXPECT_TRUE(absl::IsInvalidArgument(Decompress(Codec::kLz4, needs_dictionary).status()));

  // A block without content, in front of the only one with any.
  std::string has_empty_block = Compress(Codec::kLz4, "one");
  has_empty_block.insert(7, std::string("\x01\0\0\0\0", 5));
  EXPECT_TRUE(absl::IsInvalidArgument(Decompress(Codec::kLz4, has_empty_block).status()));
}

TEST(CompressionTest, APayloadCutShortIsAnError) {
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    const std::string whole = Compress(codec, Compressible(5000));
    // Snappy: less than the header and a block length holds nothing.
    for (size_t size = 20; size < whole.size(); size += 7) {
      const std::string cut = whole.substr(0, size);
      EXPECT_FALSE(Decompress(codec, cut).ok()) << CodecName(codec) << " " << size;
    }
  }
}

TEST(CompressionTest, RandomBytesNeverCrash) {
  Random random(11);
  for (int i = 0; i < 2000; ++i) {
    std::string bytes(random.Below(200), '\0');
    random.Fill(bytes.data(), bytes.size());
    for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
      (void)Decompress(codec, bytes, 1 << 20);
      // The same behind a valid beginning.
      (void)Decompress(codec, Compress(codec, "x").substr(0, 10) + bytes, 1 << 20);
    }
  }
}

TEST(CompressionTest, ABombStopsAtTheLimitAndInASmallWindow) {
  const std::string zeros(64 << 20, '\0');
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    const std::string bomb = Compress(codec, zeros);
    Decompressor decompressor;
    decompressor.Start(codec, bomb, 1 << 20);
    absl::StatusOr<absl::string_view> chunk;
    int64_t total_bytes = 0;
    do {
      chunk = decompressor.NextChunk();
      if (!chunk.ok()) break;
      EXPECT_LE(chunk->size(), 65536u);
      total_bytes += static_cast<int64_t>(chunk->size());
    } while (!chunk->empty());
    EXPECT_TRUE(absl::IsResourceExhausted(chunk.status())) << CodecName(codec);
    EXPECT_LE(total_bytes, 1 << 20);
  }
}

TEST(CompressionTest, ASnappyBlockCannotClaimMoreThanItCanHold) {
  // Length 2^31 in front of nothing.
  const std::string claim("\x80\x80\x80\x80\x08", 5);
  EXPECT_TRUE(absl::IsInvalidArgument(Decompress(Codec::kSnappy, claim).status()));
}

// One producer's damaged batch must not fail the next producer's.
TEST(CompressionTest, APayloadThatWasNotReadToItsEndLeavesNoTrace) {
  const std::string bytes = Compressible(200000);
  LZ4F_preferences_t preferences{};
  preferences.frameInfo.blockMode = LZ4F_blockIndependent;
  preferences.frameInfo.contentSize = bytes.size();
  std::string sized(LZ4F_compressFrameBound(bytes.size(), &preferences), '\0');
  sized.resize(
      LZ4F_compressFrame(sized.data(), sized.size(), bytes.data(), bytes.size(), &preferences));
  Decompressor decompressor;
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    const std::string left = codec == Codec::kLz4 ? sized : Compress(codec, bytes);
    const std::string next = Compress(codec, "next");
    decompressor.Start(codec, left);
    ASSERT_TRUE(decompressor.NextChunk().ok());
    decompressor.Start(codec, next);
    EXPECT_EQ(*decompressor.NextChunk(), "next") << CodecName(codec);
    const absl::StatusOr<absl::string_view> end = decompressor.NextChunk();
    EXPECT_TRUE(end.ok()) << end.status();
  }
}

TEST(CompressionTest, OnlyASmallWholePayloadOfAFastCodecExpandsQuickly) {
  for (const Codec codec : {Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    SCOPED_TRACE(CodecName(codec));
    const std::string small = Compress(codec, Compressible(kQuickExpansionBytes));
    EXPECT_TRUE(ExpandsQuickly(codec, small));
    EXPECT_FALSE(ExpandsQuickly(codec, small + small));
    EXPECT_FALSE(ExpandsQuickly(codec, small.substr(0, small.size() - 1)));
    for (const SnappyFraming framing : {SnappyFraming::kXerial, SnappyFraming::kRaw}) {
      EXPECT_FALSE(
          ExpandsQuickly(codec, Compress(codec, Compressible(kQuickExpansionBytes + 1), framing)));
    }
  }
  EXPECT_FALSE(ExpandsQuickly(Codec::kGzip, Compress(Codec::kGzip, "x")));
}

// Streams `bytes` in pieces, with a random form of the header.
std::string RandomZstdFrame(absl::string_view bytes, Random& random) {
  ZSTD_CCtx* const context = ZSTD_createCCtx();
  ZSTD_CCtx_setParameter(context, ZSTD_c_windowLog, 10 + static_cast<int>(random.Below(15)));
  ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, static_cast<int>(random.Below(2)));
  if (random.Below(2) == 0) ZSTD_CCtx_setPledgedSrcSize(context, bytes.size());
  std::string frame(2 * bytes.size() + 1000, '\0');
  ZSTD_outBuffer out = {frame.data(), frame.size(), 0};
  ZSTD_inBuffer in = {bytes.data(), random.Below(bytes.size() + 1), 0};
  ZSTD_compressStream2(context, &out, &in, random.Below(2) == 0 ? ZSTD_e_flush : ZSTD_e_continue);
  in.size = bytes.size();
  EXPECT_EQ(ZSTD_compressStream2(context, &out, &in, ZSTD_e_end), 0U);
  ZSTD_freeCCtx(context);
  return frame.substr(0, out.pos);
}

TEST(CompressionTest, ZstdFramesOfEveryFormAreReadInTheirLoweredWindows) {
  const std::string skippable("\x53\x2a\x4d\x18\1\0\0\0x", 9);
  Random random(1);
  for (int round = 0; round < 60; ++round) {
    std::string payload;
    std::string content;
    for (int frame = 0; frame <= round % 3; ++frame) {
      // The second half refers far back.
      std::string bytes = Compressible(random.Below(uint64_t{1} << random.Below(20)));
      bytes += bytes;
      if (random.Below(4) == 0) payload += skippable;
      payload += RandomZstdFrame(bytes, random);
      content += bytes;
    }
    const absl::StatusOr<std::string> back = Decompress(Codec::kZstd, payload);
    ASSERT_TRUE(back.ok() && *back == content) << "round " << round << ": " << back.status();
  }
}

// A consumer's context is new, and the broker's is not.
TEST(CompressionTest, EarlierZstdFramesDoNotDecideWhetherAFrameIsRead) {
  constexpr size_t kWindowAt = 5;
  Random random(2);
  Decompressor used;
  int refused_count = 0;
  for (int round = 0; round < 300; ++round) {
    std::string bytes(random.Below(uint64_t{1} << (14 + random.Below(6))), '\0');
    random.Fill(bytes.data(), bytes.size());
    std::string frame = RandomZstdFrame(bytes + bytes, random);
    // Announces a window of 128 KiB, which the second half may exceed.
    if (random.Below(2) == 0) frame[kWindowAt] = 7 << 3;
    const absl::StatusOr<std::string> expected = Decompress(Codec::kZstd, frame);
    used.Start(Codec::kZstd, frame);
    std::string content;
    ASSERT_EQ(used.AppendAll(content).ok(), expected.ok()) << "round " << round;
    ASSERT_TRUE(!expected.ok() || content == *expected) << "round " << round;
    refused_count += expected.ok() ? 0 : 1;
  }
  EXPECT_GT(refused_count, 10);
}

// Kafka 4.4 and Java's consumer read a frame that ends early, kcat refuses it.
TEST(CompressionTest, AZstdFrameMayHoldLessThanItAnnouncesButNotMore) {
  // 70,000 bytes in a window of 1 KiB, and an empty last block, after which libzstd checks no size.
  const auto frame_of = [](int thousands) {
    std::string frame("\x28\xb5\x2f\xfd\x80\0\x70\x11\1\0", 10);
    for (int i = 0; i < thousands; ++i) frame.append("\x42\x1f\0x", 4);
    return frame.append("\1\0\0", 3);
  };
  bool is_read_by_all = false;
  EXPECT_EQ(DecompressedBy(Codec::kZstd, frame_of(70), &is_read_by_all).size(), 70'000U);
  EXPECT_TRUE(is_read_by_all);
  EXPECT_EQ(DecompressedBy(Codec::kZstd, frame_of(69), &is_read_by_all).size(), 69'000U);
  EXPECT_FALSE(is_read_by_all);
  EXPECT_TRUE(absl::IsInvalidArgument(Decompress(Codec::kZstd, frame_of(71)).status()));
}

TEST(CompressionTest, ZstdFramesThatOnlyOneClientReadsAreOdd) {
  // 50,000 bytes as announced, in one block and a window of 128 MiB.
  std::string frame("\x28\xb5\x2f\xfd\x40\x88\x50\xc2\x83\x1a\6x", 12);
  bool is_read_by_all = false;
  EXPECT_EQ(DecompressedBy(Codec::kZstd, frame, &is_read_by_all).size(), 50'000U);
  EXPECT_TRUE(is_read_by_all);
  ++frame[5];  // Java's consumer refuses a larger window, and kcat does not.
  EXPECT_EQ(DecompressedBy(Codec::kZstd, frame, &is_read_by_all).size(), 50'000U);
  EXPECT_FALSE(is_read_by_all);

  // kcat refuses a compressed block without bytes, and Java's consumer does not.
  const std::string ends_empty("\x28\xb5\x2f\xfd\0\0\x08\0\0x\5\0\0", 13);
  EXPECT_EQ(DecompressedBy(Codec::kZstd, ends_empty, &is_read_by_all), "x");
  EXPECT_FALSE(is_read_by_all);
}

// Java's reader refuses it, though libzstd would read it in a single pass.
TEST(CompressionTest, AZstdBlockLargerThanItsWindowIsRefused) {
  // 50,000 bytes as announced, in one block and a window of 1 KiB.
  std::string frame("\x28\xb5\x2f\xfd\x40\0\x50\xc2\x83\x1a\6x", 12);
  EXPECT_FALSE(Decompress(Codec::kZstd, frame).ok());
  frame[5] = 6 << 3;
  EXPECT_EQ(Decompress(Codec::kZstd, frame).value_or("").size(), 50'000U);
}

// Each compressed block can have libzstd build its tables anew, however little the block yields.
TEST(CompressionTest, SeveralCompressedZstdBlocksDoNotExpandQuickly) {
  const std::string head("\x28\xb5\x2f\xfd\0\0", 6);
  const std::string block("\x14\0\0\0\0", 5);
  const std::string end("\1\0\0", 3);
  EXPECT_TRUE(ExpandsQuickly(Codec::kZstd, head + block + end));
  EXPECT_FALSE(ExpandsQuickly(Codec::kZstd, head + block + block + end));
}

TEST(CompressionTest, AZstdWindowThatConsumersRefuseIsNotLowered) {
  std::string frame("\x28\xb5\x2f\xfd\0\x88\x09\0\0x", 10);
  EXPECT_TRUE(Decompress(Codec::kZstd, frame).ok());
  ++frame[5];
  EXPECT_FALSE(Decompress(Codec::kZstd, frame).ok());
}

TEST(CompressionTest, ErrorsAreSticky) {
  Decompressor decompressor;
  decompressor.Start(Codec::kZstd, "nonsense");
  EXPECT_FALSE(decompressor.NextChunk().ok());
  EXPECT_FALSE(decompressor.NextChunk().ok());
  const std::string good = Compress(Codec::kZstd, "fine");
  decompressor.Start(Codec::kZstd, good);
  EXPECT_EQ(*decompressor.NextChunk(), "fine");
}

}  // namespace
}  // namespace gyre
