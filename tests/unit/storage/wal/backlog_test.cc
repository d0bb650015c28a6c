// Small runs that find the write-ahead log's buffers or file full.
#include "engine/storage/wal/backlog.h"

#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/wal/wal_fixture.h"
#include "tests/unit/storage/writes/queued_lane.h"

namespace gyre {
namespace {

class WalBacklogTest : public WalFixture {
 protected:
  static constexpr int kPartitions = 40;
  static constexpr const char* kSegmentPath = "/data/t-0/00000000000000000000.log";

  WalBacklogTest() {
    options_.lane = &lane_;
    options_.wal.max_bytes = 16 << 20;  // so that no lazy sync is due
  }
  ~WalBacklogTest() override {
    Kill();
    lane_.RunAll();
  }

  // Leaves partition 0 empty.
  void StartWithBacklog() {
    StartWith(kPartitions);
    for (int i = 1; i < kPartitions; ++i) Add(i, 2000);
    ASSERT_GT(Stats().deferral_count, 0);
  }
  void Settle() {
    while (!file_io_.idle() || !lane_.idle()) {
      file_io_.RunAll();
      lane_.RunAll();
      manager_->CheckInvariants();
    }
  }
  void ExpectAllToSurvive() {
    Settle();
    std::vector<int64_t> ends(kPartitions);
    for (int i = 0; i < kPartitions; ++i) {
      ends[i] = Log(i).log_end_offset();
      EXPECT_EQ(Log(i).durable_offset(), ends[i]) << i;
    }
    CutPower();
    Start();
    for (int i = 0; i < kPartitions; ++i) EXPECT_EQ(Log(i).log_end_offset(), ends[i]) << i;
  }

  QueuedLane lane_;
};

TEST_F(WalBacklogTest, ABurstBecomesDurableWithoutASync) {
  StartWithBacklog();
  Settle();
  EXPECT_EQ(manager_->flusher().sync_count(), 0u);
  EXPECT_EQ(Stats().overflow_count, 0);
  ExpectAllToSurvive();
}

TEST_F(WalBacklogTest, TheWaitingRunsOfALogBecomeOneEntry) {
  StartWithBacklog();
  Add(0);
  file_io_.RunAll();
  // The frames are free again, but these runs must not overtake the first.
  for (int i = 0; i < 5; ++i) Add(0);
  file_io_.RunAll();
  EXPECT_EQ(Log(0).durable_offset(), 0);
  Settle();
  EXPECT_EQ(EntryCount(), kPartitions);
  ExpectAllToSurvive();
}

TEST_F(WalBacklogTest, RunsThatJoinDuringAReadWaitBehindTheOtherLogs) {
  StartWith(2);
  wal::Backlog backlog(100);
  const auto add = [&](int partition, int64_t position) {
    backlog.Add({.log = manager_->Find({"t", partition}),
                 .slice = {Log(partition).Segments()[0]->file(), position, 10},
                 .coverage = {.end_offset = position + 1}});
  };
  add(0, 0);
  add(1, 0);
  const wal::Backlog::Range read = backlog.front();
  add(0, 10);
  ASSERT_TRUE(backlog.BeginsWith(read));
  backlog.Consume(read.slice.size_bytes, /*last_crc=*/7);
  EXPECT_FALSE(backlog.BeginsWith(read));
  backlog.Consume(10, /*last_crc=*/8);
  EXPECT_FALSE(backlog.BeginsWith(read));
  EXPECT_EQ(backlog.front().slice.position, 10);
  EXPECT_EQ(backlog.front().slice.size_bytes, 10);
  EXPECT_EQ(backlog.front().previous_crc, 7u);
  EXPECT_EQ(backlog.front().coverage.end_offset, 11);
  backlog.CheckInvariants();
}

TEST_F(WalBacklogTest, ARangeOfTheSizeOfALargeRunIsSynced) {
  StartWithBacklog();
  for (int i = 0; i < 3; ++i) Add(0, 2000);
  EXPECT_EQ(Stats().overflow_count, 1);
  file_io_.RunAll();
  EXPECT_EQ(Log(0).synced_offset(), 3);
}

TEST_F(WalBacklogTest, AnEntryBehindADroppedRangeNeedsTheSyncOfThatRange) {
  StartWithBacklog();
  file_io_.RunAll();
  for (int i = 0; i < 3; ++i) Add(0, 2000);
  FileOperation* const sync = file_io_.TakeLast();
  Add(0);
  Settle();
  EXPECT_EQ(EntryCount(), kPartitions);
  EXPECT_EQ(Log(0).durable_offset(), 0);
  file_io_.Submit(sync);
  ExpectAllToSurvive();
}

TEST_F(WalBacklogTest, ALargeRunOrARollEndsARange) {
  StartWithBacklog();
  for (const size_t value_bytes : {20, 6000, 20}) Add(0, value_bytes);
  ASSERT_TRUE(Log(0).MaybeRollAt(3).ok());
  Add(0);
  Settle();
  EXPECT_EQ(Stats().overflow_count, 1);  // The roll has synced the second range itself.
  ExpectAllToSurvive();
}

TEST_F(WalBacklogTest, ATruncationLeavesNoTraceOfARange) {
  StartWithBacklog();
  for (int i = 0; i < 4; ++i) Add(0, 2000);
  ASSERT_TRUE(Log(0).TruncateTo(1).ok());
  Settle();
  Add(0);
  ExpectAllToSurvive();
  EXPECT_TRUE(Aside().empty());
}

TEST_F(WalBacklogTest, ADeletedLogLeavesTheBacklog) {
  StartWithBacklog();
  Add(0);
  const std::weak_ptr<PartitionLog> log = manager_->Find({"t", 0});
  ASSERT_TRUE(manager_->Delete({"t", 0}).ok());
  EXPECT_TRUE(log.expired());
}

TEST_F(WalBacklogTest, ARangeThatCannotBeReadIsSynced) {
  StartWithBacklog();
  Add(0);
  disk_.InjectFault({Fault::Operation::kRead, 1, EIO, false, kSegmentPath});
  Settle();
  EXPECT_EQ(Log(0).synced_offset(), 1);
  EXPECT_TRUE(Stats().is_running);
}

TEST_F(WalBacklogTest, DamagedBytesGetNoEntryAndTakeTheirLogOffline) {
  StartWithBacklog();
  Add(0);
  Overwrite(kSegmentPath, batch::kHeaderBytes, "damage");
  Settle();
  EXPECT_EQ(EntryCount(), kPartitions - 1);
  EXPECT_TRUE(Log(0).is_offline());
  EXPECT_EQ(Log(0).durable_offset(), 0);
}

// A range of batches with one record each, of which one gets a wrong base offset.
struct OffsetDamage {
  int batch_count = 0;
  int damaged_batch = 0;
  int wrong_offset = 0;
};

class WalBacklogOffsetTest : public WalBacklogTest,
                             public ::testing::WithParamInterface<OffsetDamage> {};

// No checksum covers a base offset.
TEST_P(WalBacklogOffsetTest, ADamagedOffsetGetsNoEntryAndTakesItsLogOffline) {
  const auto [batch_count, damaged_batch, wrong_offset] = GetParam();
  StartWithBacklog();
  std::vector<int64_t> positions;
  for (int i = 0; i < batch_count; ++i) {
    positions.push_back(std::ssize(SegmentBytes(0)));
    Add(0);
  }
  Overwrite(kSegmentPath, positions[damaged_batch] + int64_t{batch::kLengthAt} - 1,
            std::string(1, static_cast<char>(wrong_offset)));
  Settle();
  EXPECT_EQ(EntryCount(), kPartitions - 1);
  EXPECT_TRUE(Log(0).is_offline());
}

INSTANTIATE_TEST_SUITE_P(InEachBatchOfARange, WalBacklogOffsetTest,
                         ::testing::Values(OffsetDamage{1, 0, 7},
                                           OffsetDamage{3, 0, 2},  // ends where the range ends
                                           OffsetDamage{3, 1, 7}, OffsetDamage{3, 2, 7}));

TEST_F(WalBacklogTest, TheGapsOfACompactedLeaderAreNoDamage) {
  StartWithBacklog();
  const auto at = [](int64_t offset) { return AsStored(offset, 0, MakeBatch("a")); };
  for (const std::string& batches : {at(0), at(5), at(6), at(7) + at(9), at(10) + at(11), at(12)}) {
    Append append(batches, epoch_);
    append.request.origin = AppendOrigin::kReplication;
    Log(0).Append(&append.request);
    ASSERT_EQ(append.request.error, ErrorCode::kNone) << append.request.message;
    file_io_.RunAll();  // A later sync would cover the last range, which then is never read.
  }
  Settle();
  EXPECT_EQ(EntryCount(), kPartitions);
  ExpectAllToSurvive();
  EXPECT_EQ(Log(0).log_end_offset(), 13);
}

TEST_F(WalBacklogTest, ACleanStopSyncsTheBacklog) {
  StartWithBacklog();
  Add(0);
  ASSERT_TRUE(manager_->Close(1).ok());
  Settle();
  CutPower();
  EXPECT_EQ(EntryCount(), 0);
  Start();
  EXPECT_EQ(Log(0).log_end_offset(), 1);
}

TEST_F(WalBacklogTest, LogsBeyondTheLimitOfOpenFilesAreSynced) {
  max_open_files_ = kPartitions;
  StartWithBacklog();
  Settle();
  EXPECT_EQ(EntryCount(), kPartitions / 4 * 3);
  ExpectAllToSurvive();
}

TEST_F(WalBacklogTest, AfterAFailedWriteTheBacklogIsSynced) {
  StartWithBacklog();
  disk_.InjectFault({Fault::Operation::kWrite, 1, EIO, true, kWalPath});
  Settle();
  EXPECT_FALSE(Stats().is_running);
  disk_.ClearFaults();
  ExpectAllToSurvive();
}

TEST_F(WalBacklogTest, AFullFileMakesRunsWaitForTheLazySyncs) {
  options_.wal.max_bytes = 16 * wal::kBlockBytes;
  StartWithBacklog();
  Settle();
  EXPECT_EQ(Stats().overflow_count, 0);
  ExpectAllToSurvive();
}

TEST_F(WalBacklogTest, DeletingTheLogThatFillsTheFileMakesRoom) {
  options_.wal.max_bytes = 16 * wal::kBlockBytes;
  StartWith(2);
  AddDurably(0);
  static_cast<wal::Client&>(Log(0)).RequestSync(1);
  FileOperation* const hanging_sync = file_io_.TakeLast();
  for (int i = 0; i < 20; ++i) {
    Add(0);
    Settle();
  }
  Add(1);
  Settle();
  EXPECT_EQ(Log(1).durable_offset(), 0);
  EXPECT_TRUE(manager_->Delete({"t", 0}).ok());
  Settle();
  EXPECT_EQ(Log(1).durable_offset(), 1);
  EXPECT_EQ(Stats().overflow_count, 0);
  file_io_.Submit(hanging_sync);
}

TEST_F(WalBacklogTest, NoRunWaitsForAFileThatHasNoRoomAtAll) {
  options_.wal.max_bytes = wal::kFirstPosition;
  StartWith(1);
  AddDurably(0);
  EXPECT_EQ(Stats().overflow_count, 1);
}

TEST_F(WalBacklogTest, PowerCutsAmidBurstsLoseNoDurableRecord) {
  options_.wal.max_bytes = 64 * wal::kBlockBytes;
  options_.default_config.segment_bytes = 30'000;
  StartWith(kPartitions);
  Random random(1);
  int64_t deferral_count = 0;
  for (int life = 0; life < 10; ++life) {
    for (int64_t left = random.Between(1, 500); left > 0; --left) {
      Add(static_cast<int>(random.Below(kPartitions)), random.Below(random.OneIn(9) ? 7000 : 1500));
      if (random.OneIn(8)) lane_.RunAll();
      if (!random.OneIn(3) || file_io_.idle()) continue;
      FileOperation* const newest = file_io_.TakeLast();
      newest->result = CarryOut(*newest);
      newest->on_done(newest);
      manager_->CheckInvariants();
    }
    deferral_count += Stats().deferral_count;
    if (random.OneIn(3)) ExpectAllToSurvive();
    ExpectDurableRecordsToSurvive(kPartitions);
    ASSERT_FALSE(HasFailure()) << "life " << life;
  }
  EXPECT_GT(deferral_count, 500);
}

}  // namespace
}  // namespace gyre
