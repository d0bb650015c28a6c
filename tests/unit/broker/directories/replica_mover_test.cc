// Moves of a partition between the data directories of a single node.
#include "engine/broker/directories/replica_mover.h"

#include <cerrno>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/storage/cleaning/log_cleaner.h"
#include "engine/storage/directory/future_name.h"
#include "engine/storage/directory/partition_metadata.h"
#include "gtest/gtest.h"
#include "proto/delete_topics.h"
#include "proto/fetch.h"
#include "tests/unit/broker/directories/moving_broker.h"

namespace gyre {
namespace {

using MovedPaths = std::vector<std::string>;

class ReplicaMoverTest : public testing::Test, public MovingBroker {
 protected:
  void SetUp() override { StartFilled(); }

  void ExpectOnlyIn(const std::string& directory) {
    Settle();
    EXPECT_EQ(Layout(), directory);
    EXPECT_EQ(Recorded(), directory);
    EXPECT_EQ(OnDisk(), MovedPaths{directory + "/t-0"});
    EXPECT_FALSE(log().is_compaction_paused());
    ExpectWhole();
  }
  void Restart() {
    ASSERT_EQ(Close(), absl::OkStatus());
    Start();
  }
};

// The transactions that StartFilled has made.
void ExpectMovedTransactions(PartitionLog& log) {
  const auto aborted = log.aborted_transactions().EndingIn(0, INT64_MAX);
  ASSERT_EQ(aborted.size(), 2u);
  EXPECT_EQ(aborted[0].producer_id, 1);
  EXPECT_EQ(aborted[1].producer_id, 3);
  EXPECT_EQ(log.last_stable_offset(), 6);
}

TEST(FutureNameTest, NamesAreKafkas) {
  const std::string name = FutureName({"a.b-c", 7}, Uuid{0xab, 1});
  EXPECT_EQ(name, "a.b-c-7.00000000000000ab0000000000000001-future");
  EXPECT_EQ(ParseFutureName(name), (TopicPartition{"a.b-c", 7}));
  for (const char* other : {"-future", "t-0-future", "t-0.12-future", "t-0",
                            "t-0.x0000000000000ab0000000000000001-future"}) {
    EXPECT_EQ(ParseFutureName(other), std::nullopt) << other;
  }
  EXPECT_TRUE(HasFutureName(std::string(213, 't'), 9));
  EXPECT_FALSE(HasFutureName(std::string(213, 't'), 10));
}

TEST_F(ReplicaMoverTest, TheMovedFilesEqualTheOriginals) {
  Restart();
  std::map<std::string, std::string> originals;
  for (const std::string& name : disk.List("/b/t-0").value_or(MovedPaths())) {
    originals[name] = disk.ReadFile("/b/t-0/" + name).value_or("unreadable");
  }
  ASSERT_GE(originals.size(), 15u);
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  EXPECT_EQ(Layout(), "/b /c-future:17");
  Settle();
  EXPECT_EQ(disk.List("/c/t-0").value_or(MovedPaths()).size(), originals.size());
  for (const auto& [name, bytes] : originals) {
    EXPECT_TRUE(disk.ReadFile("/c/t-0/" + name).value_or("missing") == bytes) << name;
  }
  ExpectOnlyIn("/c");
}

TEST_F(ReplicaMoverTest, WaitingFetchesAndHeldSlicesOutlastTheSwap) {
  const ReadResult held = log().Read(0, INT32_MAX, INT64_MAX, true);
  const std::string bytes = BytesOf(held.slice);
  proto::FetchRequest fetch;
  fetch.max_wait_ms = 600'000;
  fetch.min_bytes = 1;
  fetch.topics.emplace_back().topic = "t";
  auto& asked = fetch.topics[0].partitions.emplace_back();
  asked.fetch_offset = log().log_end_offset();
  asked.partition_max_bytes = 1 << 20;
  const auto waiting = Send(fetch, 12);
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  Settle();
  EXPECT_FALSE(waiting->answered());
  ExpectOnlyIn("/c");
  EXPECT_TRUE(absl::StrContains(waiting->bytes(), acknowledged.rbegin()->second.substr(21)));
  EXPECT_EQ(BytesOf(held.slice), bytes);
}

TEST_F(ReplicaMoverTest, WritesThatAreOutstandingOnTheOldDiskDoNotHoldUpCommits) {
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  StepUntilAnnounced();
  file_io.set_immediate(false);
  const std::string small = MakeBatch("in the WAL");
  const std::string large = MakeBatch("past the WAL", 1, 6000);
  const auto before = {Send(MakeProduce("t", small), 9), Send(MakeProduce("t", large), 9)};
  Settle();
  for (const auto& exchange : before) EXPECT_TRUE(exchange->answered());
  const auto after = Send(MakeProduce("t", small), 9);
  EXPECT_FALSE(after->answered());
  file_io.set_immediate(true);
  file_io.RunAll();
  Pump();
  EXPECT_TRUE(after->answered());
  CutPowerAndStart();
  EXPECT_EQ(log().log_end_offset(), 20);
}

TEST_F(ReplicaMoverTest, TheOldWriteAheadLogBringsNoTruncatedRecordBack) {
  const int64_t end_offset = log().log_end_offset();
  ASSERT_EQ(Add(), ErrorCode::kNone);
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  Settle();
  TruncateTo(end_offset);
  CutPowerAndStart();
  EXPECT_EQ(log().log_end_offset(), end_offset);
  ExpectOnlyIn("/c");
}

TEST_F(ReplicaMoverTest, TheCopyFollowsTruncationsAndDeletionsAtEveryStep) {
  Throttle("40000");
  for (int steps = 0; steps < 24; ++steps) {
    SCOPED_TRACE(steps);
    for (int i = 0; i < 6; ++i) {
      ASSERT_EQ(Add(3000), ErrorCode::kNone);
      if (i % 2 == 0) Roll();
    }
    const std::string target = Home() == "/b" ? "/c" : "/b";
    ASSERT_EQ(MoveTo(target), ErrorCode::kNone);
    Steps(steps);
    TruncateTo(log().log_end_offset() - 2);
    ASSERT_EQ(Add(100), ErrorCode::kNone);
    const int64_t start_offset = log().log_end_offset() - 3;
    ASSERT_EQ(log().DeleteRecordsBefore(start_offset), absl::OkStatus());
    ASSERT_EQ(broker->logs().WriteLogStarts(), absl::OkStatus());
    Settle();
    CutPowerAndStart();
    EXPECT_EQ(log().log_start_offset(), start_offset);
    ExpectOnlyIn(target);
  }
}

TEST_F(ReplicaMoverTest, TheThrottleBoundsTheCopyAndMayChange) {
  Throttle("1000");
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  const int64_t begun_at_ms = clock.NowMs();
  while (clock.NowMs() < begun_at_ms + 5000) ASSERT_TRUE(Step());
  EXPECT_NEAR(static_cast<double>(broker->mover().Futures().at({"t", 0}).size_bytes), 5000, 200);
  EXPECT_EQ(Layout(), "/b /c-future:14");
  Throttle("1000000000");
  ExpectOnlyIn("/c");
  EXPECT_LT(clock.NowMs(), begun_at_ms + 6000);
}

TEST_F(ReplicaMoverTest, AnotherDirectoryOrThePresentOneDiscardsTheCopy) {
  ASSERT_EQ(MoveTo("/b"), ErrorCode::kNone);
  EXPECT_EQ(OnDisk(), MovedPaths{"/b/t-0"});
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  Steps(1);
  const MovedPaths paths = OnDisk();
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  EXPECT_EQ(OnDisk(), paths);
  ASSERT_EQ(MoveTo("/a"), ErrorCode::kNone);
  EXPECT_EQ(Layout(), "/a-future:17 /b");
  StepUntilAnnounced();
  ASSERT_EQ(MoveTo("/b"), ErrorCode::kNone);
  EXPECT_EQ(Layout(), "/b");
  ExpectOnlyIn("/b");
}

TEST_F(ReplicaMoverTest, TheSwapWaitsForTheMetadata) {
  file_io.set_immediate(false);
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  Steps(50);
  EXPECT_EQ(Layout(), "/b /c-future:0");
  file_io.set_immediate(true);
  file_io.RunAll();
  ExpectOnlyIn("/c");
}

TEST_F(ReplicaMoverTest, ACancelledCopyStaysWhileARecordThatNamesItIsOnItsWay) {
  file_io.set_immediate(false);
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  Steps(10);
  ASSERT_EQ(Layout(), "/b /c-future:0");
  ASSERT_EQ(MoveTo("/b"), ErrorCode::kNone);
  Steps(20);
  ASSERT_EQ(Recorded(), "/b");
  EXPECT_TRUE(absl::EndsWith(OnDisk().back(), "-future"));
  file_io.set_immediate(true);
  file_io.RunAll();
  ExpectOnlyIn("/b");
}

TEST_F(ReplicaMoverTest, TheCopyOfAPartitionThatGoesOfflineIsSetAside) {
  const absl::StatusOr<std::string> records = disk.ReadFile("/b/t-0/00000000000000000000.log");
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  StepUntilAnnounced();
  log().GoOffline(absl::DataLossError("the disk has died"));
  Settle();
  const std::string kept = OnDisk().back();
  EXPECT_TRUE(absl::EndsWith(kept, "-stray")) << kept;
  CutPowerAndStart();
  EXPECT_EQ(Layout(), "/b");
  EXPECT_TRUE(disk.ReadFile(kept + "/00000000000000000000.log") == records);
}

TEST_F(ReplicaMoverTest, RefusalsComeInKafkasOrder) {
  EXPECT_EQ(MoveTo("/none", std::string(214, 't')), ErrorCode::kInvalidTopic);
  for (const char* path : {"/none", "", "c", "/c/"}) {
    EXPECT_EQ(MoveTo(path, "absent"), ErrorCode::kLogDirNotFound) << path;
  }
  EXPECT_EQ(MoveTo("/c", "t", 1), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(MoveTo("/c", "__cluster_metadata"), ErrorCode::kUnknownTopicOrPartition);
  ASSERT_EQ(disk.Rename("/c", "/unmounted"), absl::OkStatus());
  EXPECT_EQ(MoveTo("/c", "absent"), ErrorCode::kKafkaStorageError);
  log().GoOffline(absl::DataLossError("damaged"));
  EXPECT_EQ(MoveTo("/a"), ErrorCode::kKafkaStorageError);
  EXPECT_EQ(OnDisk(), MovedPaths{"/b/t-0"});
}

TEST_F(ReplicaMoverTest, AFullTargetEndsTheMoveAndGetsItsSpaceBack) {
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  Steps(1);
  disk.InjectFault({Fault::Operation::kWrite, 1, ENOSPC, true, "/c"});
  ExpectOnlyIn("/b");
}

TEST_F(ReplicaMoverTest, DeletingTheTopicRemovesTheCopy) {
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  StepUntilAnnounced();
  proto::DeleteTopicsRequest request;
  request.topic_names = {"t"};
  ASSERT_EQ(Call(request, 5).responses.at(0).error_code, ErrorCode::kNone);
  Settle();
  EXPECT_EQ(OnDisk(), MovedPaths());
}

TEST_F(ReplicaMoverTest, AStopLeavesAnEmptyCopyAndTheStartResumesTheMove) {
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  Steps(2);
  ASSERT_EQ(Close(), absl::OkStatus());
  for (const std::string& path : OnDisk()) {
    if (!absl::EndsWith(path, "-future")) continue;
    EXPECT_EQ(disk.List(path).value_or(MovedPaths()), MovedPaths{"partition.metadata"});
  }
  Start();
  ExpectOnlyIn("/c");
}

TEST_F(ReplicaMoverTest, ACopyThatTheMetadataNamesIsWholeAfterAStopAndIsNotTakenUnasked) {
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  StepUntilAnnounced();
  ASSERT_EQ(Add(), ErrorCode::kNone);
  ASSERT_EQ(Close(), absl::OkStatus());
  options.log_dir = "/a,/c";
  Start();
  EXPECT_EQ(Add(), ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(absl::StrContains(broker->Health().message(), "rename the copy")) << broker->Health();
  ASSERT_EQ(Close(), absl::OkStatus());
  ASSERT_EQ(disk.Rename(OnDisk().back(), "/c/t-0"), absl::OkStatus());
  Start();
  ExpectMovedTransactions(log());
  ExpectWhole();
}

TEST_F(ReplicaMoverTest, AStartTrustsNoCopyAndRemovesThoseOfOtherTopics) {
  const Uuid topic_id = log().topic_id();
  ASSERT_EQ(Close(), absl::OkStatus());
  for (const auto& [directory, id] :
       {std::pair("/a/", Uuid{4, 4}), {"/b/", topic_id}, {"/c/", topic_id}}) {
    const std::string path = directory + FutureName({"t", 0}, id);
    ASSERT_EQ(disk.CreateDirectory(path), absl::OkStatus());
    ASSERT_EQ(WriteTopicId(disk, path, id), absl::OkStatus());
    ASSERT_EQ(disk.WriteFileAtomically(path + "/00000000000000000000.log", MakeBatch("stale")),
              absl::OkStatus());
  }
  Start();
  ExpectOnlyIn("/c");
}

TEST_F(ReplicaMoverTest, BytesThatWereSetAsideAreKept) {
  ASSERT_EQ(disk.WriteFileAtomically("/b/t-0/00000000000000000000.log.5.aside", "records"),
            absl::OkStatus());
  ASSERT_EQ(MoveTo("/c"), ErrorCode::kNone);
  for (int i = 0; i < 1000 && Home() == "/b"; ++i) Step();
  CutPowerAndStart();
  EXPECT_EQ(OnDisk(), (MovedPaths{"/b/t-0.00000000000000000000.log.5.aside", "/c/t-0"}));
}

TEST(ReplicaMoverCompactionTest, AMoveEndsARunningCompactionWhichThenGoesOnInTheTarget) {
  MovingBroker node;
  node.StartFilled({{"cleanup.policy", "compact"}, {"min.cleanable.dirty.ratio", "0"}});
  node.AddAsCoordinator(EncodeMarkerBatch({{2, 0}, 0, true}, kTestNow));
  node.Roll();
  const int64_t size_bytes = node.log().size_bytes();
  ASSERT_EQ(node.MoveTo("/c"), ErrorCode::kNone);
  LogCleaner& cleaner = node.broker->cleaner();
  EXPECT_FALSE(cleaner.CompactDueLogs([&](int64_t io_bytes) {
    if (io_bytes > 0) node.Steps(20);
    return absl::OkStatus();
  }));
  EXPECT_EQ(node.Layout(), "/b /c-future:18");
  const auto unpaced = [](int64_t) { return absl::OkStatus(); };
  EXPECT_FALSE(cleaner.CompactDueLogs(unpaced));
  node.Settle();
  EXPECT_TRUE(cleaner.CompactDueLogs(unpaced));
  node.CutPowerAndStart();
  EXPECT_EQ(node.Layout(), "/c");
  EXPECT_LT(node.log().size_bytes(), size_bytes / 4);
}

// Moves t-0 to /c with an append after every step, for as long as the disk lets it.
void MoveUnderAppends(MovingBroker& node) {
  node.MoveTo("/c");
  for (int i = 0; i < 60 && !node.disk.powered_off() && node.Step(); ++i) {
    if (i < 10) node.Add();
  }
  node.Add();
}

void ExpectWholeAfterMove(MovingBroker& node) {
  node.Settle();
  ASSERT_TRUE(node.broker->replicas().Find("t", 0)) << node.broker->Health();
  EXPECT_EQ(node.log().log_start_offset(), 1);
  ExpectMovedTransactions(node.log());
  node.ExpectWhole();
  EXPECT_EQ(node.Recorded(), node.Home());
  for (const std::string& path : node.OnDisk()) {
    const bool is_torn_tail = absl::StrContains(path, ".log.");
    EXPECT_TRUE(path == node.Home() + "/t-0" || is_torn_tail || absl::EndsWith(path, "-stray"))
        << path;
  }
}

void FillForMove(MovingBroker& node) {
  node.StartFilled();
  EXPECT_EQ(node.log().DeleteRecordsBefore(1), absl::OkStatus());
  node.broker->WriteCheckpoints();
}

TEST(ReplicaMoverFaultTest, ACrashAtAnyPointLosesNothing) {
  using enum PowerLossMode;
  uint64_t point = 1;
  for (bool has_crashed = true; has_crashed && !HasFailure(); ++point) {
    for (const PowerLossMode mode :
         {kDropUnsynced, point % 2 == 0 ? kKeepEverything : kKeepSubset}) {
      SCOPED_TRACE(absl::StrCat("point ", point, ", mode ", static_cast<int>(mode)));
      MovingBroker node;
      FillForMove(node);
      node.disk.PowerOffAt(point);
      MoveUnderAppends(node);
      has_crashed = node.disk.powered_off();
      const bool was_answered = !node.broker->mover().Futures().empty() || node.Home() == "/c";
      node.CutPowerAndStart(mode);
      ExpectWholeAfterMove(node);
      if (was_answered) EXPECT_EQ(node.Home(), "/c");
    }
  }
  EXPECT_GT(point, 100u);
}

TEST(ReplicaMoverFaultTest, AnErrorOfTheTargetAtAnyPointLeavesThePartitionServing) {
  using enum Fault::Operation;
  for (const Fault::Operation operation : {kOpen, kWrite, kSync, kRename, kSyncDirectory}) {
    uint64_t nth = 1;
    // A move does without a few of its operations, so the end shows in several successes in a row.
    for (int success_count = 0; success_count < 4 && !HasFailure(); ++nth) {
      SCOPED_TRACE(absl::StrCat("operation ", static_cast<int>(operation), ", number ", nth));
      MovingBroker node;
      FillForMove(node);
      node.disk.InjectFault({operation, nth, EIO, false, "/c"});
      node.MoveTo("/c");
      node.Settle();
      node.disk.ClearFaults();
      success_count = node.Home() == "/c" ? success_count + 1 : 0;
      node.ExpectWhole();
      node.CutPowerAndStart();
      ExpectWholeAfterMove(node);
    }
    EXPECT_GT(nth, 10u);
  }
}

TEST(ReplicaMoverFaultTest, ASwapThatCannotBeUndoneTakesThePartitionOfflineUntilTheNextStart) {
  for (uint64_t nth = 1; nth < 30; ++nth) {
    MovingBroker node;
    FillForMove(node);
    ASSERT_EQ(node.MoveTo("/c"), ErrorCode::kNone);
    node.StepUntilAnnounced();
    node.disk.InjectFault({Fault::Operation::kSyncDirectory, nth, EIO, true, "/c"});
    node.Settle();
    if (node.Add() == ErrorCode::kNone) continue;
    node.CutPowerAndStart(PowerLossMode::kKeepPrefix);
    return ExpectWholeAfterMove(node);
  }
  FAIL() << "the partition took records after a swap of unknown outcome";
}

}  // namespace
}  // namespace gyre
