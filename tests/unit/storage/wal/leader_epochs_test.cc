// Leader epochs reach their file late, and every start still knows the epoch of each record.
#include <cerrno>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/wal/wal_fixture.h"

namespace gyre {
namespace {

class LeaderEpochsTest : public WalFixture {
 protected:
  static constexpr const char* kFile = "/data/t-0/leader-epoch-checkpoint";
  // Such a record is synced in its segment, and after a few of them a recovery skips the first.
  static constexpr size_t kLargeBytes = 30'000;

  void Elect() { ASSERT_EQ(Log(0).StartLeaderEpoch(++epoch_), absl::OkStatus()); }
  void AddRecord(size_t value_bytes) {
    // A recovery resumes only within the time index, so the timestamps rise.
    AddBatch(0, MakeBatch("v", 1, value_bytes, kTestNow + ++batch_count_));
    file_io_.RunAll();
    record_epochs_.push_back(epoch_);
  }
  void FailEpochFile(Fault::Operation operation) {
    disk_.InjectFault(
        {.operation = operation, .error = ENOSPC, .permanent = true, .path_contains = kFile});
  }
  void Restart() {
    Kill();
    Start();
    ASSERT_EQ(Log(0).offline_reason(), absl::OkStatus());
    ASSERT_EQ(Log(0).log_end_offset(), std::ssize(record_epochs_));
    for (int64_t offset = Log(0).log_start_offset(); offset < Log(0).log_end_offset(); ++offset) {
      ASSERT_EQ(Log(0).LeaderEpochAt(offset), record_epochs_[offset]) << "offset " << offset;
    }
  }

  std::vector<int32_t> record_epochs_;
};

TEST_F(LeaderEpochsTest, RecordsReturnFromAnInterruptedDeletionWithTheirEpochs) {
  StartWith(1);
  for (int i = 0; i < 4; ++i) {
    Elect();
    AddRecord(20);
  }
  ASSERT_EQ(Log(0).DeleteRecordsBefore(3), absl::OkStatus());
  Log(0).MaybeSaveEpochs();
  Restart();
  EXPECT_EQ(Log(0).log_start_offset(), 0);
  EXPECT_EQ(Aside().size(), 0);

  ASSERT_EQ(Log(0).DeleteRecordsBefore(4), absl::OkStatus());
  EXPECT_EQ(Log(0).LeaderEpochAt(2), -1) << "a removed segment has kept its epochs";
}

TEST_F(LeaderEpochsTest, AnEpochWithoutRecordsCausesNoWrite) {
  StartWith(1);
  const uint64_t operation_count = disk_.changing_operation_count();
  Elect();
  EXPECT_EQ(disk_.changing_operation_count(), operation_count);
  ASSERT_EQ(manager_->WriteCheckpoints(), absl::OkStatus());
  ASSERT_EQ(manager_->Close(1), absl::OkStatus());
  EXPECT_FALSE(*disk_.Exists(kFile));
}

TEST_F(LeaderEpochsTest, TheRecoveryPointWaitsForTheFile) {
  StartWith(1);
  AddRecord(kLargeBytes);
  ASSERT_EQ(manager_->WriteCheckpoints(), absl::OkStatus());
  Elect();
  AddRecord(kLargeBytes);
  FailEpochFile(Fault::Operation::kSync);
  ASSERT_EQ(manager_->WriteCheckpoints(), absl::OkStatus());
  EXPECT_EQ(Bytes("/data/recovery-point-offset-checkpoint"), "0\n1\nt 0 1\n");
  disk_.ClearFaults();
  ASSERT_EQ(manager_->WriteCheckpoints(), absl::OkStatus());
  EXPECT_EQ(Bytes("/data/recovery-point-offset-checkpoint"), "0\n1\nt 0 2\n");
  EXPECT_EQ(Bytes(kFile), "0\n2\n0 0\n1 1\n");
}

TEST_F(LeaderEpochsTest, ARollSavesTheEpochsOfTheFinishedSegment) {
  options_.default_config.segment_bytes = kLargeBytes + 1000;
  StartWith(1);
  Elect();
  AddRecord(kLargeBytes);
  FailEpochFile(Fault::Operation::kWrite);
  Append refused(MakeBatch("v", 1, kLargeBytes), epoch_);
  Log(0).Append(&refused.request);
  EXPECT_EQ(refused.request.error, ErrorCode::kKafkaStorageError);
  disk_.ClearFaults();
  AddRecord(kLargeBytes);
  EXPECT_EQ(disk_.ReadFile(kFile).value_or(""), "0\n1\n1 0\n");
}

TEST_F(LeaderEpochsTest, ALogThatIsSetAsideGetsItsFile) {
  StartWith(1);
  AddRecord(20);
  const LogRef log = manager_->Find({"t", 0});
  ASSERT_EQ(manager_->SetLogsAside({log}), absl::OkStatus());
  EXPECT_EQ(disk_.ReadFile(log->path() + "/leader-epoch-checkpoint").value_or(""), "0\n1\n0 0\n");
}

TEST_F(LeaderEpochsTest, ALogStaysOfflineWhileItsFileKeepsARemovedEpoch) {
  StartWith(1);
  // The replay removes an epoch at the log end, and the recovery an epoch beyond the end.
  for (const char* content : {"0\n1\n7 0\n", "0\n2\n0 0\n7 2\n"}) {
    AddRecord(20);
    CutPower();
    ASSERT_EQ(disk_.WriteFileAtomically(kFile, content), absl::OkStatus());
    FailEpochFile(Fault::Operation::kWrite);
    Start();
    EXPECT_TRUE(Log(0).is_offline()) << content;
    disk_.ClearFaults();
    Restart();
  }
}

class LeaderEpochsPropertyTest : public LeaderEpochsTest,
                                 public ::testing::WithParamInterface<uint64_t> {};

TEST_P(LeaderEpochsPropertyTest, EveryStartKnowsTheEpochOfEachRecord) {
  Random random(GetParam());
  options_.default_config.segment_bytes = 10 * kLargeBytes;
  StartWith(1);
  for (int step = 0; step < 60 && !HasFailure(); ++step) {
    if (random.OneIn(2)) Elect();
    for (uint64_t left = random.Below(5); left > 0; --left) {
      AddRecord(random.OneIn(2) ? kLargeBytes : 20);
    }
    if (random.OneIn(2)) {
      FailEpochFile(random.OneIn(2) ? Fault::Operation::kSync : Fault::Operation::kRename);
    }
    if (random.OneIn(2)) ASSERT_EQ(manager_->WriteCheckpoints(), absl::OkStatus());
    disk_.ClearFaults();
    const int64_t offset = random.Between(Log(0).log_start_offset(), Log(0).log_end_offset());
    switch (random.Below(8)) {
      case 0:
        ASSERT_EQ(Log(0).TruncateTo(offset), absl::OkStatus());
        record_epochs_.resize(offset);
        break;
      case 1:
        ASSERT_EQ(Log(0).DeleteRecordsBefore(offset), absl::OkStatus());
        ASSERT_EQ(manager_->WriteLogStarts(), absl::OkStatus());
        break;
      case 2:
        ASSERT_EQ(manager_->Close(1), absl::OkStatus());
        [[fallthrough]];
      case 3:
      case 4:
        disk_.PowerLoss(random.OneIn(2) ? PowerLossMode::kDropUnsynced
                                        : PowerLossMode::kKeepSubset);
        Restart();
        break;
      default:
        break;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, LeaderEpochsPropertyTest, ::testing::Range<uint64_t>(1, 9));

}  // namespace
}  // namespace gyre
