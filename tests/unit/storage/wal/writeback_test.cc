// The write-back of the segments whose records are durable in the write-ahead log.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "engine/base/random.h"
#include "engine/storage/wal/lazy_syncs.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/wal/wal_fixture.h"
#include "tests/unit/storage/writes/queued_lane.h"

namespace gyre {
namespace {

class WritebackScheduleTest : public WalFixture {
 protected:
  static constexpr int kMaxRunning = wal::LazySyncs::kMaxRunning;
  static constexpr WritebackLimits kLimits = {
      .step_bytes = 100, .max_total_bytes = 400, .min_bytes = 10};

  void Dirty(int partition, int64_t size_bytes) {
    schedule_.Add(manager_->Find({"t", partition}), {}, ++end_offset_, size_bytes);
  }
  void StartWithDirty(const std::vector<int64_t>& sizes) {
    StartWith(static_cast<int>(sizes.size()));
    for (int partition = 0; const int64_t size_bytes : sizes) Dirty(partition++, size_bytes);
  }
  std::vector<int> Step() {
    std::vector<int> partitions;
    for (const wal::DueWriteback& due : schedule_.TakeWritebacks(kLimits)) {
      partitions.push_back(due.log.lock()->wal_id().partition);
    }
    return partitions;
  }
  // Returns the offsets of the syncs that begin. A cycle takes 600 bytes, and each step 100.
  std::vector<int64_t> AdvanceTo(int64_t progress_bytes) {
    const wal::Mark head = {.progress_bytes = progress_bytes};
    oldest_ = schedule_.Review({.progress_bytes = 800}, head, 0);
    std::vector<wal::LazySyncs::Sync> syncs;
    schedule_.TakeDue(head, syncs, kMaxRunning);
    schedule_.CheckInvariants(oldest_, head);
    std::vector<int64_t> offsets(syncs.size());
    std::ranges::transform(syncs, offsets.begin(), &wal::LazySyncs::Sync::offset);
    return offsets;
  }

  wal::LazySyncs schedule_;
  wal::Mark oldest_;
  int64_t end_offset_ = 0;
};

TEST_F(WritebackScheduleTest, WithinTheTotalOnlyAWholeStepIsDue) {
  StartWithDirty({99, 100, 50});
  EXPECT_EQ(Step(), std::vector{1});
  EXPECT_TRUE(Step().empty());
}

TEST_F(WritebackScheduleTest, AboveTheTotalTheDirtiestGoFirstAndInSmallSteps) {
  StartWithDirty({91, 92, 98, 94, 97, 93, 96, 95});
  EXPECT_EQ(Step(), (std::vector{2, 4, 6}));
  EXPECT_EQ(Step(), std::vector{7});
  EXPECT_TRUE(Step().empty());
}

TEST_F(WritebackScheduleTest, NoWriteIsBelowTheMinimum) {
  StartWithDirty(std::vector<int64_t>(60, 9));
  Dirty(7, 1);
  EXPECT_EQ(Step(), std::vector{7});
}

TEST_F(WritebackScheduleTest, ASyncLeavesNothingToWriteBack) {
  StartWithDirty({500});
  schedule_.Review({}, {.progress_bytes = 1}, 0);
  std::vector<wal::LazySyncs::Sync> syncs;
  schedule_.TakeDue({}, syncs, kMaxRunning);
  ASSERT_EQ(syncs.size(), 1u);
  EXPECT_TRUE(Step().empty());
}

TEST_F(WritebackScheduleTest, TheGoalIsWrittenBackAndThenSyncedWithoutTheLaterRecords) {
  StartWithDirty({1});
  AdvanceTo(600);
  Dirty(0, 1);
  AdvanceTo(699);
  EXPECT_TRUE(Step().empty());
  EXPECT_TRUE(AdvanceTo(700).empty());
  EXPECT_EQ(Step(), std::vector{0});
  EXPECT_TRUE(AdvanceTo(799).empty());
  EXPECT_TRUE(Step().empty());
  EXPECT_EQ(AdvanceTo(800), std::vector<int64_t>{1});
}

TEST_F(WritebackScheduleTest, ALateGoalIsSyncedAtTheEndOfThePeriodWithoutItsWriteback) {
  StartWithDirty({1});
  EXPECT_TRUE(AdvanceTo(790).empty());
  EXPECT_EQ(AdvanceTo(800).size(), 1u);
}

TEST_F(WritebackScheduleTest, AnotherSyncThatReachesTheGoalEndsTheCycle) {
  StartWithDirty({1});
  AddDurably(0);
  AdvanceTo(600);
  Dirty(0, 1);
  ASSERT_TRUE(Log(0).SyncNow().ok());
  schedule_.OnSynced(Log(0));
  EXPECT_TRUE(AdvanceTo(800).empty());
  EXPECT_EQ(oldest_.progress_bytes, 600);
  AdvanceTo(1200);
  EXPECT_EQ(AdvanceTo(1400), std::vector<int64_t>{2});
}

TEST_F(WritebackScheduleTest, ALogWithAGoalWaitsForItsWritebackUnlessItHasAWholeStep) {
  StartWithDirty({99, 99, 99, 99, 99, 100});
  AdvanceTo(600);
  EXPECT_EQ(Step(), std::vector{5});
}

TEST_F(WritebackScheduleTest, ManyGoalsTakeSeveralSteps) {
  StartWithDirty(std::vector<int64_t>(40, 1));
  AdvanceTo(600);
  AdvanceTo(700);
  EXPECT_EQ(Step().size(), 32u);
  EXPECT_EQ(Step().size(), 8u);
}

TEST_F(WritebackScheduleTest, BytesThatArriveDuringASyncAreDueAndCanQueueTheNextSync) {
  StartWithDirty({1});
  AddDurably(0);
  schedule_.Queue(Log(0));
  std::vector<wal::LazySyncs::Sync> syncs;
  schedule_.TakeDue({}, syncs, kMaxRunning);
  Dirty(0, 500);
  EXPECT_EQ(Step(), std::vector{0});
  schedule_.Queue(Log(0));
  schedule_.TakeDue({}, syncs, kMaxRunning);
  EXPECT_EQ(syncs.size(), 1u);

  const auto finish_sync = [&] {
    ASSERT_TRUE(Log(0).SyncNow().ok());
    schedule_.OnSynced(Log(0));
    schedule_.TakeDue({}, syncs, kMaxRunning);
  };
  finish_sync();
  EXPECT_EQ(syncs.size(), 2u);
  AddDurably(0);
  Dirty(0, 1);
  finish_sync();
  EXPECT_EQ(syncs.size(), 2u) << "one request gave two syncs";
}

TEST_F(WritebackScheduleTest, EachStepRestoresTheTotalUnderAnySpread) {
  constexpr int kPartitions = 40;
  StartWith(kPartitions);
  std::vector<int64_t> dirty_bytes(kPartitions);
  int64_t total_bytes = 0;
  Random random(1);
  for (int step = 0; step < 1000; ++step) {
    const int64_t last_busy = random.Between(0, kPartitions - 1);
    for (int64_t added_bytes = 0; added_bytes < kLimits.step_bytes;) {
      const int64_t partition = random.Between(0, last_busy);
      const int64_t size_bytes = random.Between(1, 12);
      Dirty(static_cast<int>(partition), size_bytes);
      dirty_bytes[partition] += size_bytes;
      added_bytes += size_bytes;
      total_bytes += size_bytes;
    }
    for (const int partition : Step()) total_bytes -= std::exchange(dirty_bytes[partition], 0);
    ASSERT_LE(total_bytes, kLimits.max_total_bytes) << "step " << step;
  }
}

class WritebackTest : public WalFixture {
 protected:
  WritebackTest() {
    options_.lane = &lane_;
    options_.wal.writeback = {.step_bytes = 1000, .min_bytes = 100};
    StartWith(1);
  }
  // A step that waits in the lane holds a reference to itself.
  ~WritebackTest() override {
    Kill();
    lane_.RunAll();
  }

  // A step then takes from 5 to 19 frames of FramesUntilStep.
  void RestartWithLargeSteps() {
    Kill();
    options_.wal.writeback.step_bytes = 16 * wal::kBlockBytes;
    options_.wal.max_bytes = 8192 * wal::kBlockBytes;
    Start();
  }
  // A late handler submits the previous step only after the first frame.
  int FramesUntilStep(bool is_handler_late = false) {
    if (!is_handler_late) lane_.RunAll();
    const int64_t steps_before = Stats().writeback_count;
    int count = 0;
    for (; count < 100 && Stats().writeback_count == steps_before; ++count) {
      AddDurably(0, 3500);
      if (count == 0) lane_.RunAll();
    }
    return count;
  }

  QueuedLane lane_;
};

TEST_F(WritebackTest, TheRecordsStillNeedTheWriteAheadLog) {
  for (int i = 0; i < 3; ++i) {
    AddDurably(0, 1000);
    EXPECT_FALSE(lane_.idle());
    lane_.RunAll();
  }
  EXPECT_EQ(Log(0).synced_offset(), 0);
  CutPower();
  Start();
  EXPECT_EQ(Log(0).log_end_offset(), 3);
}

TEST_F(WritebackTest, AStepFollowsTheDurableWrite) {
  Add(0, 1000);
  EXPECT_TRUE(lane_.idle());
  file_io_.RunAll();
  EXPECT_FALSE(lane_.idle());
}

TEST_F(WritebackTest, LaterFramesMakeUpForTheStepsOfABurst) {
  for (int i = 1; i < 4; ++i) Create(i);
  for (int i = 0; i < 4; ++i) Add(i, 2000);
  for (int i = 0; i < 4; ++i) {
    AddDurably(0);
    lane_.RunAll();
  }
  EXPECT_EQ(Stats().writeback_count, 4);
}

// The writes take no time here, so only a late handler keeps a step from fitting.
TEST_F(WritebackTest, StepsGrowOnlyWhileTheHandlerEndsBeforeTheNextFrame) {
  RestartWithLargeSteps();
  const int first_count = FramesUntilStep();
  for (int i = 0; i < 50; ++i) FramesUntilStep();
  EXPECT_GT(FramesUntilStep(), 3 * first_count);
  FramesUntilStep(/*is_handler_late=*/true);
  EXPECT_EQ(FramesUntilStep(/*is_handler_late=*/true), first_count);
}

TEST_F(WritebackTest, TheGoalsOfATrickleLetNoStepGrow) {
  RestartWithLargeSteps();
  const int first_count = FramesUntilStep();
  for (int i = 0; i < 1000; ++i) {
    AddDurably(0);
    lane_.RunAll();
    clock_.AdvanceMs(options_.wal.sync_ms / 16);
  }
  ASSERT_GT(Stats().writeback_count, 50);
  FramesUntilStep();
  EXPECT_LE(FramesUntilStep(), 2 * first_count);
}

TEST_F(WritebackTest, TheSyncOfAGoalCoversNoLaterByte) {
  AddDurably(0);
  const std::string goal = SegmentBytes(0);
  AddDurably(0);
  wal::Client& client = Log(0);
  client.StartWriteback(1);
  client.RequestSync(1);
  file_io_.RunAll();
  EXPECT_EQ(Log(0).synced_offset(), 1);
  CutPower();
  EXPECT_EQ(Bytes("/data/t-0/00000000000000000000.log"), goal);
  Start();
  EXPECT_EQ(Log(0).log_end_offset(), 2);
}

TEST_F(WritebackTest, ATruncationDiscardsThePositionOfAGoal) {
  for (int i = 0; i < 3; ++i) AddDurably(0);
  wal::Client& client = Log(0);
  client.StartWriteback(2);
  ASSERT_TRUE(Log(0).TruncateTo(1).ok());
  for (int i = 0; i < 2; ++i) AddDurably(0, 500);
  client.RequestSync(2);
  file_io_.RunAll();
  const std::string whole = SegmentBytes(0);
  CutPower();
  EXPECT_EQ(Bytes("/data/t-0/00000000000000000000.log"), whole);
}

TEST_F(WritebackTest, UnderALightLoadTheTimeTakesASyncThroughItsSteps) {
  constexpr int kRecordsInPeriod = 16;
  for (int i = 0; i <= kRecordsInPeriod; ++i) {
    AddDurably(0);
    lane_.RunAll();
    clock_.AdvanceMs(options_.wal.sync_ms / kRecordsInPeriod);
  }
  EXPECT_GT(Log(0).synced_offset(), 0);
  EXPECT_LT(Log(0).synced_offset(), kRecordsInPeriod) << "the sync was a whole one";
}

TEST_F(WritebackTest, PowerCutsAmidTheStepsOfManyLapsLoseNoDurableRecord) {
  constexpr int kPartitions = 6;
  for (int i = 1; i < kPartitions; ++i) Create(i);
  Random random(1);
  for (int life = 0; life < 20; ++life) {
    for (int64_t left = random.Between(1, 400); left > 0; --left) {
      Add(static_cast<int>(random.Below(kPartitions)), random.Below(3000));
      if (random.OneIn(2)) lane_.RunAll();
      for (uint64_t count = random.Below(4); count > 0; --count) file_io_.RunOne();
    }
    ExpectDurableRecordsToSurvive(kPartitions);
    ASSERT_FALSE(HasFailure()) << "life " << life;
  }
}

TEST_F(WritebackTest, AFileWithoutWritebackIsSynced) {
  disk_.SetWritebackSupported(false);
  for (int i = 0; i < 3; ++i) AddDurably(0, 1000);
  lane_.RunAll();
  file_io_.RunAll();
  EXPECT_EQ(Log(0).synced_offset(), 3);
}

TEST_F(WritebackTest, SyncsInPlaceOfWritebacksKeepTheLimitOfLazySyncs) {
  constexpr int kPartitions = 2 * wal::LazySyncs::kMaxRunning;
  disk_.SetWritebackSupported(false);
  for (int i = 1; i < kPartitions; ++i) Create(i);
  AddRound(kPartitions);
  for (int i = 0; i < kPartitions; ++i) static_cast<wal::Client&>(Log(i)).StartWriteback(0);
  EXPECT_EQ(file_io_.pending_count(), wal::LazySyncs::kMaxRunning);
  file_io_.RunAll();
  for (int i = 0; i < kPartitions; ++i) EXPECT_EQ(Log(i).synced_offset(), 1);
}

TEST_F(WritebackTest, AWaitingStepKeepsNoLogAlive) {
  AddDurably(0, 1000);
  const std::weak_ptr<PartitionLog> log = manager_->Find({"t", 0});
  Kill();
  EXPECT_TRUE(log.expired());
  EXPECT_FALSE(lane_.idle());
  lane_.RunAll();
}

}  // namespace
}  // namespace gyre
