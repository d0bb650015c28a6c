// What a log makes of segments that it did not write itself: those that compaction left, those of a
// Kafka that was killed, and those of before 2017.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/record/compression.h"
#include "engine/record/legacy_message.h"
#include "engine/record/marker_batch.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

using Offsets = std::vector<int64_t>;

// A batch of `count` records at `base_offset`; record n of the log has timestamp kTestNow + n.
std::string BatchAt(int64_t base_offset, int count = 1, int32_t leader_epoch = 0) {
  return AsStored(base_offset, leader_epoch, MakeBatch("v", count, 20, kTestNow + base_offset));
}

// What compaction leaves of a batch whose records are all gone: its header alone.
std::string EmptyBatchAt(int64_t base_offset, int32_t last_offset_delta) {
  std::string bytes = BatchAt(base_offset).substr(0, batch::kHeaderBytes);
  StoreBigEndian<int32_t>(bytes.data() + batch::kLengthAt, batch::kMinLength);
  StoreBigEndian<int32_t>(bytes.data() + batch::kLastOffsetDeltaAt, last_offset_delta);
  StoreBigEndian<int64_t>(bytes.data() + batch::kBaseTimestampAt, -1);
  StoreBigEndian<int32_t>(bytes.data() + batch::kRecordCountAt, 0);
  StoreBigEndian<uint32_t>(bytes.data() + batch::kCrcAt, ComputeBatchCrc(bytes));
  return bytes;
}

std::string AbortAt(int64_t offset, int64_t producer_id) {
  return AtOffset(offset, EncodeMarkerBatch({.producer = {producer_id, 0}}, kTestNow + offset));
}

class LogOpeningTest : public testing::Test, public LogFixture {
 protected:
  void SetUp() override {
    ASSERT_TRUE(disk.CreateDirectory(kPath).ok());
    ASSERT_TRUE(disk.WriteFileAtomically(
                        absl::StrCat(kPath, "/partition.metadata"),
                        absl::StrCat("version: 0\ntopic_id: ", Uuid{1, 2}.ToString(), "\n"))
                    .ok());
  }

  static std::string PathOf(absl::string_view name) { return absl::StrCat(kPath, "/", name); }
  static std::string NameOf(int64_t base_offset, absl::string_view suffix = ".log") {
    return LogSegment::FileName(base_offset, suffix);
  }
  void Write(absl::string_view name, absl::string_view bytes) {
    ASSERT_TRUE(disk.WriteFileAtomically(PathOf(name), bytes).ok());
  }
  // A segment without indexes.
  void WriteSegment(int64_t base_offset, const std::vector<std::string>& batches) {
    std::string bytes;
    for (const std::string& batch : batches) bytes += batch;
    Write(NameOf(base_offset), bytes);
  }
  std::string ReadFile(absl::string_view name) { return *disk.ReadFile(PathOf(name)); }
  // Names in the log's directory that contain `part`.
  std::vector<std::string> NamesWith(absl::string_view part) {
    std::vector<std::string> names = *disk.List(kPath);
    std::erase_if(names, [&](const std::string& name) { return !absl::StrContains(name, part); });
    return names;
  }
  void ExpectOnline() { ASSERT_FALSE(log->is_offline()) << log->offline_reason(); }
};

// --- What compaction leaves. Seen of Kafka 4.4: 140 records over 10 keys in segments of 1 MiB
// leave an empty segment 0, offsets 120 to 129 in segment 104, and the last segment.

TEST_F(LogOpeningTest, AGapThatCompactionLeftIsNotTheEndOfTheLog) {
  for (const bool clean : {true, false}) {
    for (const int64_t recovery_point : {-1, 0, 130, 140}) {
      SCOPED_TRACE(absl::StrCat("clean ", clean, " recovery point ", recovery_point));
      WriteSegment(0, {});
      WriteSegment(104, {BatchAt(120, 5), BatchAt(127, 3)});
      WriteSegment(130, {BatchAt(130, 10)});
      Open(clean, recovery_point);
      ExpectOnline();
      EXPECT_EQ(log->log_start_offset(), 0);
      EXPECT_EQ(log->log_end_offset(), 140);
      EXPECT_EQ(BaseOffsets(), (Offsets{120, 127, 130}));
      EXPECT_EQ(BaseOffsets(125), (Offsets{127, 130}));
      EXPECT_EQ(log->OffsetForTimestamp(kTestNow, INT64_MAX).offset, 120);
      EXPECT_EQ(log->OffsetForTimestamp(kTestNow + 125, INT64_MAX).offset, 127);
      EXPECT_TRUE(NamesWith(".aside").empty());
      log.reset();
    }
  }
}

TEST_F(LogOpeningTest, EmptySegmentsInARowAreReadOver) {
  for (const bool clean : {true, false}) {
    SCOPED_TRACE(absl::StrCat("clean ", clean));
    WriteSegment(0, {});
    WriteSegment(10, {BatchAt(12, 1, 1)});
    for (const int64_t base_offset : {20, 30, 40, 50}) WriteSegment(base_offset, {});
    WriteSegment(60, {BatchAt(65, 2, 3)});
    Open(clean, 67);
    ExpectOnline();
    for (const int64_t offset : {0, 5, 10, 12}) {
      EXPECT_EQ(BaseOffsets(offset), (Offsets{12, 65})) << offset;
    }
    for (const int64_t offset : {13, 20, 35, 59, 60, 66}) {
      EXPECT_EQ(BaseOffsets(offset), (Offsets{65})) << offset;
    }
    EXPECT_EQ(log->OffsetForTimestamp(kTestNow + 13, INT64_MAX).offset, 65);
    EXPECT_EQ(log->latest_leader_epoch(), 3);
    EXPECT_EQ(log->EndOffsetForEpoch(1), (EpochEndOffset{1, 65}));
    EXPECT_EQ(Add(MakeBatch("new"), 3), 67);
    log.reset();
    ASSERT_TRUE(disk.Remove(PathOf("leader-epoch-checkpoint")).ok());
  }
}

// Kafka answers such a fetch with no records and waits for new ones.
TEST_F(LogOpeningTest, AReaderBeforeNothingButGapsWaitsForTheNextRecord) {
  WriteSegment(0, {BatchAt(0)});
  WriteSegment(10, {});
  WriteSegment(20, {});
  Open(/*clean=*/true, 20);
  ExpectOnline();
  EXPECT_EQ(log->log_end_offset(), 20);
  const ReadResult read = Read(1);
  EXPECT_EQ(read.error, ErrorCode::kNone);
  EXPECT_EQ(read.slice.size_bytes, 0);
  EXPECT_EQ(read.next_offset, 20);
  EXPECT_EQ(Add(MakeBatch("new")), 20);
  EXPECT_EQ(BaseOffsets(1), (Offsets{20}));
  // The new record is beyond the reader's bound.
  EXPECT_EQ(Read(1, INT32_MAX, 20).slice.size_bytes, 0);
  EXPECT_EQ(Read(1, INT32_MAX, 20).next_offset, 20);
}

TEST_F(LogOpeningTest, ABoundInAGapEndsAReadAtTheLastBatchBeforeIt) {
  WriteSegment(0, {BatchAt(0), BatchAt(8)});
  WriteSegment(20, {BatchAt(25)});
  Open(/*clean=*/true, 26);
  for (const int64_t bound : {9, 15, 20, 25}) {
    const ReadResult read = Read(0, INT32_MAX, bound);
    ASSERT_EQ(read.error, ErrorCode::kNone) << bound;
    EXPECT_EQ(BytesOf(read.slice), BatchAt(0) + BatchAt(8)) << bound;
    EXPECT_GE(read.next_offset, std::min<int64_t>(bound, 20));
    // Behind it nothing is to be had before the bound moves.
    EXPECT_EQ(Read(9, INT32_MAX, bound).slice.size_bytes, 0);
    EXPECT_EQ(Read(9, INT32_MAX, bound).next_offset, bound);
  }
}

TEST_F(LogOpeningTest, BatchesWithoutRecordsAreReadAndFoundNoRecordIn) {
  for (const bool clean : {true, false}) {
    WriteSegment(0, {EmptyBatchAt(0, 9), BatchAt(10), EmptyBatchAt(11, 8)});
    WriteSegment(20, {});
    Open(clean, 20);
    ExpectOnline();
    EXPECT_EQ(BaseOffsets(), (Offsets{0, 10, 11}));
    EXPECT_EQ(BaseOffsets(15), (Offsets{11}));
    EXPECT_EQ(log->OffsetForTimestamp(kTestNow, INT64_MAX).offset, 10);
    EXPECT_EQ(log->OffsetForTimestamp(kTestNow + 11, INT64_MAX).offset, -1);
    log.reset();
  }
}

// --- The transactions that Kafka aborted.

TEST_F(LogOpeningTest, TheAbortedTransactionsOfEachSegmentAreReadAndGoWithIt) {
  const AbortedTransaction first{1, 0, 3, 4};
  const AbortedTransaction second{2, 8, 12, 13};
  for (const bool clean : {true, false}) {
    SCOPED_TRACE(absl::StrCat("clean ", clean));
    // Compaction has removed the aborted records, so only the files know where they began.
    WriteSegment(0, {AbortAt(3, 1), BatchAt(4, 6)});
    WriteSegment(10, {AbortAt(12, 2), BatchAt(13, 7)});
    Write(NameOf(0, ".txnindex"), TransactionIndexEntry(first));
    // The log has lost the marker of the last entry.
    Write(NameOf(10, ".txnindex"),
          TransactionIndexEntry(second) + TransactionIndexEntry({3, 15, 20, 21}));
    Write(NameOf(30, ".txnindex"), TransactionIndexEntry({4, 30, 31, 32}));  // of no segment
    Open(clean, 20);
    ExpectOnline();
    EXPECT_EQ(log->aborted_transactions().Overlapping(0, INT64_MAX),
              (std::vector<AbortedTransaction>{first, second}));
    EXPECT_EQ(NamesWith(".txnindex").size(), 2u);
    // Another segment may begin there: the file goes with its segment.
    ASSERT_TRUE(log->TruncateTo(10).ok());
    EXPECT_EQ(NamesWith(".txnindex"), (std::vector<std::string>{NameOf(0, ".txnindex")}));
    log.reset();
  }
}

// --- What a crash leaves is cut; what might be records is kept beside the log.

TEST_F(LogOpeningTest, WhatFollowsATornSegmentIsSetAside) {
  const std::string torn = BatchAt(2).substr(0, 70);
  const std::string later = BatchAt(5) + BatchAt(6);
  WriteSegment(0, {BatchAt(0, 2), torn});
  WriteSegment(5, {later});
  WriteSegment(9, {});
  for (const int64_t offset : {0, 2, 5, 7, 9}) Write(NameOf(offset, ".snapshot"), "of producers");
  Open(/*clean=*/false, 0);
  ExpectOnline();
  EXPECT_EQ(log->log_end_offset(), 2);
  EXPECT_EQ(BaseOffsets(), (Offsets{0}));
  const std::string at = absl::StrCat(BatchAt(0, 2).size());
  EXPECT_EQ(NamesWith(".aside"), (std::vector<std::string>{
                                     absl::StrCat(NameOf(0), ".", at, ".aside"),
                                     absl::StrCat(NameOf(5), ".0.aside"),
                                 }));
  EXPECT_EQ(ReadFile(absl::StrCat(NameOf(0), ".", at, ".aside")), torn);
  EXPECT_EQ(ReadFile(absl::StrCat(NameOf(5), ".0.aside")), later);
  // Kafka would believe one of the producers of records that are gone.
  EXPECT_EQ(NamesWith(".snapshot"),
            (std::vector<std::string>{NameOf(0, ".snapshot"), NameOf(2, ".snapshot")}));
  // No start looks into them, and the same offsets can be cut again.
  EXPECT_EQ(Add(MakeBatch("new")), 2);
  log.reset();
  Write(NameOf(0), BatchAt(0, 2) + "another end, torn off at the same position");
  Open(/*clean=*/false, 0);
  EXPECT_EQ(log->log_end_offset(), 2);
  EXPECT_EQ(NamesWith(".aside").size(), 3u);
  EXPECT_EQ(ReadFile(absl::StrCat(NameOf(0), ".", at, ".aside")), torn);
}

// A kill ends a write between two pages. No retention would ever remove a copy of the first part.
TEST_F(LogOpeningTest, AnUnfinishedLastBatchIsNotKept) {
  const std::string unfinished = BatchAt(2, 3);
  for (size_t size_bytes = 1; size_bytes < unfinished.size(); ++size_bytes) {
    WriteSegment(0, {BatchAt(0, 2), unfinished.substr(0, size_bytes)});
    Open(/*clean=*/false, 0);
    ExpectOnline();
    EXPECT_EQ(ReadFile(NameOf(0)), BatchAt(0, 2));
    ASSERT_TRUE(NamesWith(".aside").empty()) << size_bytes;
    log.reset();
  }
}

// A gzip or LZ4 header, or a value with numbers, may read as a small offset and have the magic.
TEST_F(LogOpeningTest, AnUnfinishedBatchWhoseRecordsResembleAHeaderIsNotKept) {
  std::string lookalike = BatchAt(255).substr(0, batch::kHeaderBytes);
  StoreBigEndian<int32_t>(lookalike.data() + batch::kLengthAt, 1 << 20);
  std::string unfinished = BatchAt(2, 30).substr(0, 300);
  unfinished.replace(100, lookalike.size(), lookalike);
  WriteSegment(0, {BatchAt(0, 2), unfinished});
  Open(/*clean=*/false, 0);
  ExpectOnline();
  EXPECT_EQ(ReadFile(NameOf(0)), BatchAt(0, 2));
  EXPECT_TRUE(NamesWith(".aside").empty());
}

// A first batch that leaves `written_bytes` of its page to the next one.
std::string BatchBeforePageEnd(size_t written_bytes) {
  const size_t overhead_bytes = MakeBatch("v", 1, 3000).size() - 3000;
  return MakeBatch("v", 1, File::kPageBytes - written_bytes - overhead_bytes);
}

TEST_F(LogOpeningTest, AnUnfinishedBatchBeforePaddingIsNotKept) {
  const std::string unfinished = BatchAt(1, 3);
  // The batch's last byte is a zero.
  for (size_t size_bytes = 1; size_bytes < unfinished.size() - 1; ++size_bytes) {
    const std::string first = BatchBeforePageEnd(size_bytes);
    WriteSegment(0, {first, unfinished.substr(0, size_bytes), std::string(28 << 10, '\0')});
    Open(/*clean=*/false, 0);
    ExpectOnline();
    EXPECT_TRUE(ReadFile(NameOf(0)) == first) << size_bytes;
    ASSERT_TRUE(NamesWith(".aside").empty()) << size_bytes;
    log.reset();
  }
}

TEST_F(LogOpeningTest, ADamagedBatchBeforePaddingIsSetAside) {
  for (const size_t position : {batch::kLengthAt + 2, batch::kHeaderBytes + 3}) {
    std::string bytes = BatchAt(0, 3);
    bytes[position] ^= 0x20;
    bytes.resize(32 << 10);
    WriteSegment(0, {bytes});
    Open(/*clean=*/false, 0);
    ExpectOnline();
    log.reset();
  }
  EXPECT_EQ(NamesWith(".aside").size(), 2u);
}

TEST_F(LogOpeningTest, BatchesThatADamagedLengthHidesAreSetAside) {
  std::string too_long = BatchAt(2);
  too_long[batch::kLengthAt + 1] ^= 1;
  std::string scrambled = too_long;
  scrambled[batch::kCrcAt] ^= 1;
  const std::string aside = absl::StrCat(NameOf(0), ".", BatchAt(0, 2).size(), ".aside");
  const std::string unfinished = BatchAt(3, 3).substr(0, batch::kHeaderBytes + 1);
  for (const std::string& tail :
       {too_long, too_long + std::string(100, '\0'), scrambled + BatchAt(3), scrambled + BatchAt(9),
        scrambled + unfinished}) {
    WriteSegment(0, {BatchAt(0, 2), tail});
    Open(/*clean=*/false, 0);
    ExpectOnline();
    ASSERT_EQ(NamesWith(".aside"), std::vector{aside});
    EXPECT_EQ(ReadFile(aside), tail);
    log.reset();
    ASSERT_TRUE(disk.Remove(PathOf(aside)).ok());
  }
}

TEST_F(LogOpeningTest, ZerosBehindTheLastBatchAreNotKept) {
  // Kafka's log.preallocate, or a power loss after the file had grown.
  WriteSegment(0, {BatchAt(0), std::string(3 << 20, '\0')});
  WriteSegment(7, {std::string(5000, '\0')});
  Open(/*clean=*/false, 0);
  ExpectOnline();
  EXPECT_EQ(log->log_end_offset(), 1);
  EXPECT_EQ(ReadFile(NameOf(0)), BatchAt(0));
  EXPECT_TRUE(NamesWith(".aside").empty());
  EXPECT_TRUE(NamesWith(NameOf(7, "")).empty());
}

TEST_F(LogOpeningTest, DamageThatNoCrashExplainsLeavesTheFilesAsTheyAre) {
  WriteSegment(0, {BatchAt(0), std::string(100, 'x')});
  WriteSegment(2, {BatchAt(2)});
  Open(/*clean=*/false, /*recovery_point=*/3);
  EXPECT_TRUE(log->is_offline());
  EXPECT_EQ(ReadFile(NameOf(0)), BatchAt(0) + std::string(100, 'x'));
  EXPECT_EQ(ReadFile(NameOf(2)), BatchAt(2));
}

// --- Indexes.

class LogIndexTest : public LogOpeningTest {
 protected:
  static constexpr int kCount = 400;

  // Batches of one record each over several segments, closed; the bases of the segments.
  std::vector<std::string> Fill(int32_t segment_index_bytes = 10485760) {
    options.config.segment_bytes = 30'000;
    options.config.index_interval_bytes = 0;
    options.config.segment_index_bytes = segment_index_bytes;
    WriteSegment(0, {});
    Open(/*clean=*/true);
    for (int i = 0; i < kCount; ++i) Add(MakeBatch("v", 1, 20, kTestNow + i));
    EXPECT_TRUE(log->Close().ok());
    log.reset();
    std::vector<std::string> bases = NamesWith(".log");
    for (std::string& base : bases) base.resize(base.size() - 4);
    return bases;
  }
  void ExpectAllFound() {
    ExpectOnline();
    for (int64_t n = 0; n < kCount; ++n) {
      ASSERT_EQ(log->OffsetForTimestamp(kTestNow + n, INT64_MAX).offset, n);
      ASSERT_EQ(RecordBatchView(BytesOf(Read(n, 1).slice)).base_offset(), n);
    }
    EXPECT_EQ(log->OffsetForTimestamp(kTestNow + kCount, INT64_MAX).offset, -1);
  }
};

TEST_F(LogIndexTest, IndexesThatDoNotCoverTheirSegmentAreRebuilt) {
  for (const bool clean : {true, false}) {
    for (const std::vector<absl::string_view>& lost : std::vector<std::vector<absl::string_view>>{
             {".index", ".timeindex"}, {".index"}, {".timeindex"}}) {
      const std::vector<std::string> bases = Fill();
      ASSERT_GE(bases.size(), 2u);
      for (const std::string& base : bases) {
        for (const absl::string_view kind : lost) Write(base + std::string(kind), "");
      }
      Open(clean, kCount);
      EXPECT_TRUE(log->was_recovered());
      ExpectAllFound();
      for (const absl::string_view kind : lost) {
        EXPECT_GT(ReadFile(bases[0] + std::string(kind)).size(), 0u) << clean;
      }
      log.reset();
      for (const std::string& name : NamesWith("")) {
        if (name != "partition.metadata") ASSERT_TRUE(disk.Remove(PathOf(name)).ok());
      }
    }
  }
}

TEST_F(LogIndexTest, ATimeIndexThatEndsEarlyIsRebuilt) {
  const std::string base = Fill()[0];
  const std::string whole = ReadFile(base + ".timeindex");
  for (const bool clean : {true, false}) {
    Write(base + ".timeindex", whole.substr(0, 5 * TimeIndex::kEntryBytes));
    Open(clean, kCount);
    ExpectAllFound();
    EXPECT_EQ(ReadFile(base + ".timeindex"), whole);
    log.reset();
  }
}

TEST_F(LogIndexTest, AfterAPowerLossZerosInAnIndexAreFound) {
  options.config.segment_bytes = 1 << 20;
  options.config.index_interval_bytes = 0;
  WriteSegment(0, {});
  Open(/*clean=*/true);
  for (int i = 0; i < 1200; ++i) Add(MakeBatch("v", 1, 20, kTestNow + i));
  ASSERT_TRUE(log->Close().ok());
  log.reset();
  WriteSegment(1200, {BatchAt(1200)});
  for (const char* kind : {".index", ".timeindex"}) {
    const std::string whole = ReadFile(NameOf(0, kind));
    ASSERT_GT(whole.size(), 8192u);
    // One page, before the block of entries that every start looks at.
    Write(NameOf(0, kind), whole.substr(0, 2048) + std::string(2048, '\0') + whole.substr(4096));
    Open(/*clean=*/false, 1201);
    ExpectOnline();
    EXPECT_EQ(ReadFile(NameOf(0, kind)), whole);
    log.reset();
  }
}

// Kafka 4.4 maps the indexes of the last segment with segment.index.bytes, rounded down to whole
// entries, and refuses to start when they hold more.
TEST_F(LogIndexTest, ASegmentIsFinishedWhenAnIndexIsFull) {
  constexpr int32_t kIndexBytes = 1000;
  const std::vector<std::string> bases = Fill(kIndexBytes);
  EXPECT_GE(bases.size(), 5u);
  for (const std::string& base : bases) {
    EXPECT_LE(ReadFile(base + ".index").size(), size_t{kIndexBytes});
    EXPECT_LE(ReadFile(base + ".timeindex").size(), size_t{kIndexBytes});
  }
  // Not before it is: the time index keeps room for one more.
  EXPECT_EQ(ReadFile(bases[1] + ".timeindex").size(),
            (kIndexBytes / TimeIndex::kEntryBytes - 1) * TimeIndex::kEntryBytes);
  Open(/*clean=*/true, kCount);
  ExpectAllFound();
}

TEST_F(LogIndexTest, ALastSegmentWhoseIndexesAreTooLargeIsFinishedAtTheStop) {
  const std::vector<std::string> before = Fill();
  options.config.segment_index_bytes = 100;
  Open(/*clean=*/true, kCount);
  ASSERT_TRUE(log->Close().ok());
  log.reset();
  EXPECT_EQ(NamesWith(".log").size(), before.size() + 1);
  EXPECT_EQ(ReadFile(NameOf(kCount, ".index")), "");
  EXPECT_EQ(ReadFile(NameOf(kCount, ".timeindex")), "");
  Open(/*clean=*/true, kCount);
  EXPECT_FALSE(log->was_recovered());
  ExpectAllFound();
}

// --- A compaction that a crash interrupted: the rows of Kafka's table, see
// interrupted_compaction.h.

class InterruptedCompactionTest : public LogOpeningTest {
 protected:
  // Three old segments, of which the first two become one new segment 0; and the last.
  void SetUp() override {
    LogOpeningTest::SetUp();
    WriteSegment(0, {BatchAt(0), BatchAt(1)});
    WriteSegment(10, {BatchAt(10), BatchAt(11)});
    WriteSegment(20, {BatchAt(20)});
    WriteSegment(30, {BatchAt(30)});
    for (const int64_t base_offset : {0, 10, 20, 30}) {
      Write(NameOf(base_offset, ".snapshot"), "of the producers");
    }
  }
  void WriteNew(int64_t base_offset, absl::string_view suffix) {
    const std::string bytes = base_offset == 0 ? BatchAt(1) + BatchAt(11) : BatchAt(20);
    Write(NameOf(base_offset, absl::StrCat(".log", suffix)), bytes);
    Write(NameOf(base_offset, absl::StrCat(".index", suffix)), "");
    Write(NameOf(base_offset, absl::StrCat(".timeindex", suffix)), "");
  }
  void Delete(int64_t base_offset, absl::string_view kind) {
    ASSERT_TRUE(disk.Rename(PathOf(NameOf(base_offset, kind)),
                            PathOf(NameOf(base_offset, absl::StrCat(kind, ".deleted"))))
                    .ok());
  }
  void ExpectAfterOpening(const Offsets& offsets) {
    for (const bool clean : {false, true}) {
      Open(clean, 31);
      ExpectOnline();
      EXPECT_EQ(BaseOffsets(), offsets);
      for (const char* suffix : {".cleaned", ".swap", ".deleted"}) {
        EXPECT_TRUE(NamesWith(suffix).empty()) << suffix;
      }
      ASSERT_TRUE(log->Close().ok());
      log.reset();
    }
  }
  const Offsets kOld{0, 1, 10, 11, 20, 30};
  const Offsets kNew{1, 11, 20, 30};
};

TEST_F(InterruptedCompactionTest, WhileWritingTheOldDataStays) {
  WriteNew(0, ".cleaned");
  Write(NameOf(0, ".log.cleaned"), BatchAt(1).substr(0, 50));
  ExpectAfterOpening(kOld);
}

TEST_F(InterruptedCompactionTest, BeforeAllHadTheirSwapNamesTheOldDataStays) {
  WriteNew(20, ".swap");
  WriteNew(0, ".cleaned");
  ExpectAfterOpening(kOld);
}

TEST_F(InterruptedCompactionTest, WithinOneSegmentsRenamesTheOldDataStays) {
  WriteNew(0, ".cleaned");
  ASSERT_TRUE(disk.Rename(PathOf(NameOf(0, ".log.cleaned")), PathOf(NameOf(0, ".log.swap"))).ok());
  ExpectAfterOpening(kOld);
}

TEST_F(InterruptedCompactionTest, WhenAllHadTheirSwapNamesTheNewDataStands) {
  WriteNew(0, ".swap");
  WriteNew(20, ".swap");
  ExpectAfterOpening(kNew);
  EXPECT_TRUE(NamesWith(NameOf(10, "")).empty());
}

TEST_F(InterruptedCompactionTest, WhileTheOldOnesWereRemovedTheNewDataStands) {
  WriteNew(0, ".swap");
  Delete(0, ".log");
  Delete(10, ".log");
  ExpectAfterOpening(kNew);
}

TEST_F(InterruptedCompactionTest, WhileTheNewOnesGotTheirNamesTheNewDataStands) {
  WriteNew(0, "");
  for (const char* kind : {".log", ".snapshot"}) Delete(10, kind);
  ASSERT_TRUE(disk.Rename(PathOf(NameOf(0, ".index")), PathOf(NameOf(0, ".index.swap"))).ok());
  ExpectAfterOpening(kNew);
}

TEST_F(InterruptedCompactionTest, ADamagedNewSegmentRemovesNothing) {
  WriteNew(0, ".swap");
  Write(NameOf(0, ".log.swap"), BatchAt(1) + "damage");
  Open(/*clean=*/false, 31);
  EXPECT_TRUE(log->is_offline());
  EXPECT_TRUE(absl::StrContains(log->offline_reason().message(), ".log.swap at position"));
  EXPECT_EQ(ReadFile(NameOf(0)), BatchAt(0) + BatchAt(1));
  EXPECT_EQ(ReadFile(NameOf(10)), BatchAt(10) + BatchAt(11));
}

// --- Message formats 0 and 1. Kafka 4.4 answers a fetch with the stored bytes, whatever its
// version, and finds records of format 1 by their timestamps, those of format 0 never.

TEST_F(LogOpeningTest, FollowerStoresMessagesOfFormats0And1) {
  const std::string records =
      LegacyMessage(0, 0, "", 0) + LegacyMessage(5, 1, "newer", kTestNow) + BatchAt(6);
  std::string damaged = records;
  damaged[legacy::kMinBytes - 1] ^= 1;
  WriteSegment(0, {});
  Open(/*clean=*/false, -1);
  for (const std::string& bytes : {damaged, records}) {
    Append append(bytes);
    append.request.origin = AppendOrigin::kReplication;
    log->Append(&append.request);
    EXPECT_EQ(append.request.error == ErrorCode::kNone, bytes == records);
  }
  ASSERT_TRUE(log->Close().ok());
  Open(/*clean=*/false, -1);
  ExpectOnline();
  EXPECT_EQ(BytesOf(Read(0).slice), records);
}

TEST_F(LogOpeningTest, SegmentsOfFormats0And1AreServedAsTheyAre) {
  std::string inner;
  for (int i = 0; i < 4; ++i) inner += LegacyMessage(i, 1, "inner", kTestNow + 6 + i);
  const std::string first = LegacyMessage(0, 0, "", 0) + LegacyMessage(1, 0, "old", 0);
  const std::string second =
      LegacyMessage(5, 1, "newer", kTestNow + 5) +
      LegacyMessage(9, 1, Compress(Codec::kGzip, inner), kTestNow + 9, Codec::kGzip);
  for (const bool clean : {false, true}) {
    WriteSegment(0, {first});
    WriteSegment(2, {second, BatchAt(10)});
    WriteSegment(11, {LegacyMessage(11, 0, "", 0)});
    Open(clean, clean ? 12 : -1);
    ExpectOnline();
    EXPECT_EQ(log->log_end_offset(), 12);
    EXPECT_EQ(BytesOf(Read(0).slice), first);
    EXPECT_EQ(BytesOf(Read(2).slice), second + BatchAt(10));
    // An offset inside a compressed message.
    EXPECT_EQ(BytesOf(Read(7).slice).substr(0, 20), second.substr(39, 20));
    for (int64_t n = 5; n <= 10; ++n) {
      const TimestampResult found = log->OffsetForTimestamp(kTestNow + n, INT64_MAX);
      EXPECT_EQ(found.error, ErrorCode::kNone);
      EXPECT_EQ(found.offset, n);
      EXPECT_EQ(found.timestamp, kTestNow + n);
    }
    EXPECT_EQ(log->OffsetForTimestamp(0, INT64_MAX).offset, 5);
    EXPECT_EQ(Add(MakeBatch("new"), 1), 12);
    log.reset();
  }
}

// Such a message names only its last offset. A share group acquires the offsets up to next_offset.
TEST_F(LogOpeningTest, AReadEndsBeforeTheFirstOffsetOfTheNextCompressedMessage) {
  std::string inner;
  for (int i = 0; i < 4; ++i) inner += LegacyMessage(i, 1, std::string(2000, 'x'), kTestNow);
  // Only the attributes tell of a codec, so that each message is long enough for an index entry.
  const auto message = [&](int64_t last) {
    return LegacyMessage(last, 1, inner, kTestNow, Codec::kGzip);
  };
  std::string segment;
  for (int64_t last = 3; last < 80; last += 4) segment += message(last);
  WriteSegment(0, {segment});
  Open(/*clean=*/false, -1);
  const int64_t size_bytes = std::ssize(message(0));
  for (const int64_t count : {1, 3, 5}) {
    EXPECT_EQ(Read(0, INT32_MAX, 4 * count).next_offset, 4 * count);
    for (int64_t offset = 0; offset < 40; offset += 4 * count)
      EXPECT_EQ(Read(offset, count * size_bytes + 1).next_offset, offset + 4 * count) << count;
  }
}

TEST_F(LogOpeningTest, ATornMessageOfFormat1IsCut) {
  const std::string whole = LegacyMessage(0, 1, "value", 5);
  for (const size_t torn_bytes : {size_t{5}, size_t{30}, whole.size() - 1}) {
    WriteSegment(0, {whole, LegacyMessage(1, 1, "value", 5).substr(0, torn_bytes)});
    Open(/*clean=*/false, 1);
    ExpectOnline();
    EXPECT_EQ(log->log_end_offset(), 1);
    EXPECT_EQ(ReadFile(NameOf(0)), whole);
    log.reset();
  }
}

}  // namespace
}  // namespace gyre
