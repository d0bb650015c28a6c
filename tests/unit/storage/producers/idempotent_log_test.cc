// Idempotent producers on a log: failed writes, snapshots and starts, and a seeded model.
#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/storage/log/partition_log.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/producers/producer_batches.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

using Offsets = std::vector<int64_t>;

class IdempotentLog : public LogFixture {
 public:
  explicit IdempotentLog(uint64_t seed = 1) : LogFixture(FlushMode::kGroup, seed) {
    options.config.segment_bytes = 1000;
    file_io.set_immediate(true);
    Create();
  }

  void Restart(bool clean) {
    if (clean) ASSERT_TRUE(log->Close().ok());
    const int64_t recovery_point = log->MakeRecoveryPoint();
    disk.PowerLoss(PowerLossMode::kDropUnsynced);
    Open(clean, recovery_point);
    ASSERT_FALSE(log->is_offline()) << log->offline_reason();
  }

  void FillUntilRoll() {
    for (const int count = log->segment_count(); log->segment_count() == count;)
      Add(MakeBatch("p"));
  }

  // The writer finds all `appends` in its queue at once, because they are pushed while it answers
  // a request of a past leader epoch.
  void AppendTogether(std::deque<Append>& appends) {
    ASSERT_TRUE(log->StartLeaderEpoch(0).ok());
    auto push_all = [&] {
      for (Append& append : appends) log->Append(&append.request);
    };
    Append opener(MakeBatch("refused"), -1);
    opener.request.context = &push_all;
    opener.request.on_done = [](AppendRequest* done) {
      (*static_cast<decltype(push_all)*>(done->context))();
    };
    log->Append(&opener.request);
  }

  Offsets Snapshots() {
    Offsets offsets;
    const std::vector<std::string> names = *disk.List(kPath);
    for (const std::string& name : names) {
      if (const auto at = LogSegment::ParseFileName(name, ".snapshot")) offsets.push_back(*at);
    }
    return offsets;
  }
};

class IdempotentLogTest : public ::testing::Test, public IdempotentLog {
 protected:
  // The first call stores five batches; later calls retry them.
  void SendFive() {
    for (int32_t i = 0; i < 10; i += 2) EXPECT_EQ(Add(IdempotentBatch(7, 0, i, 2)), i);
  }
  static std::string SnapshotPath(int64_t offset) {
    return absl::StrCat(kPath, "/", LogSegment::FileName(offset, ".snapshot"));
  }
};

TEST_F(IdempotentLogTest, FiveRetriesGetTheirOffsetsAfterCrashesStopsAndRolls) {
  SendFive();
  for (const bool clean : {false, true, false, true}) {
    Restart(clean);
    SendFive();
    FillUntilRoll();
    SendFive();
  }
}

TEST_F(IdempotentLogTest, ARetryFailsWithTheWriteOfItsOriginal) {
  Add(IdempotentBatch(7, 0, 0));
  std::deque<Append> appends;
  for (const int32_t sequence : {1, 2, 1}) appends.emplace_back(IdempotentBatch(7, 0, sequence));
  disk.InjectFault({Fault::Operation::kWrite, 1, ENOSPC, true, ".log"});
  AppendTogether(appends);
  for (const Append& append : appends) {
    EXPECT_EQ(append.request.error, ErrorCode::kKafkaStorageError);
  }
  disk.ClearFaults();
  Add(MakeBatch("between"));
  EXPECT_EQ(Add(IdempotentBatch(7, 0, 1)), 2);
}

TEST_F(IdempotentLogTest, AnUnknownProducerDoesNotOvertakeItsRefusedBatch) {
  const auto error_of = [&](int64_t producer_id, int32_t sequence) {
    Append append(IdempotentBatch(producer_id, 0, sequence));
    log->Append(&append.request);
    return append.request.error;
  };
  disk.InjectFault({Fault::Operation::kWrite, 1, ENOSPC, true, ".log"});
  ASSERT_EQ(error_of(7, 5), ErrorCode::kKafkaStorageError);
  ASSERT_EQ(error_of(7, 6), ErrorCode::kOutOfOrderSequenceNumber);
  disk.ClearFaults();
  EXPECT_EQ(error_of(7, 6), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(error_of(8, 6), ErrorCode::kNone);
  EXPECT_EQ(error_of(7, 5), ErrorCode::kNone);
  EXPECT_EQ(error_of(7, 6), ErrorCode::kNone);
}

TEST_F(IdempotentLogTest, ALogWithoutProducersWritesNoSnapshot) {
  FillUntilRoll();
  Restart(/*clean=*/true);
  Restart(/*clean=*/false);
  EXPECT_EQ(Snapshots(), Offsets{});
}

TEST_F(IdempotentLogTest, LargeSnapshotsOfOldSegmentsGoAndATruncationReplaysTheirProducers) {
  for (int64_t id = 0; id < 200; ++id) ASSERT_EQ(Add(IdempotentBatch(id, 0, 0)), id);
  EXPECT_EQ(Snapshots().size(), 2u);
  ASSERT_TRUE(log->TruncateTo(150).ok());
  EXPECT_EQ(Add(IdempotentBatch(3, 0, 0)), 3);
  Restart(/*clean=*/false);
  EXPECT_EQ(Add(IdempotentBatch(3, 0, 0)), 3);
}

TEST_F(IdempotentLogTest, AClosedLogWithoutSnapshotsIsNotReplayed) {
  SendFive();
  ASSERT_TRUE(log->Close().ok());
  ASSERT_TRUE(disk.Remove(SnapshotPath(10)).ok());
  Open(/*clean=*/true);
  EXPECT_EQ(Add(IdempotentBatch(7, 0, 99)), 10);
}

TEST_F(IdempotentLogTest, SnapshotsEndWhenTheLastProducerHasExpired) {
  SendFive();
  Restart(/*clean=*/true);
  EXPECT_EQ(Snapshots(), Offsets{10});
  clock.AdvanceMs(2000);
  log->ExpireProducers(1000);
  FillUntilRoll();
  const int64_t first_roll = log->log_end_offset() - 1;
  FillUntilRoll();
  Restart(/*clean=*/true);
  EXPECT_EQ(Snapshots(), Offsets{first_roll});
  EXPECT_GT(Add(IdempotentBatch(7, 0, 8, 2)), first_roll);
}

TEST_F(IdempotentLogTest, DamagedSnapshotsAreReplacedFromTheLog) {
  SendFive();
  FillUntilRoll();
  ASSERT_TRUE(log->Close().ok());
  for (const int64_t offset : Snapshots()) {
    ASSERT_TRUE(disk.WriteFileAtomically(SnapshotPath(offset), "damaged").ok());
  }
  Open(/*clean=*/true);
  SendFive();
  EXPECT_EQ(disk.ReadFile(SnapshotPath(log->log_end_offset()))->size(), 10u + 5 * 46);
}

TEST_F(IdempotentLogTest, AFollowerLearnsProducersWithoutJudgingThem) {
  Append copied(IdempotentBatch(7, 0, 0) + AtOffset(4, IdempotentBatch(7, 0, 50)));
  copied.request.origin = AppendOrigin::kReplication;
  log->Append(&copied.request);
  EXPECT_EQ(Add(IdempotentBatch(7, 0, 50)), 4);
  EXPECT_EQ(Add(IdempotentBatch(7, 0, 51)), 5);
}

// Keeps every stored batch and derives each answer from that history.
class Model {
 public:
  struct Batch {
    int64_t id = 0;
    int16_t epoch = 0;
    int32_t sequence = 0;
    int count = 1;
    int64_t offset = -1;

    int32_t next_sequence() const {
      return static_cast<int32_t>((int64_t{sequence} + count) % (int64_t{1} << 31));
    }
  };
  using Answer = std::pair<ErrorCode, int64_t>;

  Batch Draw(Random& random) const {
    const int64_t id = random.Between(0, 3);
    const std::vector<Batch> own = NewestFirst(id);
    if (own.empty()) return {id, 0, static_cast<int32_t>(INT32_MAX - random.Between(0, 8))};
    if (random.OneIn(3)) return own[random.Below(std::min<size_t>(own.size(), 7))];
    Batch next{id, own[0].epoch, own[0].next_sequence(), static_cast<int>(random.Between(1, 3))};
    if (random.OneIn(8)) next.sequence = random.OneIn(2) ? own[0].sequence : next.next_sequence();
    if (random.OneIn(12)) {
      ++next.epoch;
      next.sequence = static_cast<int32_t>(random.Below(2));
    }
    return next;
  }

  Answer Send(Batch sent, bool is_disk_full) {
    const std::vector<Batch> own = NewestFirst(sent.id);
    if (!own.empty() && sent.epoch < own[0].epoch) return {ErrorCode::kInvalidProducerEpoch, -1};
    for (size_t i = 0; i < own.size() && i < 5 && own[i].epoch == sent.epoch; ++i) {
      if (own[i].sequence == sent.sequence && own[i].count == sent.count) {
        return {ErrorCode::kNone, own[i].offset};
      }
    }
    if (!own.empty() && sent.sequence != (sent.epoch > own[0].epoch ? 0 : own[0].next_sequence())) {
      return {ErrorCode::kOutOfOrderSequenceNumber, -1};
    }
    if (own.empty() && refused_.contains(sent.id) && sent.sequence > refused_[sent.id]) {
      return {ErrorCode::kOutOfOrderSequenceNumber, -1};
    }
    if (is_disk_full) {
      if (own.empty()) refused_[sent.id] = sent.sequence;
      return {ErrorCode::kKafkaStorageError, -1};
    }
    sent.offset = end_offset();
    stored_.push_front(sent);
    return {ErrorCode::kNone, sent.offset};
  }

  void ForgetRefusals() { refused_.clear(); }
  void TruncateTo(int64_t offset) {
    if (end_offset() > offset) ForgetRefusals();
    while (end_offset() > offset) stored_.pop_front();
  }
  int64_t end_offset() const { return stored_.empty() ? 0 : stored_[0].offset + stored_[0].count; }

 private:
  std::vector<Batch> NewestFirst(int64_t id) const {
    std::vector<Batch> own(stored_.begin(), stored_.end());
    std::erase_if(own, [&](const Batch& each) { return each.id != id; });
    return own;
  }

  std::deque<Batch> stored_;            // newest first
  std::map<int64_t, int32_t> refused_;  // the lowest refused sequence of an unknown producer
};

void SendSome(IdempotentLog& f, Model& model, Random& random) {
  const bool is_disk_full = random.OneIn(8);
  if (is_disk_full) f.disk.InjectFault({Fault::Operation::kWrite, 1, ENOSPC, true, ".log"});
  std::deque<Append> appends;
  std::vector<Model::Answer> expected;
  for (int64_t left = random.Between(1, 8); left > 0; --left) {
    const Model::Batch sent = model.Draw(random);
    appends.emplace_back(IdempotentBatch(sent.id, sent.epoch, sent.sequence, sent.count));
    expected.push_back(model.Send(sent, is_disk_full));
  }
  f.AppendTogether(appends);
  f.disk.ClearFaults();
  for (size_t i = 0; i < appends.size(); ++i) {
    EXPECT_EQ(appends[i].request.base_offset, expected[i].second);
    // A batch that follows a failed batch of its producer may get either of two errors.
    if (!is_disk_full) EXPECT_EQ(appends[i].request.error, expected[i].first);
  }
}

TEST(IdempotentModelTest, AnswersMatchTheHistoryThroughFullDisksRestartsAndTruncations) {
  for (uint64_t seed = 1; seed <= 40 && !HasFailure(); ++seed) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    Random random(seed);
    IdempotentLog f(seed);
    Model model;
    for (int step = 0; step < 60 && !HasFailure(); ++step) {
      SendSome(f, model, random);
      if (random.OneIn(6)) {
        f.Restart(random.OneIn(2));
        model.ForgetRefusals();
      }
      if (random.OneIn(12)) {
        const int64_t offset = random.Between(model.end_offset() / 2, model.end_offset());
        ASSERT_TRUE(f.log->TruncateTo(offset).ok());
        model.TruncateTo(offset);
      }
      ASSERT_EQ(f.log->log_end_offset(), model.end_offset());
    }
  }
}

}  // namespace
}  // namespace gyre
