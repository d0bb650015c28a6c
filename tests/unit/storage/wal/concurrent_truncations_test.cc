// Truncations of several logs of one data directory at the same time.
#include <atomic>
#include <cerrno>
#include <cstddef>
#include <thread>
#include <vector>

#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "engine/storage/parallel_for.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/wal/wal_fixture.h"

namespace gyre {
namespace {

class ConcurrentTruncationsTest : public WalFixture, public LogListener {
 protected:
  static constexpr int kLogCount = 8;

  // Each log has two records, below its recovery point and still in the write-ahead log.
  void SetUp() override {
    StartWith(kLogCount);
    AddRound(kLogCount);
    AddRound(kLogCount);
    for (int i = 0; i < kLogCount; ++i) ASSERT_EQ(Log(i).SyncNow(), absl::OkStatus());
    ASSERT_EQ(manager_->WriteCheckpoints(), absl::OkStatus());
    ASSERT_EQ(EntryCount(), 2 * kLogCount);
  }
  std::vector<absl::Status> TruncateAll() {
    std::vector<absl::Status> results(kLogCount);
    ParallelFor(kLogCount, kLogCount,
                [&](size_t i) { results[i] = Log(static_cast<int>(i)).TruncateTo(1); });
    return results;
  }
  void ExpectOnlyTheTruncatedLogsShorter(const std::vector<absl::Status>& results) {
    CutPower();
    disk_.ClearFaults();
    Start();
    for (int i = 0; i < kLogCount; ++i) {
      EXPECT_EQ(Log(i).offline_reason(), absl::OkStatus());
      EXPECT_EQ(Log(i).log_end_offset(), results[i].ok() ? 1 : 2) << i;
    }
  }

  // Holds each truncation just before it changes the files.
  void OnCommittable(PartitionLog&) override {
    if (held_count_.fetch_add(1, std::memory_order_relaxed) + 1 == kLogCount) all_held_.Notify();
    released_.WaitForNotification();
  }
  void OnOffline(PartitionLog&) override {}

  std::atomic<int> held_count_{0};
  absl::Notification all_held_;
  absl::Notification released_;
};

TEST_F(ConcurrentTruncationsTest, TruncationsOverlapAndACheckpointWaitsForThem) {
  for (int i = 0; i < kLogCount; ++i) Log(i).AddListener(this);
  std::vector<absl::Status> results;
  std::thread truncating([&] { results = TruncateAll(); });
  EXPECT_TRUE(all_held_.WaitForNotificationWithTimeout(absl::Seconds(50)));
  std::thread checkpointing([&] {
    EXPECT_EQ(manager_->WriteHighWatermarks(), absl::OkStatus());
    EXPECT_TRUE(released_.HasBeenNotified());
  });
  // A checkpoint that did not wait would end in this time.
  released_.WaitForNotificationWithTimeout(absl::Milliseconds(20));
  released_.Notify();
  truncating.join();
  checkpointing.join();
  for (int i = 0; i < kLogCount; ++i) Log(i).RemoveListener(this);
  EXPECT_EQ(results, std::vector(kLogCount, absl::OkStatus()));
  ExpectOnlyTheTruncatedLogsShorter(results);
}

TEST_F(ConcurrentTruncationsTest, NoLogIsCutWhileItsEntriesCannotBeRetired) {
  disk_.InjectFault({Fault::Operation::kSync, 1, EIO, /*permanent=*/true, ".gyre-wal-retired"});
  std::vector<absl::Status> results;
  // Only some rounds have calls that share a write.
  for (int round = 0; round < 100; ++round) {
    results = TruncateAll();
    for (const absl::Status& result : results) ASSERT_FALSE(result.ok());
  }
  ExpectOnlyTheTruncatedLogsShorter(results);
}

}  // namespace
}  // namespace gyre
