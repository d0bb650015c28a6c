#include <cstdint>
#include <memory>
#include <sstream>
#include <string>

#include "engine/storage/log_manager.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"
#include "tools/log/console.h"
#include "tools/log/session.h"
#include "tools/log/target.h"

namespace gyre::log_tool {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kSegment[] = "/data/t-0/00000000000000000000.log";
constexpr char kWalPath[] = "/data/.gyre-wal";

// A killed broker's directory. Partition 0 has three acknowledged records, each in a frame of its
// own, in a segment that is not synced. Partition 1 is empty.
class WalSessionTest : public testing::Test {
 protected:
  void SetUp() override {
    ManualFileIo file_io;
    const LogManagerOptions options = {.wal = {.is_enabled = true, .buffer_bytes = 1 << 14},
                                       .file_io = &file_io,
                                       .clock = &clock_};
    const auto directory = *DataDirectory::Open(
        disk_, "/data", {.fresh_cluster_id = Uuid{1, 1}, .fresh_directory_id = Uuid{2, 2}});
    const auto manager = *LogManager::Open(*directory, options);
    file_io.RunAll();
    // Partition 0 of this id gets its first lazy sync only after a whole period.
    const Uuid topic_id{7, 0};
    const LogRef log = *manager->Create({"t", 0}, topic_id, {});
    ASSERT_TRUE(manager->Create({"t", 1}, topic_id, {}).ok());
    for (const char* value : {"a", "b", "c"}) {
      Append append(MakeBatch(value, 1, 20), 0);
      log->Append(&append.request);
      file_io.RunAll();
    }
    ASSERT_EQ(log->durable_offset(), 3);
    acknowledged_ = Bytes(kSegment);
  }

  void CutPower() { disk_.PowerLoss(PowerLossMode::kDropUnsynced); }
  std::string Bytes(const std::string& path) { return disk_.ReadFile(path).value_or("missing"); }
  void Overwrite(const std::string& path, int64_t position, absl::string_view bytes) {
    const FileRef file = *disk_.Open(path, OpenMode::kReadWrite);
    ASSERT_TRUE(file->WriteAll(position, bytes.data(), bytes.size()).ok() && file->Sync().ok());
  }

  ExitCode Execute(Command command, const std::string& path = "/data") {
    std::ostringstream stream;
    Console console(stream, stream, clock_, true);
    Session session(disk_, console, {.command = command, .detail = Detail::kData});
    session.Run({FindTarget(disk_, path).value()});
    const ExitCode code = session.Finish();
    said_ = stream.str();
    return code;
  }

  FaultInjectingFileSystem disk_{1};
  ManualClock clock_{0, kTestNow};
  std::string acknowledged_;
  std::string said_;
};

TEST_F(WalSessionTest, VerifyReportsPendingEntriesOfItsTargetAndWritesNothing) {
  CutPower();
  const uint64_t change_count = disk_.changing_operation_count();
  for (const char* path : {"/data", "/data/t-0", kWalPath}) {
    EXPECT_EQ(Execute(Command::kVerify, path), ExitCode::kDamaged) << path;
    EXPECT_THAT(said_, HasSubstr("pending: /data/t-0: the segments lack 3 entries"));
  }
  EXPECT_EQ(Execute(Command::kVerify, "/data/t-1"), ExitCode::kSound) << said_;
  EXPECT_EQ(Execute(Command::kDump, kWalPath), ExitCode::kSound) << said_;
  EXPECT_EQ(disk_.changing_operation_count(), change_count);
}

TEST_F(WalSessionTest, RepairOfAKilledDirectorySyncsTheSegments) {
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kSound) << said_;
  EXPECT_EQ(Execute(Command::kRepair), ExitCode::kSound) << said_;
  CutPower();
  EXPECT_FALSE(*disk_.Exists(kWalPath));
  EXPECT_EQ(Bytes(kSegment), acknowledged_);
}

TEST_F(WalSessionTest, RepairFillsAHoleInsteadOfKeepingTheGap) {
  Overwrite(kSegment, std::ssize(acknowledged_) / 2, "hole");
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kDamaged);
  EXPECT_THAT(said_, HasSubstr("lack 2 entries with offsets 1 to 2"));
  EXPECT_EQ(Execute(Command::kRepair, "/data/t-0"), ExitCode::kSound) << said_;
  EXPECT_EQ(Bytes(kSegment), acknowledged_);
}

TEST_F(WalSessionTest, DamagedFrameIsReportedAndTheRepairKeepsACopyOfTheFile) {
  CutPower();
  Overwrite(kWalPath, wal::kFirstPosition + wal::kBlockBytes + 100, "damage");
  const std::string damaged = Bytes(kWalPath);
  for (const Command command : {Command::kDump, Command::kVerify}) {
    EXPECT_EQ(Execute(command, kWalPath), ExitCode::kDamaged);
    EXPECT_THAT(said_, HasSubstr("entries 1 to 1 are unreadable"));
  }
  EXPECT_EQ(Execute(Command::kRepair), ExitCode::kSound) << said_;
  EXPECT_EQ(Bytes("/data/.gyre-wal.0.aside"), damaged);
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kSound) << said_;
}

TEST_F(WalSessionTest, RepairChangesNothingWhileTheEntriesCannotBeRead) {
  Overwrite(kSegment, std::ssize(acknowledged_) / 2, "hole");
  const std::string damaged = Bytes(kSegment);
  ASSERT_TRUE(disk_.WriteFileAtomically("/data/.gyre-wal-retired", "junk").ok());
  EXPECT_EQ(Execute(Command::kRepair), ExitCode::kDamaged);
  EXPECT_THAT(said_, HasSubstr("give up the entries by moving /data/.gyre-wal out"));
  EXPECT_EQ(Bytes(kSegment), damaged);
}

TEST_F(WalSessionTest, EntriesOfAnAbsentPartitionArePending) {
  ASSERT_TRUE(disk_.RemoveRecursively("/data/t-0").ok());
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kDamaged);
  EXPECT_THAT(said_, HasSubstr("which none of the named directories has"));
}

TEST_F(WalSessionTest, RepeatedPowerCutsDuringARepairLoseNoRecord) {
  CutPower();
  uint64_t nth = 1;
  for (bool is_done = false; !is_done && nth < 1000; ++nth) {
    disk_.PowerOffAt(nth);
    is_done = Execute(Command::kRepair) == ExitCode::kSound;
    disk_.PowerLoss(PowerLossMode::kKeepSubset);
  }
  EXPECT_GT(nth, 5);
  EXPECT_EQ(Bytes(kSegment), acknowledged_);
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kSound);
  EXPECT_THAT(said_, Not(HasSubstr("pending")));
}

}  // namespace
}  // namespace gyre::log_tool
