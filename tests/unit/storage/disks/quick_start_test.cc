// Starts that read little: summaries after a clean stop, resumed scans after a crash.
#include <cerrno>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "engine/base/crc32c.h"
#include "engine/base/random.h"
#include "engine/storage/log_manager.h"
#include "engine/storage/open_files/open_file_cache.h"
#include "engine/storage/recovery/log_summary.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

// Gives the files in memory stamps that change with their content. While `is_frozen`, the stamps
// are remembered and no file is read.
class StampedDisk final : public OpenFileCache {
 public:
  using OpenFileCache::OpenFileCache;
  absl::StatusOr<FileStamp> Stamp(const std::string& path) override {
    if (is_frozen) return stamps_[path];
    const std::string bytes = ReadFile(path).value_or("");
    return stamps_[path] = FileStamp{std::ssize(bytes), Crc32c(bytes), 1};
  }
  bool is_frozen = false;

 private:
  std::map<std::string, FileStamp> stamps_;
};

class Node {
 public:
  explicit Node(uint64_t seed = 1) : disk(seed) {
    file_io.set_immediate(true);
    Start();
  }
  void Start() {
    DataDirectoryOptions directory_options;
    directory_options.fresh_directory_id = Uuid{2, 2};
    directory = DataDirectory::Open(stamped, "/data", directory_options).value();
    LogManagerOptions options;
    options.file_io = &file_io;
    options.clock = &clock;
    options.recovery_thread_count = 0;
    manager = LogManager::Open(*directory, options).value();
    log = manager->Create({"t", 0}, Uuid{7, 8}, LogConfig()).value();
  }
  void Kill() {
    log.reset();
    manager.reset();
    directory.reset();
  }
  void Stop() {
    EXPECT_TRUE(manager->Close(1).ok());
    Kill();
  }
  int64_t Add(const std::string& batch) const {
    Append append(batch);
    log->Append(&append.request);
    EXPECT_EQ(append.request.error, ErrorCode::kNone) << append.request.message;
    return append.request.base_offset;
  }
  // Timestamps rise with the offsets, give or take `jitter_ms`.
  void AddMany(int count, size_t value_bytes = 3000, int64_t jitter_ms = 0) {
    for (int i = 0; i < count; ++i) {
      Add(MakeBatch("a", 1, value_bytes,
                    kTestNow + log->log_end_offset() + random.Between(0, jitter_ms)));
    }
  }
  static std::string PathOf(const char* suffix) {
    return "/data/t-0/" + LogSegment::FileName(0, suffix);
  }
  FileRef Open(const char* suffix) {
    return disk.Open(PathOf(suffix), OpenMode::kReadWrite).value();
  }
  std::string Indexes() {
    return disk.ReadFile(PathOf(".index")).value() + disk.ReadFile(PathOf(".timeindex")).value();
  }

  FaultInjectingFileSystem disk;
  StampedDisk stamped{disk, 100};
  Random random{3};
  ManualClock clock{0, kTestNow};
  ManualFileIo file_io;
  std::unique_ptr<DataDirectory> directory;
  std::unique_ptr<LogManager> manager;
  LogRef log;
};

TEST(QuickStartTest, AStartAfterACleanStopReadsNoFileOfALog) {
  Node node;
  LogConfig config;
  config.segment_bytes = 30'000;
  node.log->UpdateConfig(config);
  node.AddMany(25);
  node.Stop();
  node.stamped.is_frozen = true;
  node.disk.InjectFault({Fault::Operation::kRead, 1, EIO, true, "/t-0/"});
  node.Start();
  ASSERT_FALSE(node.log->is_offline());
  node.disk.ClearFaults();
  EXPECT_EQ(node.log->latest_leader_epoch(), 0);
  node.AddMany(5);
  for (int64_t offset = 0; offset < 30; ++offset) {
    EXPECT_EQ(node.log->OffsetForTimestamp(kTestNow + offset, INT64_MAX).offset, offset);
  }
}

TEST(QuickStartTest, ASummaryIsIgnoredAfterAnotherProgramChangedTheLog) {
  Node node;
  node.AddMany(3);
  node.Stop();
  BatchOptions options;
  options.base_offset = 3;
  const std::string batch = MakeBatch("b", 1, 20, kTestNow, options);
  const FileRef file = node.Open(".log");
  ASSERT_TRUE(file->WriteAll(file->SizeBytes().value(), batch.data(), batch.size()).ok());
  node.Start();
  EXPECT_EQ(node.log->log_end_offset(), 4);
}

TEST(QuickStartTest, DamagedSummariesAreNotUsed) {
  Node node;
  node.AddMany(3);
  node.Stop();
  const std::string bytes = node.disk.ReadFile("/data/.gyre-log-summaries").value();
  EXPECT_EQ(EncodeLogSummaries(DecodeLogSummaries(bytes)), bytes);
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string flipped = bytes;
    flipped[i] ^= 1;
    EXPECT_TRUE(DecodeLogSummaries(flipped).empty()) << i;
    EXPECT_TRUE(DecodeLogSummaries(bytes.substr(0, i)).empty()) << i;
  }
}

TEST(QuickStartTest, ARecoverySkipsSyncedRecordsAndStillKnowsTheirProducers) {
  for (const bool is_worth_a_snapshot : {false, true}) {
    Node node;
    BatchOptions producer;
    producer.producer_id = 5;
    producer.producer_epoch = 0;
    producer.base_sequence = 0;
    const std::string first = MakeBatch("p", 1, 20, kTestNow, producer);
    node.Add(first);
    node.AddMany(10, is_worth_a_snapshot ? 600'000 : 20'000);
    ASSERT_TRUE(node.manager->WriteCheckpoints().ok());
    node.AddMany(2);
    node.Kill();
    // A scan would meet this damage. Without a snapshot the headers are still replayed.
    ASSERT_TRUE(node.Open(".log")->WriteAll(is_worth_a_snapshot ? 8 : 70, "XXXX", 4).ok());
    node.Start();
    EXPECT_EQ(node.log->log_end_offset(), 13);
    EXPECT_EQ(node.Add(first), 0);
  }
}

TEST(QuickStartTest, AResumedRecoveryLeavesTheIndexesOfAFullScan) {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    Node node(seed);
    node.random = Random(seed);
    node.AddMany(120, 3000, node.random.Between(0, 40));
    ASSERT_TRUE(node.manager->WriteCheckpoints().ok());
    node.AddMany(20);
    if (seed % 2 == 0) node.log->MaybeSaveResumePoint();
    node.Kill();
    node.disk.PowerLoss(static_cast<PowerLossMode>(node.random.Between(0, 3)));
    const FileRef index = node.Open(seed % 3 == 0 ? ".index" : ".timeindex");
    const int64_t size_bytes = index->SizeBytes().value();
    ASSERT_TRUE(index->Truncate(node.random.Between(size_bytes / 2, size_bytes)).ok());
    if (seed % 5 == 0) {
      ASSERT_TRUE(index->Truncate(12'000).ok());  // Kafka preallocates its indexes.
    }
    node.Start();
    ASSERT_EQ(node.log->log_end_offset(), 140);
    const std::string resumed = node.Indexes();
    node.Kill();
    ASSERT_TRUE(node.disk.Remove(Node::PathOf(".index")).ok());
    node.Start();
    EXPECT_EQ(resumed, node.Indexes());
  }
}

}  // namespace
}  // namespace gyre
