// Deleting records from the start of a log.
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "engine/base/random.h"
#include "engine/storage/log/partition_log.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

TEST(LogStartTest, OnlySegmentsWhollyBelowTheStartAreRemovedAndSlicesStayReadable) {
  LogFixture f;
  f.options.config.segment_bytes = 200;
  f.Create();
  for (int i = 0; i < 3; ++i) f.Add(MakeBatch("a", 3));
  const FileSlice held = f.Read(0).slice;
  const std::string bytes = f.BytesOf(held);
  ASSERT_TRUE(f.log->DeleteRecordsBefore(5).ok());
  EXPECT_EQ(f.log->segment_count(), 2);
  EXPECT_FALSE(*f.disk.Exists(held.file->path()));
  EXPECT_EQ(f.BytesOf(held), bytes);
  EXPECT_EQ(f.Read(4).error, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(f.BaseOffsets(5), (std::vector<int64_t>{3, 6}));
  ASSERT_TRUE(f.log->DeleteRecordsBefore(9).ok());
  EXPECT_EQ(f.log->size_bytes(), 0);
  EXPECT_EQ(f.Add(MakeBatch("b")), 9);
}

TEST(LogStartTest, AnUnflushedLogIsSyncedUpToItsNewStart) {
  LogFixture f(FlushMode::kNone);
  f.Create();
  f.Add(MakeBatch("a", 3));
  ASSERT_TRUE(f.log->DeleteRecordsBefore(2).ok());
  f.disk.PowerLoss(PowerLossMode::kDropUnsynced);
  f.Open(/*clean=*/false, -1, 2);
  EXPECT_EQ(f.log->log_start_offset(), 2);
}

TEST(LogStartTest, AReaderBesideDeletionsGetsItsBatchOrOutOfRange) {
  LogFixture f;
  f.options.config.segment_bytes = 100;
  f.Create();
  constexpr int64_t kCount = 300;
  for (int64_t i = 0; i < kCount; ++i) f.Add(MakeBatch("a"));
  std::atomic<bool> is_done{false};
  std::thread reader([&] {
    while (!is_done.load()) {
      const int64_t offset = f.log->log_start_offset();
      const ReadResult read = f.Read(offset);
      if (read.error == ErrorCode::kOffsetOutOfRange) continue;
      ASSERT_GT(read.slice.size_bytes, 0);
      ASSERT_EQ(RecordBatchView(f.BytesOf(read.slice)).base_offset(), offset);
    }
  });
  for (int64_t i = 0; i < kCount; ++i) EXPECT_TRUE(f.log->DeleteRecordsBefore(i).ok());
  is_done.store(true);
  reader.join();
}

TEST(LogStartTest, TheLargestTimestampOfAWholeLogTakesOneSearch) {
  LogFixture f;
  f.Create();
  for (const int64_t timestamp : {5, 9, 7}) f.Add(BatchBuilder().Add(timestamp, "k", "v").Build());
  // A search reads the headers, and then one batch.
  f.disk.InjectFault({.operation = Fault::Operation::kRead, .nth = 3, .permanent = true});
  EXPECT_EQ(f.log->OffsetOfMaxTimestamp(3).offset, 1);
}

TEST(LogStartTest, ASearchByTimeOpensNoBatchBeyondItsBound) {
  LogFixture f;
  f.Create();
  for (const int64_t timestamp : {5, 9}) f.Add(BatchBuilder().Add(timestamp, "k", "v").Build());
  f.disk.InjectFault({.operation = Fault::Operation::kRead, .nth = 2, .permanent = true});
  const TimestampResult found = f.log->OffsetForTimestamp(9, /*upper_bound_offset=*/1);
  EXPECT_EQ(found.error, ErrorCode::kNone);
  EXPECT_EQ(found.offset, -1);
}

TEST(LogStartTest, TheLargestTimestampIsFoundBetweenAnyStartAndBound) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    Random random(seed);
    LogFixture f;
    f.options.config.segment_bytes = 1000;
    f.options.config.index_interval_bytes = 150;
    f.Create();
    std::vector<int64_t> timestamps(90);
    BatchBuilder builder({.codec = static_cast<Codec>(seed % 5)});
    for (int64_t& timestamp : timestamps) {
      timestamp = random.Between(1, 60);
      if (builder.Add(timestamp, "k", "v").record_count() == 3) f.Add(builder.Build());
    }
    for (int64_t start = 0; start < 90; ++start) {
      ASSERT_TRUE(f.log->DeleteRecordsBefore(start).ok());
      const int64_t bound = 3 * random.Between(start / 3 + 1, 30);
      const auto largest = std::max_element(timestamps.begin() + start, timestamps.begin() + bound);
      const TimestampResult found = f.log->OffsetOfMaxTimestamp(bound);
      ASSERT_EQ(found.offset, largest - timestamps.begin()) << start << " to " << bound;
      ASSERT_EQ(found.timestamp, *largest);
    }
  }
}

}  // namespace
}  // namespace gyre
