// The write-ahead log while a broker runs.
#include <algorithm>
#include <cerrno>
#include <string>
#include <vector>

#include "engine/fs/write_plug.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/wal/wal_fixture.h"

namespace gyre {
namespace {

using WalWritingTest = WalFixture;

TEST_F(WalWritingTest, OneWriteMakesTheAppendsOfARequestDurable) {
  StartWith(30);
  for (int i = 0; i < 30; ++i) Add(i, 20, /*is_one_of_many=*/true);
  EXPECT_TRUE(file_io_.idle());
  Log(0).StartWalWrite();
  EXPECT_EQ(Log(29).committable_offset(), 0);
  ASSERT_TRUE(file_io_.RunOne());
  for (int i = 0; i < 30; ++i) {
    EXPECT_EQ(Log(i).committable_offset(), 1);
    EXPECT_EQ(Log(i).synced_offset(), 0);
  }
}

TEST_F(WalWritingTest, AppendsDuringAWriteShareTheNextWrite) {
  StartWith(3);
  for (int i = 0; i < 3; ++i) Add(i);
  ASSERT_TRUE(file_io_.RunOne());
  EXPECT_EQ(Log(0).durable_offset(), 1);
  EXPECT_EQ(Log(1).durable_offset(), 0);
  while (Log(1).durable_offset() == 0) ASSERT_TRUE(file_io_.RunOne());
  EXPECT_EQ(Log(2).durable_offset(), 1);
}

TEST_F(WalWritingTest, FramesGetASeparateSyncIfThatIsMuchQuicker) {
  StartWith(1);
  int separate_count = 0;
  for (int i = 0; i < 20; ++i) {
    Add(0);
    FileOperation* const write = file_io_.TakeLast();
    if (write->has_separate_sync) ++separate_count;
    clock_.AdvanceMs(write->has_separate_sync ? 1 : 4);
    file_io_.Submit(write);
    file_io_.RunAll();
  }
  EXPECT_EQ(separate_count, 16);  // The trial has four pairs.
}

TEST_F(WalWritingTest, AppendsUnderAPlugShareOneWrite) {
  StartWith(3);
  {
    const WritePlug plug(clock_);
    for (int i = 0; i < 3; ++i) Add(i);
    EXPECT_TRUE(file_io_.idle());
  }
  ASSERT_TRUE(file_io_.RunOne());
  for (int i = 0; i < 3; ++i) EXPECT_EQ(Log(i).durable_offset(), 1);
}

TEST_F(WalWritingTest, APlugHoldsTheNextWriteForAsLongAsTheLastWriteTook) {
  constexpr int64_t kWriteNs = WritePlug::kMaxHoldNs / 2;
  StartWith(2);
  Add(0);
  Add(1);
  clock_.AdvanceNs(kWriteNs);
  WritePlug plug(clock_);
  ASSERT_TRUE(file_io_.RunOne());
  plug.BeforeStep();
  clock_.AdvanceNs(kWriteNs - 1);
  plug.BeforeStep();
  EXPECT_TRUE(file_io_.idle());
  clock_.AdvanceNs(1);
  plug.BeforeStep();
  EXPECT_FALSE(file_io_.idle());
}

TEST_F(WalWritingTest, AHeldWriteThatOutlivesItsDirectoryIsDropped) {
  StartWith(1);
  WritePlug plug(clock_);
  Add(0);
  ASSERT_TRUE(file_io_.idle());
  Kill();
  plug.Flush();
  EXPECT_TRUE(file_io_.idle());
}

TEST_F(WalWritingTest, ALargeRunSyncsItsSegmentInstead) {
  StartWith(1);
  AddDurably(0, 6000);
  EXPECT_EQ(Log(0).synced_offset(), 1);
  EXPECT_EQ(EntryCount(), 0);
}

TEST(DurableOffsetsTest, AnEntryWaitsForTheSyncOfTheRunThatBypassedBeforeIt) {
  DurableOffsets offsets;
  EXPECT_FALSE(offsets.OnEntryWritten({.bypassed_offset = 5, .end_offset = 8}));
  EXPECT_TRUE(offsets.OnSynced(4, 0));
  EXPECT_EQ(offsets.durable(), 4);
  EXPECT_TRUE(offsets.OnSynced(5, 0));
  EXPECT_EQ(offsets.durable(), 8);
  EXPECT_EQ(offsets.synced(), 5);
}

TEST(DurableOffsetsTest, AnEntryFromBeforeATruncationCoversNothing) {
  DurableOffsets offsets;
  offsets.OnSynced(3, 0);
  offsets.TruncateTo(2);
  EXPECT_FALSE(offsets.OnEntryWritten({.end_offset = 8, .generation = 0}));
  EXPECT_EQ(offsets.durable(), 2);
}

TEST_F(WalWritingTest, TheRecoveryPointStaysAtTheSyncedOffset) {
  StartWith(1);
  AddDurably(0);
  ASSERT_TRUE(manager_->WriteCheckpoints().ok());
  EXPECT_EQ(directory_->ReadRecoveryPoints()->at({"t", 0}), 0);
}

TEST_F(WalWritingTest, DeletingRecordsSyncsTheSegmentFirst) {
  StartWith(1);
  AddDurably(0);
  AddDurably(0);
  ASSERT_TRUE(Log(0).DeleteRecordsBefore(1).ok());
  EXPECT_GE(Log(0).synced_offset(), 1);
}

TEST_F(WalWritingTest, ManyLapsSpreadTheSyncsAndNeverFillTheFile) {
  options_.wal.max_bytes = 256 * wal::kBlockBytes;
  constexpr int kPartitions = 20;
  constexpr int kRounds = 1024;  // a block each: four laps
  StartWith(kPartitions);
  uint64_t most_syncs_in_a_round = 0;
  for (int round = 0; round < kRounds; ++round) {
    const uint64_t syncs_before = manager_->flusher().sync_count();
    AddRound(kPartitions);
    most_syncs_in_a_round =
        std::max(most_syncs_in_a_round, manager_->flusher().sync_count() - syncs_before);
  }
  EXPECT_EQ(Stats().overflow_count, 0);
  EXPECT_EQ(Stats().file_bytes, options_.wal.max_bytes);
  EXPECT_LE(manager_->flusher().sync_count(), 7u * kPartitions);
  EXPECT_LE(most_syncs_in_a_round, 2u);
  CutPower();
  Start();
  for (int i = 0; i < kPartitions; ++i) EXPECT_EQ(Log(i).log_end_offset(), kRounds);
}

TEST_F(WalWritingTest, ManyLogsAreSyncedInGroups) {
  options_.wal.max_bytes = 1024 * wal::kBlockBytes;
  constexpr int kPartitions = 96;  // three for each phase
  StartWith(kPartitions);
  std::vector<uint64_t> group_sizes;
  for (int round = 0; round < 400; ++round) {  // more than a lap
    const uint64_t syncs_before = manager_->flusher().sync_count();
    AddRound(kPartitions);
    const uint64_t sync_count = manager_->flusher().sync_count() - syncs_before;
    if (sync_count > 0) group_sizes.push_back(sync_count);
  }
  ASSERT_GE(group_sizes.size(), 32u);
  EXPECT_GE(std::ranges::min(group_sizes), 2u);
  EXPECT_LE(std::ranges::max(group_sizes), 5u);
}

TEST_F(WalWritingTest, AnIdleBrokerSyncsItsSegmentsAndEmptiesTheFile) {
  StartWith(10);
  for (int i = 0; i < 10; ++i) AddDurably(i);
  clock_.AdvanceMs(options_.wal.sync_ms);
  for (int upkeep = 0; upkeep < 2; ++upkeep) {
    manager_->MaintainWals();
    file_io_.RunAll();
  }
  for (int i = 0; i < 10; ++i) EXPECT_EQ(Log(i).synced_offset(), 1);
  EXPECT_EQ(Stats().used_bytes, 0);
  EXPECT_EQ(EntryCount(), 0);
}

TEST_F(WalWritingTest, TimeAddsNoSyncsWhileLapsAreShort) {
  constexpr int kPartitions = 20;
  constexpr int kRoundsPerLap = 256;
  options_.wal.max_bytes = kRoundsPerLap * wal::kBlockBytes;
  StartWith(kPartitions);
  for (int round = 0; round < 4 * kRoundsPerLap; ++round) {
    clock_.AdvanceMs(options_.wal.sync_ms * 3 / 4 / kRoundsPerLap);
    AddRound(kPartitions);
  }
  EXPECT_LE(manager_->flusher().sync_count(), 7u * kPartitions);
}

TEST_F(WalWritingTest, ManyLogsTakeTurnsToWriteTheirIndexesUnlessTheyGrowMuch) {
  StartWith(256);
  // Appends to two partitions, and returns those whose index the next checkpoint completes.
  const auto saved_after = [&](int batch_count, size_t value_bytes) {
    for (int i = 0; i < 2 * batch_count; ++i) AddDurably(i % 2, value_bytes);
    EXPECT_TRUE(manager_->WriteCheckpoints().ok());
    std::string saved;
    for (const int i : {0, 1}) {
      const std::string index = Bytes(Log(i).path() + "/00000000000000000000.index");
      const auto entry_count = static_cast<int64_t>(index.size() / OffsetIndex::kEntryBytes);
      if (entry_count == Log(i).Segments()[0]->offset_index().entry_count())
        saved += std::to_string(i);
    }
    return saved;
  };
  EXPECT_EQ(saved_after(5, 900'000), "01");
  const std::string first = saved_after(3, 6000);
  ASSERT_EQ(first.size(), 1u);
  EXPECT_EQ(saved_after(3, 6000), first == "0" ? "1" : "0");
  Kill();
  Start();
  for (const int i : {0, 1}) EXPECT_EQ(Log(i).Segments()[0]->offset_index().entry_count(), 10);
}

TEST_F(WalWritingTest, WithoutALaneAppendsThatFindTheBuffersFullSyncTheirSegments) {
  StartWith(1);
  for (int i = 0; i < 40; ++i) Add(0, 4000);
  EXPECT_GT(Stats().overflow_count, 0);
  file_io_.RunAll();
  EXPECT_EQ(Log(0).durable_offset(), 40);
}

TEST_F(WalWritingTest, WithFewOpenFilesNoAppendWaitsForTheSyncOfAnotherSegment) {
  max_open_files_ = 16;
  StartWith(40);
  for (int i = 0; i < 200; ++i) {
    const uint64_t syncs_before = disk_.sync_count();
    Add(i % 40);
    ASSERT_EQ(disk_.sync_count(), syncs_before) << i;
    file_io_.RunAll();
    ASSERT_EQ(Log(i % 40).durable_offset(), i / 40 + 1);
  }
}

TEST_F(WalWritingTest, NoWriteBeginsAfterTheLogsAreGone) {
  directory_ = *DataDirectory::Open(disk_, "/data", {.fresh_cluster_id = Uuid{1, 1}});
  ASSERT_TRUE(LogManager::Open(*directory_, options_).ok());
  directory_.reset();
  EXPECT_TRUE(file_io_.RunOne());
  EXPECT_TRUE(file_io_.idle());
}

TEST_F(WalWritingTest, TheFileGrowsOnlyWithTheTraffic) {
  StartWith(1);
  AddDurably(0);
  EXPECT_LT(Stats().file_bytes, options_.wal.max_bytes / 2);
}

TEST_F(WalWritingTest, ACleanStopLeavesNoEntries) {
  StartWith(1);
  AddDurably(0);
  ASSERT_EQ(EntryCount(), 1);
  ASSERT_TRUE(manager_->Close(1).ok());
  CutPower();
  EXPECT_EQ(EntryCount(), 0);
}

TEST_F(WalWritingTest, WithoutRoomForTheFileSegmentsAreSynced) {
  disk_.InjectFault({Fault::Operation::kWrite, 1, ENOSPC, true, ".gyre-wal"});
  StartWith(1);
  EXPECT_FALSE(Stats().is_running);
  AddDurably(0);
  EXPECT_EQ(Log(0).synced_offset(), 1);
}

TEST_F(WalWritingTest, AFileThatCannotGrowIsUsedAsItIs) {
  StartWith(1);
  const int64_t file_bytes = Stats().file_bytes;
  Add(0);
  ASSERT_TRUE(file_io_.RunOne());
  disk_.InjectFault({Fault::Operation::kWrite, 1, ENOSPC, false, ".gyre-wal"});
  for (int i = 0; i < 50; ++i) AddDurably(0);
  EXPECT_TRUE(Stats().is_running);
  EXPECT_EQ(Stats().file_bytes, file_bytes);
  EXPECT_LT(manager_->flusher().sync_count(), 25u);
}

TEST_F(WalWritingTest, OtherFlushModesHaveNoFile) {
  options_.flush_mode = FlushMode::kNone;
  StartWith(1);
  Add(0);
  EXPECT_FALSE(*disk_.Exists(kWalPath));
}

TEST_F(WalWritingTest, AfterAFailedWriteTheFileStaysUntouchedAndSegmentsAreSynced) {
  StartWith(2);
  AddDurably(0);
  disk_.InjectFault({Fault::Operation::kWrite, 1, EIO, false, ".gyre-wal"});
  AddDurably(1);
  EXPECT_FALSE(Stats().is_running);
  EXPECT_EQ(Log(0).synced_offset(), 1);
  const std::string before = Bytes(kWalPath);
  AddDurably(0);
  manager_->MaintainWals();
  EXPECT_TRUE(manager_->Close(1).ok());
  Kill();
  EXPECT_TRUE(Bytes(kWalPath) == before);
}

TEST_F(WalWritingTest, RecordsOfASegmentWhoseSyncFailedComeBackFromTheFile) {
  StartWith(2);
  AddDurably(0);
  AddDurably(1);
  const std::string records = SegmentBytes(0);
  disk_.InjectFault({Fault::Operation::kSync, 1, EIO, false, "t-0/"});
  EXPECT_FALSE(Log(0).SyncNow().ok());
  const std::string before = Bytes(kWalPath);
  for (int i = 0; i < 100; ++i) AddDurably(1);
  EXPECT_FALSE(manager_->Close(1).ok());
  CutPower();
  EXPECT_TRUE(Bytes(kWalPath) == before);
  Start();
  EXPECT_EQ(SegmentBytes(0), records);
  EXPECT_EQ(Log(1).log_end_offset(), 101);
  EXPECT_TRUE(Aside().empty());
}

}  // namespace
}  // namespace gyre
