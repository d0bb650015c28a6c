#include "engine/broker/share/partition/share_partition.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "engine/broker/share/partition/acquisition_plan.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

class SharePartitionTest : public ::testing::Test {
 protected:
  using Acquired = std::vector<AcquiredRange>;
  using Stored = std::vector<StateRange>;
  using Letters = std::vector<DeadLetterRange>;
  using enum DeliveryState;

  static constexpr int8_t kGap = 0;
  static constexpr int8_t kAccept = 1;
  static constexpr int8_t kRelease = 2;
  static constexpr int8_t kReject = 3;
  static constexpr int8_t kRenew = 4;

  // The log has the offsets 0 to 99, in batches of ten.
  SharePartitionTest() {
    for (int64_t first = 0; first < 100; first += 10) log_.push_back({first, first + 9});
  }

  Acquired Acquire(const char* member, const AcquireLimits& limits) {
    const int64_t from_offset = partition_.next_fetch_offset().value_or(partition_.end_offset());
    return partition_.Acquire(member, limits, {from_offset, log_.back().last_offset + 1, log_},
                              now_ms_);
  }
  Acquired AcquireExactly(const char* member, int32_t count) {
    return Acquire(member, {.max_records = count, .is_exact = true});
  }
  AcknowledgeResult Acknowledge(const char* member, int64_t first_offset, int64_t last_offset,
                                const std::vector<int8_t>& types, bool may_renew = true) {
    return partition_.Acknowledge(member, {{first_offset, last_offset, types}}, may_renew, now_ms_);
  }
  ShareState TakeChange() { return partition_.TakeWrite().value_or(SharePartitionWrite()).change; }
  ShareState Store() {
    ShareState change = TakeChange();
    partition_.OnWritten(true);
    partition_.CheckInvariants();
    return change;
  }

  std::vector<LogBatch> log_;
  int64_t now_ms_ = 0;
  SharePartition partition_{{.state_epoch = 3, .leader_epoch = 7, .start_offset = 0}, {}};
};

TEST_F(SharePartitionTest, BudgetIsRoundedUpToABatchAndRangesAreCutAtBatches) {
  EXPECT_EQ(Acquire("a", {.max_records = 45, .batch_size = 15}),
            (Acquired{{0, 19, 1}, {20, 39, 1}, {40, 49, 1}}));
  EXPECT_EQ(partition_.next_fetch_offset(), 50);
  EXPECT_FALSE(partition_.has_unstored_changes());
}

TEST_F(SharePartitionTest, ExactModeSharesOneBatchAmongMembers) {
  EXPECT_EQ(AcquireExactly("a", 3), (Acquired{{0, 2, 1}}));
  EXPECT_EQ(AcquireExactly("b", 9), (Acquired{{3, 11, 1}}));
}

TEST_F(SharePartitionTest, AcceptingInOrderStoresOnlyTheStartOffset) {
  AcquireExactly("a", 20);
  EXPECT_EQ(Acknowledge("a", 0, 19, {kAccept}).write_id, 1u);
  EXPECT_EQ(partition_.start_offset(), 0);
  EXPECT_EQ(Store(), (ShareState{3, 7, 20, 0, {}}));
  EXPECT_EQ(partition_.start_offset(), 20);
}

TEST_F(SharePartitionTest, EachOffsetMayHaveItsOwnType) {
  AcquireExactly("a", 5);
  Acknowledge("a", 0, 4, {kRelease, kAccept, kAccept, kGap, kReject});
  EXPECT_EQ(
      Store(),
      (ShareState{
          3, 7, 0, 4, {{0, 0, kAvailable, 1}, {1, 2, kAcknowledged, 1}, {3, 4, kArchived, 1}}}));
  EXPECT_EQ(AcquireExactly("b", 2), (Acquired{{0, 0, 2}, {5, 5, 1}}));
}

TEST_F(SharePartitionTest, AcknowledgementsDuringAWriteShareTheNextWrite) {
  AcquireExactly("a", 30);
  Acknowledge("a", 0, 9, {kAccept});
  TakeChange();
  EXPECT_EQ(Acknowledge("a", 20, 29, {kAccept}).write_id, 2u);
  EXPECT_EQ(Acknowledge("a", 10, 19, {kAccept}).write_id, 2u);
  EXPECT_FALSE(partition_.TakeWrite().has_value());
  partition_.OnWritten(true);
  EXPECT_EQ(Store().start_offset, 30);
}

TEST_F(SharePartitionTest, FailedWriteGivesTheRecordsBackToTheirHolder) {
  AcquireExactly("a", 10);
  Acknowledge("a", 0, 9, {kRelease});
  TakeChange();
  EXPECT_EQ(partition_.next_fetch_offset(), 10);
  partition_.OnWritten(false);
  EXPECT_EQ(Acknowledge("a", 0, 9, {kAccept}).error, ErrorCode::kNone);
}

TEST_F(SharePartitionTest, MalformedAcknowledgementsAreInvalidRequests) {
  AcquireExactly("a", 10);
  const std::vector<int8_t> accept = {kAccept};
  for (const AcknowledgeResult& result :
       {Acknowledge("a", 5, 4, {kAccept}), Acknowledge("a", 0, 2, {kAccept, kAccept}),
        Acknowledge("a", 0, 0, {}), Acknowledge("a", 0, 0, {5}), Acknowledge("a", 0, 0, {-1}),
        Acknowledge("a", 0, 0, {kRenew}, /*may_renew=*/false), Acknowledge("a", 9, 10, {kAccept}),
        Acknowledge("a", INT64_MIN, INT64_MAX, {kAccept}),
        partition_.Acknowledge("a", {{3, 5, accept}, {4, 6, accept}}, false, 0)}) {
    EXPECT_EQ(result.error, ErrorCode::kInvalidRequest) << result.message;
  }
  EXPECT_FALSE(partition_.has_unstored_changes());
}

TEST_F(SharePartitionTest, OneRecordThatTheMemberDoesNotHoldRefusesTheWholeRequest) {
  EXPECT_EQ(Acknowledge("a", 0, 0, {kAccept}).error, ErrorCode::kInvalidRecordState);
  AcquireExactly("a", 10);
  AcquireExactly("b", 10);
  const std::vector<int8_t> accept = {kAccept};
  EXPECT_EQ(Acknowledge("a", 0, 10, accept).error, ErrorCode::kInvalidRecordState);
  EXPECT_EQ(partition_.Acknowledge("a", {{5, 6, accept}, {6, 7, accept}}, false, 0).error,
            ErrorCode::kInvalidRecordState);
  EXPECT_EQ(Acknowledge("a", 0, 9, accept).error, ErrorCode::kNone);
  EXPECT_EQ(Acknowledge("a", 0, 9, accept).error, ErrorCode::kInvalidRecordState);
}

TEST_F(SharePartitionTest, RenewedLockOutlastsItsNeighbours) {
  AcquireExactly("a", 10);
  now_ms_ = 20'000;
  EXPECT_EQ(Acknowledge("a", 0, 4, {kRenew}).write_id, 0u);
  partition_.ExpireLocks(29'999);
  EXPECT_EQ(partition_.next_fetch_offset(), 10);
  partition_.ExpireLocks(30'000);
  EXPECT_EQ(partition_.next_deadline_ms(), 50'000);
  EXPECT_EQ(AcquireExactly("b", 5), (Acquired{{5, 9, 2}}));
  EXPECT_EQ(Store().ranges, (Stored{{5, 9, kAvailable, 1}}));
}

TEST_F(SharePartitionTest, GroupMayForbidRenewals) {
  partition_.SetRules({.allows_renewal = false});
  AcquireExactly("a", 1);
  EXPECT_EQ(Acknowledge("a", 0, 0, {kRenew}).error, ErrorCode::kInvalidRecordState);
}

TEST_F(SharePartitionTest, OneStuckRecordClosesTheWindowButIsDeliveredAgain) {
  partition_.SetRules({.max_record_locks = 25});
  EXPECT_EQ(Acquire("a", {}), (Acquired{{0, 29, 1}}));
  Acknowledge("a", 1, 29, {kAccept});
  Store();
  EXPECT_EQ(partition_.next_fetch_offset(), std::nullopt);
  partition_.ReleaseMember("a");
  EXPECT_EQ(Acquire("b", {}), (Acquired{{0, 0, 2}}));
}

TEST_F(SharePartitionTest, BatchThatClaimsBillionsOfOffsetsOverrunsTheWindowByABound) {
  log_ = {{0, INT32_MAX}};
  EXPECT_EQ(Acquire("a", {}), (Acquired{{0, 2000 + kMaxWindowOverrun - 1, 1}}));
  EXPECT_LT(partition_.memory_bytes(), 1000);
}

TEST_F(SharePartitionTest, SuspectsTravelInSmallerCompanyUntilTheLimitArchivesThem) {
  log_ = {{0, 7}};
  for (const int64_t size : {8, 8, 8, 4, 1}) {
    const Acquired acquired = Acquire("a", {});
    ASSERT_EQ(acquired.size(), 1u);
    EXPECT_EQ(acquired[0].last_offset - acquired[0].first_offset + 1, size);
    partition_.ReleaseMember("a");
  }
  EXPECT_EQ(partition_.start_offset(), 1);
  EXPECT_EQ(partition_.TakeCounts().exhausted, 1);
}

TEST_F(SharePartitionTest, HolesAndAbortedBatchesAreArchivedWithoutUsingTheWindow) {
  log_ = {{1'000'000, 1'000'009, true}, {1'000'010, 1'000'019}, {1'000'025, 1'000'029}};
  EXPECT_EQ(Acquire("a", {}), (Acquired{{1'000'010, 1'000'019, 1}, {1'000'025, 1'000'029, 1}}));
  EXPECT_EQ(Store(), (ShareState{3, 7, 1'000'010, 5, {{1'000'020, 1'000'024, kArchived, 0}}}));
}

TEST_F(SharePartitionTest, PassedLogStartFinishesRecordsWithoutLetters) {
  partition_.SetRules({.has_dead_letters = true});
  AcquireExactly("a", 20);
  partition_.OnLogStart(15);
  EXPECT_EQ(Acknowledge("a", 0, 19, {kReject}).error, ErrorCode::kNone);
  Store();
  EXPECT_EQ(partition_.TakeDeadLetters(), (Letters{{15, 19, 1, DeadLetterCause::kRejected}}));
}

TEST_F(SharePartitionTest, LateAcknowledgementWaitsUntilTheStartOffsetIsStored) {
  partition_.SetRules({.delivery_count_limit = 1});
  AcquireExactly("a", 1);
  partition_.ExpireLocks(30'000);
  EXPECT_EQ(Acknowledge("a", 0, 0, {kAccept}).write_id, 1u);
  TakeChange();
  EXPECT_EQ(Acknowledge("a", 0, 0, {kAccept}).write_id, 1u);
  partition_.OnWritten(true);
  EXPECT_EQ(Acknowledge("a", 0, 0, {kAccept}).write_id, 0u);
}

TEST_F(SharePartitionTest, DeadLetterIsDueOnceStoredAndHoldsTheStartBack) {
  partition_.SetRules({.has_dead_letters = true});
  AcquireExactly("a", 2);
  Acknowledge("a", 0, 1, {kReject, kAccept});
  EXPECT_EQ(partition_.TakeDeadLetters(), Letters());
  EXPECT_EQ(Store().ranges, (Stored{{0, 0, kArchiving, 1}, {1, 1, kAcknowledged, 1}}));
  EXPECT_EQ(partition_.TakeDeadLetters(), (Letters{{0, 0, 1, DeadLetterCause::kRejected}}));
  EXPECT_EQ(partition_.TakeDeadLetters(), Letters());
  partition_.OnDeadLettersDone();
  EXPECT_EQ(Store().start_offset, 2);
}

TEST_F(SharePartitionTest, LoadDeliversTheOffsetsBetweenStoredRangesAndResumesLetters) {
  SharePartition loaded(
      {.start_offset = 10,
       .ranges = {{15, 19, kAcknowledged, 1}, {22, 23, kAvailable, 2}, {24, 24, kArchiving, 5}}},
      {});
  EXPECT_EQ(loaded.Acquire("a", {.max_records = 10}, {10, 100, log_}, 0),
            (Acquired{{10, 14, 1}, {20, 21, 1}, {22, 23, 3}, {25, 29, 1}}));
  EXPECT_EQ(loaded.TakeDeadLetters(), (Letters{{24, 24, 5, DeadLetterCause::kDeliveryLimit}}));
}

TEST_F(SharePartitionTest, LoadSurvivesRangesThatNoLeaderWrites) {
  const Stored ranges = {{-5, 11, kAcquired, -3},
                         {9, 2, kArchived, 1},
                         {11, 12, DeliveryState{9}, 1},
                         {13, 13, kAvailable, INT16_MAX},
                         {20, INT64_MAX, kArchived, 1}};
  SharePartition loaded({.start_offset = 10, .ranges = ranges}, {});
  loaded.CheckInvariants();
  EXPECT_EQ(loaded.Acquire("a", {}, {10, 100, log_}, 0), (Acquired{{10, 11, 1}, {12, 12, 2}}));
  EXPECT_EQ(loaded.Acquire("a", {}, {10, 100, log_}, 0), (Acquired{{13, 13, INT16_MAX}}));
}

TEST_F(SharePartitionTest, MemoryOfManyRunsIsGivenBack) {
  log_ = {{0, 1999}};
  Acquire("a", {});
  std::vector<int8_t> types(2000, kAccept);
  for (size_t i = 0; i < types.size(); i += 2) types[i] = kGap;
  Acknowledge("a", 0, 1999, types);
  EXPECT_GT(partition_.memory_bytes(), 2000 * int64_t{sizeof(RecordRun)} - 1);
  Store();
  EXPECT_LT(partition_.memory_bytes(), 1000);
}

}  // namespace
}  // namespace gyre
