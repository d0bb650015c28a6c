// Leader epochs, a follower's appends, and truncation.
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/storage/log/partition_log.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

using Offsets = std::vector<int64_t>;

TEST(PartitionLogTest, LeaderEpochsAreKeptAndFound) {
  LogFixture f;
  f.Create();
  ASSERT_TRUE(f.log->StartLeaderEpoch(0).ok());
  f.Add(MakeBatch("a", 5), 0);
  ASSERT_TRUE(f.log->StartLeaderEpoch(3).ok());
  f.Add(MakeBatch("b", 5), 3);
  EXPECT_EQ(f.log->EndOffsetForEpoch(0), (EpochEndOffset{0, 5}));
  EXPECT_EQ(f.log->EndOffsetForEpoch(1), (EpochEndOffset{0, 5}));
  EXPECT_EQ(f.log->EndOffsetForEpoch(3), (EpochEndOffset{3, 10}));
  EXPECT_EQ(f.log->EndOffsetForEpoch(4), (EpochEndOffset{-1, -1}));
  EXPECT_EQ(f.log->EndOffsetForEpoch(-1), (EpochEndOffset{-1, -1}));
  EXPECT_FALSE(f.log->StartLeaderEpoch(2).ok());
  Append stale(MakeBatch("c"), 2);
  f.log->Append(&stale.request);
  EXPECT_EQ(stale.request.error, ErrorCode::kNotLeaderOrFollower);
  ASSERT_TRUE(f.log->Close().ok());
  f.Open(/*clean=*/true);
  EXPECT_EQ(f.log->EndOffsetForEpoch(0), (EpochEndOffset{0, 5}));
  EXPECT_EQ(f.log->latest_leader_epoch(), 3);
}

TEST(PartitionLogTest, AMissingEpochFileIsRebuiltFromTheBatches) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a", 5), 1);
  f.Add(MakeBatch("b", 5), 4);
  ASSERT_TRUE(f.log->Close().ok());
  ASSERT_TRUE(f.disk.Remove("/data/t-0/leader-epoch-checkpoint").ok());
  f.Open(/*clean=*/true);
  EXPECT_EQ(f.log->EndOffsetForEpoch(1), (EpochEndOffset{1, 5}));
  EXPECT_EQ(f.log->EndOffsetForEpoch(4), (EpochEndOffset{4, 10}));
}

TEST(PartitionLogTest, AnEpochThatWasNeverGivenOutIsDropped) {
  LogFixture f;
  f.Create();
  ASSERT_TRUE(f.log->StartLeaderEpoch(2).ok());
  f.Add(MakeBatch("a"), 2);
  ASSERT_TRUE(f.log->Close().ok());
  ASSERT_TRUE(f.disk.WriteFileAtomically("/data/t-0/leader-epoch-checkpoint", "0\n1\n18 0\n").ok());
  f.Open(/*clean=*/true);
  EXPECT_EQ(f.log->latest_leader_epoch(), 18);
  ASSERT_TRUE(f.log->DropLeaderEpochsAbove(2).ok());
  EXPECT_EQ(f.log->latest_leader_epoch(), 2);
  f.Add(MakeBatch("b"), 2);
  EXPECT_TRUE(absl::IsDataLoss(f.log->DropLeaderEpochsAbove(1)));
}

TEST(PartitionLogTest, AFollowerAppendsTheLeadersBatchesAsTheyAre) {
  LogFixture leader;
  leader.Create();
  leader.Add(MakeBatch("a", 2), 1);
  leader.Add(MakeBatch("b", 2), 2);
  const std::string bytes = leader.BytesOf(leader.Read(0).slice);
  LogFixture follower;
  follower.Create();
  Append append(bytes);
  append.request.origin = AppendOrigin::kReplication;
  follower.log->Append(&append.request);
  EXPECT_EQ(append.request.error, ErrorCode::kNone) << append.request.message;
  EXPECT_EQ(append.request.base_offset, 0);
  EXPECT_EQ(append.request.last_offset, 3);
  EXPECT_EQ(follower.BytesOf(follower.Read(0).slice), bytes);
  EXPECT_EQ(follower.log->EndOffsetForEpoch(1), (EpochEndOffset{1, 2}));
  // The same again overlaps.
  Append again(bytes);
  again.request.origin = AppendOrigin::kReplication;
  follower.log->Append(&again.request);
  EXPECT_NE(again.request.error, ErrorCode::kNone);
}

TEST(PartitionLogTest, TruncationDropsBatchesAndKeepsSlicesThatAreBeingSent) {
  LogFixture f;
  f.options.config.segment_bytes = 700;
  f.Create();
  for (int i = 0; i < 20; ++i) f.Add(MakeBatch(absl::StrCat("a", i), 2), i / 5);
  f.file_io.RunAll();
  const ReadResult held = f.Read(0);
  const std::string before = f.BytesOf(held.slice);
  // Offset 3 is inside the second batch, which goes as a whole.
  ASSERT_TRUE(f.log->TruncateTo(3).ok());
  EXPECT_EQ(f.log->log_end_offset(), 2);
  EXPECT_EQ(f.log->durable_offset(), 2);
  EXPECT_EQ(f.BaseOffsets(), (Offsets{0}));
  EXPECT_EQ(f.Add(MakeBatch("new", 2), 5), 2);
  EXPECT_EQ(f.BaseOffsets(), (Offsets{0, 2}));
  EXPECT_EQ(f.BytesOf(held.slice), before);
  EXPECT_EQ(f.log->EndOffsetForEpoch(0), (EpochEndOffset{0, 2}));
}

TEST(PartitionLogTest, ASyncThatBeganBeforeATruncationProvesNothingAfterIt) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a", 2));
  f.file_io.RunAll();
  f.Add(MakeBatch("b", 2));
  ASSERT_TRUE(f.log->TruncateTo(2).ok());
  f.Add(MakeBatch("c", 2));
  f.file_io.RunOne();
  EXPECT_EQ(f.log->durable_offset(), 2);
  f.file_io.RunAll();
  EXPECT_EQ(f.log->durable_offset(), 4);
}

TEST(PartitionLogTest, ALeaderEpochThatCouldNotBeMadeDurableIsWrittenAgain) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"), 3);
  f.disk.InjectFault({Fault::Operation::kSyncDirectory});
  f.log->MaybeSaveEpochs();
  EXPECT_TRUE(f.log->has_unsaved_epochs());
  f.log->MaybeSaveEpochs();
  EXPECT_FALSE(f.log->has_unsaved_epochs());
  f.disk.PowerLoss(PowerLossMode::kDropUnsynced);
  EXPECT_EQ(f.disk.ReadFile("/data/t-0/leader-epoch-checkpoint").value_or(""), "0\n1\n3 0\n");
}

TEST(PartitionLogTest, ATruncationThatFailedHalfWayTakesTheLogOffline) {
  LogFixture f;
  f.options.config.segment_bytes = 700;
  f.Create();
  for (int i = 0; i < 20; ++i) f.Add(MakeBatch("a", 2));
  f.file_io.RunAll();
  f.disk.InjectFault({Fault::Operation::kSyncDirectory});
  EXPECT_FALSE(f.log->TruncateTo(3).ok());
  EXPECT_TRUE(f.log->is_offline()) << "the removed segments may come back";
}

}  // namespace
}  // namespace gyre
