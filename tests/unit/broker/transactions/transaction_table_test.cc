#include "engine/broker/transactions/transaction_table.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "engine/broker/transactions/transaction_messages.h"
#include "engine/broker/transactions/transaction_metadata.h"
#include "engine/broker/transactions/transaction_rules.h"
#include "engine/metrics/exposition.h"
#include "gtest/gtest.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/transactions/test_coordinator.h"

namespace gyre {
namespace {

using enum TransactionState;
constexpr TransactionVersion kV1 = TransactionVersion::k1;
constexpr TransactionVersion kV2 = TransactionVersion::k2;
constexpr bool kCommit = true;
constexpr bool kAbort = false;
constexpr int32_t kTimeoutMs = 60'000;
constexpr int16_t kLast = TransactionMetadata::kLastEpoch;

// Reads "waits", "error 90", or the producer's id and epoch as "0/1".
using Reply = std::shared_ptr<std::string>;

class TransactionTableTest : public ::testing::Test, public TestCoordinator {
 protected:
  template <typename Request>
  Reply Ask(void (TransactionTable::*method)(Request, TransactionAnswer), Request request) {
    auto reply = std::make_shared<std::string>("waits");
    (*table.*method)(std::move(request), [reply](TransactionResult result) {
      *reply = result.error == ErrorCode::kNone
                   ? absl::StrCat(result.producer.id, "/", result.producer.epoch)
                   : absl::StrCat("error ", static_cast<int>(result.error));
    });
    table->CheckInvariants();
    return reply;
  }
  Reply Init(std::optional<ProducerIdAndEpoch> producer = std::nullopt) {
    return Ask(&TransactionTable::InitProducer, {id_, timeout_ms_, producer, spare_id_});
  }
  Reply Add(ProducerIdAndEpoch producer, std::vector<TopicPartition> partitions = {{"t1", 0}}) {
    return Ask(&TransactionTable::AddPartitions, {id_, producer, version_, std::move(partitions)});
  }
  Reply End(ProducerIdAndEpoch producer, bool commits) {
    return Ask(&TransactionTable::EndTransaction, {id_, producer, commits, version_, spare_id_});
  }
  ErrorCode CheckWrite(ProducerIdAndEpoch producer, int32_t partition = 0) {
    return table->CheckWrites({id_, producer, kV1, {{"t1", partition}}}).at(0);
  }

  // Starts from a log with one record for producer id 0. Id 7 is the spare.
  void Load(TransactionState state, int16_t epoch) {
    TransactionMetadata metadata{.producer = {0, epoch},
                                 .previous_producer_id = 0,
                                 .client_version = version_ == kV2 ? int8_t{2} : int8_t{0},
                                 .state = state,
                                 .timeout_ms = kTimeoutMs,
                                 .start_time_ms = host.time_ms,
                                 .update_time_ms = host.time_ms};
    if (metadata.is_open()) metadata.partitions = {{"t1", 0}};
    host.entries = {{EncodeTransactionKey(id_), EncodeTransactionValue(metadata, feature_level)}};
    spare_id_ = 7;
    Reload();
  }
  TransactionState state() const { return table->Find(id_)->state; }

  // The log as "status epoch partitions", the way of Kafka's traces.
  std::string Trace() const {
    return absl::StrJoin(host.entries, ", ", [](std::string* out, const FakeHost::Entry& entry) {
      if (!entry.value.has_value()) return absl::StrAppend(out, "tombstone");
      const TransactionMetadata stored = DecodeTransactionValue(*entry.value).value();
      absl::StrAppend(out, static_cast<int>(stored.state), " e", stored.producer.epoch);
      for (const TopicPartition& each : stored.partitions)
        absl::StrAppend(out, " ", each.ToString());
    });
  }
  std::string LastValueInHex() const {
    return absl::BytesToHexString(host.entries.back().value.value_or(""));
  }
  bool HasSample(const std::string& sample) {
    MetricSink sink;
    counts.Collect(sink, host.time_ms);
    return sink.Text().find("\n" + sample + "\n") != std::string::npos;
  }

  std::string id_ = "tx1";
  TransactionVersion version_ = kV2;
  int32_t timeout_ms_ = kTimeoutMs;
  std::optional<int64_t> spare_id_ = 0;
};

std::string WithoutSpaces(absl::string_view hex) { return absl::StrReplaceAll(hex, {{" ", ""}}); }

// --- Expected partitions.

class ExpectedPartitionsTest : public TransactionTableTest {
 protected:
  // Commits partitions 0 to 2, and begins the next transaction with partition 0.
  void BeginSecondTransaction(int64_t pause_ms = 0) {
    Init();
    Add({0, 0}, {{"t1", 0}, {"t1", 1}, {"t1", 2}});
    End({0, 0}, kCommit);
    AnswerMarkers();
    table->WriteCompletions();
    AdvanceMs(pause_ms);
    host.entries.clear();
    Add(table->Find(id_)->producer);
  }
};

TEST_F(ExpectedPartitionsTest, JoinWithoutARecordAndGetAMarkerOnlyThen) {
  BeginSecondTransaction();
  EXPECT_EQ(*Add({0, 1}, {{"t1", 0}, {"t1", 1}}), "0/1");
  Add({0, 1}, {{"t1", 3}});
  End({0, 1}, kCommit);
  EXPECT_EQ(Trace(), "1 e1 t1-0 t1-1 t1-2, 1 e1 t1-0 t1-1 t1-2 t1-3, 2 e2 t1-0 t1-1 t1-3");
  EXPECT_EQ(markers.at(0).partitions.size(), 3u);
}

TEST_F(ExpectedPartitionsTest, AllGetAMarkerAfterALoad) {
  BeginSecondTransaction();
  Add({0, 1}, {{"t1", 1}});
  Reload();
  End({0, 1}, kCommit);
  EXPECT_EQ(markers.at(0).partitions.size(), 3u);
}

TEST_F(ExpectedPartitionsTest, AreForgottenByAnIdleId) {
  BeginSecondTransaction(TransactionTable::kExpectationMs);
  EXPECT_EQ(Trace(), "1 e1 t1-0");
}

TEST_F(ExpectedPartitionsTest, AreForgottenAtAnEndOfVersion1) {
  BeginSecondTransaction();
  version_ = kV1;
  End({0, 1}, kCommit);
  AnswerMarkers();
  version_ = kV2;
  host.entries.clear();
  Add({0, 1}, {{"t1", 3}});
  EXPECT_EQ(Trace(), "4 e1, 1 e1 t1-3");
}

TEST_F(ExpectedPartitionsTest, TakeTheMemoryOfTheListBefore) {
  BeginSecondTransaction();
  counts.memory.SetLimits({.share_bytes = 4 * counts.memory.used_bytes()});
  End({0, 1}, kCommit);
  AnswerMarkers();
  host.entries.clear();
  Add({0, 2}, {{"t1", 3}});
  EXPECT_EQ(Trace(), "4 e2, 1 e2 t1-0 t1-3");
}

TEST_F(ExpectedPartitionsTest, DoNotPassToANewProducer) {
  BeginSecondTransaction();
  Init();
  AnswerMarkers();
  host.entries.clear();
  Add({0, 3});
  EXPECT_EQ(Trace(), "1 e3 t1-0");
}

TEST_F(ExpectedPartitionsTest, AreNotKeptInScarceMemory) {
  counts.memory.SetLimits({.share_bytes = 3'000});
  BeginSecondTransaction();
  EXPECT_EQ(Trace(), "1 e1 t1-0");
}

TEST_F(ExpectedPartitionsTest, LeaveALargeRecord) {
  BeginSecondTransaction();
  std::vector<TopicPartition> many(20'000, {"t2", 0});
  for (int32_t index = 0; TopicPartition & each : many) each.partition = index++;
  Add({0, 1}, many);
  Add({0, 1}, {{"t1", 1}});
  Reload();
  EXPECT_EQ(table->Find(id_)->partitions.size(), many.size() + 2);
}

TEST_F(ExpectedPartitionsTest, AreNotForVersion1) {
  BeginSecondTransaction();
  version_ = kV1;
  Add({0, 1}, {{"t1", 1}});
  EXPECT_EQ(Trace(), "1 e1 t1-0 t1-1 t1-2, 1 e1 t1-0 t1-1");
}

// --- Records.

TEST_F(TransactionTableTest, RecordHasKafkasBytes) {
  Init();
  host.time_ms = 0x1a2a899331a;
  Add({0, 0});
  EXPECT_EQ(absl::BytesToHexString(host.entries.back().key), "00000003747831");
  EXPECT_EQ(
      LastValueInHex(),
      WithoutSpaces("0001 0000000000000000 0000 0000ea60 01 02 03 7431 02 00000000 00 "
                    "000001a2a899331a 000001a2a899331a 02 00 08 0000000000000000 02 02 0002"));
}

TEST_F(TransactionTableTest, LevelZeroWritesTheOldRecordWithNullPartitionsWhenEmpty) {
  feature_level = 0;
  Init();
  EXPECT_EQ(LastValueInHex(), WithoutSpaces("0000 0000000000000000 0000 0000ea60 00 ffffffff "
                                            "0000000000000000 ffffffffffffffff"));
}

TEST_F(TransactionTableTest, Version2WritesKafkasTrace) {
  EXPECT_EQ(*Init(), "0/0");
  Add({0, 0});
  EXPECT_EQ(*End({0, 0}, kAbort), "0/1");
  AnswerMarkers();
  Add({0, 1});
  EXPECT_EQ(*End({0, 1}, kCommit), "0/2");
  AnswerMarkers();
  EXPECT_EQ(*End({0, 2}, kAbort), "0/3");
  Add({0, 3});
  const Reply successor = Init();
  EXPECT_EQ(*successor, "waits");
  AnswerMarkers();
  EXPECT_EQ(*successor, "0/5");
  EXPECT_EQ(Trace(),
            "0 e0, 1 e0 t1-0, 3 e1 t1-0, 5 e1, 1 e1 t1-0, 2 e2 t1-0, 4 e2, 3 e3, 5 e3, 1 e3 t1-0, "
            "3 e4 t1-0, 5 e4, 0 e5");
}

TEST_F(TransactionTableTest, Version1KeepsItsEpochAndStoresEachPartitionOnce) {
  version_ = kV1;
  Init();
  Add({0, 0}, {{"t2", 1}, {"t1", 0}, {"t2", 1}});
  EXPECT_EQ(*Add({0, 0}), "0/0");
  Add({0, 0}, {{"t2", 0}, {"t1", 0}});
  End({0, 0}, kCommit);
  AnswerMarkers();
  Add({0, 0});
  EXPECT_EQ(Trace(),
            "0 e0, 1 e0 t1-0 t2-1, 1 e0 t1-0 t2-0 t2-1, 2 e0 t1-0 t2-0 t2-1, 4 e0, 1 e0 t1-0");
}

TEST_F(TransactionTableTest, DamagedRecordIsSkippedOrHarmless) {
  Init();
  Add({0, 0});
  const FakeHost::Entry record = host.entries.back();
  const std::string whole = record.value.value_or("");
  int readable_count = 0;
  for (size_t i = 0; i < whole.size(); ++i) {
    EXPECT_FALSE(CheckTransactionRecord(record.key, whole.substr(0, i)));
    for (const char byte : {'\x02', '\x7f', '\x80'}) {
      std::string value = whole;
      value[i] = byte;
      readable_count += CheckTransactionRecord(record.key, value) ? 1 : 0;
    }
  }
  EXPECT_GT(readable_count, 0);
  EXPECT_FALSE(CheckTransactionRecord("\x01" + record.key, whole));
}

// --- InitProducerId.

TEST_F(TransactionTableTest, InitRefusesBadIdsAndTimeouts) {
  for (const int32_t timeout_ms : {0, -1, config.max_timeout_ms + 1}) {
    timeout_ms_ = timeout_ms;
    EXPECT_EQ(*Init(), "error 50");
  }
  timeout_ms_ = config.max_timeout_ms;
  for (const size_t size : {size_t{0}, kMaxTransactionalIdBytes + 1}) {
    id_.assign(size, 'x');
    EXPECT_EQ(*Init(), "error 42");
  }
  id_.pop_back();
  EXPECT_EQ(*Init(), "0/0");
  Reload();
  EXPECT_EQ(*Init(), "0/1");
}

TEST_F(TransactionTableTest, InitWithAPairBumpsOnceAndMayBeRepeated) {
  Load(kEmpty, 5);
  EXPECT_EQ(*Init({{0, 4}}), "error 90");
  EXPECT_EQ(*Init({{1, 5}}), "error 90");
  for (int i = 0; i < 3; ++i) EXPECT_EQ(*Init({{0, 5}}), "0/6");
  EXPECT_EQ(*Init(), "0/7");
  EXPECT_EQ(*Init({{0, 6}}), "error 90");
}

TEST_F(TransactionTableTest, InitInTheLastEpochGivesANewProducerId) {
  Load(kCompleteCommit, kLast);
  spare_id_.reset();
  EXPECT_EQ(*Init({{0, kLast}}), "error 14");
  for (spare_id_ = 7; spare_id_ < 10; ++*spare_id_) EXPECT_EQ(*Init({{0, kLast}}), "7/0");
  EXPECT_EQ(*Add({0, kLast}), "error 49");
}

TEST_F(TransactionTableTest, SuccessorAbortsTheOpenTransactionAndFencesItsProducer) {
  for (const TransactionVersion version : {kV1, kV2}) {
    version_ = version;
    feature_level = version == kV2 ? 2 : 0;
    host.epoch = 3;
    Load(kOngoing, 5);
    const Reply successor = Init();
    EXPECT_EQ(markers.at(0).marker, (TransactionMarker{{0, 6}, 3, kAbort, version}));
    AnswerMarkers();
    EXPECT_EQ(*successor, "0/7");
    for (const Reply& old :
         {Add({0, 5}), End({0, 5}, kCommit), End({0, 6}, kAbort), Init({{0, 5}})})
      EXPECT_EQ(*old, "error 90");
  }
}

TEST_F(TransactionTableTest, FencedProducerCannotAbortItsSuccessorsTransaction) {
  Load(kOngoing, 5);
  EXPECT_EQ(*Init({{0, 4}}), "error 90");
  EXPECT_EQ(state(), kOngoing);
}

TEST_F(TransactionTableTest, OwnerMayAbortItsTransactionByInit) {
  feature_level = 0;
  Load(kOngoing, 5);
  const Reply reply = Init({{0, 5}});
  AnswerMarkers();
  EXPECT_EQ(*reply, "0/6");
}

// --- Adding and verifying.

TEST_F(TransactionTableTest, AddAndVerifyRefuseEveryoneButTheOwner) {
  EXPECT_EQ(*Add({0, 5}), "error 49");
  EXPECT_EQ(CheckWrite({0, 5}), ErrorCode::kInvalidProducerIdMapping);
  Load(kOngoing, 5);
  EXPECT_EQ(*Add({1, 5}), "error 49");
  EXPECT_EQ(*Add({0, 4}), "error 90");
  EXPECT_EQ(*Add({0, 6}), "error 90");
  EXPECT_EQ(CheckWrite({0, 4}), ErrorCode::kProducerFenced);
  EXPECT_EQ(CheckWrite({0, 5}), ErrorCode::kNone);
  EXPECT_EQ(CheckWrite({0, 5}, 1), ErrorCode::kTransactionAbortable);
  EXPECT_EQ(host.entries.size(), 1u);
}

TEST_F(TransactionTableTest, LateWriteOpensNoTransaction) {
  Load(kOngoing, 5);
  End({0, 5}, kCommit);
  EXPECT_EQ(*Add({0, 5}), "error 90");
  version_ = kV1;
  Load(kOngoing, 5);
  End({0, 5}, kCommit);
  EXPECT_EQ(CheckWrite({0, 5}), ErrorCode::kTransactionAbortable);
}

// --- EndTxn.

TEST_F(TransactionTableTest, EndFollowsItsTables) {
  struct Row {
    TransactionVersion version;
    TransactionState state;
    // In epoch 5: commit and abort with epoch 5, then commit and abort with epoch 4.
    std::vector<std::string> replies;
  };
  const std::string fenced = "error 90";
  const std::string invalid = "error 48";
  const std::vector<Row> rows = {
      {kV1, kEmpty, {invalid, invalid, fenced, fenced}},
      {kV1, kOngoing, {"0/5", "0/5", fenced, fenced}},
      {kV1, kPrepareCommit, {"0/5", invalid, fenced, fenced}},
      {kV1, kPrepareAbort, {invalid, "0/5", fenced, fenced}},
      {kV1, kCompleteCommit, {"0/5", invalid, fenced, fenced}},
      {kV1, kCompleteAbort, {invalid, "0/5", fenced, fenced}},
      {kV2, kEmpty, {invalid, "0/6", fenced, fenced}},
      {kV2, kOngoing, {"0/6", "0/6", fenced, fenced}},
      {kV2, kPrepareCommit, {invalid, "waits", "0/5", invalid}},
      {kV2, kPrepareAbort, {invalid, "waits", invalid, "0/5"}},
      {kV2, kCompleteCommit, {invalid, "0/6", "0/5", invalid}},
      {kV2, kCompleteAbort, {invalid, "0/6", invalid, "0/5"}},
  };
  for (const Row& row : rows) {
    version_ = row.version;
    std::vector<std::string> replies;
    for (const int16_t epoch : {5, 4}) {
      for (const bool commits : {kCommit, kAbort}) {
        Load(row.state, 5);
        EXPECT_EQ(*End({1, epoch}, commits), "error 49");
        replies.push_back(*End({0, epoch}, commits));
      }
    }
    EXPECT_EQ(replies, row.replies) << TransactionStateName(row.state);
  }
}

TEST_F(TransactionTableTest, EndInTheLastEpochGivesANewProducerIdAlsoToItsRetries) {
  Load(kOngoing, kLast);
  EXPECT_EQ(*End({0, kLast}, kCommit), "7/0");
  spare_id_ = 8;
  Reload();
  EXPECT_EQ(markers.at(0).marker.producer, (ProducerIdAndEpoch{0, INT16_MAX}));
  EXPECT_EQ(*End({0, kLast}, kCommit), "7/0");
  AnswerMarkers();
  table->WriteCompletions();
  Reload();
  EXPECT_EQ(*End({0, kLast}, kCommit), "7/0");
  EXPECT_EQ(*Add({7, 0}), "7/0");
}

TEST_F(TransactionTableTest, ProducerGoesOnAfterATimeoutInTheLastEpoch) {
  for (const bool aborts : {true, false}) {
    Load(kOngoing, kLast);
    AdvanceMs(kTimeoutMs);
    const Reply reply = aborts ? End({0, kLast}, kAbort) : Init({{0, kLast}});
    EXPECT_EQ(*Add({0, INT16_MAX}), "error 90");
    AnswerMarkers();
    EXPECT_EQ(*reply, "7/0");
  }
}

// --- Markers and waiting.

TEST_F(TransactionTableTest, AnswerAndMarkersWaitForThePrepareRecord) {
  Load(kOngoing, 5);
  host.holds_answers = true;
  const Reply reply = End({0, 5}, kCommit);
  EXPECT_EQ(*reply, "waits");
  host.ReleaseAnswers(ErrorCode::kCoordinatorNotAvailable);
  EXPECT_EQ(*reply, "error 15");
  host.RunSteps();
  AdvanceMs(10);
  EXPECT_TRUE(markers.empty());
  host.ReleaseAnswers();
  EXPECT_EQ(markers.at(0).marker, (TransactionMarker{{0, 6}, 0, kCommit, kV2}));
}

TEST_F(TransactionTableTest, CompleteIsWrittenWithTheNextRecordOrAfterADelay) {
  Load(kPrepareCommit, 5);
  const Reply next = Add({0, 5});
  EXPECT_EQ(*next, "waits");
  AnswerMarkers();
  EXPECT_EQ(*next, "0/5");
  End({0, 5}, kCommit);
  AnswerMarkers();
  EXPECT_EQ(Trace(), "2 e5 t1-0, 4 e5, 1 e5 t1-0, 2 e6 t1-0");
  AdvanceMs(TransactionTable::kMaxCompletionDelayMs);
  EXPECT_EQ(Trace(), "2 e5 t1-0, 4 e5, 1 e5 t1-0, 2 e6 t1-0, 4 e6");
}

TEST_F(TransactionTableTest, WaitingIsBoundedInNumberAndTime) {
  Load(kPrepareCommit, 5);
  const Reply first = Add({0, 5});
  AdvanceMs(1);
  Reply last;
  for (size_t i = 1; i < TransactionTable::kMaxWaitingRequests; ++i) last = Add({0, 5});
  EXPECT_EQ(*Add({0, 5}), "error 51");
  AdvanceMs(TransactionTable::kMaxWaitMs - 1);
  EXPECT_EQ(*first, "error 51");
  EXPECT_EQ(*last, "waits");
  EXPECT_EQ(markers.size(), 1u);
  table->DismissWaiting();
  EXPECT_EQ(*last, "error 16");
}

TEST_F(TransactionTableTest, OnlyFailedMarkersOfExistingPartitionsAreRepeated) {
  Init();
  Add({0, 0}, {{"gone", 0}, {"t1", 0}, {"t1", 1}, {"t1", 2}, {"t1", 3}});
  End({0, 0}, kCommit);
  deleted_topic = "gone";
  std::exchange(markers, {})
      .at(0)
      .done({ErrorCode::kUnknownTopicOrPartition, ErrorCode::kNone, ErrorCode::kKafkaStorageError,
             ErrorCode::kInvalidProducerEpoch, ErrorCode::kInvalidTopic});
  host.RunSteps();
  for (const int64_t pause_ms : {10, 20, 40, 80, 160, 320, 640, 1000, 1000}) {
    AdvanceMs(pause_ms - 1);
    EXPECT_TRUE(markers.empty());
    AdvanceMs(1);
    EXPECT_EQ(markers.at(0).partitions, (std::vector<TopicPartition>{{"t1", 1}}));
    AnswerMarkers(ErrorCode::kNotLeaderOrFollower);
  }
  AdvanceMs(1000);
  AnswerMarkers();
  EXPECT_EQ(state(), kCompleteCommit);
}

// --- Time.

TEST_F(TransactionTableTest, TimeoutCountsFromTheFirstPartitionAlsoAcrossALoad) {
  Init();
  AdvanceMs(kTimeoutMs);
  Add({0, 0});
  AdvanceMs(kTimeoutMs - 1000);
  Add({0, 0}, {{"t1", 1}});
  Reload();
  EXPECT_TRUE(HasSample("gyre_transactions_open 1"));
  EXPECT_TRUE(HasSample("gyre_transactions_oldest_age_seconds 59"));
  AdvanceMs(999);
  EXPECT_EQ(state(), kOngoing);
  AdvanceMs(1);
  AnswerMarkers();
  EXPECT_EQ(state(), kCompleteAbort);
  EXPECT_TRUE(HasSample("gyre_transactions_oldest_age_seconds 0"));
  EXPECT_TRUE(HasSample("gyre_transactions_ended_total{result=\"timeout\"} 1"));
}

TEST_F(TransactionTableTest, AfterATimeoutOnlyLevel2LetsTheProducerGoOn) {
  for (const bool is_level_2 : {true, false}) {
    feature_level = is_level_2 ? 2 : 1;
    version_ = is_level_2 ? kV2 : kV1;
    Load(kOngoing, 5);
    AdvanceMs(kTimeoutMs);
    AnswerMarkers();
    EXPECT_EQ(*End({0, 5}, kCommit), is_level_2 ? "error 48" : "error 90");
    EXPECT_EQ(*Init({{0, 5}}), is_level_2 ? "0/6" : "error 90");
  }
}

TEST_F(TransactionTableTest, IdleIdExpiresButAnOpenTransactionDoesNot) {
  config.id_expiration_ms = 1000;
  Load(kPrepareCommit, 5);
  AdvanceMs(5000);
  AnswerMarkers();
  AdvanceMs(999);
  Reload();
  EXPECT_EQ(state(), kCompleteCommit);
  AdvanceMs(1);
  EXPECT_EQ(Trace(), "2 e5 t1-0, 4 e5, tombstone");
  EXPECT_EQ(*Add({0, 5}), "error 49");
  EXPECT_EQ(counts.memory.used_bytes(), 0);
}

// --- Bounds.

TEST_F(TransactionTableTest, FullMemoryRefusesNewIdsUntilOldIdsHaveBeenIdleForAnHour) {
  counts.memory.SetLimits({.share_bytes = 10'000});
  Init();
  int count = 0;
  do {
    id_ = absl::StrCat("checkpoint-", 100 + count++);
    AdvanceMs(1);
  } while (*Init() == "0/0" && count < 100);
  EXPECT_EQ(*Init(), "error 44");
  EXPECT_LT(counts.memory.used_bytes(), 8'000);
  AdvanceMs(TransactionTable::kMinIdleMs);
  EXPECT_EQ(*Init(), "0/0");
  EXPECT_EQ(table->Find("tx1"), nullptr);
  EXPECT_NE(table->Find("checkpoint-102"), nullptr);
}

TEST_F(TransactionTableTest, CommitCanBeRepeatedForTheLongestTimeoutAlsoWhenMemoryIsShort) {
  config.max_timeout_ms = 24 * TransactionTable::kMinIdleMs;
  Load(kCompleteCommit, 5);
  counts.memory.SetLimits({.share_bytes = counts.memory.used_bytes()});
  AdvanceMs(config.max_timeout_ms - 1);
  id_ = "new";
  EXPECT_EQ(*Init(), "error 44");
  id_ = "tx1";
  EXPECT_EQ(*End({0, 4}, kCommit), "0/5");
}

TEST_F(TransactionTableTest, FencedProducerCannotTakeAnIdThatExpiredEarly) {
  EXPECT_EQ(*Init({{9, 4}}), "0/0") << "Kafka's rule holds while memory is plentiful";
  EXPECT_EQ(*Init(), "0/1");
  counts.memory.SetLimits({.share_bytes = counts.memory.used_bytes()});
  AdvanceMs(TransactionTable::kMinIdleMs);
  spare_id_ = 7;
  id_ = "tx2";
  EXPECT_EQ(*Init(), "7/0");
  id_ = "tx1";
  counts.memory.SetLimits({});
  EXPECT_EQ(*Init({{0, 0}}), "error 90");

  counts.early_expirations.Add(-1);  // as after a restart
  counts.memory.SetLimits({.share_bytes = 2 * counts.memory.used_bytes()});
  EXPECT_EQ(*Init({{0, 0}}), "error 90");
  EXPECT_EQ(*Init(), "7/0");
}

TEST_F(TransactionTableTest, RecordStaysWithinTheSizeThatEveryLogTakes) {
  host.record_limit_bytes = 10 * TransactionTable::kMaxRecordBytes;
  Init();
  std::vector<TopicPartition> topics;
  topics.reserve(4100);
  for (int i = 0; i < 4100; ++i) topics.push_back({absl::StrCat(std::string(245, 't'), i), 0});
  EXPECT_EQ(*Add({0, 0}, topics), "error 44");
}

TEST_F(TransactionTableTest, RepeatedPartitionsLeaveNoUncountedCapacity) {
  AddPartitionsRequest request;
  request.partitions.assign(1000, {"t1", 0});
  EXPECT_EQ(AfterAdd({}, request, 0).partitions.capacity(), 1u);
}

TEST_F(TransactionTableTest, TransactionAtABoundTakesNoPartitionButEnds) {
  const auto many = [](size_t count) {
    std::vector<TopicPartition> partitions;
    partitions.reserve(count);
    for (size_t i = 0; i < count; ++i) partitions.push_back({"t1", static_cast<int32_t>(i)});
    return partitions;
  };
  Load(kOngoing, 5);
  EXPECT_EQ(*Add({0, 5}, many(TransactionTable::kMaxPartitions + 1)), "error 44");
  host.record_limit_bytes = 1000;
  EXPECT_EQ(*Add({0, 5}, many(250)), "error 44");
  EXPECT_EQ(*Add({0, 5}, many(200)), "0/5");
  counts.memory.SetLimits({.share_bytes = 1, .loaded_bytes = 1});
  EXPECT_EQ(*Add({0, 5}, many(201)), "error 44");
  host.has_full_disk = true;
  EXPECT_EQ(*Add({0, 5}, many(201)), "error 15");
  EXPECT_EQ(*End({0, 5}, kCommit), "0/6");
  EXPECT_EQ(markers.at(0).partitions, many(200));
  AnswerMarkers();
  EXPECT_EQ(*Init(), "error 15");
  EXPECT_EQ(state(), kCompleteCommit);
}

}  // namespace
}  // namespace gyre
