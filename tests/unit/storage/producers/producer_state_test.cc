// The rules for sequences and epochs, expiry, the budget, and the bytes of snapshots.
#include <cstdint>
#include <string>

#include "absl/strings/escaping.h"
#include "engine/storage/producers/producer_state.h"
#include "engine/storage/producers/snapshot_format.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/producers/producer_batches.h"

namespace gyre {
namespace {

constexpr int64_t kDayMs = 86'400'000;

void Store(ProducerState& state, const std::string& bytes) {
  state.Stage(RecordBatchView(bytes), kTestNow);
  state.Commit();
}

ProducerVerdict Check(const ProducerState& state, const std::string& bytes) {
  return state.Check(RecordBatchView(bytes));
}

TEST(ProducerStateTest, SequencesWrapInsideABatch) {
  ProducerState state;
  Store(state, IdempotentBatch(1, 0, INT32_MAX - 1, 3));
  EXPECT_NE(Check(state, IdempotentBatch(1, 0, INT32_MAX - 1, 3)).original, nullptr);
  EXPECT_EQ(Check(state, IdempotentBatch(1, 0, 0)).error, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_TRUE(Check(state, IdempotentBatch(1, 0, 1)).is_new_batch());
}

TEST(ProducerStateTest, AProducerExpiresByTheTimestampOfItsLastBatch) {
  ProducerState state;
  Store(state, IdempotentBatch(1, 0, 0, 1, kTestNow - 1000));
  state.Expire(kTestNow + kDayMs - 1001, kDayMs);
  EXPECT_FALSE(Check(state, IdempotentBatch(1, 0, 9)).is_new_batch());
  state.Expire(kTestNow + kDayMs - 1000, kDayMs);
  EXPECT_TRUE(Check(state, IdempotentBatch(1, 0, 9)).is_new_batch());
}

TEST(ProducerStateTest, AStoredRetryLeavesNoRuleForTheProducerAfterItsExpiry) {
  ProducerState state;
  const std::string first = IdempotentBatch(1, 0, 5);
  state.AwaitRetry(RecordBatchView(first), kTestNow);
  EXPECT_FALSE(Check(state, IdempotentBatch(1, 0, 6)).is_new_batch());
  EXPECT_TRUE(Check(state, IdempotentBatch(1, 1, 6)).is_new_batch());
  Store(state, first);
  state.Expire(kTestNow + 1, /*expiration_ms=*/1);
  ASSERT_TRUE(state.producers().empty());
  EXPECT_TRUE(Check(state, IdempotentBatch(1, 0, 6)).is_new_batch());
}

TEST(ProducerStateTest, TheLastWriterIsUnknownAfterItsRemoval) {
  ProducerState state;
  const std::string first = IdempotentBatch(1, 0, 0);
  const auto expect_unknown = [&] {
    state.CheckInvariants(/*log_end_offset=*/10);
    EXPECT_TRUE(Check(state, first).is_new_batch());
    Store(state, first);
    EXPECT_NE(Check(state, first).original, nullptr);
    EXPECT_EQ(state.producers().size(), 1u);
  };
  state.Stage(RecordBatchView(first), kTestNow);
  state.RollBack();
  expect_unknown();
  state.Reset({}, kTestNow);
  expect_unknown();
  state.Expire(kTestNow + 2 * kDayMs, kDayMs);
  expect_unknown();
}

TEST(ProducerStateTest, TheLastWriterIsUnknownAfterItsEviction) {
  ProducerState state(std::make_shared<ProducerBudget>(400));
  // With falling offsets, each eviction takes the producer that has just written.
  int64_t id = 5000;
  do {
    ASSERT_GT(--id, 0);
    Store(state, AtOffset(id, IdempotentBatch(id, 0, 0)));
  } while (state.producers().contains(id));
  EXPECT_TRUE(Check(state, IdempotentBatch(id, 0, 0)).is_new_batch());
  state.CheckInvariants(/*log_end_offset=*/5000);
}

TEST(ProducerStateTest, AProducerOfOldRecordsOutlastsTheRetryWindow) {
  ProducerState state;
  Store(state, IdempotentBatch(1, 0, 0, 1, 5));
  state.Expire(kTestNow + ProducerState::kRetryWindowMs - 1, kDayMs);
  EXPECT_EQ(state.producers().size(), 1u);
  state.Expire(kTestNow + ProducerState::kRetryWindowMs, kDayMs);
  EXPECT_TRUE(state.producers().empty());
}

TEST(ProducerStateTest, AnOpenTransactionLastsUntilItsMarker) {
  ProducerState state;
  BatchOptions options{.base_offset = 7,
                       .is_transactional = true,
                       .producer_id = 1,
                       .producer_epoch = 0,
                       .base_sequence = 0};
  Store(state, MakeBatch("v", 1, 20, kTestNow, options));
  state.Reset(*DecodeProducerSnapshot(EncodeProducerSnapshot(state.producers()), 8), kTestNow);
  state.Expire(kTestNow + 2 * kDayMs, kDayMs);
  EXPECT_EQ(Check(state, IdempotentBatch(1, 0, 1)).error, ErrorCode::kInvalidTxnState);
  // A marker that compaction has emptied.
  Store(state, BatchBuilder({.is_control = true, .producer_id = 1, .producer_epoch = 1}).Build());
  EXPECT_EQ(Check(state, IdempotentBatch(1, 1, 1)).error, ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_TRUE(Check(state, IdempotentBatch(1, 1, 0)).is_new_batch());
}

TEST(ProducerStateTest, AFloodOfIdsEvictsOnlyIdleProducersOfItsOwnPartition) {
  const auto budget = std::make_shared<ProducerBudget>(400);
  ProducerState quiet(budget);
  {
    ProducerState flooded(budget);
    for (int64_t id = 1; id < 5000; ++id) {
      Store(flooded, AtOffset(id, IdempotentBatch(id % 100 == 1 ? 0 : id, 0, 0)));
      ASSERT_LE(budget->state_count(), 400);
      ASSERT_TRUE(flooded.producers().contains(0));
    }
    for (int64_t id = 0; id < 200; ++id) Store(quiet, AtOffset(id, IdempotentBatch(id, 0, 0)));
    quiet.Expire(kTestNow, kDayMs);
    flooded.Expire(kTestNow, kDayMs);
    EXPECT_EQ(quiet.producers().size(), 200u);
    EXPECT_LE(budget->state_count(), 400);
  }
  EXPECT_EQ(budget->state_count(), 200);
}

TEST(SnapshotFormatTest, KafkasSnapshotsAreReadAndWrittenByteForByte) {
  EXPECT_EQ(absl::BytesToHexString(EncodeProducerSnapshot({})), "000148674bc700000000");
  const std::string after_marker = absl::HexStringToBytes(
      "0001a1f8e3610000000100000000000000060001ffffffffffffffffffffffff"
      "00000000000001a2a899331a00000000ffffffffffffffff");
  const absl::StatusOr<ProducerMap> producers = DecodeProducerSnapshot(after_marker, 5);
  ASSERT_TRUE(producers.ok()) << producers.status();
  EXPECT_EQ(producers->at(6).epoch, 1);
  EXPECT_TRUE(producers->at(6).batches().empty());
  EXPECT_EQ(EncodeProducerSnapshot(*producers), after_marker);
}

TEST(SnapshotFormatTest, EveryCutAndEveryChangedByteIsRefused) {
  ProducerState state;
  Store(state, IdempotentBatch(1, 0, 0, 3));
  const std::string bytes = EncodeProducerSnapshot(state.producers());
  EXPECT_TRUE(DecodeProducerSnapshot(bytes, 3).ok());
  EXPECT_FALSE(DecodeProducerSnapshot(bytes, 2).ok());
  for (size_t at = 0; at < bytes.size(); ++at) {
    std::string changed = bytes;
    changed[at] ^= 1;
    EXPECT_FALSE(DecodeProducerSnapshot(changed, 3).ok()) << at;
    EXPECT_FALSE(DecodeProducerSnapshot(bytes.substr(0, at), 3).ok()) << at;
  }
}

}  // namespace
}  // namespace gyre
