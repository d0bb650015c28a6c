#include "engine/broker/journal/journal.h"

#include <cerrno>
#include <deque>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/journal/journal_reader.h"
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
    Create();
    journal = std::make_shared<Journal>(log, static_cast<ContinuationLane&>(*this));
  }
  ~JournalFixture() override { Settle(); }

  Journal::Done Note(const std::string& name) {
    return [this, name](bool is_settled) { (is_settled ? settled : failed).push_back(name); };
  }
  void Queue(const std::string& name) {
    journal->Add(BatchBuilder({.leader_epoch = 0}).Add(kTestNow, "k", name).Build(), Note(name));
  }
  void Write(const std::string& name) {
    Queue(name);
    journal->AppendQueued();
  }
  void RunTurns() {
    for (; !turns_.empty(); turns_.pop_front()) turns_.front()->run(turns_.front());
  }
  void Settle() {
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
    for (JournalReader reader(*log, 0); !reader.done();) {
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

  std::shared_ptr<Journal> journal;
  Names settled;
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
  EXPECT_EQ(f.journal->next_offset(), 2);
  f.RunTurns();
  EXPECT_EQ(f.settled, Names());
  f.file_io.RunOne();
  f.RunTurns();
  EXPECT_EQ(f.settled, Names({"a", "read"}));
  f.Settle();
  EXPECT_EQ(f.settled, Names({"a", "read", "b"}));
  EXPECT_EQ(f.listener.last_settled, 2) << "the log's other listener is told, too";
}

TEST(JournalTest, TheFlushModeOfTheLogDecidesWhatIsSettled) {
  JournalFixture f(FlushMode::kNone);
  f.Write("a");
  f.RunTurns();
  EXPECT_EQ(f.settled, Names({"a"}));
  EXPECT_EQ(f.log->durable_offset(), 0);
}

TEST(JournalTest, ARefusedBatchFailsLaterEntriesUntilTheOwnerResumes) {
  JournalFixture f;
  f.Write("a");
  f.RefuseNextWrite();
  f.Write("b");
  f.Write("c");
  EXPECT_FALSE(f.journal->TryResume());
  f.Settle();
  EXPECT_EQ(f.failed, Names({"b", "c"}));
  ASSERT_TRUE(f.journal->TryResume());
  f.Write("d");
  f.Settle();
  EXPECT_EQ(f.settled, Names({"a", "d"}));
  EXPECT_EQ(f.Replay(), f.settled);
}

TEST(JournalTest, AFailedSyncIsFinal) {
  JournalFixture f;
  f.Write("a");
  f.disk.InjectFault({Fault::Operation::kSync});
  f.Settle();
  f.Write("b");
  f.Settle();
  EXPECT_EQ(f.failed, Names({"a", "b"}));
  EXPECT_FALSE(f.journal->TryResume());
}

TEST(JournalTest, ABatchFailsWhenAnotherWriterTookItsOffset) {
  JournalFixture f;
  f.Add(MakeBatch("foreign"));
  f.Write("a");
  f.Settle();
  EXPECT_EQ(f.failed, Names({"a"}));
}

TEST(JournalTest, AwaitAllNeedsNoHandler) {
  JournalFixture f;
  f.file_io.set_immediate(true);
  f.Queue("a");
  f.journal->AwaitAll();
  EXPECT_EQ(f.settled, Names({"a"}));
}

TEST(JournalTest, ATurnInTheLaneOutlivesTheOwnersReference) {
  JournalFixture f;
  f.Write("a");
  f.file_io.RunAll();
  f.journal.reset();
  f.RunTurns();
  EXPECT_EQ(f.settled, Names({"a"}));
}

TEST(JournalTest, ReplayGivesExactlyTheSettledBatchesInAnyOrderOfEvents) {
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
      ASSERT_LE(f.settled.size(), f.log->durable_offset());
    }
    f.journal->AppendQueued();
    f.Settle();
    EXPECT_EQ(f.settled.size() + f.failed.size(), kCount);
    EXPECT_EQ(f.Replay(), f.settled);
  }
}

}  // namespace
}  // namespace gyre
