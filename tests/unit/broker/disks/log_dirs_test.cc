// A broker with several disks, which fill, fail, vanish and come back.
#include <cerrno>
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/broker/partitions/storage_health.h"
#include "engine/metrics/exposition.h"
#include "engine/storage/open_files/open_file_cache.h"
#include "gtest/gtest.h"
#include "proto/delete_topics.h"
#include "proto/describe_log_dirs.h"
#include "proto/fetch.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

constexpr ErrorCode kOk = ErrorCode::kNone;
constexpr ErrorCode kStorageError = ErrorCode::kKafkaStorageError;

// Each top directory is a disk of `total_bytes`.
class SmallDisks final : public OpenFileCache {
 public:
  using OpenFileCache::OpenFileCache;
  absl::StatusOr<DiskSpace> Space(const std::string& path) override {
    return DiskSpace{total_bytes, total_bytes - UsedBytes(path)};
  }
  int64_t total_bytes = 1'000'000;

 private:
  int64_t UsedBytes(const std::string& path) {
    const auto names = List(path);
    if (!names.ok()) return std::ssize(ReadFile(path).value_or(""));
    int64_t used_bytes = 0;
    for (const std::string& name : *names) used_bytes += UsedBytes(absl::StrCat(path, "/", name));
    return used_bytes;
  }
};

// The metadata log and t-1 are in /a, t-0 is in /b. Each partition has one record.
class LogDirsTest : public testing::Test, public TestBroker {
 protected:
  void SetUp() override {
    options.file_system = &disks_;
    options.directory.max_open_files = 16;
    ASSERT_TRUE(Restart("/a,/b").ok());
    ASSERT_EQ(CreateTopic("t", 2), kOk);
    for (const int partition : {0, 1}) ASSERT_EQ(Add("t", partition).base_offset, 0);
  }
  void TearDown() override { Crash(); }

  absl::Status Restart(const std::string& log_dirs) {
    if (broker != nullptr) GYRE_RETURN_IF_ERROR(Close());
    options.log_dir = log_dirs;
    ++options.seed;
    return Open();
  }
  proto::ProduceResponse::Partition Add(absl::string_view topic, int partition,
                                        size_t size_bytes = 20) {
    const std::string batch = MakeBatch("a", 1, size_bytes);
    return Call(MakeProduce(topic, batch, -1, partition), 9)
        .responses.at(0)
        .partition_responses.at(0);
  }
  ErrorCode Delete(absl::string_view topic) {
    proto::DeleteTopicsRequest request;
    request.topic_names = {topic};
    return Call(request, 5).responses.at(0).error_code;
  }
  // DescribeLogDirs in one line.
  std::string Layout() {
    proto::DescribeLogDirsRequest request;
    request.topics.reset();
    std::string text;
    for (const auto& result : Call(request, 4).results) {
      absl::StrAppend(&text, result.log_dir, result.error_code == kOk ? "" : " offline");
      for (const auto& topic : result.topics) {
        for (const auto& each : topic.partitions)
          absl::StrAppend(&text, " ", topic.name, each.partition_index);
      }
      text += ";";
    }
    return text;
  }
  void StopAndMove(const std::string& from, const std::string& to) {
    ASSERT_TRUE(Close().ok());
    ASSERT_TRUE(disk.RemoveRecursively(to).ok());
    ASSERT_TRUE(disk.Rename(from, to).ok());
  }
  static testing::AssertionResult Says(const absl::Status& status, absl::string_view words) {
    return testing::AssertionResult(absl::StrContains(status.message(), words)) << status;
  }
  void FillB() {
    for (int i = 0; i < 100; ++i) {
      if (Add("t", 0, 20'000).error_code != kOk) return;
    }
    FAIL() << "the disk never became full";
  }

  SmallDisks disks_{disk, 1000};
};

TEST_F(LogDirsTest, DirectoriesMayBeReorderedAndAdded) {
  ASSERT_TRUE(Restart("/c, /b,/a").ok());
  ASSERT_EQ(CreateTopic("u", 3), kOk);
  EXPECT_EQ(Layout(), "/a t1;/b t0 u1;/c u0 u2;");
  EXPECT_EQ(Add("t", 0).base_offset, 1);
  EXPECT_TRUE(broker->Health().ok());
}

TEST_F(LogDirsTest, RepeatedNestedEmptyAndForeignDirectoriesAreRefused) {
  EXPECT_TRUE(Says(Restart("/a,/b,/b/"), "repeats"));
  EXPECT_TRUE(Says(Restart("/a,/a/x"), "inside"));
  EXPECT_TRUE(Says(Restart("/a,"), "empty entry"));
  ASSERT_TRUE(Restart("/other").ok());
  EXPECT_TRUE(Says(Restart("/a,/other"), "different clusters"));
}

TEST_F(LogDirsTest, PartitionsOfAnAbsentDiskAreOfflineUntilTheDiskIsBack) {
  StopAndMove("/b", "/unmounted");
  ASSERT_TRUE(disk.CreateDirectory("/b").ok());
  for (const char* log_dirs : {"/a,/b", "/b,/a", "/a"}) {
    ASSERT_TRUE(Restart(log_dirs).ok());
    EXPECT_EQ(Add("t", 0).error_code, kStorageError);
    EXPECT_EQ(Add("t", 1).error_code, kOk);
    EXPECT_TRUE(Says(broker->Health(), "--log_dirs_lost="));
    EXPECT_TRUE(disk.List("/b").value().empty());
  }
  StopAndMove("/unmounted", "/b");
  ASSERT_TRUE(Restart("/a,/b").ok());
  EXPECT_EQ(Add("t", 0).base_offset, 1);
}

TEST_F(LogDirsTest, TheBrokerDoesNotStartWithoutTheDiskOfTheMetadataLog) {
  ASSERT_EQ(Delete("t"), kOk);
  StopAndMove("/a", "/unmounted");
  EXPECT_TRUE(Says(Restart("/a,/b"), "/a is missing"));
}

TEST_F(LogDirsTest, PartitionsOfALostDiskBeginAnewAndOutrankTheirOldCopies) {
  options.lost_directory_ids = {broker->logs().directories().back()->directory_id()};
  StopAndMove("/b", "/old");
  ASSERT_TRUE(Restart("/a,/b").ok());
  for (const int offset : {0, 1}) EXPECT_EQ(Add("t", 0).base_offset, offset);
  options.lost_directory_ids.clear();
  ASSERT_TRUE(Restart("/old,/a,/b").ok());
  EXPECT_EQ(Add("t", 0).base_offset, 2);
  EXPECT_TRUE(broker->Health().ok());
}

TEST_F(LogDirsTest, APartitionThatWasMovedKeepsItsOffsetsAndGetsItsNewDirectoryRecorded) {
  ASSERT_EQ(Add("t", 1).base_offset, 1);
  ASSERT_EQ(broker->replicas().Find("t", 1)->DeleteRecordsBefore(Offset(1)), kOk);
  StopAndMove("/a/t-1", "/b/t-1");
  ASSERT_TRUE(Restart("/a,/b").ok());
  EXPECT_TRUE(broker->Health().ok());
  EXPECT_EQ(Add("t", 1).log_start_offset, 1);
  ASSERT_TRUE(Restart("/a").ok());
  EXPECT_EQ(Add("t", 1).error_code, kStorageError);
}

TEST_F(LogDirsTest, AnOutdatedCopyIsNotServedWhileTheCurrentCopyIsOffline) {
  options.lost_directory_ids = {broker->logs().directories().back()->directory_id()};
  StopAndMove("/b", "/old");
  ASSERT_TRUE(Restart("/a,/b").ok());
  for (const int offset : {0, 1, 2}) ASSERT_EQ(Add("t", 0).base_offset, offset);
  options.lost_directory_ids.clear();
  StopAndMove("/b", "/unmounted");
  ASSERT_TRUE(Restart("/a,/b,/old").ok());
  EXPECT_EQ(Add("t", 0).error_code, kStorageError);
  StopAndMove("/unmounted", "/b");
  ASSERT_TRUE(Restart("/a,/b,/old").ok());
  EXPECT_EQ(Add("t", 0).base_offset, 3);
}

TEST_F(LogDirsTest, APartitionThatWasMovedOffAFailingDiskIsRecovered) {
  ASSERT_TRUE(Restart("/a,/b").ok());
  ASSERT_EQ(Add("t", 0).base_offset, 1);
  disk.InjectFault({Fault::Operation::kSync, 1, EIO, true, "/b"});
  ASSERT_FALSE(Close().ok());
  disk.ClearFaults();
  ASSERT_TRUE(disk.Rename("/b/t-0", "/a/t-0").ok());
  const std::string path = "/a/t-0/00000000000000000000.log";
  std::string torn = disk.ReadFile(path).value();
  torn.back() ^= 1;
  ASSERT_TRUE(disk.WriteFileAtomically(path, torn).ok());
  ASSERT_TRUE(Restart("/a,/b").ok());
  EXPECT_EQ(Add("t", 0).base_offset, 1);
}

TEST_F(LogDirsTest, AFailingDiskTakesOnlyItsOwnPartitionsOffline) {
  ASSERT_EQ(CreateTopic("idle"), kOk);
  disk.InjectFault({Fault::Operation::kSync, 1, EIO, true, "/b"});
  EXPECT_EQ(Add("t", 0).error_code, kStorageError);
  broker->CheckDisks();
  EXPECT_TRUE(Says(broker->Health(), "data directory /b has failed"));
  EXPECT_TRUE(broker->replicas().IsOffline("idle", 0));
  EXPECT_EQ(Add("t", 1).error_code, kOk);
  MetricSink sink;
  CollectDirectories(broker->logs(), false, sink);
  EXPECT_EQ(sink.Value("kafka_log_logmanager_offlinelogdirectorycount", ""), 1.0);

  ASSERT_EQ(Delete("t"), kOk);
  ASSERT_EQ(CreateTopic("t", 2), kOk);
  EXPECT_EQ(Layout(), "/a t0 t1;/b offline;");
  EXPECT_FALSE(Close().ok());
  ASSERT_TRUE(Restart("/a,/b").ok());
  broker->CheckDisks();
  EXPECT_EQ(Layout(), "/a t0 t1;/b offline;");
  Crash();
  disk.ClearFaults();
  ASSERT_TRUE(Restart("/a,/b").ok());
  EXPECT_EQ(Layout(), "/a t0 t1;/b idle0;");
}

TEST_F(LogDirsTest, OneFailingLogLeavesItsDirectoryOnline) {
  disk.InjectFault({Fault::Operation::kSync, 1, EIO, true, "/b/t-0"});
  EXPECT_EQ(Add("t", 0).error_code, kStorageError);
  broker->CheckDisks();
  EXPECT_EQ(Layout(), "/a t1;/b t0;");
}

TEST_F(LogDirsTest, AFullDiskRefusesItsProducersAndKeepsTheReserve) {
  ASSERT_EQ(CreateTopic("neighbour"), kOk);
  FillB();
  EXPECT_GE(disks_.Space("/b").value().usable_bytes, 50'000);
  EXPECT_TRUE(
      absl::StrContains(Add("neighbour", 0).error_message.value_or(""), "log_min_free_bytes"));
  EXPECT_TRUE(Says(broker->Health(), "/b is full"));
  EXPECT_EQ(Add("t", 1).error_code, kOk);
  ASSERT_EQ(CreateTopic("u", 2), kOk);
  EXPECT_EQ(Layout(), "/a t1 u0 u1;/b neighbour0 t0;");
  ASSERT_EQ(Delete("t"), kOk);
  EXPECT_EQ(Add("neighbour", 0).base_offset, 0);
  EXPECT_TRUE(broker->Health().ok());
}

TEST_F(LogDirsTest, AFullDiskKeepsTheSharedThreadsFromGrowingUntilItFails) {
  options.recovery_thread_count = 2;
  options.directory.max_open_files = 512;
  ASSERT_TRUE(Restart("/a,/b").ok());
  EXPECT_EQ(broker->logs().SyncThreads().max_count, 16);
  FillB();
  EXPECT_EQ(broker->logs().SyncThreads().max_count, 4);
  disk.InjectFault({Fault::Operation::kSync, 1, EIO, true, "/b"});
  broker->logs().Find({"t", 0})->GoOffline(absl::InternalError("a failed sync"));
  broker->CheckDisks();
  ASSERT_EQ(broker->logs().directories().size(), 1);
  EXPECT_EQ(broker->logs().SyncThreads().max_count, 16);
}

TEST_F(LogDirsTest, TheReserveCountsABatchAsItIsStored) {
  LogConfig config;
  config.compression.codec = Codec::kNone;
  broker->logs().Find({"t", 0})->UpdateConfig(config);
  const std::string batch = MakeBatch("a", 1, 600'000, kTestNow, {.codec = Codec::kGzip});
  EXPECT_EQ(Produce("t", batch).error_code, kOk);
  EXPECT_EQ(Produce("t", batch).error_code, kStorageError);
}

TEST_F(LogDirsTest, MetadataChangesAndDeletionsGoOnInsideTheReserve) {
  options.directory.min_free_bytes = disks_.total_bytes;
  ASSERT_TRUE(Restart("/a,/b").ok());
  EXPECT_EQ(Add("t", 1).error_code, kStorageError);
  EXPECT_EQ(broker->replicas().Find("t", 1)->DeleteRecordsBefore(Offset(1)), kOk);
  EXPECT_EQ(CreateTopic("u"), kOk);
  disks_.total_bytes *= 2;
  EXPECT_EQ(Add("t", 1).base_offset, 1);
}

TEST_F(LogDirsTest, AFetchGetsMorePartitionsThanThereAreDescriptors) {
  constexpr int kCount = 40;
  options.recovery_thread_count = 2;
  ASSERT_TRUE(Restart("/a,/b").ok());
  ASSERT_EQ(CreateTopic("wide", kCount), kOk);
  proto::FetchRequest request;
  request.topics.emplace_back().topic = "wide";
  for (int i = 0; i < kCount; ++i) {
    ASSERT_EQ(Add("wide", i).error_code, kOk);
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition = i;
    partition.partition_max_bytes = 1000;
  }
  ASSERT_TRUE(Restart("/a,/b").ok());
  const proto::FetchResponse response = Call(request, 12);
  for (size_t i = 0; i < kCount; ++i) {
    EXPECT_TRUE(
        absl::StrContains(response.responses.at(0).partitions.at(i).records.bytes(), "a0..."));
  }
  EXPECT_LE(broker->directory().file_system().stats().open_count, 8);
}

}  // namespace
}  // namespace gyre
