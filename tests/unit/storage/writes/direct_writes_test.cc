// Direct writes and the window, on the disk in memory.
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/manual_clock.h"
#include "engine/base/random.h"
#include "engine/concurrent/blocking.h"
#include "engine/storage/direct/direct_gate.h"
#include "engine/storage/recovery/log_recovery.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/writes/write_fixture.h"

namespace gyre {
namespace {

TEST(DirectWritesTest, OnlyLargeRunsGoDirect) {
  WriteFixture f;
  f.AddRecord(100);
  const int64_t small_bytes = f.log->size_bytes();
  f.AddRecord(10'000);
  EXPECT_EQ(f.io.buffered_bytes, small_bytes);
  EXPECT_EQ(f.io.direct_bytes, f.log->size_bytes() - small_bytes);
  EXPECT_EQ(std::ssize(f.FirstFile()), 3 * File::kPageBytes);
}

TEST(DirectWritesTest, BufferedModeCopiesNothingAndHasNoWindow) {
  WriteFixture f({}, {.io = LogIo::kBuffered});
  f.AddRecord(500'000);
  EXPECT_EQ(std::ssize(f.FirstFile()), f.log->size_bytes());
  EXPECT_EQ(f.io.copied_bytes, 0);
  EXPECT_EQ(f.io.window.capacity_bytes(), 0);
}

TEST(DirectWritesTest, AByteIsCopiedOnceOnItsWayToTheDiskAndTheReader) {
  constexpr int kRuns = 4;
  WriteFixture f({}, WriteConfig());
  f.Read(0);
  for (int i = 0; i < kRuns; ++i) f.Sent(f.Read(f.AddRecord(1'000'000)));
  EXPECT_EQ(f.io.window.served_bytes(), f.log->size_bytes());
  EXPECT_GE(f.io.copied_bytes, f.log->size_bytes());
  // The last page of a run is saved, and is put in front of the next run.
  EXPECT_LT(f.io.copied_bytes, f.log->size_bytes() + File::kPageBytes * 2 * kRuns);
}

TEST(DirectWritesTest, AnyMixOfMethodsStoresAndServesTheBytesOfTheBufferedPath) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    Random random(seed);
    WriteFixture f({}, kSmallWrites, FlushMode::kGroup, seed);
    f.disk.SetShortIoOneIn(5);
    LogFixture plain;
    plain.Create();
    for (int64_t end = 1; end <= 60; ++end) {
      int64_t value_bytes = random.Between(100, random.OneIn(2) ? 500 : 20'000);
      // Some runs end at the end of a page, or close to it.
      if (random.OneIn(3)) value_bytes = 8192 - f.log->size_bytes() % 4096 - random.Between(72, 74);
      std::string value(static_cast<size_t>(value_bytes) - 1, '\0');
      random.Fill(value.data(), value.size());
      f.Add(MakeBatch(value));
      plain.Add(MakeBatch(value));
      if (random.OneIn(3)) f.io.window.MaybeRelease();
      if (random.OneIn(20)) f.io.window.MaybeRelease();
      const int64_t offset = random.Between(end / 2, end);
      const int64_t limit = random.Between(1, 60'000);
      ASSERT_TRUE(f.Sent(f.Read(offset, limit)) == plain.BytesOf(plain.Read(offset, limit).slice));
    }
    ASSERT_TRUE(f.log->Close().ok());
    EXPECT_TRUE(f.FirstFile() == plain.BytesOf(plain.Read(0).slice));
    EXPECT_GT(f.io.window.served_bytes(), 0);
  }
}

TEST(DirectWritesTest, NeitherTheWriterNorAReaderAtTheEndReadsTheDisk) {
  WriteFixture f;
  // The window lacks these batches, to which the index points.
  for (int i = 0; i < 3; ++i) f.AddRecord(10'000);
  f.Read(3);
  for (size_t i = 0; i < 40; ++i) {
    const int64_t offset = f.AddRecord(i % 3 == 0 ? 9000 + i : 100);
    f.AddRecord(i % 2 == 0 ? 12'000 : 1500);
    EXPECT_FALSE(f.Sent(f.Read(offset, INT32_MAX, offset + 1)).empty());
    EXPECT_FALSE(f.Sent(f.Read(offset + 1)).empty());
  }
  EXPECT_EQ(f.disk.fetched_page_count(), 0u);
  f.Sent(f.Read(0));
  EXPECT_GT(f.disk.fetched_page_count(), 0u);
}

TEST(DirectWritesTest, ALogWithoutAReaderReusesOneBlock) {
  WriteFixture f;
  for (int i = 0; i < 30; ++i) f.AddRecord(3000);
  EXPECT_EQ(f.io.window.resident_bytes(), kSmallWrites.window_block_bytes);
}

TEST(DirectWritesTest, TheWindowStopsKeepingBytesForAReaderThatLeft) {
  WriteFixture f;
  f.Read(0);
  while (f.log->size_bytes() < kSmallWrites.window_bytes) f.AddRecord(10'000);
  f.Sent(f.Read(f.AddRecord(10'000)));
  EXPECT_EQ(f.io.window.served_bytes(), 0);
}

TEST(DirectWritesTest, AReadThatEndsInTheWindowIsNotCold) {
  WriteFixture f;
  f.disk.SetResident(false);
  for (int i = 0; i < 40; ++i) f.Read(f.AddRecord(10'000));
  const LogSegmentRef segment = f.log->Segments().front();
  EXPECT_TRUE(segment->FindEndOfColdRead(0, 200'000).has_value());
  EXPECT_FALSE(segment->FindEndOfColdRead(0, 390'000).has_value());
}

TEST(DirectWritesTest, AProcessorServesAReaderThatLagsInTheWindow) {
  WriteFixture f;
  f.Read(0);
  for (int i = 0; i < 10; ++i) f.AddRecord(3000);
  const std::string file = f.FirstFile();
  f.disk.SetResident(false);
  ReadResult read = f.Read(0, 10'000);
  const BlockingScope on_processor(Blocking::kForbidden);
  for (const int64_t end : {6, 9, 10}) {
    read = f.log->TryRead(read.next_offset, 10'000, INT64_MAX, true).value_or(ReadResult());
    ASSERT_EQ(read.next_offset, end);
    EXPECT_EQ(f.Sent(read), file.substr(read.slice.position, read.slice.size_bytes));
  }
}

TEST(DirectWritesTest, PinnedBlocksKeepTheirBytesAndSendRunsThroughThePageCache) {
  std::vector<Buffer> pinned;  // outlives the window
  WriteFixture f;
  f.Read(0);
  for (int i = 0; i < 20; ++i) {
    const ReadResult read = f.Read(f.AddRecord(3000));
    read.recent.Split(
        read.slice, [&](Buffer block) { pinned.push_back(std::move(block)); },
        [](const FileSlice&) {});
  }
  const int64_t buffered_bytes = f.io.buffered_bytes;
  EXPECT_EQ(buffered_bytes, f.log->size_bytes() / 20 * 4);
  pinned.resize(1);
  f.io.window.MaybeRelease();
  f.io.window.MaybeRelease();
  f.AddRecord(3000);
  EXPECT_EQ(f.io.buffered_bytes, buffered_bytes);
  EXPECT_EQ(pinned[0].view(), f.BytesOf(f.Read(0, 1).slice));
}

TEST(DirectWritesTest, AQuietWindowGivesItsMemoryBack) {
  WriteFixture f;
  f.Read(0);
  f.AddRecord(50'000);
  f.io.window.MaybeRelease();
  EXPECT_GT(f.io.window.resident_bytes(), 0);
  f.io.window.MaybeRelease();
  EXPECT_EQ(f.io.window.resident_bytes(), 0);
  EXPECT_EQ(f.Sent(f.Read(0)), f.BytesOf(f.Read(0).slice));
}

TEST(DirectWritesTest, AFileWithoutDirectIoIsTriedOnce) {
  WriteFixture f;
  f.disk.SetDirectSupported(false);
  f.AddRecord(10'000);
  f.AddRecord(10'000);
  EXPECT_EQ(f.io.buffered_bytes, std::ssize(f.FirstFile()));
  EXPECT_EQ(f.io.copied_bytes, f.log->size_bytes() / 2);
}

TEST(DirectWritesTest, ALogGoesOnAfterAFullDiskRefusedARun) {
  WriteFixture f;
  f.AddRecord(10'000);
  f.disk.SetCapacityBytes(20'000);
  Append refused(MakeBatch("x", 1, 30'000));
  f.log->Append(&refused.request);
  EXPECT_EQ(refused.request.error, ErrorCode::kKafkaStorageError);
  f.AddRecord(100);
  f.disk.SetCapacityBytes(-1);
  f.AddRecord(30'000);
  EXPECT_EQ(f.BaseOffsets(), (std::vector<int64_t>{0, 1, 2}));
}

TEST(DirectWritesTest, RecoveryKnowsThePaddingAndCutsIt) {
  WriteFixture f;
  f.AddRecord(10'000);
  f.file_io.RunAll();
  EXPECT_TRUE(
      ScanSegment(*f.Read(0).slice.file, 0, [](int64_t, const auto&) {}).value().is_padding);
  f.disk.PowerLoss(PowerLossMode::kDropUnsynced);
  f.Open(/*clean=*/false, /*recovery_point=*/1);
  EXPECT_EQ(std::ssize(f.FirstFile()), f.log->size_bytes());
  f.AddRecord(10'000);
  EXPECT_EQ(f.BaseOffsets(), (std::vector<int64_t>{0, 1}));
}

TEST(DirectWritesTest, APowerLossTearsADirectWriteButSparesTheSyncedPartOfItsPage) {
  int hole_count = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    WriteFixture f({}, kSmallWrites, FlushMode::kGroup, seed);
    f.AddRecord(3000);
    f.file_io.RunAll();
    const std::string synced = f.BytesOf(f.Read(0).slice);
    f.AddRecord(10'000);
    f.disk.PowerLoss(PowerLossMode::kKeepPrefix);
    const std::string left = f.FirstFile();
    EXPECT_TRUE(left.starts_with(synced)) << "seed " << seed;
    if (left.find(std::string(512, '\0') + ".") != std::string::npos) ++hole_count;
  }
  EXPECT_GT(hole_count, 0);
}

TEST(DirectWritesTest, RunsTakeThePageCacheWhileTheGateIsClosed) {
  WriteFixture f;
  ASSERT_TRUE(f.io.gate.TryEnter(1, false).has_value());
  f.AddRecord(10'000);
  EXPECT_EQ(f.io.buffered_bytes, f.log->size_bytes());
}

class DirectGateTest : public testing::Test {
 protected:
  DirectGateTest() { gate_.SetHandlerCount(5); }
  DirectGate::Pass Enter(int64_t size_bytes = 1) {
    const std::optional<DirectGate::Pass> pass = gate_.TryEnter(size_bytes, false);
    EXPECT_TRUE(pass.has_value());
    return pass.value_or(DirectGate::Pass());
  }
  bool IsOpen(bool has_reader = false) {
    const std::optional<DirectGate::Pass> pass = gate_.TryEnter(1, has_reader);
    if (pass.has_value()) gate_.Leave(*pass);
    return pass.has_value();
  }

  ManualClock clock_;
  DirectGate gate_{clock_, /*stall_ms=*/10};
};

TEST_F(DirectGateTest, AtMostHalfOfTheHandlersEnter) {
  Enter();
  const DirectGate::Pass second = Enter();
  EXPECT_FALSE(IsOpen());
  gate_.Leave(second);
  EXPECT_TRUE(IsOpen());
}

TEST_F(DirectGateTest, AnOverdueWriteClosesTheGate) {
  Enter(2 << 20);
  clock_.AdvanceMs(20);
  EXPECT_TRUE(IsOpen());
  clock_.AdvanceMs(1);
  EXPECT_FALSE(IsOpen());
}

TEST_F(DirectGateTest, ThePauseAfterAStallIsLongerForALogWithAReader) {
  const DirectGate::Pass pass = Enter();
  clock_.AdvanceMs(50);
  gate_.Leave(pass);
  EXPECT_FALSE(IsOpen());
  clock_.AdvanceMs(50 * DirectGate::kPauseFactor);
  EXPECT_TRUE(IsOpen());
  EXPECT_FALSE(IsOpen(/*has_reader=*/true));
  clock_.AdvanceMs(50 * DirectGate::kPauseFactorWithReader);
  EXPECT_TRUE(IsOpen(/*has_reader=*/true));
  EXPECT_EQ(gate_.stall_count(), 1);
}

}  // namespace
}  // namespace gyre
