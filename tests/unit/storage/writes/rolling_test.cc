// The conditions of a roll, and the files that a roll leaves.
#include <cstdint>
#include <iterator>
#include <set>
#include <string>
#include <vector>

#include "engine/storage/log/roll_rule.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/writes/write_fixture.h"

namespace gyre {
namespace {

constexpr int64_t kPast = kTestNow - 1'000'000;

int SegmentsAfter(WriteFixture& f, int64_t timestamp) {
  f.Add(MakeBatch("r", 1, 20, timestamp));
  return f.log->segment_count();
}

TEST(RollingTest, ABatchThatFillsTheSegmentExactlyStillFits) {
  WriteFixture f({.segment_bytes = 2 * std::ssize(MakeBatch("r"))});
  for (const int expected : {1, 1, 2}) EXPECT_EQ(SegmentsAfter(f, kPast), expected);
}

TEST(RollingTest, RecordTimeCountsFromTheFirstBatchAlsoAfterARestart) {
  WriteFixture f({.segment_ms = 1000});
  EXPECT_EQ(SegmentsAfter(f, kPast), 1);
  f.AdvanceMs(5000);
  EXPECT_EQ(SegmentsAfter(f, kPast + 1000), 1);
  EXPECT_EQ(SegmentsAfter(f, kPast - 5000), 1);
  EXPECT_EQ(SegmentsAfter(f, kPast + 1001), 2);
  ASSERT_TRUE(f.log->Close().ok());
  f.Open(/*clean=*/true);
  EXPECT_EQ(SegmentsAfter(f, kPast + 2001), 2);
  EXPECT_EQ(SegmentsAfter(f, kPast + 2002), 3);
}

TEST(RollingTest, ARollAheadWithoutAnAppendSyncsTheFinishedSegmentAndOutlastsARestart) {
  WriteFixture f({.segment_ms = 1000}, kSmallWrites, FlushMode::kNone);
  EXPECT_EQ(SegmentsAfter(f, kPast), 1);
  const std::string late = MakeBatch("r", 1, 20, kPast + 1001);
  for (int i = 0; i < 2; ++i) f.log->MaybeRollAheadOf({.bytes = late}, kTestNow);
  EXPECT_EQ(f.log->segment_count(), 2);
  f.file_io.RunAll();
  EXPECT_EQ(f.log->synced_offset(), 1);
  f.Open(/*clean=*/false);
  EXPECT_EQ(f.Add(late), 1);
  EXPECT_EQ(f.log->segment_count(), 2);
}

TEST(RollingTest, OnlyALeadersBytesAnnounceARollWhateverTheirSize) {
  WriteFixture f({.segment_bytes = 1000});
  f.AddRecord(10);
  const std::string large = MakeBatch("r", 1, 2000);
  EXPECT_FALSE(f.log->ExpectsRollFor({.bytes = large}, kTestNow));
  EXPECT_TRUE(f.log->ExpectsRollFor({.bytes = large, .are_replicated = true}, kTestNow));
}

TEST(RollingTest, ASegmentThatWasCutInPlaceIsRolledAhead) {
  WriteFixture f;
  for (int i = 0; i < 3; ++i) f.AddRecord(600'000);
  ASSERT_TRUE(f.log->TruncateTo(2).ok());
  ASSERT_EQ(f.log->segment_count(), 1);
  f.log->MaybeRollAheadOf({.bytes = MakeBatch("r")}, kTestNow);
  EXPECT_EQ(f.log->segment_count(), 2);
  EXPECT_EQ(f.AddRecord(10), 2);
  EXPECT_EQ(f.log->segment_count(), 2);
}

TEST(RollingTest, ASegmentWithoutTimestampsAgesByTheClock) {
  WriteFixture f({.segment_ms = 1000});
  for (const int expected : {1, 1, 1, 2, 2, 2, 3}) {
    EXPECT_EQ(SegmentsAfter(f, -1), expected);
    f.AdvanceMs(500);
  }
}

TEST(RollingTest, TheCompactionLagRollsOnlyACompactedLog) {
  for (const bool is_compacted : {false, true}) {
    WriteFixture f({.is_compacted = is_compacted, .max_compaction_lag_ms = 100});
    SegmentsAfter(f, kPast);
    EXPECT_EQ(SegmentsAfter(f, kPast + 101), is_compacted ? 2 : 1);
  }
}

TEST(RollingTest, JitterShortensEachSegmentByItsOwnAmount) {
  WriteFixture f({.segment_ms = 20, .segment_jitter_ms = 5});
  std::set<int64_t> ages;
  for (int64_t now = kPast, begun = kPast; now < kPast + 1000; ++now) {
    const int count = f.log->segment_count();
    if (SegmentsAfter(f, now) == count) continue;
    ages.insert(now - begun);
    begun = now;
  }
  EXPECT_EQ(ages, (std::set<int64_t>{17, 18, 19, 20, 21}));
}

TEST(RollingTest, FromAMinuteOnTheDefaultJitterIsATenthOfTheAgeAndAtMostFiveMinutes) {
  const auto percent_due = [](int64_t segment_ms, int64_t early_ms) {
    int count = 0;
    for (uint64_t partition = 0; partition < 1000; ++partition) {
      const SegmentFill fill = {
          .size_bytes = 1, .index_room = 1, .first_timestamp = 0, .jitter_seed = partition << 40};
      if (IsRollDue({.segment_ms = segment_ms}, fill, {.max_timestamp = segment_ms - early_ms}))
        ++count;
    }
    return count / 10.0;
  };
  EXPECT_EQ(percent_due(59'999, 0), 0);
  EXPECT_EQ(percent_due(60'000, 6000), 0);
  EXPECT_NEAR(percent_due(60'000, 3000), 50, 5);
  EXPECT_EQ(percent_due(60'000, -1), 100);
  EXPECT_EQ(percent_due(INT64_MAX, 300'000), 0);
  EXPECT_NEAR(percent_due(INT64_MAX, 150'000), 50, 5);
}

TEST(RollingTest, JitterStaysBelowTheCompactionLag) {
  LogConfig config{.is_compacted = true, .max_compaction_lag_ms = 100};
  config.segment_jitter_ms = 1'000'000;
  WriteFixture f(config);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(SegmentsAfter(f, kPast), 1);
}

TEST(RollingTest, ASegmentThatBeginsInTheFutureAgesByTheClock) {
  WriteFixture f({.segment_ms = 1000});
  EXPECT_EQ(SegmentsAfter(f, kTestNow + 1'000'000), 1);
  for (const int expected : {1, 1, 2}) {
    f.AdvanceMs(500);
    EXPECT_EQ(SegmentsAfter(f, kTestNow), expected);
  }
}

TEST(RollingTest, EitherFullIndexRollsTheLog) {
  // 48 bytes hold six offset entries, or three time entries and the final one.
  for (const int64_t step_ms : {0, 1}) {
    WriteFixture f({.index_interval_bytes = 1, .segment_index_bytes = 48});
    int64_t count = 0;
    while (count < 20 && SegmentsAfter(f, kPast + count * step_ms) == 1) ++count;
    EXPECT_EQ(count, step_ms == 0 ? 7 : 4);
  }
}

TEST(RollingTest, AnOffsetBeyondTheRangeOfTheIndexRollsTheLog) {
  const SegmentFill fill = {.base_offset = 5, .size_bytes = 1, .index_room = 1};
  EXPECT_FALSE(IsRollDue({}, fill, {.last_offset = int64_t{INT32_MAX} + 5}));
  EXPECT_TRUE(IsRollDue({}, fill, {.last_offset = int64_t{INT32_MAX} + 6}));
}

TEST(RollingTest, ARollAndAStopCutThePaddingDurablyInEveryFlushMode) {
  for (const FlushMode mode : {FlushMode::kGroup, FlushMode::kNone}) {
    for (const bool rolls : {false, true}) {
      WriteFixture f({.segment_bytes = 12'000}, kSmallWrites, mode);
      f.AddRecord(10'000);
      f.file_io.RunAll();
      const int64_t exact_bytes = f.log->size_bytes();
      ASSERT_TRUE(rolls ? f.AddRecord(10'000) == 1 : f.log->Close().ok());
      f.disk.PowerLoss(PowerLossMode::kDropUnsynced);
      EXPECT_EQ(std::ssize(f.FirstFile()), exact_bytes);
    }
  }
}

TEST(RollingTest, ANearlyFullSegmentIsSyncedAndItsSuccessorIsMadeOnTheLane) {
  WriteFixture f({.segment_bytes = 12'000}, kSmallWrites, FlushMode::kNone);
  f.AddRecord(5000);
  EXPECT_TRUE(f.lane.idle() && f.file_io.idle());
  f.AddRecord(5000);
  EXPECT_FALSE(f.file_io.idle());
  EXPECT_FALSE(f.Has("next.log.tmp"));
  f.lane.RunAll();
  const FileRef spare = f.disk.Open("/data/t-0/next.log.tmp", OpenMode::kRead).value();
  f.AddRecord(5000);
  EXPECT_GT(spare->SizeBytes().value(), 5000);
  EXPECT_EQ(f.BaseOffsets(), (std::vector<int64_t>{0, 1, 2}));
}

TEST(RollingTest, ARollDoesNotWaitForItsSpareFiles) {
  WriteFixture f({.segment_bytes = 12'000});
  f.AddRecord(10'000);
  f.AddRecord(5000);
  EXPECT_EQ(f.log->segment_count(), 2);
  f.lane.RunAll();
  EXPECT_FALSE(f.Has("next.log.tmp"));
}

TEST(RollingTest, AStopAndARecoveryRemoveTheSpareFiles) {
  for (const bool stops : {false, true}) {
    WriteFixture f({.segment_bytes = 12'000});
    f.AddRecord(10'000);
    f.lane.RunAll();
    ASSERT_TRUE(f.Has("next.index.tmp"));
    if (stops) {
      ASSERT_TRUE(f.log->Close().ok());
    } else {
      f.Open(/*clean=*/false);
    }
    EXPECT_FALSE(f.Has("next.index.tmp"));
  }
}

}  // namespace
}  // namespace gyre
