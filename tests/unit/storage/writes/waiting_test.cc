// Syncs that nobody waits for, and appends whose caller must not wait.
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <string>
#include <thread>
#include <utility>

#include "absl/functional/function_ref.h"
#include "engine/concurrent/blocking.h"
#include "engine/record/record_batch.h"
#include "engine/storage/open_files/open_file_cache.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/writes/write_fixture.h"

namespace gyre {
namespace {

// Appends as acks=1 does, and finishes the syncs that have begun.
int64_t DurableAfter(WriteFixture& f, std::string batch = MakeBatch("r")) {
  Append append(std::move(batch));
  append.request.may_sync_later = true;
  f.log->Append(&append.request);
  EXPECT_EQ(append.done_count, 1);
  f.file_io.RunAll();
  return f.log->durable_offset();
}

TEST(GatheringTest, AppendsShareOneSyncAtTheTimeBound) {
  WriteFixture f;
  for (int64_t round = 0; round < 3; ++round) {
    EXPECT_EQ(DurableAfter(f), 2 * round);
    f.AdvanceMs(kSmallWrites.gather_ms - 1);
    EXPECT_EQ(DurableAfter(f), 2 * round);
    f.AdvanceMs(1);
    f.file_io.RunAll();
  }
  EXPECT_EQ(f.flusher.sync_count(), 3u);
  EXPECT_EQ(f.timer.size(), 0u);
}

TEST(AutomaticIoTest, OnlyALargeAwaitedRunWithoutAReaderIsWrittenDirect) {
  WriteConfig writes = kSmallWrites;
  writes.io = LogIo::kAuto;
  WriteFixture f({}, writes);
  const std::string large = MakeBatch("r", 1, 3000);
  DurableAfter(f, large);
  f.AddRecord(100);
  EXPECT_EQ(f.io.direct_bytes, 0);
  f.Add(large);
  EXPECT_EQ(f.io.direct_bytes, std::ssize(large));
  f.Read(f.log->log_end_offset());
  f.Add(large);
  EXPECT_EQ(f.io.direct_bytes, std::ssize(large));

  WriteFixture unsynced({}, writes, FlushMode::kNone);
  unsynced.Add(large);
  EXPECT_EQ(unsynced.io.direct_bytes, 0);
}

TEST(RecentReadTest, AReaderThatFollowsTheEndReadsNoHeader) {
  WriteFixture f;
  for (int i = 0; i < 4; ++i) f.AddRecord(100);
  const std::string file = f.FirstFile();
  f.disk.InjectFault({Fault::Operation::kRead, 1, EIO, /*permanent=*/true, ".log"});
  const ReadResult read = f.Read(1, INT32_MAX, /*bound=*/3);
  f.disk.ClearFaults();
  EXPECT_EQ(read.next_offset, 3);
  EXPECT_EQ(f.BytesOf(read.slice), file.substr(file.size() / 4, file.size() / 2));
}

TEST(GatheringTest, TheByteBoundStartsTheSync) {
  WriteFixture f;
  for (const int expected : {0, 2, 2, 4}) {
    EXPECT_EQ(DurableAfter(f, MakeBatch("r", 1, 30'000)), expected);
  }
}

TEST(GatheringTest, ABoundOfZeroSyncsEveryAppend) {
  WriteFixture f({}, {.gather_ms = 0});
  EXPECT_EQ(DurableAfter(f), 1);
}

TEST(GatheringTest, AReaderAtTheEndGetsTheGatheredAppendsAndTheNextAppend) {
  WriteFixture f;
  DurableAfter(f);
  f.log->OnReaderAtEnd();
  f.file_io.RunAll();
  EXPECT_EQ(f.log->durable_offset(), 1);
  EXPECT_EQ(DurableAfter(f), 2);
  EXPECT_EQ(DurableAfter(f), 2);
}

TEST(GatheringTest, AnAwaitedRetryStartsTheSyncOfItsOriginal) {
  WriteFixture f;
  const std::string batch =
      MakeBatch("r", 1, 20, kTestNow, {.producer_id = 1, .producer_epoch = 0, .base_sequence = 0});
  EXPECT_EQ(DurableAfter(f, batch), 0);
  EXPECT_EQ(f.Add(batch), 0);
  f.file_io.RunAll();
  EXPECT_EQ(f.log->durable_offset(), 1);
}

TEST(ReadingTest, AReadThatContinuesTheLastReadNeedsNoIndex) {
  WriteFixture f({.index_interval_bytes = 0});
  for (int i = 0; i < 600; ++i) f.AddRecord(20);
  const int64_t next_offset = f.log->Read(0, 1000, 600, true).next_offset;
  // The fault is spent by the first read of the index.
  f.disk.InjectFault({.operation = Fault::Operation::kRead, .path_contains = ".index"});
  const ReadResult read = f.log->Read(next_offset, 1000, 600, true);
  EXPECT_EQ(RecordBatchView(f.Sent(read)).base_offset(), next_offset);
  EXPECT_FALSE(f.disk.ReadFile(absl::StrCat(f.kPath, "/", LogSegment::FileName(0, ".index"))).ok());
}

// Appends with must_not_block. False: the lane had to write the record.
bool CallerWrites(WriteFixture& f, size_t value_bytes = 20, int32_t leader_epoch = 0) {
  Append append(MakeBatch("r", 1, value_bytes), leader_epoch);
  append.request.must_not_block = true;
  const uint64_t operations_before = f.disk.changing_operation_count();
  f.log->Append(&append.request);
  const bool was_written = append.done_count == 1;
  EXPECT_EQ(f.disk.changing_operation_count() - operations_before, was_written ? 1u : 0u);
  f.lane.RunAll();
  EXPECT_EQ(append.done_count, 1);
  EXPECT_EQ(append.request.error, ErrorCode::kNone);
  return was_written;
}

TEST(LogWriterDeathTest, AnAppendThatMayWaitForTheWriterEndsADebugBuild) {
  WriteFixture f;
  Append append(MakeBatch("r", 1, 20));
  ASSERT_FALSE(CallerWrites(f));
  const BlockingScope scope(Blocking::kForbidden);
  EXPECT_DEBUG_DEATH(f.log->Append(&append.request), "waits for a log's writer");
}

TEST(MustNotBlockTest, TheCallerWritesOnlyIntoAPageThatIsKnownToBeCached) {
  WriteFixture f;
  EXPECT_FALSE(CallerWrites(f));
  EXPECT_TRUE(CallerWrites(f));
  EXPECT_FALSE(CallerWrites(f, 3000));
  EXPECT_FALSE(CallerWrites(f));
  EXPECT_TRUE(CallerWrites(f));
  f.AdvanceMs(60'000);
  EXPECT_TRUE(CallerWrites(f)) << "the file says that its last page is still cached";
  f.AdvanceMs(60'000);
  f.disk.SetResident(false);
  EXPECT_FALSE(CallerWrites(f));
}

TEST(MustNotBlockTest, LargeAppendsAndRollsGoToTheLaneButNewEpochsDoNot) {
  WriteFixture f({.segment_bytes = 30'000}, {.io = LogIo::kBuffered});
  f.AddRecord(20);
  EXPECT_FALSE(CallerWrites(f, 25'000));
  EXPECT_FALSE(CallerWrites(f, 6000));
  EXPECT_TRUE(CallerWrites(f, 6000));
  EXPECT_TRUE(CallerWrites(f, 20, /*leader_epoch=*/1));
}

// Repeats `append`, which tells whether its caller wrote, while another thread repeats `disturb`.
// On a busy core a race may go unseen.
void AppendBeside(absl::FunctionRef<void()> disturb, absl::FunctionRef<bool()> append) {
  constexpr int kWantedCount = 500;
  std::atomic<bool> is_over{false};
  std::thread other([&] {
    while (!is_over) disturb();
  });
  int by_caller = 0;
  int by_lane = 0;
  for (int i = 0; i < 20'000 && std::min(by_caller, by_lane) < kWantedCount; ++i) {
    ++(append() ? by_caller : by_lane);
    if (::testing::Test::HasFailure()) break;
  }
  is_over = true;
  other.join();
  EXPECT_GT(by_caller, 0);
}

TEST(MustNotBlockTest, ASettingThatChangesDuringAnAppendCausesNoRollInTheCaller) {
  WriteFixture f;
  const auto change_twice = [&] {
    f.log->UpdateConfig({.segment_bytes = 100});
    f.log->UpdateConfig({});
  };
  AppendBeside(change_twice, [&] { return CallerWrites(f); });
}

TEST(MustNotBlockTest, TheCallerReadsNoFileAfterAReplay) {
  constexpr int kCount = 200;  // so many that the recovery skips the segment's beginning
  WriteFixture f({}, {.io = LogIo::kBuffered});
  for (int i = 0; i < kCount; ++i) f.Add(MakeBatch("r", 1, 1000, kTestNow + i));
  const uint32_t previous_crc = RecordBatchView(f.BytesOf(f.Read(kCount - 1).slice)).crc();
  f.file_io.RunAll();
  ASSERT_TRUE(f.log->Close().ok());
  f.Open(/*clean=*/false, /*recovery_point=*/kCount);
  const std::string batch =
      MakeBatch("lost", 1, 20, kTestNow, {.base_offset = kCount, .leader_epoch = 0});
  ASSERT_EQ(f.log
                ->Replay({.previous_crc = previous_crc,
                          .batches = batch,
                          .base_offset = kCount,
                          .end_offset = kCount + 1})
                .value(),
            EntryFate::kAppended);

  f.disk.InjectFault({.operation = Fault::Operation::kRead, .path_contains = ".log"});
  Append append(MakeBatch("r"));
  append.request.must_not_block = true;
  f.log->Append(&append.request);
  EXPECT_FALSE(f.disk.ReadFile(f.log->Segments()[0]->file()->path()).ok()) << "the fault is spent";
  f.lane.RunAll();
  EXPECT_TRUE(CallerWrites(f));
}

TEST(MustNotBlockTest, TheCallerOpensNoFileThatTheCacheClosesDuringAnAppend) {
  LogFixture f(FlushMode::kNone);
  OpenFileCache cache(f.disk, /*capacity=*/1);
  QueuedLane lane;
  f.options.file_system = &cache;
  f.options.lane = &lane;
  f.Create();
  const auto evict = [&] { EXPECT_TRUE(cache.Open("/data/meta", OpenMode::kCreate).ok()); };
  AppendBeside(evict, [&] {
    Append append(MakeBatch("r"));
    append.request.must_not_block = true;
    const uint64_t reopen_count = cache.stats().reopen_count;
    f.log->Append(&append.request);
    EXPECT_EQ(cache.stats().reopen_count, reopen_count);
    const bool was_written = append.done_count == 1;
    lane.RunAll();
    return was_written;
  });
  f.file_io.RunAll();
  f.log.reset();  // The log must not outlive its cache.
}

// Appends once, from a place where the log is busy, as another thread might.
class Intruder final : public LogListener {
 public:
  void OnCommittable(PartitionLog& log) override {
    if (!std::exchange(append.request.must_not_block, true)) log.Append(&append.request);
  }
  void OnOffline(PartitionLog&) override {}

  Append append{MakeBatch("intruder")};
};

TEST(MustNotBlockTest, TheCallerLeavesOtherRequestsToTheLane) {
  Intruder intruder;
  WriteFixture f({}, kSmallWrites, FlushMode::kNone);
  f.AddRecord(20);
  f.log->AddListener(&intruder);
  EXPECT_TRUE(CallerWrites(f));
  EXPECT_EQ(intruder.append.request.base_offset, 2);
}

TEST(MustNotBlockTest, TheCallerDoesNotWaitForTheWriteLock) {
  Intruder intruder;
  WriteFixture f;
  f.AddRecord(20);
  f.log->AddListener(&intruder);
  ASSERT_TRUE(f.log->Close().ok());  // tells the listeners under the lock
  EXPECT_EQ(intruder.append.done_count, 0);
  f.lane.RunAll();
  EXPECT_EQ(intruder.append.done_count, 1);
}

}  // namespace
}  // namespace gyre
