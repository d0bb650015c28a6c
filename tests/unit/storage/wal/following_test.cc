// A follower's log in a data directory: a leader's batches and truncations, through crashes.
#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/record/marker_batch.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/wal/wal_fixture.h"

namespace gyre {
namespace {

std::string TransactionalAt(int64_t base_offset, int64_t producer_id) {
  return AsStored(base_offset, 0,
                  MakeBatch("v", 1, 20, kTestNow,
                            {.is_transactional = true,
                             .producer_id = producer_id,
                             .producer_epoch = 0,
                             .base_sequence = 0}));
}

std::string AbortAt(int64_t base_offset, int64_t producer_id) {
  return AsStored(base_offset, 0, EncodeMarkerBatch({.producer = {producer_id, 0}}, kTestNow));
}

class FollowingTest : public WalFixture {
 protected:
  ErrorCode TryCopy(std::string batches) {
    Append append(std::move(batches), 9);
    append.request.origin = AppendOrigin::kReplication;
    Log(0).Append(&append.request);
    file_io_.RunAll();
    return append.request.error;
  }
  void Copy(std::string batches) {
    ASSERT_EQ(TryCopy(std::move(batches)), ErrorCode::kNone);
    ASSERT_EQ(Log(0).durable_offset(), Log(0).log_end_offset());
  }
  std::string Stored() {
    std::string bytes;
    for (const LogSegmentRef& segment : Log(0).Segments()) bytes += Bytes(segment->file()->path());
    return bytes;
  }
  void Restart(PowerLossMode mode = PowerLossMode::kDropUnsynced) {
    disk_.PowerLoss(mode);
    Kill();
    Start();
    ASSERT_EQ(Log(0).offline_reason(), absl::OkStatus());
    Log(0).CheckInvariants();
  }

  // Cuts the power at each step of `drop`, which removes records from a checkpointed log of
  // `batches`. Every start must find a prefix with at least `kept_count` batches, which goes on.
  void CrashAtEveryPoint(const std::vector<std::string>& batches, size_t kept_count,
                         const std::function<absl::Status()>& drop) {
    std::vector<std::string> prefixes = {""};
    for (const std::string& each : batches) prefixes.push_back(prefixes.back() + each);
    Start();
    bool has_finished = false;
    for (uint64_t nth = 1; !has_finished && !HasFailure(); ++nth) {
      SCOPED_TRACE(nth);
      Create(0, {7, nth});
      for (const std::string& each : batches) Copy(each);
      Log(0).set_high_watermark(Log(0).log_end_offset());
      ASSERT_EQ(Log(0).SyncNow(), absl::OkStatus());
      ASSERT_EQ(manager_->WriteCheckpoints(), absl::OkStatus());
      disk_.PowerOffAt(nth);
      has_finished = drop().ok() && !disk_.powered_off();
      Restart(nth % 2 == 0 || has_finished ? PowerLossMode::kDropUnsynced
                                           : PowerLossMode::kKeepEverything);
      const std::string stored = Stored();
      const auto count = std::ranges::find(prefixes, stored) - prefixes.begin();
      ASSERT_GE(count, static_cast<int64_t>(kept_count));
      ASSERT_LE(count, static_cast<int64_t>(has_finished ? kept_count : batches.size()));
      const int64_t end_offset = Log(0).log_end_offset();
      EXPECT_LE(Log(0).high_watermark().value_or(0), end_offset);
      const std::string next = AsStored(end_offset, 5, MakeBatch("next"));
      Copy(next);
      Restart();
      EXPECT_TRUE(Stored() == stored + next);
      EXPECT_EQ(Log(0).LeaderEpochAt(end_offset), 5);
      EXPECT_TRUE(Aside().empty());
      ASSERT_EQ(manager_->Delete({"t", 0}), absl::OkStatus());
    }
  }
};

std::vector<std::string> SmallHistory() {
  return {TransactionalAt(0, 1),
          TransactionalAt(1, 2),
          AbortAt(2, 1),
          AbortAt(3, 2),
          AsStored(4, 1, MakeBatch("a")),
          AsStored(5, 2, MakeBatch("b")),
          AsStored(6, 2, MakeBatch("c", 2))};
}

// Their checksum is no CRC-32C, so no frame's checksum could be combined from it.
TEST_F(FollowingTest, MessagesOfOldFormatsBypassTheWal) {
  StartWith(1);
  const std::string old = LegacyMessage(0, 1, std::string(100, 'a'), kTestNow);
  const std::string batches = AsStored(1, 0, MakeBatch("b")) + AsStored(2, 0, MakeBatch("c"));
  Copy(old);
  EXPECT_EQ(Log(0).synced_offset(), 1);
  Copy(batches);
  EXPECT_EQ(EntryCount(), 1);
  Restart();
  EXPECT_EQ(Stored(), old + batches);
}

TEST_F(FollowingTest, TruncationSurvivesACrashAtEveryPoint) {
  options_.default_config.segment_bytes = 400;
  CrashAtEveryPoint(SmallHistory(), 3, [&] { return Log(0).TruncateTo(3); });
}

TEST_F(FollowingTest, CutOfALargeSegmentSurvivesACrashAtEveryPoint) {
  const std::vector<std::string> batches = {AsStored(0, 0, MakeBatch("a", 1, 1 << 20)),
                                            AsStored(1, 0, MakeBatch("b", 1, 5000, kTestNow + 1)),
                                            AsStored(2, 1, MakeBatch("c", 1, 5000, kTestNow + 2)),
                                            AsStored(3, 1, MakeBatch("d"))};
  CrashAtEveryPoint(batches, 2, [&] { return Log(0).TruncateTo(2); });
}

TEST_F(FollowingTest, ClearingSurvivesACrashAtEveryPoint) {
  options_.default_config.segment_bytes = 400;
  CrashAtEveryPoint(SmallHistory(), 0, [&] { return Log(0).ClearAndStartAt(100); });
}

class FallingStartTest : public FollowingTest {
 protected:
  // Cuts the power at each step of a clearing to offset 14. Before that, `raise_start` deletes the
  // log's 20 records of epoch 3. `check` sees the log after each start.
  void CrashWhileClearing(const std::function<void()>& raise_start,
                          const std::function<void()>& check) {
    Start();
    bool has_finished = false;
    for (uint64_t nth = 1; !has_finished && !HasFailure(); ++nth) {
      SCOPED_TRACE(nth);
      Create(0, {7, nth});
      Copy(AsStored(0, 3, MakeBatch("a", 20)));
      raise_start();
      ASSERT_EQ(manager_->WriteCheckpoints(), absl::OkStatus());
      disk_.PowerOffAt(nth);
      has_finished = Log(0).ClearAndStartAt(14).ok() && !disk_.powered_off();
      Restart();
      check();
      ASSERT_EQ(manager_->Delete({"t", 0}), absl::OkStatus());
    }
  }
};

TEST_F(FallingStartTest, ACrashLeavesTheNewStartOrBatchesWithTheirEpochs) {
  CrashWhileClearing([&] { EXPECT_EQ(Log(0).RaiseStartTo(20), absl::OkStatus()); },
                     [&] {
                       EXPECT_EQ(Log(0).log_end_offset(), Stored().empty() ? 14 : 20);
                       if (Log(0).log_start_offset() < Log(0).log_end_offset()) {
                         EXPECT_EQ(Log(0).LeaderEpochAt(19), 3);
                       }
                     });
}

TEST_F(FallingStartTest, EmptiedLogKeepsItsLastEpochUntilAClearingHasLoweredItsStart) {
  CrashWhileClearing(
      [&] {
        EXPECT_EQ(Log(0).DeleteRecordsBefore(20), absl::OkStatus());
        EXPECT_EQ(Log(0).EndOffsetForEpoch(2), (EpochEndOffset{2, 20}));
      },
      [&] { EXPECT_TRUE(Log(0).log_end_offset() == 14 || Log(0).LeaderEpochAt(19) == 3); });
}

TEST_F(FollowingTest, LargeSegmentIsCutWithoutACopyAndNeverWrittenAgain) {
  StartWith(1);
  Copy(AsStored(0, 0, MakeBatch("a", 1, 1 << 20)));
  Copy(AsStored(1, 0, MakeBatch("b")));
  const FileSlice dropped = Log(0).Read(1, INT32_MAX, INT64_MAX, true).slice;
  ASSERT_EQ(Log(0).TruncateTo(1), absl::OkStatus());
  Copy(AsStored(1, 1, MakeBatch("c")));
  EXPECT_EQ(dropped.file->SizeBytes().value_or(0), dropped.position);
  EXPECT_EQ(Log(0).segment_count(), 2);
}

TEST_F(FollowingTest, TruncationReopensATransactionAndClearingForgetsIt) {
  StartWith(1);
  Copy(TransactionalAt(0, 1) + TransactionalAt(1, 2) + AbortAt(2, 1) + AbortAt(3, 2));
  EXPECT_EQ(Log(0).aborted_transactions().Overlapping(0, INT64_MAX).size(), 2u);
  ASSERT_EQ(Log(0).TruncateTo(3), absl::OkStatus());
  EXPECT_EQ(Log(0).aborted_transactions().Overlapping(0, INT64_MAX).size(), 1u);
  EXPECT_EQ(Log(0).oldest_open_transaction(), (OpenTransaction{1, 2}));
  for (const int64_t start : {50, 1}) {
    ASSERT_EQ(Log(0).ClearAndStartAt(start), absl::OkStatus());
    EXPECT_TRUE(Log(0).aborted_transactions().empty());
    EXPECT_EQ(Log(0).oldest_open_transaction(), std::nullopt);
    Copy(AsStored(start, 1, MakeBatch("a")));
    Restart();
    EXPECT_EQ(Log(0).log_start_offset(), start);
    EXPECT_EQ(Log(0).log_end_offset(), start + 1);
  }
}

TEST_F(FollowingTest, ReadersStopAtATransactionWhileItsAbortIsTruncated) {
  StartWith(1);
  Copy(TransactionalAt(0, 1) + AbortAt(1, 1));
  ASSERT_EQ(Log(0).SyncNow(), absl::OkStatus());
  Restart();
  ASSERT_EQ(Log(0).LastStableOffsetBelow(1), 1);
  // The fault ends the truncation half way.
  disk_.InjectFault({Fault::Operation::kWrite, 1, EIO, true, ".log.tmp"});
  ASSERT_FALSE(Log(0).TruncateTo(1).ok());
  EXPECT_EQ(Log(0).LastStableOffsetBelow(1), 0);
}

TEST_F(FollowingTest, TruncationWhoseCheckpointFailsLeavesTheLogOnlineAndWhole) {
  StartWith(1);
  Copy(AsStored(0, 0, MakeBatch("a")) + AsStored(1, 0, MakeBatch("b")));
  ASSERT_EQ(Log(0).SyncNow(), absl::OkStatus());
  ASSERT_EQ(manager_->WriteCheckpoints(), absl::OkStatus());
  disk_.InjectFault({Fault::Operation::kWrite, 1, ENOSPC, true, "recovery-point"});
  EXPECT_FALSE(Log(0).TruncateTo(1).ok());
  EXPECT_EQ(Log(0).log_end_offset(), 2);
  disk_.ClearFaults();
  EXPECT_EQ(Log(0).TruncateTo(1), absl::OkStatus());
}

TEST_F(FollowingTest, BatchesOfACompactedLogKeepTheirGapsThroughACrash) {
  options_.default_config.max_message_bytes = 100;
  StartWith(1);
  const int64_t far_offset = int64_t{1} << 33;
  const std::vector<std::string> runs = {
      AsStored(5, 0, MakeBatch("a", 1, 200)),
      AsStored(6, 0, MakeBatch("b")) + AsStored(9, 0, MakeBatch("c")),
      AsStored(far_offset, 0, MakeBatch("d"))};
  std::string all;
  for (const std::string& run : runs) {
    Copy(run);
    all += run;
    Restart();
    EXPECT_TRUE(Stored() == all);
  }
  EXPECT_EQ(Log(0).Read(10, INT32_MAX, INT64_MAX, true).next_offset, far_offset + 1);
  ASSERT_EQ(manager_->WriteCheckpoints(), absl::OkStatus());
  ASSERT_EQ(Log(0).TruncateTo(8), absl::OkStatus());
  EXPECT_EQ(Log(0).log_end_offset(), 7) << "the end that a start finds";
  Restart();
  EXPECT_EQ(Log(0).log_end_offset(), 7);
}

TEST_F(FollowingTest, OwnEpochWithoutRecordsGivesWayToTheLeadersOlderBatches) {
  StartWith(1);
  Copy(AsStored(0, 2, MakeBatch("a")));
  ASSERT_EQ(Log(0).StartLeaderEpoch(5), absl::OkStatus());
  ASSERT_EQ(manager_->WriteCheckpoints(), absl::OkStatus());
  ASSERT_EQ(Bytes("/data/t-0/leader-epoch-checkpoint"), "0\n2\n2 0\n5 1\n");
  EXPECT_EQ(TryCopy(AsStored(1, 1, MakeBatch("b"))), ErrorCode::kCorruptMessage);
  Copy(AsStored(1, 3, MakeBatch("b")));
  Restart();
  EXPECT_EQ(Log(0).LeaderEpochAt(1), 3);
  EXPECT_EQ(Log(0).latest_leader_epoch(), 3);
}

TEST_F(FollowingTest, HighWatermarksAreKeptInKafkasFile) {
  StartWith(1);
  Copy(AsStored(0, 0, MakeBatch("a", 3)));
  Log(0).set_high_watermark(2);
  ASSERT_EQ(manager_->WriteHighWatermarks(), absl::OkStatus());
  EXPECT_EQ(Bytes("/data/replication-offset-checkpoint"), "0\n1\nt 0 2\n");
  Restart();
  EXPECT_EQ(Log(0).high_watermark(), 2);
}

TEST_F(FollowingTest, OnlyAMemberBeginsAPartitionOfAnUnknownDirectoryAnew) {
  for (const bool is_member : {false, true}) {
    options_.is_cluster_member = is_member;
    Start();
    EXPECT_EQ(manager_->Create({"t", 0}, kTopicId, {}, Uuid{8, 8}).ok(), is_member);
    EXPECT_TRUE(manager_->Create({"t", is_member ? 1 : 2}, kTopicId, {}, Uuid{0, 1}).ok());
    Kill();
  }
}

TEST_F(FollowingTest, OnlyAMemberBeginsAnUnassignedPartitionBesideAnOfflineDirectory) {
  options_.offline_directories = {{"/other", absl::UnavailableError("unmounted")}};
  for (const bool is_member : {false, true}) {
    options_.is_cluster_member = is_member;
    Start();
    EXPECT_EQ(manager_->Create({"t", 0}, kTopicId, {}, Uuid{0, 1}).ok(), is_member);
    Kill();
  }
}

}  // namespace
}  // namespace gyre
