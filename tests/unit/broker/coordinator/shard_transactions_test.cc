// One shard on a real log, with a state machine that notes what it hears: batches, markers, guards
// and posted steps.
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/random.h"
#include "engine/broker/coordinator/coordinator_shard.h"
#include "engine/broker/journal/journal_reader.h"
#include "engine/broker/transactions/channel/transaction_channel.h"
#include "engine/record/record_batch.h"
#include "engine/storage/open_files/open_file_cache.h"
#include "gtest/gtest.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {

namespace {

using enum ErrorCode;
using enum TransactionVersion;

struct Listening final : StateMachine {
  explicit Listening(StateMachineHost& its_host) : host(its_host) {}

  bool TryReplay(absl::string_view key, std::optional<absl::string_view>) override {
    absl::StrAppend(&heard, key, " ");
    return true;
  }
  bool TryReplayPending(int64_t producer_id, absl::string_view key,
                        std::optional<absl::string_view>) override {
    absl::StrAppend(&heard, producer_id, ":", key, " ");
    return true;
  }
  void OnTransactionEnded(int64_t producer_id, bool commits) override {
    absl::StrAppend(&heard, producer_id, commits ? ":commit " : ":abort ");
  }
  void OnLoaded() override {
    if (writes_when_loaded) Put("loaded");
  }
  int64_t next_deadline_ms() const override { return kNoDeadline; }
  void OnDeadline() override {}
  void DismissWaiting() override {}

  void Put(absl::string_view key, size_t value_bytes = 1) {
    host.Write(key, std::string(value_bytes, 'v'));
    TryReplay(key, std::nullopt);
  }

  StateMachineHost& host;
  std::string heard;
  bool writes_when_loaded = false;
};

// Keeps each verification until the test gives the verdict.
struct HeldVerifications final : TransactionChannel {
  void Verify(Verification, Done done) override { waiting.push_back(std::move(done)); }
  void WriteMarkers(const TransactionMarker&, std::vector<TopicPartition>, Done) override {
    FAIL() << "a shard sends no markers";
  }

  std::deque<Done> waiting;
};

// A disk whose free space the test sets.
struct MeasuredDisk final : OpenFileCache {
  using OpenFileCache::OpenFileCache;
  absl::StatusOr<DiskSpace> Space(const std::string&) override { return space; }

  DiskSpace space = {.total_bytes = 1 << 30, .usable_bytes = 1 << 30};
};

class ShardTransactionsTest : public ::testing::Test, public TestBroker {
 protected:
  using Answer = std::optional<ErrorCode>;

  static constexpr int64_t kWriteTimeoutMs = 5'000;

  void SetUp() override {
    options.wal = {.is_enabled = true, .max_bytes = 1 << 20, .buffer_bytes = 64 << 10};
    options.file_system = &measured_disk_;
    ASSERT_TRUE(Open().ok());
    ASSERT_EQ(CreateTopic("state", 1, {{"max.message.bytes", "1000"}}), kNone);
    Load();
  }
  void TearDown() override {
    shard_->Stop();
    shard_.reset();
    Crash();  // The broker must go before its disk.
  }

  void Load(bool writes_on_full_disk = false) {
    if (shard_ != nullptr) shard_->Stop();
    const auto make = [this](StateMachineHost& host, int32_t, int32_t) {
      auto machine = std::make_unique<Listening>(host);
      machine->writes_when_loaded = writes_when_loaded_;
      machine_ = machine.get();
      return machine;
    };
    shard_ =
        std::make_shared<CoordinatorShard>(ShardOptions{.clock = &clock,
                                                        .timer = options.timer,
                                                        .lane = options.lane,
                                                        .write_timeout_ms = kWriteTimeoutMs,
                                                        .make_state_machine = make,
                                                        .writes_on_full_disk = writes_on_full_disk},
                                           broker->replicas().Find("state", 0), 1);
    shard_->Start();
    Settle();
  }
  void Settle() {
    Pump();
    shard_->CheckInvariants();
  }
  void FinishWrites() {
    for (Settle(); file_io.RunOne(); Settle()) {
    }
  }
  void FillDisk() {
    measured_disk_.space.usable_bytes = 0;
    // A change beyond the allowance has the disk measured.
    EXPECT_FALSE(broker->replicas().Find("state", 0)->log().AdmitChange(1 << 30).ok());
  }

  StateMachineHost::Done NextAnswer() {
    return [&answer = answers_.emplace_back()](ErrorCode error) {
      EXPECT_EQ(std::exchange(answer, error), std::nullopt) << "a second answer";
    };
  }
  template <typename Operation>
  const Answer& Do(Operation operation) {
    shard_->Run(ShardOperation::Of<Listening>(operation, NextAnswer()));
    Settle();
    return answers_.back();
  }
  const Answer& Put(absl::string_view key, size_t value_bytes = 1) {
    return Do([=](Listening& machine) { machine.Put(key, value_bytes); });
  }
  const Answer& PutPending(ProducerIdAndEpoch producer, TransactionVersion version = k1) {
    const auto put = [producer](Listening& machine) {
      machine.host.WriteInTransaction(producer, "k", "v");
      machine.TryReplayPending(producer.id, "k", "v");
    };
    shard_->RunInTransaction({&channel_, "id", producer, version},
                             ShardOperation::Of<Listening>(put, NextAnswer()));
    Settle();
    return answers_.back();
  }
  const Answer& OpenTransaction(ProducerIdAndEpoch producer) {
    const Answer& answer = PutPending(producer);
    GiveVerdict(kNone);
    return answer;
  }
  void GiveVerdict(ErrorCode error) {
    ASSERT_FALSE(channel_.waiting.empty());
    channel_.waiting.front()({error});
    channel_.waiting.pop_front();
    Settle();
  }
  const Answer& Mark(const TransactionMarker& marker) {
    shard_->WriteMarker(marker, NextAnswer());
    Settle();
    return answers_.back();
  }

  std::vector<int32_t> RecordsByBatch() {
    std::vector<int32_t> counts;
    for (JournalReader reader(broker->replicas().Find("state", 0)->log(), Offset(0));
         !reader.done();) {
      for (absl::string_view bytes = reader.NextSlice().value(); !bytes.empty();) {
        const RecordBatchView batch(bytes);
        counts.push_back(batch.record_count());
        bytes.remove_prefix(static_cast<size_t>(batch.size_bytes()));
      }
    }
    return counts;
  }

  MeasuredDisk measured_disk_{disk, 100};
  HeldVerifications channel_;
  std::deque<Answer> answers_;
  std::shared_ptr<CoordinatorShard> shard_;
  Listening* machine_ = nullptr;  // of the last load
  bool writes_when_loaded_ = false;
};

// --- Batches.

TEST_F(ShardTransactionsTest, OperationThatDoesNotFitTheOpenBatchMovesWholeToTheNext) {
  file_io.set_immediate(false);
  Put("first");
  Put("a", 400);
  Do([](Listening& machine) {
    for (const char* key : {"b", "c", "d"}) machine.Put(key, 250);
  });
  FinishWrites();
  EXPECT_EQ(RecordsByBatch(), (std::vector{1, 1, 3}));
  Load();
  EXPECT_EQ(machine_->heard, "first a b c d ");
}

TEST_F(ShardTransactionsTest, AnswerFromInsideAnOperationFailsWithTheRecordsThatMoved) {
  file_io.set_immediate(false);
  Put("first");
  Put("a", 400);
  // The log refuses this operation's batch, and takes the batch that held "b" at first.
  Answer inner;
  Do([&](Listening& machine) {
    machine.Put("b", 100);
    machine.host.WhenCommitted([&](ErrorCode error) { inner = error; });
    machine.Put("c", 600);
  });
  disk.InjectFault({Fault::Operation::kWrite, 2, ENOSPC, false, "state-0"});
  FinishWrites();
  EXPECT_EQ(RecordsByBatch(), (std::vector{1, 1}));
  EXPECT_EQ(inner, kNotCoordinator);
}

TEST_F(ShardTransactionsTest, OperationThatNoBatchCanHoldIsSplitInOrder) {
  const Answer& answer = Do([](Listening& machine) {
    for (const char* key : {"a", "b", "c", "d", "e"}) machine.Put(key, 400);
  });
  EXPECT_EQ(answer, kNone);
  EXPECT_EQ(RecordsByBatch(), (std::vector{2, 2, 1}));
  Load();
  EXPECT_EQ(machine_->heard, "a b c d e ");
}

TEST_F(ShardTransactionsTest, BatchesAndMarkersThatWaitShareOneDurableWrite) {
  file_io.set_immediate(false);
  const Answer& first = Put("first");
  for (const int64_t id : {1, 2, 3}) {
    OpenTransaction({id, 0});
    Put("plain");
    Mark({{id, 0}, 0, true});
  }
  while (!first.has_value() && file_io.RunOne()) Settle();
  while (!answers_[1].has_value() && file_io.RunOne()) Settle();
  for (const Answer& answer : answers_) EXPECT_EQ(answer, kNone);
  EXPECT_EQ(RecordsByBatch().size(), 10u);
}

// --- Guards.

TEST_F(ShardTransactionsTest, OnlyTheFirstWriteOfATransactionIsVerified) {
  const Answer& first = PutPending({1, 0});
  EXPECT_EQ(first, std::nullopt);
  GiveVerdict(kNone);
  EXPECT_EQ(first, kNone);
  EXPECT_EQ(PutPending({1, 0}), kNone);
  EXPECT_EQ(Mark({{1, 0}, 0, true}), kNone);
  const Answer& late = PutPending({1, 0});
  GiveVerdict(kTransactionAbortable);
  EXPECT_EQ(late, kTransactionAbortable);
  EXPECT_EQ(machine_->heard, "1:k 1:k 1:commit ");
}

TEST_F(ShardTransactionsTest, WriteThatAMarkerOvertakesOpensNoTransaction) {
  const Answer& late = PutPending({1, 0});
  const Answer& other = PutPending({2, 0});
  Mark({{1, 0}, 0, false});
  // The next transaction's write must not lend its guard to the late write.
  const Answer& next = PutPending({1, 0});
  for (int i = 0; i < 3; ++i) GiveVerdict(kNone);
  EXPECT_EQ(late, kInvalidTxnState);
  EXPECT_EQ(other, kNone);
  EXPECT_EQ(next, kNone);
  EXPECT_EQ(machine_->heard, "1:abort 2:k 1:k ");
}

TEST_F(ShardTransactionsTest, MarkerOfVersion2FencesItsTransactionAndSparesTheNext) {
  const Answer& late = PutPending({1, 0}, k2);
  const Answer& next = PutPending({1, 1}, k2);
  Mark({{1, 1}, 0, true, k2});
  for (int i = 0; i < 2; ++i) GiveVerdict(kNone);
  EXPECT_EQ(late, kInvalidProducerEpoch);
  EXPECT_EQ(next, kNone);
  EXPECT_EQ(Mark({{1, 1}, 0, true, k2}), kInvalidProducerEpoch) << "a repeat ends the next one";
}

TEST_F(ShardTransactionsTest, VerdictForAnEarlierLoadIsDropped) {
  const Answer& waiting = PutPending({1, 0});
  disk.SetCapacityBytes(0);
  EXPECT_EQ(Put("refused"), kNotCoordinator);
  EXPECT_EQ(waiting, kNotCoordinator);
  disk.SetCapacityBytes(-1);
  AdvanceMs(1'000);
  ASSERT_EQ(shard_->phase(), CoordinatorShard::Phase::kActive);
  GiveVerdict(kNone);
  EXPECT_EQ(machine_->heard, "");
}

// --- Markers.

TEST_F(ShardTransactionsTest, MarkerIsAnsweredWhenItIsCommitted) {
  OpenTransaction({1, 0});
  file_io.set_immediate(false);
  const Answer& answer = Mark({{1, 0}, 0, true});
  EXPECT_EQ(machine_->heard, "1:k 1:commit ");
  EXPECT_EQ(answer, std::nullopt);
  FinishWrites();
  EXPECT_EQ(answer, kNone);
}

TEST_F(ShardTransactionsTest, MarkerThatIsStillUnwrittenFencesItsPredecessors) {
  file_io.set_immediate(false);
  Put("first");
  Mark({{1, 5}, 7, false});
  EXPECT_EQ(Mark({{1, 4}, 7, true}), kInvalidProducerEpoch);
  EXPECT_EQ(Mark({{1, 5}, 6, true}), kTransactionCoordinatorFenced);
  EXPECT_EQ(Mark({{-1, 5}, 7, true}), kInvalidRecord);
  EXPECT_EQ(PutPending({1, 4}), kInvalidProducerEpoch);
  FinishWrites();
  EXPECT_EQ(machine_->heard, "first 1:abort ");
}

TEST_F(ShardTransactionsTest, TransactionThatWasOpenAtALoadGoesOnAndCommits) {
  OpenTransaction({1, 3});
  Load();
  EXPECT_EQ(PutPending({1, 2}), kInvalidProducerEpoch);
  EXPECT_EQ(PutPending({1, 3}), kNone);
  EXPECT_EQ(Mark({{1, 3}, 0, true}), kNone);
  EXPECT_EQ(machine_->heard, "1:k 1:k 1:commit ");
}

TEST_F(ShardTransactionsTest, MarkerGetsThroughAFullDiskThatFailsOtherWrites) {
  OpenTransaction({1, 0});
  FillDisk();
  EXPECT_EQ(Put("refused"), kNotCoordinator);
  const Answer& answer = Mark({{1, 0}, 0, true});
  EXPECT_EQ(answer, std::nullopt);
  AdvanceMs(1'000);
  EXPECT_EQ(answer, kNone);
  EXPECT_EQ(machine_->heard, "1:k 1:commit ");
}

TEST_F(ShardTransactionsTest, MarkerGetsThroughAFullDiskThatFailsTheWritesOfEveryLoad) {
  OpenTransaction({1, 0});
  FillDisk();
  writes_when_loaded_ = true;
  Load();
  ASSERT_EQ(shard_->phase(), CoordinatorShard::Phase::kWaiting);
  const Answer& answer = Mark({{1, 0}, 0, true});
  AdvanceMs(1'000);
  EXPECT_EQ(answer, kNone);
  writes_when_loaded_ = false;
  Load();
  EXPECT_EQ(machine_->heard, "1:k 1:commit ");
}

TEST_F(ShardTransactionsTest, StateMachineThatWritesOnAFullDiskLearnsThatItIsFull) {
  Load(/*writes_on_full_disk=*/true);
  EXPECT_FALSE(machine_->host.is_disk_full());
  FillDisk();
  EXPECT_TRUE(machine_->host.is_disk_full());
  EXPECT_EQ(Put("prepare"), kNone);
}

// --- All of it.

TEST_F(ShardTransactionsTest, LogTakesEveryBatchAndReplaysWhatTheStateMachineHeard) {
  Random random(1);
  file_io.set_immediate(false);
  for (int step = 0; step < 3'000; ++step) {
    // Epochs rise slowly, and a third of them is old.
    const auto epoch = static_cast<int16_t>(step / 40 + random.Between(0, 2));
    const ProducerIdAndEpoch producer = {random.Between(0, 2), epoch};
    const TransactionVersion version = random.OneIn(2) ? k1 : k2;
    const uint64_t choice = random.Below(8);
    if (choice == 0) Put("plain", random.Below(600));
    if (choice == 1) Mark({producer, step / 90 + random.OneIn(2), random.OneIn(2), version});
    if (choice == 2 || choice == 3) PutPending(producer, version);
    if (choice > 3 && choice < 7 && !channel_.waiting.empty()) GiveVerdict(kNone);
    if (choice == 7) file_io.RunOne();
    Settle();
    ASSERT_EQ(shard_->phase(), CoordinatorShard::Phase::kActive) << "step " << step;
  }
  FinishWrites();
  const std::string heard = machine_->heard;
  Load();
  EXPECT_EQ(machine_->heard, heard);
}

}  // namespace

}  // namespace gyre
