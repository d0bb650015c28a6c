// The bounds that a CodecScope puts on the validation of batches.
#include "engine/record/codec_memory.h"

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/record/batch_builder.h"
#include "engine/record/compression.h"
#include "engine/record/validator.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr int64_t kMiB = 1 << 20;

std::string Zeros(const BatchOptions& options, int64_t size_bytes) {
  return BatchBuilder(options)
      .Add(0, "k", std::string(static_cast<size_t>(size_bytes), '\0'))
      .Build();
}

ErrorCode ErrorOf(const std::string& batch) { return ValidateBatch(batch, {}).error; }

TEST(CodecMemoryTest, ASnappyBlockMustFitTheMemory) {
  const BatchOptions raw{.codec = Codec::kSnappy, .snappy_framing = SnappyFraming::kRaw};
  const std::string fitting = Zeros(raw, 3 * kMiB);
  const std::string large = Zeros(raw, 5 * kMiB);
  CodecMemory memory(4 * kMiB);
  const CodecScope scope(&memory, CodecScope::kUnbounded);
  EXPECT_EQ(ErrorOf(large), ErrorCode::kMessageTooLarge);
  EXPECT_EQ(ErrorOf(fitting), ErrorCode::kNone);
  // This would wait for ever if the validator had kept its lease.
  memory.Acquire(4 * kMiB);
}

TEST(CodecMemoryTest, TheExpansionIsBoundedOverAllBatchesOfAScopeInEveryCodec) {
  for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    const std::string batch = Zeros({.codec = codec}, kMiB);
    const CodecScope scope(nullptr, 3 * kMiB / 2);
    EXPECT_EQ(ErrorOf(batch), ErrorCode::kNone);
    EXPECT_EQ(ErrorOf(batch), ErrorCode::kMessageTooLarge);
    EXPECT_EQ(ErrorOf(Zeros({}, kMiB / 2)), ErrorCode::kNone);
  }
}

absl::Status Expand(Decompressor& decompressor, absl::string_view zstd_payload) {
  std::string content;
  decompressor.Start(Codec::kZstd, zstd_payload);
  return decompressor.AppendAll(content);
}

TEST(CodecMemoryTest, ADamagedZstdFrameCountsItsOwnWindowAndNoEarlierOne) {
  const std::string damaged("\x28\xb5\x2f\xfd\0\0\x0d\0\0x", 10);
  Decompressor decompressor;
  ASSERT_TRUE(Expand(decompressor, Compress(Codec::kZstd, std::string(kMiB, 'x'))).ok());
  const CodecScope scope(nullptr, kMiB / 2);
  EXPECT_TRUE(absl::IsInvalidArgument(Expand(decompressor, damaged)));
  EXPECT_TRUE(Expand(decompressor, Compress(Codec::kZstd, "intact")).ok());
}

TEST(CodecMemoryTest, OnlyZstdFramesThatMayNeedANewContextCountOne) {
  const std::string head("\x28\xb5\x2f\xfd\0\0", 6);
  // Compressed, with one literal and no match.
  const std::string block("\x1c\0\0\x08x\0", 6);
  const std::string end("\1\0\0", 3);
  std::string within_window;
  std::string beyond_window;
  for (int i = 0; i < 100; ++i) {
    absl::StrAppend(&within_window, head, block, end);
    absl::StrAppend(&beyond_window, head, block, block, end);
  }
  Decompressor decompressor;
  EXPECT_TRUE(Expand(decompressor, beyond_window).ok());
  const CodecScope scope(nullptr, kMiB);
  EXPECT_TRUE(Expand(decompressor, within_window).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(Expand(decompressor, beyond_window)));
}

TEST(CodecMemoryTest, LeasesOfSeveralThreadsNeverExceedTheCapacity) {
  CodecMemory memory(5 * kMiB);
  std::atomic<int> holder_count = 0;
  const auto hold_often = [&] {
    const CodecScope scope(&memory, CodecScope::kUnbounded);
    for (int i = 0; i < 200; ++i) {
      CodecLease lease;
      ASSERT_TRUE(lease.TryCover(2 * kMiB));
      EXPECT_LE(++holder_count, 2);
      EXPECT_TRUE(CodecLease().TryCover(2 * kMiB));
      std::this_thread::yield();
      --holder_count;
    }
  };
  std::vector<std::jthread> threads(4);
  for (std::jthread& thread : threads) thread = std::jthread(hold_often);
}

}  // namespace
}  // namespace gyre
