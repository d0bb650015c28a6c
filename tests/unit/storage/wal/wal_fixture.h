// A data directory with a small write-ahead log, on a disk in memory whose thread runs when told.
#ifndef GYRE_TESTS_UNIT_STORAGE_WAL_WAL_FIXTURE_H_
#define GYRE_TESTS_UNIT_STORAGE_WAL_WAL_FIXTURE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/storage/log_manager.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {

class WalFixture : public ::testing::Test {
 protected:
  static constexpr const char* kWalPath = "/data/.gyre-wal";
  // Partition 0 of this id has phase 0, so its first lazy sync ends a whole period.
  static constexpr Uuid kTopicId{7, 0};

  WalFixture() {
    options_.file_io = &file_io_;
    options_.clock = &clock_;
    options_.recovery_thread_count = 0;
    options_.wal = {.is_enabled = true,
                    .max_bytes = 64 * wal::kBlockBytes,
                    .buffer_bytes = 4 * wal::kBlockBytes,
                    .bypass_bytes = 5000};
  }
  ~WalFixture() override { Kill(); }

  absl::Status TryStart() {
    directory_ = *DataDirectory::Open(disk_, "/data",
                                      {.fresh_cluster_id = Uuid{1, 1},
                                       .fresh_directory_id = Uuid{2, 2},
                                       .max_open_files = max_open_files_});
    auto manager = LogManager::Open(*directory_, options_);
    if (!manager.ok()) return manager.status();
    manager_ = *std::move(manager);
    file_io_.RunAll();
    return absl::OkStatus();
  }
  void Start() { ASSERT_EQ(TryStart(), absl::OkStatus()); }
  void StartWith(int partition_count) {
    Start();
    for (int i = 0; i < partition_count; ++i) Create(i);
  }
  void Create(int partition, const Uuid& topic_id = kTopicId) {
    ASSERT_TRUE(manager_->Create({"t", partition}, topic_id, options_.default_config).ok());
    ASSERT_TRUE(Log(partition).StartLeaderEpoch(epoch_).ok());
  }
  void Kill() {
    file_io_.RunAll();
    manager_.reset();
    directory_.reset();
  }
  void CutPower() {
    disk_.PowerLoss(PowerLossMode::kDropUnsynced);
    Kill();
  }
  void ExpectDurableRecordsToSurvive(int partition_count) {
    std::vector<int64_t> durable(partition_count);
    for (int i = 0; i < partition_count; ++i) durable[i] = Log(i).durable_offset();
    CutPower();
    Start();
    for (int i = 0; i < partition_count; ++i) EXPECT_GE(Log(i).log_end_offset(), durable[i]) << i;
  }

  PartitionLog& Log(int partition) { return *manager_->Find({"t", partition}); }
  WalStats Stats() { return manager_->DirectoryStates()[0].wal; }
  // Appends one record, and leaves the disk's thread alone.
  void Add(int partition, size_t value_bytes = 20, bool is_one_of_many = false) {
    AddBatch(partition, MakeBatch(std::to_string(batch_count_++), 1, value_bytes), is_one_of_many);
  }
  void AddBatch(int partition, std::string batch, bool is_one_of_many = false) {
    Append append(std::move(batch), epoch_);
    append.request.is_one_of_many = is_one_of_many;
    Log(partition).Append(&append.request);
    ASSERT_EQ(append.request.error, ErrorCode::kNone) << append.request.message;
  }
  void AddDurably(int partition, size_t value_bytes = 20) {
    Add(partition, value_bytes);
    file_io_.RunAll();
    ASSERT_EQ(Log(partition).durable_offset(), Log(partition).log_end_offset());
  }
  // One durable write with a record for each of the first partitions.
  void AddRound(int partition_count) {
    for (int i = 0; i < partition_count; ++i) Add(i, 20, /*is_one_of_many=*/true);
    Log(0).StartWalWrite();
    file_io_.RunAll();
  }

  std::string Bytes(const std::string& path) { return *disk_.ReadFile(path); }
  std::string SegmentBytes(int partition) {
    return Bytes(Log(partition).path() + "/00000000000000000000.log");
  }
  void Overwrite(const std::string& path, int64_t position, absl::string_view bytes) {
    const FileRef file = *disk_.Open(path, OpenMode::kReadWrite);
    ASSERT_TRUE(file->WriteAll(position, bytes.data(), bytes.size()).ok());
    ASSERT_TRUE(file->Sync().ok());
  }
  // The contents of the directory's ".aside" files.
  std::vector<std::string> Aside(const std::string& directory = "/data") {
    std::vector<std::string> contents;
    const std::vector<std::string> names = *disk_.List(directory);
    for (const std::string& name : names) {
      if (absl::EndsWith(name, ".aside"))
        contents.push_back(Bytes(absl::StrCat(directory, "/", name)));
    }
    return contents;
  }
  int EntryCount() {
    int count = 0;
    EXPECT_TRUE(
        wal::ReadEntries(disk_, "/data", [&](const wal::Entry&, int64_t) { ++count; }).ok());
    return count;
  }
  // Kafka and Gyre's releases also write an epoch without records to its file.
  void SaveEveryEpoch() { ASSERT_EQ(Log(0).CopyEpochsTo(disk_, Log(0).path()), absl::OkStatus()); }
  // Runs `work` as a broker that knows no write-ahead log, and stops that broker cleanly.
  template <typename Work>
  void RunAnotherBroker(Work work) {
    ASSERT_TRUE(disk_.Rename(kWalPath, "/unknown").ok());
    Start();
    ASSERT_TRUE(Log(0).StartLeaderEpoch(++epoch_).ok());
    work();
    ASSERT_TRUE(manager_->Close(1).ok());
    SaveEveryEpoch();
    Kill();
    ASSERT_TRUE(disk_.Rename("/unknown", kWalPath).ok());
  }

  FaultInjectingFileSystem disk_{1};
  ManualClock clock_{0, kTestNow};
  ManualFileIo file_io_;
  LogManagerOptions options_;
  std::unique_ptr<DataDirectory> directory_;
  std::unique_ptr<LogManager> manager_;
  size_t max_open_files_ = 1024;
  int32_t epoch_ = 0;
  int batch_count_ = 0;
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_STORAGE_WAL_WAL_FIXTURE_H_
