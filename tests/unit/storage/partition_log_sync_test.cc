// Group commit, and disks that fail.
#include <cerrno>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/storage/log/partition_log.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

using Offsets = std::vector<int64_t>;

TEST(PartitionLogTest, InGroupModeNothingIsCommittableBeforeTheSync) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a", 3));
  EXPECT_EQ(f.log->committable_offset(), 0);
  EXPECT_EQ(f.listener.committable_count, 0);
  f.file_io.RunAll();
  EXPECT_EQ(f.log->committable_offset(), 3);
  EXPECT_EQ(f.listener.last_committable, 3);
}

TEST(PartitionLogTest, WithoutFlushingEveryAppendIsCommittableAtOnce) {
  LogFixture f(FlushMode::kNone);
  f.Create();
  f.Add(MakeBatch("a", 3));
  EXPECT_EQ(f.listener.last_committable, 3);
  EXPECT_EQ(f.log->durable_offset(), 0);
  EXPECT_TRUE(f.file_io.idle());
}

TEST(PartitionLogTest, AppendsDuringASyncShareTheNextOne) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"));
  for (int i = 0; i < 100; ++i) f.Add(MakeBatch("b"));
  EXPECT_TRUE(f.file_io.RunOne());
  // The first sync was asked for when one record was there.
  EXPECT_EQ(f.log->durable_offset(), 1);
  EXPECT_TRUE(f.file_io.RunOne());
  EXPECT_EQ(f.log->durable_offset(), 101);
  EXPECT_FALSE(f.file_io.RunOne());
  EXPECT_EQ(f.flusher.sync_count(), 2u);
}

TEST(FlusherTest, ARequestBelowAnEarlierOneIsNotLostWhileTheTurnEnds) {
  // The request arrives just after the flusher has found nothing to sync.
  struct TruncatedLog final : Flushable {
    Sync NextSync(int64_t) override {
      if (++look_count == 1) f.flusher.RequestFlush(*this, 60);
      return {};
    }
    void OnSynced(int64_t, uint64_t) override {}
    void OnSyncFailed(int) override {}
    void SyncGathered() override {}
    std::shared_ptr<Flushable> KeepAlive() override { return nullptr; }

    LogFixture f;
    int look_count = 0;
  } log;
  log.f.flusher.RequestFlush(log, 100);
  EXPECT_EQ(log.look_count, 2);
}

TEST(PartitionLogTest, AFailedSyncTakesTheLogOfflineForGood) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"));
  f.disk.InjectFault({Fault::Operation::kSync});
  f.file_io.RunAll();
  EXPECT_TRUE(f.log->is_offline());
  EXPECT_EQ(f.listener.offline_count, 1);
  EXPECT_EQ(f.log->durable_offset(), 0);
  Append append(MakeBatch("b"));
  f.log->Append(&append.request);
  EXPECT_EQ(append.request.error, ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(f.file_io.idle());
  EXPECT_EQ(f.Read(0).error, ErrorCode::kKafkaStorageError);
}

// The kernel tells a failed write-back to one fdatasync of an open file; the next answers 0.
TEST(PartitionLogTest, TheSyncAfterTheOneThatFailedAtCloseMakesNothingDurable) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"));
  f.disk.InjectFault({Fault::Operation::kSync});
  EXPECT_FALSE(f.log->Close().ok());
  f.file_io.RunAll();
  EXPECT_EQ(f.log->durable_offset(), 0);
  EXPECT_TRUE(f.log->is_offline());
  EXPECT_EQ(f.listener.committable_count, 0);
  EXPECT_FALSE(f.log->Close().ok()) << "a second close does not make it good";
}

TEST(PartitionLogTest, TheSyncAfterTheOneThatFailedWithAWriteMakesNothingDurable) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"));
  f.disk.InjectFault({Fault::Operation::kWrite, 1, ENOSPC});
  f.disk.InjectFault({Fault::Operation::kSync});
  Append append(MakeBatch("b"));
  f.log->Append(&append.request);
  EXPECT_TRUE(f.log->is_offline());
  f.file_io.RunAll();
  EXPECT_EQ(f.log->durable_offset(), 0);
  EXPECT_EQ(f.listener.committable_count, 0);
}

TEST(PartitionLogTest, AFailedSyncWhoseAnswerIsStillOnItsWayFailsTheClose) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"));
  f.disk.InjectFault({Fault::Operation::kSync});
  f.file_io.CarryOutOne();
  EXPECT_FALSE(f.log->Close().ok());
  f.file_io.RunAll();
  EXPECT_EQ(f.log->durable_offset(), 0);
}

TEST(PartitionLogTest, NothingMovesTheDurableOffsetOfALogThatIsOffline) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"));
  f.disk.InjectFault({Fault::Operation::kWrite});
  Append append(MakeBatch("b"));
  f.log->Append(&append.request);
  ASSERT_TRUE(f.log->is_offline());
  f.file_io.RunAll();
  EXPECT_EQ(f.log->durable_offset(), 0);
  EXPECT_EQ(f.listener.committable_count, 0);
}

TEST(PartitionLogTest, AFullDiskRefusesAppendsAndServesReads) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"));
  f.disk.SetCapacityBytes(400);
  Append large(MakeBatch("b", 1, 2000));
  f.log->Append(&large.request);
  EXPECT_EQ(large.request.error, ErrorCode::kKafkaStorageError);
  EXPECT_FALSE(f.log->is_offline());
  EXPECT_EQ(f.BaseOffsets(), (Offsets{0}));
  f.disk.SetCapacityBytes(-1);
  EXPECT_EQ(f.Add(MakeBatch("c")), 1);
  EXPECT_EQ(f.BaseOffsets(), (Offsets{0, 1}));
}

TEST(PartitionLogTest, ACloseOnAFullDiskSyncsTheRecords) {
  LogFixture f(FlushMode::kNone);
  f.Create();
  f.Add(MakeBatch("a"));
  f.disk.SetCapacityBytes(0);
  EXPECT_FALSE(f.log->Close().ok());
  f.disk.PowerLoss(PowerLossMode::kDropUnsynced);
  f.Open(/*clean=*/false, /*recovery_point=*/0);
  EXPECT_EQ(f.BaseOffsets(), (Offsets{0}));
}

TEST(PartitionLogTest, AFailedWriteTakesTheLogOffline) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"));
  f.disk.InjectFault({Fault::Operation::kWrite});
  Append append(MakeBatch("b"));
  f.log->Append(&append.request);
  EXPECT_EQ(append.request.error, ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(f.log->is_offline());
}

TEST(PartitionLogTest, ShortWritesAreContinued) {
  LogFixture f;
  f.disk.SetShortIoOneIn(1);
  f.Create();
  for (int i = 0; i < 20; ++i) f.Add(MakeBatch(absl::StrCat("batch", i), 3, 100));
  EXPECT_EQ(f.BaseOffsets().size(), 20u);
}

TEST(PartitionLogTest, ARollThatFailedIsRepeatedBeforeAnythingIsWritten) {
  for (const Fault::Operation operation :
       {Fault::Operation::kOpen, Fault::Operation::kSyncDirectory}) {
    LogFixture f;
    f.options.config.segment_bytes = 1000;
    f.Create();
    f.Add(MakeBatch("a", 1, 500));
    // The second file of the new segment, or the names of all.
    f.disk.InjectFault({operation, operation == Fault::Operation::kOpen ? 2u : 1u});
    Append refused(MakeBatch("b", 1, 500));
    f.log->Append(&refused.request);
    EXPECT_EQ(refused.request.error, ErrorCode::kKafkaStorageError);
    // It would fit into the old segment, beside which the new one's name may be on the disk.
    EXPECT_EQ(f.Add(MakeBatch("c")), 1);
    EXPECT_EQ(f.log->segment_count(), 2);
    f.file_io.RunAll();
    f.disk.PowerLoss(PowerLossMode::kDropUnsynced);
    f.Open(/*clean=*/false);
    EXPECT_FALSE(f.log->is_offline()) << f.log->offline_reason();
    EXPECT_EQ(f.BaseOffsets(), (Offsets{0, 1}));
  }
}

TEST(PartitionLogTest, TheDurableOffsetPassesARollOnlySegmentBySegment) {
  LogFixture f;
  f.options.config.segment_bytes = 250;
  f.Create();
  for (int i = 0; i < 6; ++i) f.Add(MakeBatch("a", 1, 100));
  ASSERT_EQ(f.log->segment_count(), 6);
  for (int64_t durable = 1; durable <= 6; ++durable) {
    ASSERT_TRUE(f.file_io.RunOne());
    EXPECT_EQ(f.log->durable_offset(), durable);
  }
  EXPECT_TRUE(f.file_io.idle());
}

}  // namespace
}  // namespace gyre
