// The write-back of the segments whose records are durable in the write-ahead log.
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
    for (const auto& log : schedule_.TakeDirtiest(kLimits)) {
      partitions.push_back(log.lock()->wal_id().partition);
    }
    return partitions;
  }

  wal::LazySyncs schedule_;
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
  schedule_.TakeDue({}, syncs);
  ASSERT_EQ(syncs.size(), 1u);
  EXPECT_TRUE(Step().empty());
}

TEST_F(WritebackScheduleTest, BytesThatArriveDuringASyncAreDueAndCanQueueTheNextSync) {
  StartWithDirty({1});
  AddDurably(0);
  schedule_.Queue(Log(0));
  std::vector<wal::LazySyncs::Sync> syncs;
  schedule_.TakeDue({}, syncs);
  Dirty(0, 500);
  EXPECT_EQ(Step(), std::vector{0});
  schedule_.Queue(Log(0));
  schedule_.TakeDue({}, syncs);
  EXPECT_EQ(syncs.size(), 1u);

  const auto finish_sync = [&] {
    ASSERT_TRUE(Log(0).SyncNow().ok());
    schedule_.OnSynced(Log(0));
    schedule_.TakeDue({}, syncs);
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
  for (int i = 0; i < kPartitions; ++i) static_cast<wal::Client&>(Log(i)).StartWriteback();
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
