// Reads by offset and by timestamp.
#include <cstdint>
#include <vector>

#include "engine/base/random.h"
#include "engine/record/compression.h"
#include "engine/storage/log/partition_log.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

using Offsets = std::vector<int64_t>;

TEST(PartitionLogTest, ReadsReturnWholeBatchesWithinTheLimit) {
  LogFixture f;
  f.Create();
  const int64_t size = static_cast<int64_t>(MakeBatch("a", 2).size());
  for (int i = 0; i < 200; ++i) f.Add(MakeBatch("a", 2));
  for (const int64_t count : {1, 2, 50, 199}) {
    for (const int64_t extra : {int64_t{0}, int64_t{1}, size - 1}) {
      const ReadResult result = f.Read(2, count * size + extra);
      EXPECT_EQ(result.slice.position, size);
      EXPECT_EQ(result.slice.size_bytes, count * size) << count << " " << extra;
      EXPECT_EQ(result.next_offset, 2 + 2 * count);
    }
  }
}

TEST(PartitionLogTest, TheFirstBatchIsReturnedEvenIfLargerThanTheLimit) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a", 2));
  EXPECT_GT(f.Read(0, 1).slice.size_bytes, 1);
  EXPECT_EQ(f.Read(0, 1, INT64_MAX, /*min_one_batch=*/false).slice.size_bytes, 0);
}

TEST(PartitionLogTest, AnOffsetInsideABatchReturnsTheWholeBatch) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a", 5));
  f.Add(MakeBatch("b", 5));
  const ReadResult result = f.Read(7, 1);
  EXPECT_EQ(RecordBatchView(f.BytesOf(result.slice)).base_offset(), 5);
}

TEST(PartitionLogTest, ReadsStopAtTheUpperBound) {
  LogFixture f;
  f.Create();
  for (int i = 0; i < 10; ++i) f.Add(MakeBatch("a", 5));
  EXPECT_EQ(f.Read(0, INT32_MAX, 20).next_offset, 20);
  EXPECT_EQ(f.Read(15, INT32_MAX, 20).next_offset, 20);
  EXPECT_EQ(f.Read(20, INT32_MAX, 20).slice.size_bytes, 0);
  // A bound inside a batch leaves that batch out.
  EXPECT_EQ(f.Read(0, INT32_MAX, 22).next_offset, 20);
  EXPECT_EQ(f.Read(20, INT32_MAX, 22).slice.size_bytes, 0);
  EXPECT_EQ(f.Read(20, INT32_MAX, 22).error, ErrorCode::kNone);
}

TEST(PartitionLogTest, OffsetsOutsideTheLogAreOutOfRange) {
  LogFixture f;
  f.Create();
  EXPECT_EQ(f.Read(0).error, ErrorCode::kNone);
  EXPECT_EQ(f.Read(1).error, ErrorCode::kOffsetOutOfRange);
  f.Add(MakeBatch("a", 5));
  EXPECT_EQ(f.Read(5).error, ErrorCode::kNone);
  EXPECT_EQ(f.Read(6).error, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(f.Read(-1).error, ErrorCode::kOffsetOutOfRange);
}

TEST(PartitionLogTest, TheLogRollsBySizeAndReadsGoOnInTheNextSegment) {
  LogFixture f;
  f.options.config.segment_bytes = 1000;
  f.Create();
  Offsets expected;
  for (int i = 0; i < 50; ++i) expected.push_back(f.Add(MakeBatch("a", 2)));
  EXPECT_GT(f.log->segment_count(), 5);
  EXPECT_EQ(f.BaseOffsets(), expected);
  for (int64_t offset = 0; offset < 100; ++offset) {
    const ReadResult result = f.Read(offset, 1);
    EXPECT_EQ(RecordBatchView(f.BytesOf(result.slice)).base_offset(), offset / 2 * 2);
  }
}

TEST(PartitionLogTest, ASliceOutlivesTheDeletionOfItsPartition) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"));
  const ReadResult result = f.Read(0);
  ASSERT_TRUE(f.log->MarkDeleted("/data/t-0.x-delete").ok());
  ASSERT_TRUE(f.log->RemoveFiles().ok());
  EXPECT_EQ(CheckBatchShape(f.BytesOf(result.slice)), BatchShape::kOk);
  EXPECT_EQ(f.Read(0).error, ErrorCode::kUnknownTopicOrPartition);
  Append append(MakeBatch("b"));
  f.log->Append(&append.request);
  EXPECT_EQ(append.request.error, ErrorCode::kUnknownTopicOrPartition);
}

TEST(PartitionLogTest, OffsetsAreFoundByTimestampInsideCompressedBatches) {
  for (const Codec codec :
       {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    LogFixture f;
    f.options.config.segment_bytes = 2000;
    f.options.config.index_interval_bytes = 200;
    f.Create();
    BatchOptions options;
    options.codec = codec;
    // Record n has timestamp kTestNow + n.
    for (int i = 0; i < 60; ++i) f.Add(MakeBatch("a", 5, 40, kTestNow + 5 * i, options));
    for (int64_t n = 0; n < 300; ++n) {
      const TimestampResult found = f.log->OffsetForTimestamp(kTestNow + n, INT64_MAX);
      EXPECT_EQ(found.offset, n) << CodecName(codec);
      EXPECT_EQ(found.timestamp, kTestNow + n);
    }
    EXPECT_EQ(f.log->OffsetForTimestamp(0, INT64_MAX).offset, 0);
    EXPECT_EQ(f.log->OffsetForTimestamp(kTestNow + 300, INT64_MAX).offset, -1);
    EXPECT_EQ(f.log->OffsetForTimestamp(kTestNow + 200, 200).offset, -1);
    EXPECT_EQ(f.log->OffsetForTimestamp(kTestNow + 199, 200).offset, 199);
  }
}

TEST(PartitionLogTest, OffsetsAreFoundByTimestampAmongUnorderedOnes) {
  Random random(5);
  LogFixture f;
  f.options.config.segment_bytes = 3000;
  f.options.config.index_interval_bytes = 150;
  f.Create();
  std::vector<int64_t> timestamps;
  for (int i = 0; i < 200; ++i) {
    timestamps.push_back(kTestNow - static_cast<int64_t>(random.Below(1000)));
    f.Add(MakeBatch("a", 1, 30, timestamps.back()));
  }
  for (int64_t ask = kTestNow - 1001; ask <= kTestNow + 1; ++ask) {
    int64_t expected = -1;
    for (size_t i = 0; i < timestamps.size() && expected < 0; ++i) {
      if (timestamps[i] >= ask) expected = static_cast<int64_t>(i);
    }
    EXPECT_EQ(f.log->OffsetForTimestamp(ask, INT64_MAX).offset, expected) << ask;
  }
}

}  // namespace
}  // namespace gyre
