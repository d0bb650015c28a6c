// Reads by offset and by timestamp.
#include <cstdint>
#include <numeric>
#include <optional>
#include <vector>

#include "engine/base/random.h"
#include "engine/concurrent/blocking.h"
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

ReadResult ReadByIndex(LogFixture& f, int64_t offset, int64_t max_bytes,
                       int64_t bound = INT64_MAX) {
  return f.log->TryRead(offset, max_bytes, bound, true, ReadEnd::kByIndexIfCold)
      .value_or(ReadResult());
}

TEST(PartitionLogTest, AColdReadIsAPrefixOfWholeBatchesOfTheExactRead) {
  Random random(1);
  int inexact_count = 0;
  for (const int32_t interval_bytes : {0, 4096, 100'000, 10'000'000}) {
    LogFixture f;
    f.options.config.index_interval_bytes = interval_bytes;
    f.Create();
    for (int i = 0; i < 200; ++i)
      f.Add(MakeBatch("a", 2, random.Below(random.OneIn(20) ? 80'000 : 3'000)));
    for (int i = 0; i < 300; ++i) {
      const int64_t offset = random.Between(0, 199);
      const int64_t bound = random.Between(200, 400);
      const int64_t max_bytes = random.Between(0, 400'000);
      const bool is_hot = random.OneIn(4);
      f.disk.SetResident(is_hot);
      const ReadResult read = ReadByIndex(f, offset, max_bytes, bound);
      // The log must not remember an inexact end for the next reader.
      const ReadResult next = f.Read(read.next_offset, 1);
      if (read.next_offset < 400) ASSERT_EQ(next.next_offset, read.next_offset + 2);
      const ReadResult exact = f.Read(offset, max_bytes, bound);
      const int64_t size_bytes = read.slice.size_bytes;
      ASSERT_EQ(read.slice.position, exact.slice.position);
      ASSERT_LE(size_bytes, exact.slice.size_bytes);
      ASSERT_GE(size_bytes,
                exact.slice.size_bytes - (is_hot || max_bytes < 128 << 10 ? 0 : interval_bytes));
      ASSERT_GE(size_bytes, exact.slice.size_bytes / 2);
      const ReadResult whole = f.Read(offset, size_bytes);
      ASSERT_EQ(whole.slice.size_bytes, size_bytes);
      ASSERT_GT(read.next_offset, offset);
      ASSERT_LE(read.next_offset, whole.next_offset);
      inexact_count += read.next_offset < whole.next_offset;
    }
  }
  EXPECT_GT(inexact_count, 100);
}

TEST(PartitionLogTest, ADamagedIndexDoesNotCutTheFirstBatchOfAColdRead) {
  LogFixture f;
  f.Create();
  const std::string batch = MakeBatch("a", 1, 150'000);
  for (int i = 0; i < 4; ++i) f.Add(batch);
  ASSERT_TRUE(f.log->Close().ok());
  f.Open(/*clean=*/true, 4);
  const FileRef index =
      *f.disk.Open("/data/t-0/" + LogSegment::FileName(0, ".index"), OpenMode::kReadWrite);
  char position[4];
  StoreBigEndian<int32_t>(position, 140'000);
  ASSERT_TRUE(index->WriteAll(4, position, sizeof position).ok());
  f.disk.SetResident(false);
  ASSERT_EQ(f.log->Segments().front()->FindEndOfColdRead(0, 200'000), 140'000);
  EXPECT_EQ(ReadByIndex(f, 0, 200'000).slice.size_bytes, std::ssize(batch));
}

std::optional<ReadResult> ReadOnProcessor(LogFixture& f, int64_t offset, int64_t max_bytes,
                                          int64_t bound = INT64_MAX) {
  const BlockingScope scope(Blocking::kForbidden);
  return f.log->TryRead(offset, max_bytes, bound, /*min_one_batch=*/true);
}

TEST(PartitionLogTest, AReaderInOrderGetsTheBatchesThatFitOnAnyThread) {
  Random random(1);
  for (const int32_t interval_bytes : {0, 4096, 100'000}) {
    LogFixture f;
    f.options.config.index_interval_bytes = interval_bytes;
    f.options.config.segment_bytes = 4 << 20;
    f.Create();
    std::vector<int64_t> sizes;  // by offset
    for (int i = 0; i < 3000; ++i) {
      const std::string batch = MakeBatch("a", 1, random.Below(random.OneIn(50) ? 80'000 : 3'000));
      sizes.push_back(std::ssize(batch));
      f.Add(batch);
    }
    int unblocked_count = 0;
    for (int64_t offset = 0; offset < 3000;) {
      const int64_t max_bytes = random.Between(0, random.OneIn(2) ? 20'000 : 200'000);
      const int64_t bound = random.OneIn(4) ? offset + random.Between(1, 50) : INT64_MAX;
      const bool is_hot = !random.OneIn(5);
      f.disk.SetResident(is_hot);
      const std::optional<ReadResult> unblocked = ReadOnProcessor(f, offset, max_bytes, bound);
      const ReadResult read = unblocked.has_value() ? *unblocked : f.Read(offset, max_bytes, bound);
      unblocked_count += unblocked.has_value() && max_bytes > 20'000;  // by the index
      const int64_t end = read.next_offset;
      ASSERT_TRUE(is_hot || !unblocked.has_value() || end == bound || end == 3000) << offset;
      ASSERT_EQ(read.had_to_search, !unblocked.has_value());
      ASSERT_EQ(RecordBatchView(f.BytesOf(read.slice)).base_offset(), offset);
      ASSERT_LE(end, bound);
      const int64_t size_bytes = read.slice.size_bytes;
      ASSERT_EQ(size_bytes, std::reduce(sizes.begin() + offset, sizes.begin() + end));
      ASSERT_TRUE(size_bytes <= max_bytes || end == offset + 1);
      ASSERT_TRUE(end == bound || read.reached_segment_end || size_bytes + sizes[end] > max_bytes);
      offset = end;
    }
    EXPECT_GT(unblocked_count, 20) << interval_bytes;
  }
}

TEST(PartitionLogTest, AProcessorLeavesALongWalkToAHandler) {
  LogFixture f;
  f.options.config.index_interval_bytes = 10'000'000;
  f.Create();
  for (int i = 0; i < 50; ++i) f.Add(MakeBatch("a", 1, 100'000));
  const int64_t offset = f.Read(0, 1).next_offset;
  EXPECT_TRUE(ReadOnProcessor(f, offset, 1 << 20).has_value());
  EXPECT_FALSE(ReadOnProcessor(f, offset, 2 << 20).has_value());
}

TEST(PartitionLogTest, AReaderInOrderRefusesAnIndexEntryWithoutALaterBatch) {
  LogFixture f;
  f.Create();
  const std::string bytes = MakeBatch("a", 1, 20'000);
  const int64_t size = std::ssize(bytes);
  for (int i = 0; i < 20; ++i) f.Add(bytes);
  ASSERT_TRUE(f.log->Close().ok());
  f.Open(/*clean=*/true, 20);
  const auto overwrite = [&](absl::string_view suffix, int64_t at, absl::string_view text) {
    const std::string path = "/data/t-0/" + LogSegment::FileName(0, suffix);
    return (*f.disk.Open(path, OpenMode::kReadWrite))->WriteAll(at, text.data(), text.size());
  };
  ASSERT_EQ(f.Read(2, size).next_offset, 3);
  ASSERT_TRUE(ReadOnProcessor(f, 3, size).has_value());
  // The entry of offset 4 points into the batch before, at a value that is no header or is one.
  std::string position(4, '\0');
  StoreBigEndian<int32_t>(position.data(), static_cast<int32_t>(4 * size - 100));
  ASSERT_TRUE(overwrite(".index", 3 * 8 + 4, position).ok());
  for (const size_t header_bytes : {size_t{0}, batch::kHeaderBytes}) {
    ASSERT_TRUE(overwrite(".log", 4 * size - 100, bytes.substr(0, header_bytes)).ok());
    EXPECT_FALSE(ReadOnProcessor(f, 3, size).has_value());
    EXPECT_EQ(f.Read(3, size).slice.size_bytes, size);
  }
}

TEST(PartitionLogTest, TheFirstBatchIsReturnedEvenIfLargerThanTheLimit) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a", 2));
  EXPECT_GT(f.Read(0, 1).slice.size_bytes, 1);
  EXPECT_EQ(f.Read(0, 1, INT64_MAX, /*min_one_batch=*/false).slice.size_bytes, 0);
}

TEST(PartitionLogTest, AReadWithoutRoomNeedsNoSearch) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a", 2));
  const BlockingScope no_search(Blocking::kForbidden);
  EXPECT_FALSE(f.log->TryRead(1, 0, INT64_MAX, /*min_one_batch=*/true).has_value());
  const ReadResult read = f.log->TryRead(1, 0, INT64_MAX, /*min_one_batch=*/false)
                              .value_or(ReadResult{.error = ErrorCode::kUnknownServerError});
  EXPECT_EQ(read.error, ErrorCode::kNone);
  EXPECT_EQ(read.slice.size_bytes, 0);
  EXPECT_EQ(read.next_offset, 1);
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

TEST(PartitionLogTest, ASegmentWhoseFileHasShrunkIsNotTakenForCompacted) {
  LogFixture f;
  f.options.config.segment_bytes = 1000;
  f.Create();
  for (int i = 0; i < 50; ++i) f.Add(MakeBatch("a", 2));
  ASSERT_TRUE(f.log->Close().ok());
  f.Open(/*clean=*/true, 100);
  for (const LogSegmentRef& segment : {f.log->Segments().front(), f.log->Segments().back()}) {
    ASSERT_TRUE(segment->file()->Truncate(0).ok());
    EXPECT_EQ(f.Read(segment->base_offset(), 1).error, ErrorCode::kKafkaStorageError);
  }
  EXPECT_EQ(f.log->OffsetForTimestamp(0, 100).error, ErrorCode::kKafkaStorageError);
  EXPECT_EQ(f.log->OffsetOfMaxTimestamp(100).error, ErrorCode::kKafkaStorageError);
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
