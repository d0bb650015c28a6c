// The parts of cleaning that need no log.
#include <sched.h>
#include <sys/resource.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/record/batch_builder.h"
#include "engine/storage/cleaning/batch_filter.h"
#include "engine/storage/cleaning/cleaning_plan.h"
#include "engine/storage/cleaning/io_throttle.h"
#include "engine/storage/cleaning/key_hash.h"
#include "engine/storage/cleaning/key_map.h"
#include "engine/storage/cleaning/low_priority.h"
#include "gtest/gtest.h"
#include "tests/fuzz/batch_filter_check.h"

namespace gyre {
namespace {

using enum SegmentFate;

// A segment of 10 offsets and 216 bytes for each timestamp.
LogFacts LogOf(const std::vector<int64_t>& timestamps) {
  LogFacts log;
  for (const int64_t timestamp : timestamps) {
    log.segments.push_back({log.synced_offset, log.synced_offset + 10, 216, timestamp});
    log.synced_offset += 10;
  }
  return log;
}

TEST(RetentionPlanTest, LogNeverShrinksBelowRetentionBytes) {
  const LogFacts log = LogOf({1, 1, 1, 1, 1, 1});
  EXPECT_EQ(PlanRetention(log, {.cleanup_delete = true, .retention_bytes = 700}, 9).deleted_count,
            2);
  EXPECT_EQ(PlanRetention(log, {.cleanup_delete = true, .retention_bytes = 0}, 9).deleted_count, 6);
  EXPECT_EQ(PlanRetention(log, {.retention_bytes = 0}, 9).deleted_count, 0);
}

TEST(RetentionPlanTest, DeletionStopsAtTheFirstSegmentWithinRetentionMs) {
  EXPECT_EQ(PlanRetention(LogOf({899, 900, 1}), {.cleanup_delete = true, .retention_ms = 100}, 1000)
                .fates,
            (std::vector{kBeyondRetentionMs, kWithinLimits, kBehindKeptSegment}));
}

TEST(RetentionPlanTest, FileTimeReplacesAMissingOrFutureTimestamp) {
  const LogConfig config{.cleanup_delete = true, .retention_ms = 100};
  LogFacts log = LogOf({-1, 5000, 1});
  EXPECT_EQ(PlanRetention(log, config, 1000).fates[0], kUnknownAge);
  log.segments[0].modified_at_ms = log.segments[1].modified_at_ms = 1;
  EXPECT_EQ(PlanRetention(log, config, 1000).deleted_count, 3);
  EXPECT_EQ(PlanRetention(log, config, 1000, /*trusts_future_timestamps=*/true).fates,
            (std::vector{kBeyondRetentionMs, kFutureTimestamp, kBehindKeptSegment}));
}

TEST(RetentionPlanTest, SegmentsBelowTheStartGoUnderEveryPolicy) {
  LogFacts log = LogOf({1, 1});
  log.log_start_offset = 19;
  EXPECT_EQ(PlanRetention(log, {}, 9).fates, (std::vector{kBelowLogStart, kPolicyLacksDelete}));
}

TEST(CompactionPlanTest, LogIsDueAboveTheRatioOrBeyondTheMaximumLag) {
  LogFacts log = LogOf({1, 500, 900});
  log.cleaned_offset = 10;
  EXPECT_EQ(PlanCompaction(log, {.is_compacted = true}, 1000).fates,
            (std::vector{kAlreadyCompacted, kTooLittleDirty, kActive}));
  EXPECT_TRUE(
      PlanCompaction(log, {.is_compacted = true, .min_cleanable_dirty_ratio = 0.49}, 1000).is_due);
  EXPECT_FALSE(
      PlanCompaction(log, {.is_compacted = true, .max_compaction_lag_ms = 500}, 1000).is_due);
  EXPECT_TRUE(
      PlanCompaction(log, {.is_compacted = true, .max_compaction_lag_ms = 499}, 1000).is_due);
}

TEST(CompactionPlanTest, YoungAndUnsyncedSegmentsEndTheRange) {
  LogFacts log = LogOf({1, 950, 1, 1});
  EXPECT_EQ(PlanCompaction(log, {.is_compacted = true, .min_compaction_lag_ms = 100}, 1000).fates,
            (std::vector{kCompactionDue, kWithinMinLag, kWithinMinLag, kActive}));
  log.synced_offset = 29;
  EXPECT_EQ(PlanCompaction(log, {.is_compacted = true}, 1000).cleanable_count, 2);
}

TEST(CompactionPlanTest, MergedSegmentKeepsTheLimitsOfSizeAndOffsets) {
  LogFacts log = LogOf({1, 1, 1, 1});
  EXPECT_EQ(CountMergeable(log.segments, {.segment_bytes = 432}), 2);
  log.segments[3].end_offset = int64_t{INT32_MAX} + 2;
  EXPECT_EQ(CountMergeable(log.segments, {}), 3);
}

TEST(KeyHashTest, HashEqualsSipHashOfOpenSsl) {
  EXPECT_EQ(HashKey({0x0706050403020100, 0x0f0e0d0c0b0a0908}, "abcdefghijk"),
            (KeyHash{0xba8838f2b7db5f50, 0xe72072d7accbd7ce}));
}

TEST(KeyMapTest, MapAgreesWithAnOrderedMapWithinAndBeyondItsBitmap) {
  const auto keys = KeyMap::Create(2900, {1, 2}).value();
  Random random(1);
  std::map<int64_t, std::string> key_at;
  std::map<std::string, int64_t> newest;
  for (int64_t offset = 50; offset < 3000; ++offset) {
    const std::string& key = key_at[offset] = absl::StrCat(random.Below(offset < 700 ? 100 : 50));
    ASSERT_EQ(keys->PutSome({{key, offset}}), 1u);
    newest[key] = offset;
  }
  for (const auto& [offset, key] : key_at)
    ASSERT_EQ(keys->IsSuperseded(key, offset), newest[key] > offset) << offset;
  EXPECT_TRUE(keys->IsSuperseded("1", 0));
  EXPECT_FALSE(keys->IsSuperseded("absent", 0));
  EXPECT_EQ(keys->PutSome({{"1", int64_t{1} << 33}}), 0u);
}

TEST(BatchFilterTest, StampedAndEmptiedBatchesHaveTheBytesThatKafkaWrites) {
  const std::string batch = BatchBuilder({.base_offset = 5, .leader_epoch = 0})
                                .Add(1000, "k", "v")
                                .Add(1004, "k", std::nullopt)
                                .Build();
  BatchFilter filter(1000);
  ASSERT_TRUE(filter.Open(batch).ok());
  const RecordBatchView stamped(
      filter.Rewrite([](const KeyedRecord& record) { return record.is_tombstone; }, 3000, {}));
  EXPECT_EQ(stamped.crc(), 0xe1ce33da);
  EXPECT_EQ(absl::BytesToHexString(stamped.payload()), "1000971f02026b0100");
  EXPECT_EQ(RecordBatchView(filter.Emptied(RecordBatchView(batch))).crc(), 0xb358f2da);
}

TEST(BatchFilterTest, BatchThatExpandsBeyondTheLimitIsRefused) {
  const std::string batch =
      BatchBuilder({.codec = Codec::kZstd}).Add(1, "k", std::string(2000, 'v')).Build();
  EXPECT_TRUE(absl::IsResourceExhausted(BatchFilter(1000).Open(batch)));
}

TEST(BatchFilterTest, MutatedBatchesAreRefusedOrKeepTheirRecords) {
  Random random(1);
  int accepted_count = 0;
  for (int round = 0; round < 2000; ++round) {
    BatchBuilder builder({.codec = static_cast<Codec>(random.OneIn(8) ? random.Below(5) : 0)});
    std::string batch =
        builder.Add(5, "a", "1", {{"h", "x"}}).Add(9, "b", std::nullopt).Add(2, "", "").Build();
    for (uint64_t left = random.Below(4); left > 0; --left)
      batch[random.Below(batch.size())] = static_cast<char>(random.Next());
    if (CheckBatchFilter(batch)) ++accepted_count;
  }
  EXPECT_GT(accepted_count, 500);
  EXPECT_LT(accepted_count, 1900);
}

TEST(IoThrottleTest, BytesAreSpreadAtTheRateAndIdleTimeEarnsLittle) {
  IoThrottle throttle(1000);
  EXPECT_EQ(throttle.Charge(500, 0), 500'000'000);
  EXPECT_EQ(throttle.Charge(500, 500'000'000), 1'000'000'000);
  EXPECT_EQ(throttle.Charge(1000, 9'000'000'000), 9'950'000'000);
}

TEST(LowPriorityTest, OnlyTheWorkLosesPriority) {
  const int before = getpriority(PRIO_PROCESS, 0);
  EXPECT_TRUE(RunAtLowPriority(CleanerCpu::kIdle, [] {
                EXPECT_EQ(sched_getscheduler(0), SCHED_IDLE);
                return absl::OkStatus();
              }).ok());
  EXPECT_TRUE(absl::IsAborted(RunAtLowPriority(CleanerCpu::kShare, [&] {
    EXPECT_EQ(getpriority(PRIO_PROCESS, 0), std::min(before + 10, 19));
    return absl::AbortedError("");
  })));
  EXPECT_EQ(getpriority(PRIO_PROCESS, 0), before);
}

}  // namespace
}  // namespace gyre
