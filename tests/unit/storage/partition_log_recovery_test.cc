// Opening a log again, intact or damaged.
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/storage/log/partition_log.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

using Offsets = std::vector<int64_t>;

TEST(PartitionLogTest, ALogThatWasClosedOpensAsItWas) {
  LogFixture f;
  f.options.config.segment_bytes = 1500;
  f.options.config.index_interval_bytes = 200;
  f.Create();
  Offsets expected;
  for (int i = 0; i < 40; ++i) expected.push_back(f.Add(MakeBatch("a", 2), 1));
  ASSERT_TRUE(f.log->Close().ok());
  f.disk.PowerLoss(PowerLossMode::kDropUnsynced);
  f.Open(/*clean=*/true, 80);
  EXPECT_FALSE(f.log->was_recovered());
  EXPECT_EQ(f.log->topic_id(), (Uuid{1, 2}));
  EXPECT_EQ(f.log->log_end_offset(), 80);
  EXPECT_EQ(f.log->durable_offset(), 80);
  EXPECT_EQ(f.BaseOffsets(), expected);
  EXPECT_EQ(f.Add(MakeBatch("b"), 1), 80);
  EXPECT_EQ(f.log->OffsetForTimestamp(kTestNow + 1, INT64_MAX).offset, 1);
}

TEST(PartitionLogTest, ATornTailIsCutAtTheLastWholeBatch) {
  LogFixture f;
  f.Create();
  for (int i = 0; i < 10; ++i) f.Add(MakeBatch("a", 2));
  const int64_t size = f.log->size_bytes();
  const std::string path = "/data/t-0/00000000000000000000.log";
  for (const int64_t torn : {1, 11, 60, 61, 62, 100}) {
    FileRef file = *f.disk.Open(path, OpenMode::kReadWrite);
    ASSERT_TRUE(
        file->WriteAll(size, f.BytesOf({file, 0, torn}).data(), static_cast<size_t>(torn)).ok());
    f.Open(/*clean=*/false);
    EXPECT_TRUE(f.log->was_recovered());
    EXPECT_EQ(f.log->log_end_offset(), 20) << torn;
    EXPECT_EQ(*file->SizeBytes(), size);
    EXPECT_EQ(f.BaseOffsets().size(), 10u);
  }
}

TEST(PartitionLogTest, ADamagedTailBatchIsCut) {
  LogFixture f;
  f.Create();
  for (int i = 0; i < 10; ++i) f.Add(MakeBatch("a", 2));
  const int64_t size = f.log->size_bytes();
  FileRef file = *f.disk.Open("/data/t-0/00000000000000000000.log", OpenMode::kReadWrite);
  ASSERT_TRUE(file->WriteAll(size - 1, "X", 1).ok());
  f.Open(/*clean=*/false, /*recovery_point=*/18);
  EXPECT_EQ(f.log->log_end_offset(), 18);
  EXPECT_FALSE(f.log->is_offline());
}

TEST(PartitionLogTest, DamageBelowTheRecoveryPointTakesTheLogOffline) {
  LogFixture f;
  f.Create();
  for (int i = 0; i < 10; ++i) f.Add(MakeBatch("a", 2));
  FileRef file = *f.disk.Open("/data/t-0/00000000000000000000.log", OpenMode::kReadWrite);
  ASSERT_TRUE(file->WriteAll(300, "XXXX", 4).ok());
  f.Open(/*clean=*/false, /*recovery_point=*/20);
  EXPECT_TRUE(f.log->is_offline());
  const std::string reason(f.log->offline_reason().message());
  EXPECT_NE(reason.find("00000000000000000000.log at position"), std::string::npos) << reason;
  EXPECT_EQ(f.Read(0).error, ErrorCode::kKafkaStorageError);
}

TEST(PartitionLogTest, ALostOrTruncatedIndexIsRebuilt) {
  for (const char* name : {"index", "timeindex"}) {
    for (const bool remove : {true, false}) {
      LogFixture f;
      f.options.config.index_interval_bytes = 200;
      f.options.config.segment_bytes = 3000;
      f.Create();
      for (int i = 0; i < 60; ++i) f.Add(MakeBatch("a", 2, 20, kTestNow + 2 * i));
      ASSERT_TRUE(f.log->Close().ok());
      for (const auto base : {"00000000000000000000", "00000000000000000040"}) {
        const std::string path = absl::StrCat("/data/t-0/", base, ".", name);
        if (!*f.disk.Exists(path)) continue;
        if (remove) {
          ASSERT_TRUE(f.disk.Remove(path).ok());
        } else {
          FileRef file = *f.disk.Open(path, OpenMode::kReadWrite);
          ASSERT_TRUE(file->Truncate(*file->SizeBytes() - 3).ok());
        }
      }
      f.Open(/*clean=*/true, 120);
      EXPECT_TRUE(f.log->was_recovered());
      ASSERT_FALSE(f.log->is_offline()) << f.log->offline_reason();
      EXPECT_EQ(f.BaseOffsets().size(), 60u);
      for (int64_t n = 0; n < 120; ++n) {
        EXPECT_EQ(f.log->OffsetForTimestamp(kTestNow + n, INT64_MAX).offset, n);
      }
    }
  }
}

TEST(PartitionLogTest, ALogThatEndsBelowItsRecoveryPointIsOffline) {
  for (const bool clean : {true, false}) {
    LogFixture f;
    f.options.config.segment_bytes = 700;
    f.Create();
    for (int i = 0; i < 20; ++i) f.Add(MakeBatch("a", 2));
    ASSERT_TRUE(f.log->Close().ok());
    std::string last;
    const std::vector<std::string> names = *f.disk.List("/data/t-0");
    for (const std::string& name : names) {
      if (absl::EndsWith(name, ".log")) last = std::max(last, name);
    }
    ASSERT_TRUE(f.disk.Remove("/data/t-0/" + last).ok());
    f.Open(clean, /*recovery_point=*/40);
    EXPECT_TRUE(f.log->is_offline()) << "clean " << clean;
    // Without the recovery point, the log serves the records that are left.
    f.Open(clean, /*recovery_point=*/-1);
    EXPECT_FALSE(f.log->is_offline());
    EXPECT_LT(f.log->log_end_offset(), 40);
  }
}

TEST(PartitionLogTest, AnIndexThatMisleadsCostsASearchNotTheRecords) {
  // Of the first segment and of a later one; the first and the last entry; its
  // offset and its position.
  for (const bool first_segment : {true, false}) {
    for (const bool first_entry : {true, false}) {
      for (const int at : {0, 3, 7}) {
        SCOPED_TRACE(absl::StrCat(first_segment, " ", first_entry, " byte ", at));
        LogFixture f;
        f.options.config.index_interval_bytes = 200;
        f.options.config.segment_bytes = 3000;
        f.Create();
        for (int i = 0; i < 30; ++i) f.Add(MakeBatch("a", 2));
        ASSERT_TRUE(f.log->Close().ok());
        std::vector<std::string> names = *f.disk.List("/data/t-0");
        std::erase_if(names,
                      [](const std::string& name) { return !absl::EndsWith(name, ".index"); });
        std::sort(names.begin(), names.end());
        ASSERT_GE(names.size(), 2u);
        FileRef index =
            *f.disk.Open("/data/t-0/" + (first_segment ? names.front() : names[names.size() - 2]),
                         OpenMode::kReadWrite);
        const int64_t position = (first_entry ? 0 : *index->SizeBytes() - 8) + at;
        char byte = 0;
        ASSERT_TRUE(index->ReadExactly(position, &byte, 1).ok());
        byte = static_cast<char>(byte ^ (at == 0 ? 0x80 : 0x11));
        ASSERT_TRUE(index->WriteAll(position, &byte, 1).ok());
        f.Open(/*clean=*/true, 60);
        ASSERT_FALSE(f.log->is_offline()) << f.log->offline_reason();
        EXPECT_EQ(f.BaseOffsets().size(), 30u);
        for (int64_t offset = 0; offset < 60; ++offset) {
          const ReadResult read = f.Read(offset, 1);
          ASSERT_EQ(read.error, ErrorCode::kNone) << offset;
          EXPECT_EQ(RecordBatchView(f.BytesOf(read.slice)).base_offset(), offset / 2 * 2);
        }
      }
    }
  }
}

TEST(PartitionLogTest, SegmentsAfterAHoleAreDropped) {
  LogFixture f;
  f.options.config.segment_bytes = 700;
  f.Create();
  for (int i = 0; i < 20; ++i) f.Add(MakeBatch("a", 2));
  ASSERT_GT(f.log->segment_count(), 3);
  FileRef file = *f.disk.Open("/data/t-0/00000000000000000000.log", OpenMode::kReadWrite);
  ASSERT_TRUE(file->Truncate(static_cast<int64_t>(MakeBatch("a", 2).size()) + 30).ok());
  f.Open(/*clean=*/false);
  EXPECT_EQ(f.log->log_end_offset(), 2);
  EXPECT_EQ(f.log->segment_count(), 1);
  EXPECT_EQ(f.Add(MakeBatch("b")), 2);
  EXPECT_EQ(f.BaseOffsets(), (Offsets{0, 2}));
}

TEST(PartitionLogTest, LeftoversAreSweptUp) {
  LogFixture f;
  f.Create();
  f.Add(MakeBatch("a"));
  ASSERT_TRUE(f.log->Close().ok());
  for (const char* name : {"00000000000000000009.index", "00000000000000000003.log.deleted",
                           "leader-epoch-checkpoint.tmp"}) {
    ASSERT_TRUE(f.disk.Open(absl::StrCat("/data/t-0/", name), OpenMode::kCreate).ok());
  }
  f.Open(/*clean=*/true);
  const std::vector<std::string> names = *f.disk.List("/data/t-0");
  for (const std::string& name : names) {
    EXPECT_EQ(name.find("9.index"), std::string::npos);
    EXPECT_EQ(name.find(".deleted"), std::string::npos);
    EXPECT_EQ(name.find(".tmp"), std::string::npos);
  }
}

TEST(PartitionLogTest, IndexEntriesAreKafkas) {
  LogFixture f;
  f.options.config.index_interval_bytes = 150;
  f.Create();
  // Each batch is larger than 75 and smaller than 150 bytes.
  for (int i = 0; i < 8; ++i) f.Add(MakeBatch("a", 2, 15, kTestNow + 10 * i));
  const int64_t size = f.log->size_bytes() / 8;
  ASSERT_TRUE(f.log->Close().ok());
  const std::string index = *f.disk.ReadFile("/data/t-0/00000000000000000000.index");
  ASSERT_EQ(index.size() % 8, 0u);
  ASSERT_GT(index.size(), 8u);
  for (size_t at = 0; at < index.size(); at += 8) {
    const int32_t offset = LoadBigEndian<int32_t>(index.data() + at);
    const int32_t position = LoadBigEndian<int32_t>(index.data() + at + 4);
    // The last offset of the batch that begins at the position.
    EXPECT_EQ(position % size, 0);
    EXPECT_EQ(offset, position / size * 2 + 1);
  }
  const std::string times = *f.disk.ReadFile("/data/t-0/00000000000000000000.timeindex");
  ASSERT_EQ(times.size() % 12, 0u);
  EXPECT_EQ(LoadBigEndian<int64_t>(times.data() + times.size() - 12), kTestNow + 71);
  EXPECT_EQ(LoadBigEndian<int32_t>(times.data() + times.size() - 4), 15);
}

}  // namespace
}  // namespace gyre
