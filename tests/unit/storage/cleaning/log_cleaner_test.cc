#include "engine/storage/cleaning/log_cleaner.h"

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/cleaning/cleaning_fixture.h"

namespace gyre {
namespace {

using Offsets = std::vector<int64_t>;

class LogCleanerTest : public testing::Test, public CleaningFixture {
 protected:
  bool HealthNames(absl::string_view text) {
    return absl::StrContains(cleaner->Health().message(), text);
  }
  bool CompactAfter(int64_t delay_ms) {
    clock.AdvanceMs(delay_ms);
    return Compact();
  }
  void UseRetention() {
    options.config.cleanup_delete = true;
    options.config.retention_ms = 100;
    log->UpdateConfig(options.config);
  }
};

TEST_F(LogCleanerTest, ExpiredSegmentLeavesTheLogAtOnceAndTheDiskAfterItsDelay) {
  UseRetention();
  AddSegment(KeyedBatch("a=1", {}, kTestNow - 101));
  Add(KeyedBatch("b=2"));
  const ReadResult under_way = Read(0);
  const std::string bytes = BytesOf(under_way.slice);
  Retain();
  EXPECT_EQ(Text(), "1:b=2");
  EXPECT_EQ(Read(0).error, ErrorCode::kOffsetOutOfRange);
  RemoveDueFiles();
  EXPECT_EQ(CountFiles(".log.deleted"), 1);
  clock.AdvanceMs(options.config.file_delete_delay_ms);
  RemoveDueFiles();
  EXPECT_EQ(CountFiles(".deleted"), 0);
  EXPECT_EQ(BytesOf(under_way.slice), bytes);
}

TEST(LogRetentionTest, UnsyncedActiveSegmentExpiresAndItsOffsetsAreNeverReused) {
  CleaningFixture fixture(1, FlushMode::kNone);
  fixture.log->UpdateConfig({.cleanup_delete = true, .retention_bytes = 0});
  fixture.Add(KeyedBatch("a=1 b=2"));
  fixture.Retain();
  fixture.disk.PowerLoss(PowerLossMode::kDropUnsynced);
  fixture.Restart();
  EXPECT_EQ(fixture.log->log_start_offset(), 2);
  EXPECT_EQ(fixture.Add(KeyedBatch("c=3")), 2);
}

TEST_F(LogCleanerTest, FailedRetentionIsReportedAndRepeated) {
  UseRetention();
  AddSegment(KeyedBatch("a=1", {}, 5));
  disk.InjectFault({.operation = Fault::Operation::kRename, .nth = 2});
  Retain();
  EXPECT_TRUE(HealthNames("t-0: retention failed"));
  Retain();
  EXPECT_EQ(log->log_start_offset(), 1);
  EXPECT_TRUE(cleaner->Health().ok());
}

TEST_F(LogCleanerTest, NewestRecordsStayInOneSegmentAndTheActiveSegmentSupersedesNothing) {
  AddSegment(KeyedBatch("a=1 b=1"));
  AddSegment(KeyedBatch("a=2 c=1 c=2"));
  Add(KeyedBatch("b=2"));
  EXPECT_TRUE(Compact());
  EXPECT_EQ(Text(), "1:b=1 2:a=2 4:c=2 5:b=2");
  EXPECT_EQ(log->segment_count(), 2);
  EXPECT_EQ(log->log_start_offset(), 0);
  EXPECT_FALSE(Compact());
}

TEST_F(LogCleanerTest, SegmentThatLosesNothingIsNotWritten) {
  AddSegment(KeyedBatch("a=1 b=1"));
  const uint64_t count = disk.changing_operation_count();
  EXPECT_TRUE(Compact());
  EXPECT_EQ(disk.changing_operation_count(), count);
}

TEST_F(LogCleanerTest, DeadBatchesAreReadOnlyOnce) {
  for (int i = 0; i < 50; ++i) Add(MakeBatch("v", 16, 1000));
  Roll();
  const int64_t size_bytes = log->size_bytes();
  int64_t io_bytes = 0;
  pace = [&](int64_t bytes) {
    io_bytes += bytes;
    return absl::OkStatus();
  };
  EXPECT_TRUE(Compact());
  EXPECT_GT(io_bytes, size_bytes);
  EXPECT_LT(io_bytes, size_bytes * 11 / 10);
}

TEST_F(LogCleanerTest, TombstoneOfAnIdleLogGoesAtItsHorizonUnlessItIsTheLastRecord) {
  AddSegment(KeyedBatch("a=1 a b"));
  EXPECT_TRUE(Compact());
  EXPECT_FALSE(CompactAfter(999));
  EXPECT_EQ(Text(), "1:a 2:b");
  EXPECT_TRUE(CompactAfter(1));
  EXPECT_EQ(Text(), "2:b");
  EXPECT_FALSE(CompactAfter(5000));
}

TEST_F(LogCleanerTest, LastTombstoneSurvivesARestartAndGoesOnceARecordFollows) {
  AddSegment(KeyedBatch("a=1 b=2 a"));
  EXPECT_TRUE(Compact());
  EXPECT_FALSE(CompactAfter(5000));
  Restart();
  for (int look = 0; look < 3; ++look) CompactAfter(5000);
  EXPECT_EQ(Text(), "1:b=2 2:a");
  Add(KeyedBatch("c=3"));
  EXPECT_TRUE(CompactAfter(1));
  EXPECT_EQ(Text(), "1:b=2 3:c=3");
}

TEST_F(LogCleanerTest, MarkerAtTheEndOfTheLogStays) {
  WriteSegment(0, KeyedBatch("a=1", InTransaction(7, 0)) + Marker(7, 1, false));
  Restart();
  Roll();
  for (int look = 0; look < 4; ++look) {
    Restart();
    Compact();
    CompactAfter(5000);
  }
  EXPECT_EQ(RecordBatchView(BytesOf(Read(1).slice)).record_count(), 1);
}

TEST_F(LogCleanerTest, IdleLogRollsAtItsMaximumLagOnlyWhereTheSettingAllows) {
  options.config.max_compaction_lag_ms = 100;
  Add(KeyedBatch("a=1 a=2"));
  for (const bool compacts_idle_logs : {false, true}) {
    cleaner_config.compacts_idle_logs = compacts_idle_logs;
    Restart();
    EXPECT_FALSE(Compact());
    EXPECT_EQ(CompactAfter(101), compacts_idle_logs);
  }
  EXPECT_EQ(Text(), "1:a=2");
}

TEST_F(LogCleanerTest, TrickleOfOldRecordsDoesNotRollAtEveryPause) {
  options.config.min_cleanable_dirty_ratio = 1;
  options.config.segment_ms = 3'600'000;
  Restart();
  for (int i = 0; i < 5; ++i) {
    Add(KeyedBatch("a=1", {}, 5));
    for (int look = 0; look < 2; ++look) EXPECT_FALSE(CompactAfter(15'000));
  }
  EXPECT_EQ(log->segment_count(), 2);
  EXPECT_FALSE(CompactAfter(options.config.segment_ms));
  EXPECT_EQ(log->segment_count(), 3);
}

TEST_F(LogCleanerTest, RetentionStopsAtTheHighWatermark) {
  UseRetention();
  for (int i = 0; i < 3; ++i) AddSegment(KeyedBatch("a=1 b=1"));
  clock.AdvanceMs(1'000'000);
  log->set_high_watermark(3);
  Retain();
  EXPECT_EQ(log->log_start_offset(), 2);
  log->set_high_watermark(6);
  Retain();
  EXPECT_EQ(log->log_start_offset(), 6);
}

TEST_F(LogCleanerTest, AnUncommittedRecordSupersedesNothing) {
  for (const char* records : {"a=1", "a=2", "a=3"}) AddSegment(KeyedBatch(records));
  log->set_high_watermark(2);
  EXPECT_TRUE(Compact());
  EXPECT_EQ(Text(), "1:a=2 2:a=3");
}

TEST_F(LogCleanerTest, KeyExpiresAlthoughRoundsKeepMergingSegments) {
  UseRetention();
  AddSegment(KeyedBatch("old=1"));
  for (int age_ms = 5; age_ms <= 115; age_ms += 5) {
    AddSegment(KeyedBatch(absl::StrCat(age_ms, "=1"), {}, kTestNow + age_ms));
    EXPECT_TRUE(CompactAfter(5));
    Retain();
  }
  EXPECT_FALSE(absl::StrContains(Text(), "old"));
  EXPECT_TRUE(absl::StrContains(Text(), ":15=1"));
  EXPECT_LE(log->segment_count(), 11);
}

TEST_F(LogCleanerTest, LegacyMessageIsKeptWithTheTombstonesBehindIt) {
  // "key0=value0" at offset 0, with magic 0.
  const std::string message = absl::HexStringToBytes(
      "000000000000000000000018c3791b4b0000000000046b6579300000000676616c756530");
  WriteSegment(0, message + KeyedBatch("a=1 key0", {.base_offset = 1}));
  for (int round = 0; round < 3; ++round) {
    Restart();
    AddSegment(KeyedBatch("a=2"));
    EXPECT_TRUE(CompactAfter(1000));
  }
  EXPECT_TRUE(cleaner->Health().ok());
  EXPECT_EQ(BytesOf(Read(0, /*max_bytes=*/1).slice), message);
  // Text() reads only batches.
  ASSERT_TRUE(log->DeleteRecordsBefore(1).ok());
  EXPECT_EQ(Text(), "2:key0 5:a=2");
}

TEST_F(LogCleanerTest, BatchWithMoreKeysThanTheMapHoldsIsTakenInParts) {
  cleaner_config.dedupe_buffer_bytes = KeyMap::kMinBytes;
  Restart();
  AddSegment(KeyedBatch("a=1 b=1 c=1 d=1 e=1 a=2 b=2 c=2 d=2 e=2"));
  for (int round = 0; round < 3; ++round) EXPECT_TRUE(Compact());
  EXPECT_EQ(Text(), "5:a=2 6:b=2 7:c=2 8:d=2 9:e=2");
}

TEST_F(LogCleanerTest, LastHeaderOfAProducerStaysUntilTheProducerExpires) {
  for (const int32_t sequence : {0, 1})
    Add(KeyedBatch("a=1", {.producer_id = 7, .producer_epoch = 0, .base_sequence = sequence}));
  AddSegment(KeyedBatch("a=2"));
  EXPECT_TRUE(Compact());
  EXPECT_EQ(BaseOffsets(), (Offsets{1, 2}));
  clock.AdvanceMs(10);
  log->ExpireProducers(1);
  AddSegment(KeyedBatch("b=1"));
  EXPECT_TRUE(Compact());
  EXPECT_EQ(BaseOffsets(), (Offsets{2, 3}));
}

TEST_F(LogCleanerTest, AbortedRecordsNeverWinEvenWithoutATransactionIndex) {
  WriteSegment(0, KeyedBatch("a=1") + KeyedBatch("a=2", InTransaction(7, 1)) +
                      KeyedBatch("c=1 c=2", {.base_offset = 2}));
  WriteSegment(4, Marker(7, 4, false));
  Restart();
  EXPECT_TRUE(Compact());
  EXPECT_EQ(Text(), "0:a=1 3:c=2");
  EXPECT_TRUE(cleaner->Health().ok());
}

TEST_F(LogCleanerTest, CompactionWaitsAtAnOpenTransactionAndGoesOnAfterItsMarker) {
  AddSegment(KeyedBatch("a=1 a=2"));
  AddAsCoordinator(KeyedBatch("a=3", InTransaction(7, 0)));
  AddSegment(KeyedBatch("b=1 b=2"));
  EXPECT_TRUE(Compact());
  EXPECT_EQ(Text(), "1:a=2 2:a=3 3:b=1 4:b=2");
  EXPECT_FALSE(Compact());
  AddAsCoordinator(Marker(7, 0, true));
  EXPECT_TRUE(Compact());
  EXPECT_EQ(Text(), "2:a=3 4:b=2");
}

TEST_F(LogCleanerTest, AMarkerBeyondTheHighWatermarkOfARestartIsAwaited) {
  AddSegment(KeyedBatch("a=1"));
  AddAsCoordinator(KeyedBatch("a=2", InTransaction(7, 0)));
  Roll();
  AddAsCoordinator(Marker(7, 0, true));
  ASSERT_TRUE(log->SyncNow().ok());
  Restart();
  log->set_high_watermark(2);
  EXPECT_FALSE(Compact());
  EXPECT_TRUE(cleaner->Health().ok());
  log->set_high_watermark(3);
  EXPECT_FALSE(Compact());
  EXPECT_TRUE(CompactAfter(cleaner->config().backoff_ms));
  EXPECT_EQ(Text(), "1:a=2");
}

TEST(LogCompactionTest, MarkerThatLetsARecordSupersedeOthersSurvivesAPowerCut) {
  CleaningFixture fixture(1, FlushMode::kNone);
  fixture.Add(KeyedBatch("a=1"));
  fixture.AddAsCoordinator(KeyedBatch("a=2", InTransaction(7, 0)));
  fixture.Roll();
  fixture.AddAsCoordinator(Marker(7, 0, true));
  ASSERT_EQ(fixture.log->synced_offset(), 2);
  EXPECT_TRUE(fixture.Compact());
  EXPECT_EQ(fixture.Text(), "1:a=2");
  fixture.disk.PowerLoss(PowerLossMode::kDropUnsynced);
  fixture.Restart();
  EXPECT_EQ(fixture.log->last_stable_offset(), 3);
}

TEST_F(LogCleanerTest, AbortLosesItsRecordsThenItsEntryThenItsMarkerWithoutARestart) {
  for (const std::string& batch : {KeyedBatch("a=1", InTransaction(7, 0)), Marker(7, 0, false),
                                   KeyedBatch("b=1", InTransaction(7, 0)), Marker(7, 0, true)}) {
    AddAsCoordinator(batch);
  }
  for (int round = 0; round < 3; ++round) {
    AddSegment(KeyedBatch("c=1"));
    EXPECT_TRUE(CompactAfter(1000));
    EXPECT_EQ(CountFiles(".txnindex"), round == 0 ? 1 : 0);
    EXPECT_EQ(log->aborted_transactions().empty(), round > 0);
    EXPECT_EQ(BaseOffsets().front(), round < 2 ? 1 : 2);
    EXPECT_EQ(Text(), absl::StrCat("2:b=1 ", 4 + round, ":c=1"));
  }
}

TEST(LogCompactionTest, ConsumersGetTheCommittedValuesThroughRoundsAndRestarts) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    Random random(seed);
    CleaningFixture fixture(seed);
    std::map<int64_t, std::string> committed;   // keys by offset
    std::map<int64_t, std::string> pending[3];  // by producer id
    for (int step = 0; step < 200; ++step) {
      const int64_t producer = static_cast<int64_t>(random.Next() % 3);
      const int64_t offset = fixture.log->log_end_offset();
      const uint64_t choice = random.Next() % 10;
      if (choice < 4) {
        const std::string& key = pending[producer][offset] = absl::StrCat(random.Next() % 6);
        fixture.AddAsCoordinator(KeyedBatch(key + "=v", InTransaction(producer, 0)));
        continue;
      }
      if (choice < 8) {
        fixture.AddAsCoordinator(Marker(producer, 0, choice < 6));
        if (choice < 6) committed.merge(pending[producer]);
        pending[producer].clear();
        continue;
      }
      fixture.Roll();
      if (random.Next() % 8 == 0) fixture.Restart();
      fixture.clock.AdvanceMs(600);
      fixture.Compact();
      const int64_t stable_offset = fixture.log->last_stable_offset();
      std::map<std::string, int64_t> expected;
      for (const auto& [at, key] : committed) {
        if (at < stable_offset) expected[key] = at;
      }
      std::map<std::string, int64_t> seen;
      for (const SeenRecord& record : fixture.Consume()) {
        if (record.offset >= stable_offset) break;
        ASSERT_TRUE(committed.contains(record.offset)) << record.offset;
        seen[record.key] = record.offset;
      }
      ASSERT_EQ(seen, expected);
      fixture.log->CheckInvariants();
    }
    EXPECT_LT(fixture.Consume().size(), committed.size());
  }
}

TEST_F(LogCleanerTest, RetentionWaitsForAnOpenTransactionUnlessItHangs) {
  UseRetention();
  AddSegment(KeyedBatch("a=1"));
  AddAsCoordinator(KeyedBatch("a=2", InTransaction(7, 0)));
  AddSegment(KeyedBatch("b=1"));
  for (const int64_t delay_ms : {int64_t{1000}, cleaner_config.hanging_transaction_ms}) {
    clock.AdvanceMs(delay_ms);
    Retain();
    EXPECT_EQ(log->log_start_offset(), 1);
  }
  for (const int64_t start : {3, 4}) {
    clock.AdvanceMs(1);
    Retain();
    EXPECT_EQ(log->log_start_offset(), start);
    AddSegment(KeyedBatch("b=2"));
  }
}

TEST_F(LogCleanerTest, SuccessiveTransactionsAtTheLogStartDoNotPassForOneThatHangs) {
  UseRetention();
  for (int round = 0; round < 3; ++round) {
    const int64_t first_offset = log->log_end_offset();
    AddAsCoordinator(KeyedBatch("a=1", InTransaction(7, 0)));
    Roll();
    // A consumer deletes the records that it has read.
    ASSERT_TRUE(log->DeleteRecordsBefore(first_offset).ok());
    clock.AdvanceMs(cleaner_config.hanging_transaction_ms);
    Retain();
    EXPECT_EQ(log->log_start_offset(), first_offset);
    AddAsCoordinator(Marker(7, 0, true));
  }
}

TEST_F(LogCleanerTest, MalformedBatchIsNamedAndKeptWithTheTombstonesBehindIt) {
  std::string bad = KeyedBatch("b=1", {.base_offset = 1});
  StoreBigEndian<int32_t>(&bad[batch::kRecordCountAt], 2);
  StoreBigEndian(&bad[batch::kCrcAt], ComputeBatchCrc(bad));
  WriteSegment(0, KeyedBatch("a=1") + bad + KeyedBatch("b", {.base_offset = 2}));
  Restart();
  for (int round = 0; round < 3; ++round) {
    AddSegment(KeyedBatch("a=2"));
    EXPECT_TRUE(CompactAfter(1000));
  }
  EXPECT_EQ(Text(), "1:b=1 2:b 5:a=2");
  EXPECT_FALSE(Compact());
  EXPECT_TRUE(HealthNames("offset 1"));
  EXPECT_EQ(log->cleaned_offset(), 1);
}

TEST_F(LogCleanerTest, SegmentWithAWrongChecksumIsNamedUntilRetentionDeletesIt) {
  for (const char* records : {"a=1 b=1", "b=2", "a=2 a=3"}) AddSegment(KeyedBatch(records));
  ASSERT_TRUE(log->Segments()[1]->file()->WriteAll(batch::kCrcAt, "oops", 4).ok());
  EXPECT_TRUE(Compact());
  EXPECT_EQ(Text(), "1:b=1 2:b=2 4:a=3");
  EXPECT_TRUE(HealthNames("00000000000000000002.log at position 0"));
  UseRetention();
  clock.AdvanceMs(101);
  Retain();
  EXPECT_FALSE(Compact());
  EXPECT_TRUE(cleaner->Health().ok());
}

TEST_F(LogCleanerTest, SegmentsOnBothSidesOfADamagedSegmentAreMerged) {
  for (const char* records : {"a=1", "b=1", "c=1", "a=2", "c"}) AddSegment(KeyedBatch(records));
  ASSERT_TRUE(log->Segments()[2]->file()->WriteAll(batch::kCrcAt, "oops", 4).ok());
  for (int round = 0; round < 3; ++round) {
    AddSegment(KeyedBatch("d=1"));
    EXPECT_TRUE(CompactAfter(1000));
    EXPECT_EQ(log->segment_count(), 4);
  }
  EXPECT_EQ(Text(), "1:b=1 2:c=1 3:a=2 4:c 7:d=1");
}

TEST_F(LogCleanerTest, RoundOnAFullDiskLeavesNoFilesAndIsRepeatedLater) {
  AddSegment(KeyedBatch("a=1 a=2"));
  disk.InjectFault({.operation = Fault::Operation::kWrite, .error = ENOSPC});
  EXPECT_FALSE(Compact());
  EXPECT_EQ(CountFiles(".cleaned"), 0);
  EXPECT_FALSE(Compact());
  EXPECT_TRUE(HealthNames("compaction failed"));
  EXPECT_TRUE(CompactAfter(60'000));
  EXPECT_TRUE(cleaner->Health().ok());
}

TEST_F(LogCleanerTest, RoundLeavesTheLastFreeBytesToOffsetCommits) {
  AddSegment(KeyedBatch("a=1 a=2"));
  cached_disk.space.usable_bytes = 10'000;
  EXPECT_FALSE(Compact());
  EXPECT_TRUE(HealthNames("no room"));
  cached_disk.space.usable_bytes = 10'100;
  EXPECT_TRUE(CompactAfter(60'000));
}

TEST_F(LogCleanerTest, RoundGivesWayToDeletedRecords) {
  AddSegment(KeyedBatch("a=1"));
  AddSegment(KeyedBatch("b=1 b=2"));
  pace = [&](int64_t bytes) { return log->DeleteRecordsBefore(bytes > 0 ? 1 : 0); };
  EXPECT_FALSE(Compact());
  EXPECT_TRUE(cleaner->Health().ok());
  EXPECT_TRUE(Compact());
  EXPECT_EQ(Text(), "2:b=2");
}

TEST_F(LogCleanerTest, RoundGivesWayToADeletionOfMoreFilesThanStayOpen) {
  for (int i = 0; i < 150; ++i) AddSegment(KeyedBatch("a=1"));
  pace = [&](int64_t bytes) { return log->DeleteRecordsBefore(bytes > 0 ? 150 : 0); };
  EXPECT_FALSE(Compact());
  EXPECT_EQ(cleaner->Health(), absl::OkStatus());
}

TEST_F(LogCleanerTest, RoundGivesWayToATruncationOfTheRecordsThatSupersede) {
  // The segments are too large to be merged, so the first is swapped in on its own.
  AddSegment(KeyedBatch("a=1 b=1"));
  AddSegment(KeyedBatch("c=1"));
  AddSegment(KeyedBatch("a=2"));
  options.config.segment_bytes = 100;
  log->UpdateConfig(options.config);
  pace = [&](int64_t) {
    return CountFiles(".cleaned") > 0 ? log->TruncateTo(3) : absl::OkStatus();
  };
  EXPECT_FALSE(Compact());
  EXPECT_EQ(Text(), "0:a=1 1:b=1 2:c=1");
  EXPECT_EQ(log->cleaned_offset(), 0);
  EXPECT_EQ(cleaner->Health(), absl::OkStatus());
}

TEST_F(LogCleanerTest, RoundRunsOnAFileSystemThatReportsNoSize) {
  AddSegment(KeyedBatch("a=1 a=2"));
  cached_disk.space = {0, 0};
  EXPECT_TRUE(Compact());
}

TEST_F(LogCleanerTest, RoundGivesWayToAChangedPolicy) {
  AddSegment(KeyedBatch("a=1 a=2"));
  pace = [&](int64_t bytes) {
    if (bytes > 0) log->UpdateConfig({});
    return absl::OkStatus();
  };
  EXPECT_FALSE(Compact());
  EXPECT_EQ(Text(), "0:a=1 1:a=2");
}

TEST_F(LogCleanerTest, ReaderSeesEveryLiveKeyWhileSegmentsAreSwapped) {
  std::atomic<int> key_count = 0;
  std::atomic<bool> is_done = false;
  std::thread reader([&] {
    while (!is_done) {
      int missing_count = key_count;
      for (const SeenRecord& record : Consume()) missing_count -= record.key == "hot" ? 0 : 1;
      ASSERT_LE(missing_count, 0);
    }
  });
  for (; key_count < 40; ++key_count) {
    Add(KeyedBatch(absl::StrCat(key_count.load(), "=1")));
    AddSegment(KeyedBatch("hot=1"));
    EXPECT_TRUE(Compact());
  }
  is_done = true;
  reader.join();
}

}  // namespace
}  // namespace gyre
