// The zeros behind the batches of a busy segment.
#include "engine/storage/direct/padding.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/random.h"
#include "engine/base/round_up.h"
#include "engine/storage/direct/file_appender.h"
#include "engine/storage/direct/growth_meter.h"
#include "engine/storage/log/write_path.h"
#include "engine/timer/timer.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/wal/wal_fixture.h"

namespace gyre {
namespace {

constexpr WriteConfig kSoonBusy = {.direct_min_bytes = 10'000, .growth_sample_bytes = 2000};

class PaddingTest : public WalFixture {
 protected:
  PaddingTest() { options_.write_path = &path_; }
  ~PaddingTest() override { Kill(); }

  int64_t ZeroBytes() { return std::ssize(SegmentBytes(0)) - Log(0).size_bytes(); }
  void AddSample(size_t value_bytes = 1000) {
    for (int i = 0; i < 3; ++i) AddDurably(0, value_bytes);
  }

  Timer timer_{clock_};
  WritePath path_{kSoonBusy, timer_, clock_};
};

TEST_F(PaddingTest, ABusySegmentGrowsByWholeFoliosUntilAStop) {
  StartWith(1);
  AddSample();
  EXPECT_EQ(path_.direct_io().padding_bytes, ZeroBytes());
  for (int i = 0; i < 70; ++i) {
    AddDurably(0, 1000);
    ASSERT_EQ(std::ssize(SegmentBytes(0)), RoundUp(Log(0).size_bytes(), kPaddedFolioBytes));
  }
  ASSERT_TRUE(manager_->Close(1).ok());
  EXPECT_EQ(ZeroBytes(), 0);
}

TEST_F(PaddingTest, ASegmentThatHasBecomeSlowGetsNoFurtherZeros) {
  StartWith(1);
  AddSample();
  while (Log(0).size_bytes() <= kPaddedFolioBytes) {
    clock_.AdvanceMs(GrowthMeter::kMaxSampleMs / 2 + 1);
    AddDurably(0, 1000);
  }
  EXPECT_EQ(ZeroBytes(), 0);
}

TEST_F(PaddingTest, ASegmentWithASmallShareOfAllAppendsIsNotPadded) {
  StartWith(2);
  for (int i = 0; i < 5; ++i) {
    AddDurably(0, 1000);
    for (int j = 0; j < GrowthMeter::kMaxBusyFiles / 4; ++j) AddDurably(1, 4500);
  }
  EXPECT_EQ(ZeroBytes(), 0);
}

TEST_F(PaddingTest, RunsThatSyncTheirSegmentAreNotPadded) {
  StartWith(1);
  AddSample(static_cast<size_t>(options_.wal.bypass_bytes));
  EXPECT_EQ(ZeroBytes(), 0);
}

TEST_F(PaddingTest, AFileSystemWithoutLargeFoliosGetsNoZeros) {
  disk_.SetLargeFolios(false);
  StartWith(1);
  AddSample();
  EXPECT_EQ(ZeroBytes(), 0);
}

TEST_F(PaddingTest, AReplayReplacesZerosThatWereSynced) {
  StartWith(1);
  AddSample();
  ASSERT_TRUE(Log(0).SyncNow().ok());
  AddSample();
  ASSERT_GT(ZeroBytes(), 0);
  ExpectDurableRecordsToSurvive(1);
  EXPECT_TRUE(Aside().empty());
}

TEST(GrowthMeterTest, TheShareCountsWhateverTheSizeOfTheRuns) {
  for (const int64_t file_count : {GrowthMeter::kMaxBusyFiles, GrowthMeter::kMaxBusyFiles + 1}) {
    GrowthMeter meter;
    for (const int64_t bytes : {0, 700, 1400}) meter.Add({bytes, file_count * bytes}, 1000);
    EXPECT_EQ(meter.is_busy(), file_count == GrowthMeter::kMaxBusyFiles);
  }
}

// An appender, and the bytes that it has accepted.
struct PaddedFile {
  explicit PaddedFile(uint64_t seed) : disk(seed), random(seed) {}

  absl::Status Add(int64_t size_bytes) {
    std::string run(static_cast<size_t>(size_bytes), '\0');
    random.Fill(run.data(), run.size());
    const iovec part = {run.data(), run.size()};
    absl::Status status =
        appender.Append(std::ssize(bytes), {&part, 1}, {.direct_io = &io, .may_pad = true});
    if (status.ok()) bytes += run;
    return status;
  }

  FaultInjectingFileSystem disk;
  Random random;
  ManualClock clock;
  DirectIo io{kSoonBusy, clock};
  FileRef file = *disk.Open("/file", OpenMode::kCreate);
  FileAppender appender{*file};
  std::string bytes;
};

TEST(PaddedFileTest, AnyMixOfRunsLeavesTheirBytesAndPaddingAndReadsNoPage) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    PaddedFile f(seed);
    for (int i = 0; i < 100; ++i) {
      const int64_t start = std::ssize(f.bytes);
      int64_t end = start + f.random.Between(1, f.random.OneIn(4) ? 20'000 : 3000);
      if (f.random.OneIn(4)) end = PaddedEnd(end + 1) + f.random.Between(-1, 1);
      ASSERT_TRUE(f.Add(end - start).ok());
      const int64_t file_bytes = *f.file->SizeBytes();
      ASSERT_EQ(f.appender.is_padded(), file_bytes > end);
      ASSERT_LT(file_bytes - end, kPaddedFolioBytes);
      // A direct write of the same zeros evicts the padding's pages.
      alignas(File::kPageBytes) static char same[kPaddedFolioBytes];
      if (const int64_t size_bytes = file_bytes - PaddedEnd(end); size_bytes > 0) {
        const iovec pages = {same, static_cast<size_t>(size_bytes)};
        ASSERT_TRUE(f.file->WriteDirect(PaddedEnd(end), &pages, 1).ok());
      }
    }
    EXPECT_EQ(f.disk.fetched_page_count(), 0u);
    EXPECT_GT(f.io.padding_bytes, 0);
    EXPECT_LE(ReadFileEnd(*f.file, *f.file->SizeBytes())->zeros_position, std::ssize(f.bytes));
    ASSERT_TRUE(f.appender.CutPadding().ok());
    EXPECT_TRUE(*f.disk.ReadFile("/file") == f.bytes);
  }
}

TEST(PaddedFileTest, OnlyAPaddedFolioIsLeftOutOfAWriteback) {
  PaddedFile f(1);
  ASSERT_TRUE(f.Add(9000).ok());
  EXPECT_EQ(f.appender.EndOfFullFolios(9000), 9000);
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(f.Add(9000).ok());
  EXPECT_EQ(f.appender.EndOfFullFolios(45'000), kPaddedFolioBytes);
}

TEST(PaddedFileTest, ARunWhoseZerosFoundNoRoomIsRepeatedWithoutThem) {
  PaddedFile f(1);
  f.disk.SetCapacityBytes(40'000);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(f.Add(9000).ok());
  ASSERT_FALSE(f.Add(9000).ok());
  ASSERT_TRUE(f.file->Truncate(27'000).ok());
  ASSERT_TRUE(f.Add(9000).ok());
  ASSERT_TRUE(f.appender.CutPadding().ok());
  EXPECT_TRUE(*f.disk.ReadFile("/file") == f.bytes);
}

}  // namespace
}  // namespace gyre
