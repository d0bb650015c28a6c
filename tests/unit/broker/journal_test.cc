#include "engine/broker/journal/journal.h"

#include <cerrno>
#include <deque>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/journal/journal_reader.h"
#include "engine/concurrent/blocking.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

using Names = std::vector<std::string>;

// A journal whose syncs and turns run when the test says.
class JournalFixture : public LogFixture, private ContinuationLane {
 public:
  explicit JournalFixture(FlushMode mode = FlushMode::kGroup) : LogFixture(mode) {
    options.config.segment_bytes = 1000;
    options.lane = this;
    Create();
    partition = MakeRef<Partition>(log->topic_id(), log, 1);
    EXPECT_TRUE(partition->Assign(ReplicaAssignment::Alone(1, 0)).ok());
    journal = std::make_shared<Journal>(partition, static_cast<ContinuationLane&>(*this));
  }
  ~JournalFixture() override { Finish(); }

  Journal::Done Note(const std::string& name) {
    return [this, name](bool is_committed) { (is_committed ? committed : failed).push_back(name); };
  }
  void Queue(const std::string& name) {
    journal->Add(
        BatchBuilder({.leader_epoch = partition->leader_epoch()}).Add(kTestNow, "k", name).Build(),
        Note(name));
  }
  void Write(const std::string& name) {
    Queue(name);
    journal->AppendQueued();
  }
  void RunTurns() {
    for (; !turns_.empty(); turns_.pop_front()) turns_.front()->run(turns_.front());
  }
  void Finish() {
    RunTurns();
    file_io.RunAll();
    RunTurns();
  }
  void RefuseNextWrite() {
    Fault fault{Fault::Operation::kWrite};
    fault.error = ENOSPC;
    fault.path_contains = ".log";
    disk.InjectFault(fault);
  }
  Names Replay() {
    Names names;
    for (JournalReader reader(*log, Offset(0)); !reader.done();) {
      for (absl::string_view rest = reader.NextSlice().value(); !rest.empty();) {
        const RecordBatchView batch(rest);
        Record record;
        EXPECT_TRUE(RecordReader(batch, batch.payload()).Next(&record));
        names.emplace_back(record.value.value_or(""));
        rest.remove_prefix(batch.size_bytes());
      }
    }
    return names;
  }

  PartitionRef partition;
  std::shared_ptr<Journal> journal;
  Names committed;
  Names failed;

 private:
  void Post(Continuation* turn) override { turns_.push_back(turn); }

  std::deque<Continuation*> turns_;
};

TEST(JournalTest, EntriesAreAnsweredInOrderAfterTheirSync) {
  JournalFixture f;
  f.Queue("a");
  f.journal->AddWaiter(f.Note("read"));
  f.Write("b");
  EXPECT_EQ(f.journal->next_offset(), Offset(2));
  f.RunTurns();
  EXPECT_EQ(f.committed, Names());
  f.file_io.RunOne();
  f.RunTurns();
  EXPECT_EQ(f.committed, Names({"a", "read"}));
  f.Finish();
  EXPECT_EQ(f.committed, Names({"a", "read", "b"}));
  EXPECT_EQ(f.listener.last_committable, 2) << "the log's other listener is told, too";
}

TEST(JournalTest, ABatchThatWaitsInTheLogSurvivesManyMoreEntries) {
  JournalFixture f(FlushMode::kNone);
  Names names = {"first"};
  {
    const BlockingScope scope(Blocking::kForbidden);
    f.Write("first");
  }
  ASSERT_EQ(f.log->log_end_offset(), 0) << "the log leaves its first append to a handler";
  for (int i = 0; i < 10; ++i) f.Queue(names.emplace_back(absl::StrCat(i)));
  f.Finish();
  EXPECT_EQ(f.committed, names);
  EXPECT_EQ(f.Replay(), names);
}

TEST(JournalTest, TheFlushModeOfTheLogDecidesWhatIsCommitted) {
  JournalFixture f(FlushMode::kNone);
  f.Write("a");
  f.RunTurns();
  EXPECT_EQ(f.committed, Names({"a"}));
  EXPECT_EQ(f.log->durable_offset(), 0);
}

TEST(JournalTest, ARefusedBatchFailsLaterEntriesUntilTheOwnerResumes) {
  JournalFixture f;
  f.Write("a");
  f.RefuseNextWrite();
  f.Write("b");
  f.Write("c");
  EXPECT_FALSE(f.journal->TryResume());
  f.Finish();
  EXPECT_EQ(f.failed, Names({"b", "c"}));
  ASSERT_TRUE(f.journal->TryResume());
  f.Write("d");
  f.Finish();
  EXPECT_EQ(f.committed, Names({"a", "d"}));
  EXPECT_EQ(f.Replay(), f.committed);
}

TEST(JournalTest, AFailedSyncIsFinal) {
  JournalFixture f;
  f.Write("a");
  f.disk.InjectFault({Fault::Operation::kSync});
  f.Finish();
  f.Write("b");
  f.Finish();
  EXPECT_EQ(f.failed, Names({"a", "b"}));
  EXPECT_FALSE(f.journal->TryResume());
}

TEST(JournalTest, ABatchFailsWhenAnotherWriterTookItsOffset) {
  JournalFixture f;
  f.Add(MakeBatch("foreign"));
  f.Write("a");
  f.Finish();
  EXPECT_EQ(f.failed, Names({"a"}));
}

TEST(JournalTest, ADurableBatchWaitsForTheFollower) {
  JournalFixture f;
  ASSERT_TRUE(f.partition->Assign({1, 0, 1, {1, 2}, {1, 2}}).ok());
  f.Write("a");
  f.journal->AddWaiter(f.Note("read"));
  f.journal->AppendQueued();
  f.Finish();
  EXPECT_EQ(f.committed, Names());
  f.partition->Update(
      [](ReplicaState& state) { state.OnFollowerFetch(2, 0, Offset(1), Offset(1), 0); });
  f.RunTurns();
  EXPECT_EQ(f.committed, Names({"a", "read"}));
}

TEST(JournalTest, ABatchOfAnEndedEpochEndsTheJournal) {
  JournalFixture f;
  f.Write("a");
  ASSERT_TRUE(f.partition->Assign({2, 1, 1, {1, 2}, {1, 2}}).ok());
  ASSERT_TRUE(f.partition->Assign(ReplicaAssignment::Alone(1, 2)).ok());
  f.Write("b");
  f.Finish();
  f.Write("c");
  f.Finish();
  EXPECT_EQ(f.failed, Names({"a", "b", "c"}));
  EXPECT_TRUE(f.journal->failed());
  EXPECT_FALSE(f.journal->TryResume());
}

TEST(JournalTest, AwaitAllNeedsNoHandler) {
  JournalFixture f;
  f.file_io.set_immediate(true);
  f.Queue("a");
  f.journal->AwaitAll();
  EXPECT_EQ(f.committed, Names({"a"}));
}

TEST(JournalTest, ATurnInTheLaneOutlivesTheOwnersReference) {
  JournalFixture f;
  f.Write("a");
  f.file_io.RunAll();
  f.journal.reset();
  f.RunTurns();
  EXPECT_EQ(f.committed, Names({"a"}));
}

TEST(JournalTest, ReplayGivesExactlyTheCommittedBatchesInAnyOrderOfEvents) {
  for (unsigned seed = 0; seed < 50; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    std::mt19937 random(seed);
    JournalFixture f;
    constexpr size_t kCount = 100;
    for (size_t i = 0; i < kCount; ++i) {
      f.Queue(absl::StrCat(i));
      if (random() % 20 == 0) f.RefuseNextWrite();
      if (random() % 2 == 0) f.journal->AppendQueued();
      if (random() % 2 == 0) f.file_io.RunOne();
      if (random() % 2 == 0) f.RunTurns();
      if (random() % 2 == 0) f.journal->TryResume();
      f.partition->CheckInvariants();
      ASSERT_LE(f.committed.size(), f.log->durable_offset());
    }
    f.journal->AppendQueued();
    f.Finish();
    EXPECT_EQ(f.committed.size() + f.failed.size(), kCount);
    EXPECT_EQ(f.Replay(), f.committed);
  }
}

}  // namespace
}  // namespace gyre
