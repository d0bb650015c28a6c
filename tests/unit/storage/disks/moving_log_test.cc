// The LogManager's part in moves between two data directories.
#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/concurrent/mutex.h"
#include "engine/storage/log_manager.h"
#include "engine/storage/moving/future_log.h"
#include "engine/storage/moving/old_files.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"
#include "tests/unit/storage/writes/queued_lane.h"

namespace gyre {
namespace {

// Takes operations from any thread, and carries them out on the thread that asks.
class SharedFileIo final : public FileIo {
 public:
  void Submit(FileOperation* operation) override {
    MutexLock lock(mutex_);
    queue_.push_back(operation);
  }
  bool RunOne() {
    FileOperation* operation = nullptr;
    {
      MutexLock lock(mutex_);
      if (queue_.empty()) return false;
      operation = queue_.front();
      queue_.pop_front();
    }
    operation->result = CarryOut(*operation);
    operation->on_done(operation);
    return true;
  }

 private:
  Mutex mutex_;
  std::deque<FileOperation*> queue_;
};

class MovingLogTest : public testing::Test {
 protected:
  void SetUp() override {
    options_.file_io = &file_io_;
    options_.clock = &clock_;
    options_.recovery_thread_count = 0;
    options_.is_cluster_member = true;
    options_.default_config.segment_bytes = 64 << 10;
    options_.wal = {.is_enabled = true, .max_bytes = 64 * wal::kBlockBytes, .bypass_bytes = 1000};
    Start();
  }
  void TearDown() override { Kill(); }

  void Start() {
    for (const uint64_t i : {0u, 1u}) {
      directories_[i] = *DataDirectory::Open(
          disk_, absl::StrCat("/", i), {.fresh_cluster_id = {1, 1}, .fresh_directory_id = {2, i}});
    }
    logs_ = *LogManager::Open(std::vector{directories_[0].get(), directories_[1].get()}, options_);
  }
  void Kill() {
    while (file_io_.RunOne()) {
    }
    logs_.reset();
    for (auto& directory : directories_) directory.reset();
  }
  // As a cluster's controller leaves the choice of the directory to the broker.
  LogRef CreateUnassigned(int32_t index) {
    return *logs_->Create({"t", index}, Uuid{7, 7}, options_.default_config, Uuid{0, 1});
  }
  absl::Status Move(const LogRef& log, DataDirectory& target) {
    DataDirectory& source = *logs_->DirectoryOf(*log);
    EXPECT_TRUE(log->TryPauseCompaction());
    GYRE_ASSIGN_OR_RETURN(const auto future, FutureLog::Create(log, target, Uuid{3, 3}));
    while (!future->is_caught_up()) GYRE_RETURN_IF_ERROR(future->CopySome(INT64_MAX).status());
    GYRE_RETURN_IF_ERROR(future->PrepareToComplete());
    GYRE_ASSIGN_OR_RETURN(std::string path, logs_->FinishMove(*future));
    return OldFiles(source, log->topic_partition(), std::move(path)).RemoveDirectory();
  }

  FaultInjectingFileSystem disk_{1};
  ManualClock clock_{0, kTestNow};
  SharedFileIo file_io_;
  QueuedLane lane_;
  LogManagerOptions options_;
  std::unique_ptr<DataDirectory> directories_[2];
  std::unique_ptr<LogManager> logs_;
};

TEST_F(MovingLogTest, ANewReplicaGoesToTheDirectoryThatWasWishedForIt) {
  for (const int32_t index : {0, 1}) logs_->PreferDirectory({"t", index}, Uuid{2, 1});
  EXPECT_EQ(CreateUnassigned(0)->path(), "/1/t-0");
  EXPECT_EQ(CreateUnassigned(1)->path(), "/1/t-1");
  EXPECT_EQ(CreateUnassigned(2)->path(), "/0/t-2");
}

TEST_F(MovingLogTest, ALogMovesWhileItsRunsWaitForTheWriteAheadLog) {
  Kill();
  options_.lane = &lane_;
  options_.wal.buffer_bytes = wal::kBlockBytes;
  Start();
  const auto add = [](PartitionLog& log) {
    Append append(MakeBatch("v", 1, 20));
    log.Append(&append.request);
    EXPECT_EQ(append.request.error, ErrorCode::kNone) << append.request.message;
  };
  for (const int32_t index : {0, 1}) logs_->PreferDirectory({"t", index}, Uuid{2, 0});
  {
    const LogRef moved = CreateUnassigned(0);
    const LogRef busy = CreateUnassigned(1);
    for (int i = 0; i < 1000 && logs_->DirectoryStates()[0].wal.deferral_count == 0; ++i)
      add(*busy);
    add(*moved);
    ASSERT_EQ(logs_->DirectoryStates()[0].wal.deferral_count, 2);
    ASSERT_EQ(Move(moved, *directories_[1]), absl::OkStatus());
    EXPECT_EQ(moved->durable_offset(), 1);
    add(*moved);
    while (file_io_.RunOne() || !lane_.idle()) lane_.RunAll();
    logs_->CheckInvariants();
    EXPECT_EQ(moved->durable_offset(), 2);
    EXPECT_EQ(moved->synced_offset(), 1);  // The other record rests on the new directory's WAL.
    EXPECT_EQ(busy->durable_offset(), busy->log_end_offset());
  }
  disk_.PowerLoss(PowerLossMode::kDropUnsynced);
  Kill();
  Start();
  EXPECT_EQ(logs_->Find({"t", 0})->log_end_offset(), 2);
}

TEST_F(MovingLogTest, ALogMovesBackAndForthBesideAppendsReadsSyncsAndCheckpoints) {
  constexpr int64_t kBatchCount = 800;
  LogRef log = CreateUnassigned(0);
  // Relaxed: the threads share nothing else, so that a sanitizer sees the log's own ordering.
  std::atomic<bool> is_over{false};
  const auto is_running = [&] { return !is_over.load(std::memory_order_relaxed); };
  std::thread writer([&] {
    for (int64_t i = 0; i < kBatchCount; ++i) {
      Append append(MakeBatch("v", 1, i % 7 == 0 ? 1200 : 20));
      log->Append(&append.request);
      EXPECT_EQ(append.request.base_offset, i) << append.request.message;
      while (i % 4 == 3 && log->durable_offset() <= i) std::this_thread::yield();
    }
  });
  std::thread disk([&] {
    while (is_running()) {
      if (!file_io_.RunOne()) std::this_thread::yield();
    }
  });
  std::thread reader([&] {
    for (int64_t offset = 0; is_running(); std::this_thread::yield()) {
      const ReadResult read = log->Read(offset, 2000, INT64_MAX, true);
      EXPECT_EQ(read.error, ErrorCode::kNone);
      offset = read.next_offset;
      EXPECT_EQ(logs_->Find({"t", 0}), log);
      EXPECT_EQ(logs_->WriteCheckpoints(), absl::OkStatus());
    }
  });
  for (int i = 1; i < 4 || log->durable_offset() < kBatchCount; ++i) {
    EXPECT_EQ(Move(log, *directories_[i % 2]), absl::OkStatus());
    if (HasFailure()) break;
  }
  writer.join();
  is_over.store(true, std::memory_order_relaxed);
  disk.join();
  reader.join();
  log->CheckInvariants();
  log.reset();
  disk_.PowerLoss(PowerLossMode::kDropUnsynced);
  Kill();
  Start();
  ASSERT_EQ(logs_->All().size(), 1u);
  EXPECT_EQ(logs_->All().front()->log_end_offset(), kBatchCount);
}

}  // namespace
}  // namespace gyre
