// Appends, alone and through the queue.
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/storage/log/partition_log.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

TEST(PartitionLogTest, AnAppendGetsOffsetsAndTheEpochAndIsReadBack) {
  LogFixture f;
  f.Create();
  EXPECT_EQ(f.Add(MakeBatch("a", 3), 4), 0);
  EXPECT_EQ(f.Add(MakeBatch("b", 2), 4), 3);
  EXPECT_EQ(f.log->log_end_offset(), 5);
  const ReadResult result = f.Read(3);
  ASSERT_EQ(result.error, ErrorCode::kNone);
  const std::string bytes = f.BytesOf(result.slice);
  const RecordBatchView view(bytes);
  EXPECT_EQ(view.base_offset(), 3);
  EXPECT_EQ(view.leader_epoch(), 4);
  EXPECT_EQ(view.crc(), ComputeBatchCrc(bytes));
  EXPECT_EQ(view.record_count(), 2);
  EXPECT_EQ(result.next_offset, 5);
}

TEST(PartitionLogTest, TheCallersBytesAreNotTouched) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"));
  Append append(MakeBatch("b"), 9);
  const std::string before = append.records;
  f.log->Append(&append.request);
  EXPECT_EQ(append.records, before);
}

TEST(PartitionLogTest, AnInvalidBatchIsRefusedAndTakesNoOffset) {
  LogFixture f;
  f.Create();
  std::string bytes = MakeBatch("a");
  bytes.back() ^= 1;
  Append append(bytes);
  f.log->Append(&append.request);
  EXPECT_EQ(append.done_count, 1);
  EXPECT_EQ(append.request.error, ErrorCode::kCorruptMessage);
  EXPECT_EQ(append.request.base_offset, -1);
  EXPECT_EQ(f.log->log_end_offset(), 0);
}

TEST(PartitionLogTest, LogAppendTimeStampsTheBatch) {
  LogFixture f;
  f.options.config.log_append_time = true;
  f.Create();
  Append append(MakeBatch("a", 2, 20, 5));
  f.clock.SetWallTimeMs(777);
  f.log->Append(&append.request);
  EXPECT_EQ(append.request.log_append_time_ms, 777);
  const std::string bytes = f.BytesOf(f.Read(0).slice);
  EXPECT_TRUE(RecordBatchView(bytes).is_log_append_time());
  EXPECT_EQ(RecordBatchView(bytes).max_timestamp(), 777);
  EXPECT_EQ(RecordBatchView(bytes).crc(), ComputeBatchCrc(bytes));
}

TEST(PartitionLogTest, AWrongMaxTimestampIsCorrected) {
  LogFixture f;
  f.Create();
  std::string bytes = MakeBatch("a", 2);
  StoreBigEndian<int64_t>(bytes.data() + batch::kMaxTimestampAt, kTestNow + 500);
  StoreBigEndian<uint32_t>(bytes.data() + batch::kCrcAt, ComputeBatchCrc(bytes));
  f.Add(bytes);
  const std::string stored = f.BytesOf(f.Read(0).slice);
  EXPECT_EQ(RecordBatchView(stored).max_timestamp(), kTestNow + 1);
  EXPECT_EQ(RecordBatchView(stored).crc(), ComputeBatchCrc(stored));
}

class CollectingLane final : public ContinuationLane {
 public:
  void Post(Continuation* continuation) override { posted.push_back(continuation); }
  std::vector<Continuation*> posted;
};

TEST(PartitionLogTest, AWriterThatIsKeptBusyHandsOverToTheLane) {
  LogFixture f;
  CollectingLane lane;
  f.options.lane = &lane;
  f.Create();
  struct Chain {
    LogFixture* f;
    std::vector<std::unique_ptr<Append>> appends;
    int left = 100;
    static void Next(AppendRequest* done) {
      Chain* chain = static_cast<Chain*>(done->context);
      if (chain->left-- > 0) chain->Go();
    }
    void Go() {
      appends.push_back(std::make_unique<Append>(MakeBatch("a")));
      appends.back()->request.context = this;
      appends.back()->request.on_done = &Next;
      f->log->Append(&appends.back()->request);
    }
  } chain{&f, {}};
  chain.Go();
  EXPECT_LT(f.log->log_end_offset(), 20);
  int turns = 0;
  while (!lane.posted.empty()) {
    Continuation* next = lane.posted.back();
    lane.posted.pop_back();
    next->run(next);
    ++turns;
  }
  EXPECT_GT(turns, 5);
  EXPECT_EQ(f.log->log_end_offset(), 101);
}

TEST(PartitionLogTest, ConcurrentAppendersEachGetTheirOwnOffsetsAndAllIsThere) {
  LogFixture f(FlushMode::kNone);
  f.options.config.segment_bytes = 20000;
  f.Create();
  f.log->RemoveListener(&f.listener);
  constexpr int kThreads = 4;
  constexpr int kAppends = 500;
  std::vector<std::vector<int64_t>> offsets(kThreads);
  std::atomic<int> done{0};
  std::atomic<bool> stop{false};
  std::thread reader([&] {
    int64_t offset = 0;
    while (!stop.load()) {
      const ReadResult result = f.log->Read(offset, 4000, INT64_MAX, true);
      ASSERT_EQ(result.error, ErrorCode::kNone);
      ASSERT_GE(result.next_offset, offset);
      ASSERT_LE(result.next_offset, result.log_end_offset);
      offset = result.next_offset;
    }
  });
  std::vector<std::thread> threads;
  for (int t = 0; t < kThreads; ++t) {
    threads.emplace_back([&, t] {
      std::vector<std::unique_ptr<Append>> appends;
      for (int i = 0; i < kAppends; ++i) {
        appends.push_back(std::make_unique<Append>(MakeBatch(absl::StrCat(t, "-", i, "-"), 2)));
        appends.back()->request.context = &done;
        appends.back()->request.on_done = [](AppendRequest* request) {
          static_cast<std::atomic<int>*>(request->context)->fetch_add(1);
        };
        f.log->Append(&appends.back()->request);
      }
      // Others may still be writing for this thread.
      while (done.load() < kThreads * kAppends) std::this_thread::yield();
      for (const auto& append : appends) {
        ASSERT_EQ(append->request.error, ErrorCode::kNone);
        offsets[static_cast<size_t>(t)].push_back(append->request.base_offset);
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  stop.store(true);
  reader.join();
  for (int t = 0; t < kThreads; ++t) {
    const std::vector<int64_t>& mine = offsets[static_cast<size_t>(t)];
    for (int i = 0; i < kAppends; ++i) {
      if (i > 0) EXPECT_LT(mine[static_cast<size_t>(i) - 1], mine[static_cast<size_t>(i)]);
      if (i % 50 != 0) continue;
      const std::string bytes = f.BytesOf(f.Read(mine[static_cast<size_t>(i)], 1).slice);
      EXPECT_NE(bytes.find(absl::StrCat(t, "-", i, "-0")), std::string::npos);
    }
  }
  EXPECT_EQ(f.BaseOffsets().size(), static_cast<size_t>(kThreads * kAppends));
}

}  // namespace
}  // namespace gyre
