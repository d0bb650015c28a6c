// The replay of the write-ahead log at a start.
#include <cerrno>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/crc32c.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/wal/wal_fixture.h"

namespace gyre {
namespace {

class WalReplayTest : public WalFixture {
 protected:
  // Leaves three records of partition 0 in three frames, and nowhere else. Returns their bytes.
  std::string LoseThreeRecords() {
    StartWith(2);
    for (int i = 0; i < 3; ++i) AddDurably(0);
    std::string records = SegmentBytes(0);
    CutPower();
    EXPECT_EQ(Bytes(kSegmentPath), "");
    return records;
  }

  static constexpr const char* kSegmentPath = "/data/t-0/00000000000000000000.log";
};

TEST_F(WalReplayTest, AStartRestoresTheSegmentAndSyncsIt) {
  const std::string records = LoseThreeRecords();
  Start();
  EXPECT_EQ(Log(0).synced_offset(), 3);
  EXPECT_EQ(EntryCount(), 0);
  CutPower();
  EXPECT_EQ(Bytes(kSegmentPath), records);
}

// The bytes of three equal batches, of which the second has lost its beginning.
std::string WithHole(std::string records) {
  return records.replace(records.size() / 3, 30, 30, '\0');
}

TEST_F(WalReplayTest, TheCopyOfACutTailGoesOnceTheReplayHasRestoredIt) {
  const std::string records = LoseThreeRecords();
  Overwrite(kSegmentPath, 0, WithHole(records) + std::string(300 << 10, '\0'));
  Start();
  EXPECT_TRUE(Log(0).has_set_aside());
  EXPECT_EQ(SegmentBytes(0), records);
  EXPECT_TRUE(Aside("/data/t-0").empty());
}

TEST_F(WalReplayTest, TheCopyOfACutTailStaysIfItGoesBeyondTheReplay) {
  const std::string records = LoseThreeRecords();
  const std::string torn = WithHole(records) + std::string(300 << 10, '\0') + "x";
  Overwrite(kSegmentPath, 0, torn);
  Start();
  EXPECT_EQ(SegmentBytes(0), records);
  EXPECT_EQ(Aside("/data/t-0"), std::vector{torn.substr(records.size() / 3)});
}

TEST_F(WalReplayTest, TheCopyOfACutTailStaysIfItDiffersFromTheReplay) {
  const std::string records = LoseThreeRecords();
  std::string torn = WithHole(records);
  torn[torn.size() - 2] = '?';
  Overwrite(kSegmentPath, 0, torn);
  Start();
  EXPECT_EQ(SegmentBytes(0), records);
  EXPECT_EQ(Aside("/data/t-0"), std::vector{torn.substr(records.size() / 3)});
}

TEST_F(WalReplayTest, OfTwoCopiesFromOnePositionOnlyTheRestoredOneGoes) {
  const std::string records = LoseThreeRecords();
  const std::string earlier = absl::StrCat(kSegmentPath, ".", records.size() / 3, ".aside");
  ASSERT_TRUE(disk_.Open(earlier, OpenMode::kCreate).ok());
  Overwrite(earlier, 0, "the records of an earlier cut");
  Overwrite(kSegmentPath, 0, WithHole(records));
  Start();
  EXPECT_EQ(Aside("/data/t-0"), std::vector<std::string>{"the records of an earlier cut"});
}

TEST_F(WalReplayTest, ACopyThatCannotBeRemovedStopsNeitherItsLogNorTheWal) {
  const std::string records = LoseThreeRecords();
  Overwrite(kSegmentPath, 0, WithHole(records));
  disk_.InjectFault(
      {.operation = Fault::Operation::kRemove, .permanent = true, .path_contains = ".aside"});
  Start();
  EXPECT_EQ(Aside("/data/t-0").size(), 1U);
  AddDurably(0);
  EXPECT_EQ(Log(0).synced_offset(), 3);
}

TEST_F(WalReplayTest, AStartWithoutAWalReplaysTheFileAndRemovesIt) {
  const std::string records = LoseThreeRecords();
  options_.wal.is_enabled = false;
  Start();
  EXPECT_EQ(SegmentBytes(0), records);
  EXPECT_FALSE(*disk_.Exists(kWalPath));
}

TEST_F(WalReplayTest, AfterAKillNothingIsAppendedOrSetAside) {
  StartWith(1);
  for (int i = 0; i < 3; ++i) AddDurably(0);
  const std::string records = SegmentBytes(0);
  Kill();
  Start();
  EXPECT_EQ(SegmentBytes(0), records);
  EXPECT_TRUE(Aside().empty());
}

TEST_F(WalReplayTest, TheFirstEntryAfterARestartContinuesTheOldSegment) {
  StartWith(1);
  AddDurably(0);
  ASSERT_TRUE(manager_->Close(1).ok());
  Kill();
  Start();
  AddDurably(0);
  EXPECT_EQ(Log(0).synced_offset(), 1);
  CutPower();
  Start();
  EXPECT_EQ(Log(0).log_end_offset(), 2);
}

TEST_F(WalReplayTest, ARunIsCompletedBehindItsSurvivingBatches) {
  StartWith(1);
  const std::string first = AsStored(0, 0, MakeBatch("a"));
  const std::string second = AsStored(1, 0, MakeBatch("b"));
  Append run(first + second);
  run.request.origin = AppendOrigin::kReplication;
  Log(0).Append(&run.request);
  file_io_.RunAll();
  CutPower();
  Overwrite(kSegmentPath, 0, first);
  Start();
  EXPECT_EQ(SegmentBytes(0), first + second);
}

TEST_F(WalReplayTest, ARetryOfAReplayedBatchIsNotStoredAgain) {
  StartWith(1);
  const std::string batch =
      MakeBatch("a", 1, 20, kTestNow, {.producer_id = 4, .producer_epoch = 0, .base_sequence = 0});
  AddBatch(0, batch);
  file_io_.RunAll();
  CutPower();
  Start();
  ASSERT_EQ(Log(0).log_end_offset(), 1);
  AddBatch(0, batch);
  EXPECT_EQ(Log(0).log_end_offset(), 1);
}

TEST_F(WalReplayTest, NoEntryLandsBehindAnotherBrokersRecord) {
  const std::string records = LoseThreeRecords();
  RunAnotherBroker([&] { AddDurably(0); });
  Start();
  EXPECT_EQ(Log(0).log_end_offset(), 1);
  EXPECT_EQ(Aside(), std::vector{records});
}

TEST_F(WalReplayTest, ThePreviousChecksumAloneKeepsAnEntryOut) {
  LoseThreeRecords();
  const std::string other = AsStored(0, 0, MakeBatch("other"));
  Overwrite(kSegmentPath, 0, other);
  Start();
  EXPECT_EQ(SegmentBytes(0), other);
  EXPECT_EQ(Aside().size(), 1u);
}

TEST_F(WalReplayTest, AProducerSnapshotAboveTheSyncedRecordsNeitherLosesNorRepeatsABatch) {
  constexpr int kCount = 45;  // Their bytes make a snapshot due.
  options_.wal = {.is_enabled = true};
  const auto add = [&](int sequence) {
    AddBatch(0, MakeBatch("p", 1, 100'000, kTestNow,
                          {.producer_id = 5, .producer_epoch = 0, .base_sequence = sequence}));
  };
  StartWith(1);
  add(0);
  ASSERT_TRUE(Log(0).SyncNow().ok());
  for (int sequence = 1; sequence < kCount; ++sequence) {
    file_io_.RunAll();
    add(sequence);
  }
  ASSERT_TRUE(manager_->WriteCheckpoints().ok());
  ASSERT_TRUE(*disk_.Exists(Log(0).path() + "/" + LogSegment::FileName(kCount, ".snapshot")));
  ASSERT_EQ(Log(0).synced_offset(), 1);
  ASSERT_EQ(Log(0).durable_offset(), kCount - 1);
  CutPower();
  Start();
  add(kCount - 2);
  EXPECT_EQ(Log(0).log_end_offset(), kCount - 1) << "the acknowledged batch is known";
  add(kCount - 1);
  EXPECT_EQ(Log(0).log_end_offset(), kCount) << "the lost batch is not";
}

TEST_F(WalReplayTest, EntriesLandIfAnotherBrokerWroteNothing) {
  const std::string records = LoseThreeRecords();
  RunAnotherBroker([] {});
  Start();
  EXPECT_EQ(SegmentBytes(0), records);
  EXPECT_EQ(Log(0).LeaderEpochAt(2), 0);
  CutPower();
  Start();
  EXPECT_EQ(Log(0).LeaderEpochAt(2), 0) << "the other broker's epoch came back";
}

TEST_F(WalReplayTest, NoEntryLandsInATopicThatAnotherBrokerMadeAgain) {
  const std::string records = LoseThreeRecords();
  RunAnotherBroker([&] {
    ASSERT_TRUE(manager_->Delete({"t", 0}).ok());
    Create(0, Uuid{9, 9});
  });
  Start();
  EXPECT_EQ(Log(0).log_end_offset(), 0);
  EXPECT_EQ(Aside(), std::vector{records});
}

TEST_F(WalReplayTest, TheEntriesOfADeletedPartitionAreNotSetAside) {
  StartWith(2);
  AddDurably(0);
  AddDurably(1);
  ASSERT_TRUE(manager_->Delete({"t", 0}).ok());
  CutPower();
  Start();
  EXPECT_EQ(Log(1).log_end_offset(), 1);
  EXPECT_TRUE(Aside().empty());
}

TEST_F(WalReplayTest, AStrayLogHasItsRecordsWithoutAReplay) {
  StartWith(1);
  AddDurably(0);
  const std::string records = SegmentBytes(0);
  LogRef log = manager_->Find({"t", 0});
  ASSERT_TRUE(manager_->SetLogsAside({log}).ok());
  const std::string stray_path = std::exchange(log, nullptr)->path();
  CutPower();
  Start();
  EXPECT_EQ(Bytes(stray_path + "/00000000000000000000.log"), records);
  EXPECT_TRUE(Aside().empty());
}

TEST_F(WalReplayTest, TruncatedRecordsStayAwayAndLaterRecordsLand) {
  for (const int later_count : {0, 1}) {
    Start();
    Create(later_count);
    for (int i = 0; i < 3; ++i) AddDurably(later_count);
    ASSERT_TRUE(Log(later_count).TruncateTo(1).ok());
    for (int i = 0; i < later_count; ++i) AddDurably(later_count);
    const std::string records = SegmentBytes(later_count);
    CutPower();
    Start();
    EXPECT_EQ(SegmentBytes(later_count), records);
    EXPECT_TRUE(Aside().empty());
    Kill();
  }
}

TEST_F(WalReplayTest, TheFileIsKeptUntilAnOfflinePartitionHasItsRecords) {
  const std::string records = LoseThreeRecords();
  for (const char* broken : {"t-0/partition.metadata", "t-0/00000000000000000000.log"}) {
    disk_.InjectFault({Fault::Operation::kOpen, 1, EIO, true, broken});
    Start();
    disk_.ClearFaults();
    EXPECT_TRUE(Log(0).is_offline());
    EXPECT_FALSE(Stats().is_running);
    AddDurably(1);
    EXPECT_FALSE(manager_->Close(1).ok());
    Kill();
  }
  Start();
  EXPECT_EQ(SegmentBytes(0), records);
  EXPECT_TRUE(Stats().is_running);
}

TEST_F(WalReplayTest, AStrayLogThatNeverOpenedHasItsRecordsSetAside) {
  const std::string records = LoseThreeRecords();
  disk_.InjectFault({Fault::Operation::kOpen, 1, EIO, true, kSegmentPath});
  Start();
  disk_.ClearFaults();
  ASSERT_TRUE(manager_->SetLogsAside({manager_->Find({"t", 0})}).ok());
  Kill();
  Start();
  EXPECT_EQ(Aside(), std::vector{records});
}

TEST_F(WalReplayTest, ALogWithoutItsTopicIdIsKnownByItsLastBatch) {
  const std::string records = LoseThreeRecords();
  Overwrite(kSegmentPath, 0, records.substr(0, records.size() / 3));
  ASSERT_TRUE(disk_.Remove("/data/t-0/partition.metadata").ok());
  Start();
  EXPECT_EQ(SegmentBytes(0), records);
}

TEST_F(WalReplayTest, AReplayOntoAFullDiskServesNoShortLog) {
  const std::string records = LoseThreeRecords();
  disk_.InjectFault({Fault::Operation::kWrite, 2, ENOSPC, true, "t-0/00000000000000000000.log"});
  Start();
  EXPECT_TRUE(Log(0).is_offline());
  disk_.ClearFaults();
  Kill();
  Start();
  EXPECT_EQ(SegmentBytes(0), records);
}

TEST_F(WalReplayTest, AReplayThatFoundNoRoomIsFinishedWithoutARestart) {
  const std::string records = LoseThreeRecords();
  disk_.InjectFault({Fault::Operation::kWrite, 2, ENOSPC, true, "t-0/00000000000000000000.log"});
  Start();
  manager_->ReopenLogsThatLackedRoom();
  EXPECT_FALSE(manager_->Create({"t", 0}, kTopicId, options_.default_config).ok());
  disk_.ClearFaults();
  manager_->ReopenLogsThatLackedRoom();
  ASSERT_TRUE(manager_->Create({"t", 0}, kTopicId, options_.default_config).ok());
  EXPECT_EQ(SegmentBytes(0), records);
  AddDurably(0);
  CutPower();
  Start();
  EXPECT_EQ(Log(0).log_end_offset(), 4);
  EXPECT_TRUE(Aside().empty());
}

TEST_F(WalReplayTest, AWriteThatFailsForAnotherReasonIsNotRepeatedBeforeARestart) {
  LoseThreeRecords();
  disk_.InjectFault({Fault::Operation::kWrite, 1, EIO, false, "t-0/00000000000000000000.log"});
  Start();
  manager_->ReopenLogsThatLackedRoom();
  EXPECT_TRUE(Log(0).is_offline());
}

TEST_F(WalReplayTest, AWriteThatHangsNamesItsDirectory) {
  StartWith(1);
  Add(0);
  EXPECT_TRUE(manager_->CheckForHangs().ok());
  clock_.AdvanceMs(10'000);
  EXPECT_TRUE(absl::StrContains(manager_->CheckForHangs().message(), "/data hangs"));
  file_io_.RunAll();
  EXPECT_TRUE(manager_->CheckForHangs().ok());
}

TEST_F(WalReplayTest, ATornLastFrameIsNoDamage) {
  LoseThreeRecords();
  Overwrite(kWalPath, wal::kFirstPosition + 2 * wal::kBlockBytes + 60, "torn");
  EXPECT_TRUE(wal::ReadEntries(disk_, "/data", [](auto&, int64_t) {})->damage.empty());
  Start();
  EXPECT_EQ(Log(0).log_end_offset(), 2);
}

TEST_F(WalReplayTest, ADamagedFileStopsTheStartAndStaysAsItIs) {
  LoseThreeRecords();
  const std::string whole = Bytes(kWalPath);
  for (const auto& [position, size_bytes] : {std::pair{wal::kFirstPosition + 60, int64_t{4}},
                                             std::pair{int64_t{0}, wal::kFirstPosition}}) {
    Overwrite(kWalPath, 0, whole);
    Overwrite(kWalPath, position, std::string(size_bytes, 'x'));
    const std::string damaged = Bytes(kWalPath);
    EXPECT_TRUE(absl::StrContains(TryStart().message(), "gyre_log repair"));
    Kill();
    EXPECT_TRUE(Bytes(kWalPath) == damaged);
  }
}

TEST_F(WalReplayTest, NoFailedReadOfTheSegmentLeavesAShortLogOnline) {
  const std::string records = LoseThreeRecords();
  const std::string file = Bytes(kWalPath);
  for (uint64_t nth = 1; nth <= 12; ++nth) {
    // A stop of a broker that did not replay, so that the replay has to read the last batch.
    ASSERT_TRUE(disk_.Remove(kWalPath).ok());
    ASSERT_TRUE((*disk_.Open(kSegmentPath, OpenMode::kReadWrite))->Truncate(0).ok());
    Overwrite(kSegmentPath, 0, records.substr(0, records.size() / 3));
    Start();
    ASSERT_TRUE(manager_->Close(1).ok());
    Kill();
    Overwrite(kWalPath, 0, file);
    disk_.InjectFault({Fault::Operation::kRead, nth, EIO, false, kSegmentPath});
    Start();
    disk_.ClearFaults();
    EXPECT_TRUE(Log(0).is_offline() || Log(0).log_end_offset() == 3) << nth;
    Kill();
  }
}

TEST_F(WalReplayTest, ARepairReadsTheFramesBehindADamagedFrame) {
  options_.accepts_damaged_wal = true;
  StartWith(2);
  for (const int partition : {0, 0, 1, 0}) AddDurably(partition);
  CutPower();
  Overwrite(kWalPath, wal::kFirstPosition + wal::kBlockBytes + 60, "rot");
  EXPECT_EQ(wal::ReadEntries(disk_, "/data", [](auto&, int64_t) {})->damage.size(), 1u);
  Start();
  EXPECT_EQ(Log(0).log_end_offset(), 1);
  EXPECT_EQ(Log(1).log_end_offset(), 1);
  EXPECT_EQ(Aside().size(), 1u);
}

TEST_F(WalReplayTest, EitherHeaderAloneLeadsToTheEntries) {
  options_.accepts_damaged_wal = true;
  StartWith(1);
  for (const int64_t position : {int64_t{0}, wal::kBlockBytes}) {
    for (int i = 0; i < 150; ++i) AddDurably(0);
    const std::string records = SegmentBytes(0);
    CutPower();
    Overwrite(kWalPath, position, "rot");
    Start();
    EXPECT_TRUE(SegmentBytes(0) == records);
  }
}

TEST_F(WalReplayTest, AFileOfALaterReleaseIsRefused) {
  LoseThreeRecords();
  std::string sector = Bytes(kWalPath).substr(0, 512);
  StoreBigEndian<int32_t>(sector.data() + 12, 2);
  StoreBigEndian(sector.data(), Crc32c(sector.substr(4)));
  Overwrite(kWalPath, 0, sector);
  EXPECT_TRUE(absl::StrContains(TryStart().message(), "a later release"));
}

TEST_F(WalReplayTest, AnUnreadableFileStopsTheStartAndNamesTheWayOut) {
  LoseThreeRecords();
  disk_.InjectFault({Fault::Operation::kRead, 2, EIO, true, ".gyre-wal"});
  EXPECT_TRUE(absl::StrContains(TryStart().message(), "move .gyre-wal out of the directory"));
}

}  // namespace
}  // namespace gyre
