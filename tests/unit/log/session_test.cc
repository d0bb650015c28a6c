#include "tools/log/session.h"

#include <cerrno>
#include <cstdint>
#include <sstream>
#include <string>
#include <vector>

#include "engine/base/endian.h"
#include "engine/base/manual_clock.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/fs/fault_injecting_file_system.h"
#include "engine/record/batch_builder.h"
#include "engine/record/marker_batch.h"
#include "engine/storage/index/aborted_transactions.h"
#include "engine/storage/segment/log_segment.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "proto/config_record.h"
#include "proto/user_scram_credential_record.h"
#include "tests/unit/storage/storage_test_util.h"
#include "tools/log/console.h"
#include "tools/log/target.h"

namespace gyre::log_tool {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// 72 bytes.
std::string Batch(int64_t offset) {
  return BatchBuilder({.base_offset = offset}).Add(7, "k", "\x1b[m").Build();
}

std::string Damaged(int64_t offset) { return Batch(offset).replace(66, 1, "?"); }

// A killed broker's directory with one partition: offsets 0 to 2 and 3 to 4, all synced.
struct Directory {
  explicit Directory(const std::string& topic = "t") : partition("/d/" + topic + "-0") {
    EXPECT_TRUE(disk.CreateDirectory("/d").ok() && disk.CreateDirectory(partition).ok());
    EXPECT_TRUE(disk.SyncDirectory("/").ok());
    Write("/d/meta.properties", "");
    Write("/d/recovery-point-offset-checkpoint", "0\n1\n" + topic + " 0 5\n");
    Write(Path(0), Batch(0) + Batch(1) + Batch(2));
    Write(Path(0, ".index"), std::string("\0\0\0\2\0\0\0\x90", 8));
    Write(Path(0, ".timeindex"), std::string("\0\0\0\0\0\0\0\7\0\0\0\0", 12));
    Write(Path(3), Batch(3) + Batch(4));
  }

  std::string Path(int64_t base, const char* suffix = ".log") const {
    return partition + "/" + LogSegment::FileName(base, suffix);
  }
  void Write(const std::string& path, const std::string& bytes) {
    EXPECT_TRUE(disk.WriteFileAtomically(path, bytes).ok());
  }
  std::string Read(const std::string& path) { return disk.ReadFile(path).value_or("missing"); }

  ExitCode Execute(Command command, const std::string& path = "/d", Detail detail = Detail::kData) {
    std::ostringstream stream;
    const ManualClock clock;
    Console console(stream, stream, clock, true);
    Session session(disk, console, {.command = command, .detail = detail});
    session.Run({FindTarget(disk, path).value()});
    const ExitCode code = session.Finish();
    said = stream.str();
    return code;
  }

  FaultInjectingFileSystem disk{1};
  const std::string partition;
  std::string said;
};

class SessionTest : public ::testing::Test, public Directory {};

TEST_F(SessionTest, SummaryCountsSoundDirectory) {
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kSound);
  EXPECT_EQ(said, "partitions: 1, segments: 2, batches: 5, records: 5, bytes: 360, faults: 0\n");
}

TEST_F(SessionTest, DumpHidesScramKeysAndSecretConfigs) {
  const auto dump = [this](const auto& record) {
    const std::string value = EncodeMetadataRecord(record, 0);
    Write(Path(3), BatchBuilder({.base_offset = 3}).Add(7, "k", value).Build());
    Execute(Command::kDump, Path(3));
    return said;
  };
  const auto is_hidden = HasSubstr("payload: [hidden]\n");
  EXPECT_THAT(dump(proto::UserScramCredentialRecord{.stored_key = "secret"}), is_hidden);
  EXPECT_THAT(dump(proto::ConfigRecord{.name = "ssl.key.password", .value = "secret"}), is_hidden);
  EXPECT_THAT(dump(proto::ConfigRecord{.name = "retention.ms", .value = "123"}),
              HasSubstr("retention.ms"));
}

TEST_F(SessionTest, DumpAndVerifyReportDamageAndWriteNothing) {
  Write(Path(0), Batch(0) + Damaged(1) + Batch(2));
  const uint64_t change_count = disk.changing_operation_count();
  for (const std::string& path : {std::string("/d"), partition, Path(0)}) {
    EXPECT_EQ(Execute(Command::kVerify, path), ExitCode::kDamaged);
    EXPECT_THAT(said, HasSubstr("position 72: a batch does not match its CRC; offsets 1 to 1 are"));
    EXPECT_EQ(Execute(Command::kDump, path), ExitCode::kDamaged);
    EXPECT_THAT(said, HasSubstr("isvalid: false"));
    EXPECT_THAT(said, HasSubstr("| offset: 2 "));
    EXPECT_THAT(said, HasSubstr("key: k payload: \\x1b[m\n"));
  }
  EXPECT_EQ(Execute(Command::kVerify, Path(3)), ExitCode::kSound);
  EXPECT_EQ(disk.changing_operation_count(), change_count);
}

TEST_F(SessionTest, LessThanOnePageOfZerosIsPadding) {
  Write(Path(3), Batch(3) + Batch(4) + std::string(4095, '\0'));
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kSound);
  EXPECT_EQ(Execute(Command::kDump), ExitCode::kSound);
  Write(Path(3), Batch(3) + Batch(4) + std::string(4096, '\0'));
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kDamaged);
}

TEST_F(SessionTest, LessThanOneFolioOfZerosUpToTheEndOfAPageIsPadding) {
  for (const size_t page_count : {2, 8, 9}) {
    std::string bytes = Batch(3) + Batch(4);
    bytes.resize(page_count * File::kPageBytes);
    Write(Path(3), bytes);
    EXPECT_EQ(Execute(Command::kVerify), page_count <= 8 ? ExitCode::kSound : ExitCode::kDamaged);
  }
}

TEST_F(SessionTest, OnlyABatchThatReachesAPageOfPaddingIsUnfinished) {
  const std::string large =
      BatchBuilder({.base_offset = 5}).Add(7, "k", std::string(5000, 'v')).Build();
  for (const size_t written_bytes : {4096, 4097}) {
    std::string bytes = (Batch(3) + Batch(4) + large).substr(0, written_bytes);
    bytes.resize(32 << 10);
    Write(Path(3), bytes);
    EXPECT_EQ(Execute(Command::kVerify),
              written_bytes == 4096 ? ExitCode::kSound : ExitCode::kDamaged);
  }
}

TEST_F(SessionTest, ZerosInPlaceOfRecordsAreDamage) {
  Write(Path(0), Batch(0) + Batch(1) + std::string(72, '\0'));
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kDamaged);
  EXPECT_THAT(said, HasSubstr("offsets 2 to 2 are missing"));
}

TEST_F(SessionTest, UnfinishedWriteIsDamageOnlyAfterCleanStop) {
  Write(Path(3), Batch(3) + Batch(4) + Batch(5).substr(0, 65));
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kSound);
  Write("/d/.kafka_cleanshutdown", "");
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kDamaged);
}

TEST_F(SessionTest, RepairRemovesDamagedFilesThatTheBrokerRebuilds) {
  for (const std::string& path :
       {Path(0, ".index"), Path(0, ".timeindex"), Path(0, ".txnindex"), Path(3, ".snapshot"),
        partition + "/leader-epoch-checkpoint", partition + "/partition.metadata"}) {
    Write(path, std::string("\0\0\0\1\0\0\0\5", 8) + std::string(16, '\0'));
    EXPECT_EQ(Execute(Command::kVerify), ExitCode::kDamaged) << path;
    EXPECT_EQ(Execute(Command::kRepair), ExitCode::kSound) << said;
    EXPECT_EQ(Read(path), "missing");
  }
}

TEST_F(SessionTest, VerifyRefusesATopicIdThatTheBrokerRefuses) {
  const std::string good_line = "topic_id: AAECAwQFBgcICQoLDA0ODw\n";
  Write(partition + "/partition.metadata", "version: 0\n" + good_line);
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kSound) << said;
  Write(partition + "/partition.metadata", "version: 0\ntopic_id: broken\n" + good_line);
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kDamaged) << said;
}

TEST_F(SessionTest, RepairLeavesDamagedFilesThatNobodyCanRebuild) {
  for (const std::string& path : {Path(0, ".log.swap"), Path(3, "-0000000001.checkpoint"),
                                  std::string("/d/log-start-offset-checkpoint")}) {
    Write(path, "junk");
    EXPECT_EQ(Execute(Command::kVerify), ExitCode::kDamaged) << path;
    EXPECT_EQ(Execute(Command::kRepair), ExitCode::kDamaged) << path;
    EXPECT_TRUE(disk.Remove(path).ok());
  }
}

// Producer 9 aborts offset 0 and commits offset 2.
class TransactionSessionTest : public SessionTest {
 protected:
  static std::string Data(int64_t offset) {
    return BatchBuilder({.base_offset = offset,
                         .is_transactional = true,
                         .producer_id = 9,
                         .producer_epoch = 0})
        .Add(7, "k", "v")
        .Build();
  }
  static std::string Marker(int64_t offset, bool commits) {
    std::string bytes = EncodeMarkerBatch({{9, 0}, 5, commits}, 7);
    StoreBigEndian(bytes.data(), offset);
    return bytes;
  }
  void SetUp() override {
    ASSERT_TRUE(disk.Remove(Path(0, ".index")).ok() && disk.Remove(Path(0, ".timeindex")).ok());
    Write(Path(0), Data(0) + Marker(1, false) + Data(2));
    Write(Path(0, ".txnindex"), EncodeAbortedTransactions({kAborted}));
    Write(Path(3), Marker(3, true) + Batch(4));
  }
  // The aborted transactions that a start finds.
  std::vector<AbortedTransaction> AbortedAfterStart(bool clean) {
    ManualFileIo file_io;
    Flusher flusher(file_io, FlushMode::kGroup);
    const ManualClock clock;
    const auto log =
        PartitionLog::Open(partition, {"t", 0}, clean, 5, 0,
                           {.file_system = &disk, .clock = &clock, .flusher = &flusher});
    std::vector<AbortedTransaction> aborted = log->aborted_transactions().Overlapping(0, 5);
    EXPECT_EQ(log->Close(), absl::OkStatus());
    file_io.RunAll();
    return aborted;
  }

  static constexpr AbortedTransaction kAborted = {9, 0, 1, 2};
};

TEST_F(TransactionSessionTest, DumpNamesMarkersAndTheOldestOpenTransaction) {
  EXPECT_EQ(Execute(Command::kDump, Path(0)), ExitCode::kSound);
  EXPECT_THAT(said, HasSubstr("endTxnMarker: ABORT coordinatorEpoch: 5"));
  Write(Path(3), Batch(3) + Batch(4));
  Execute(Command::kDump, "/d", Detail::kSegments);
  EXPECT_THAT(said, HasSubstr("log end 5, last stable offset 2 (producer 9);"));
}

TEST_F(TransactionSessionTest, AbortWithoutItsEntryIsFoundAndTheNextStartListsIt) {
  EXPECT_THAT(AbortedAfterStart(false), ElementsAre(kAborted));
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kSound) << said;
  ASSERT_TRUE(disk.Remove(Path(0, ".txnindex")).ok());
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kDamaged);
  EXPECT_THAT(said, HasSubstr("the transaction that was aborted at offset 1 has no entry"));
  EXPECT_EQ(Execute(Command::kRepair), ExitCode::kSound);
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kSound) << said;
  EXPECT_THAT(AbortedAfterStart(true), ElementsAre(kAborted));
}

TEST_F(TransactionSessionTest, RepairRestoresADamagedAbortMarker) {
  Write(Path(0), Data(0) + Marker(1, false).replace(66, 1, "?") + Data(2));
  EXPECT_EQ(Execute(Command::kRepair), ExitCode::kSound);
  EXPECT_THAT(said, HasSubstr("keeps 2 whole batches, and gets 1 abort markers back"));
  EXPECT_EQ(Execute(Command::kVerify), ExitCode::kSound) << said;
  EXPECT_THAT(AbortedAfterStart(false), ElementsAre(kAborted));
}

TEST_F(TransactionSessionTest, RepairRestoresAnAbortMarkerAtTheEndOfTheLog) {
  constexpr AbortedTransaction kLast = {9, 2, 4, 5};
  for (const std::string& rest : {Marker(4, false).replace(66, 1, "?"), std::string()}) {
    Write(Path(3), Data(3) + rest);
    Write(Path(3, ".txnindex"), EncodeAbortedTransactions({kLast}));
    EXPECT_EQ(Execute(Command::kRepair), ExitCode::kSound);
    EXPECT_THAT(said, HasSubstr("gets 1 abort markers back"));
    EXPECT_EQ(Read(Path(4)), "missing");
    EXPECT_EQ(Execute(Command::kVerify), ExitCode::kSound) << said;
  }
  EXPECT_THAT(AbortedAfterStart(false), ElementsAre(kAborted, kLast));
}

TEST_F(SessionTest, RecreatedPartitionGetsItsOldLogEnd) {
  ASSERT_TRUE(disk.RemoveRecursively(partition).ok());
  EXPECT_EQ(Execute(Command::kRepair), ExitCode::kDamaged);
  ASSERT_TRUE(disk.CreateDirectory(partition).ok());
  EXPECT_EQ(Execute(Command::kRepair), ExitCode::kSound);
  EXPECT_EQ(Execute(Command::kDump), ExitCode::kSound);
  EXPECT_THAT(said, HasSubstr("log end 5;"));
}

TEST_F(SessionTest, RepairRefusesLockedDirectory) {
  Write(Path(0), Damaged(0));
  const auto lock = disk.Lock("/d/.lock");
  ASSERT_TRUE(lock.ok());
  for (const std::string& path : {std::string("/d"), partition, Path(0)}) {
    EXPECT_EQ(Execute(Command::kRepair, path), ExitCode::kFailed);
    EXPECT_THAT(said, HasSubstr("in use"));
  }
  EXPECT_EQ(Read(Path(0)), Damaged(0));
}

TEST_F(SessionTest, FailedReadOrWriteLeavesTheSegmentAlone) {
  Write(Path(0), Damaged(0) + Batch(1));
  for (const Fault& fault : {Fault{Fault::Operation::kRead, 1, EIO, false, Path(0)},
                             Fault{Fault::Operation::kRead, 2, EIO, false, Path(0)},
                             Fault{Fault::Operation::kWrite, 1, ENOSPC, false, Path(0)}}) {
    disk.InjectFault(fault);
    EXPECT_EQ(Execute(Command::kRepair), ExitCode::kFailed) << said;
    EXPECT_EQ(Read(Path(0)), Damaged(0) + Batch(1));
    EXPECT_EQ(Read(Path(0, ".log.tmp")), "missing");
  }
}

TEST(RepairTest, MetadataLogGetsNoGap) {
  Directory directory("__cluster_metadata");
  directory.Write(directory.Path(0), Damaged(0));
  EXPECT_EQ(directory.Execute(Command::kRepair), ExitCode::kDamaged);
  EXPECT_EQ(directory.Read(directory.Path(0)), Damaged(0));
}

// Returns false when the repair ended before its `nth` change.
bool CheckPowerLossAt(uint64_t nth, PowerLossMode mode) {
  SCOPED_TRACE(nth);
  Directory d;
  const std::string before = Batch(0) + Damaged(1) + Batch(2);
  d.Write(d.Path(0), before);
  d.Write(d.Path(3), Batch(3) + Damaged(4));
  d.disk.PowerOffAt(nth);
  const bool was_interrupted = d.Execute(Command::kRepair) != ExitCode::kSound;
  d.disk.PowerLoss(mode);
  EXPECT_TRUE(d.Read(d.Path(0)) == before || d.Read(d.Path(0, ".index")) == "missing");
  EXPECT_EQ(d.Execute(was_interrupted ? Command::kRepair : Command::kVerify), ExitCode::kSound)
      << d.said;
  EXPECT_EQ(d.Read(d.Path(0)) + d.Read(d.Path(3)), Batch(0) + Batch(2) + Batch(3));
  EXPECT_EQ(d.Read(d.Path(0, ".log.72.aside")), Damaged(1));
  EXPECT_EQ(d.Read(d.Path(3, ".log.72.aside")), Damaged(4));
  EXPECT_EQ(d.Execute(Command::kVerify), ExitCode::kSound) << d.said;
  return was_interrupted;
}

TEST(RepairTest, PowerLossAtAnyStepLosesNoByte) {
  for (const PowerLossMode mode :
       {PowerLossMode::kKeepEverything, PowerLossMode::kDropUnsynced, PowerLossMode::kKeepSubset}) {
    uint64_t nth = 1;
    while (CheckPowerLossAt(nth, mode) && !HasFailure()) ++nth;
    EXPECT_GT(nth, 20);
  }
}

TEST(ConsoleTest, ProgressAppearsOnlyEveryTwoSeconds) {
  std::ostringstream results;
  std::ostringstream messages;
  ManualClock clock;
  Console console(results, messages, clock, false);
  for (const char* line : {"0", "1", "2", "3", "4"}) {
    console.MaybeShowProgress(line);
    clock.AdvanceMs(1000);
  }
  EXPECT_EQ(messages.str(), "2\n4\n");
  EXPECT_EQ(results.str(), "");
}

}  // namespace
}  // namespace gyre::log_tool
