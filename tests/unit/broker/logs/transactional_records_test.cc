// Transactions as the partitions see them: Produce, markers, and reading by isolation level. The
// test plays the transaction coordinator.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/broker/handlers/records/inline_fetches.h"
#include "engine/broker/transactions/channel/transaction_channel.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "proto/delete_records.h"
#include "proto/delete_topics.h"
#include "proto/describe_producers.h"
#include "proto/fetch.h"
#include "proto/find_coordinator.h"
#include "proto/list_offsets.h"
#include "proto/produce.h"
#include "proto/write_txn_markers.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ExchangePtr = std::shared_ptr<Exchange>;

constexpr ErrorCode kOk = ErrorCode::kNone;
constexpr int32_t kPartitionCount = 4;

// Holds verifications until the test answers them, and passes markers on.
class HeldChannel final : public TransactionChannel {
 public:
  struct Question {
    Verification verification;
    Done done;
  };

  void Verify(Verification verification, Done done) override {
    questions.push_back({std::move(verification), std::move(done)});
  }
  void WriteMarkers(const TransactionMarker& marker, std::vector<TopicPartition> partitions,
                    Done done) override {
    real->WriteMarkers(marker, std::move(partitions), std::move(done));
  }
  void Answer(size_t index, ErrorCode error) {
    Question question = std::move(questions.at(index));
    questions.erase(questions.begin() + static_cast<ptrdiff_t>(index));
    question.done(std::vector(question.verification.partitions.size(), error));
  }

  TransactionChannel* real = nullptr;
  std::vector<Question> questions;
};

struct Write {
  int32_t partition = 0;
  int32_t sequence = 0;
  ProducerIdAndEpoch producer = {7, 0};
  Codec codec = Codec::kNone;
};

class TransactionalRecordsTest : public testing::Test, public TestBroker {
 protected:
  void SetUp() override {
    options.wal = {.is_enabled = true, .max_bytes = 1 << 20, .buffer_bytes = 64 << 10};
    ASSERT_TRUE(Open().ok());
    ASSERT_EQ(CreateTopic("t", kPartitionCount), kOk);
    auto& services = const_cast<BrokerServices&>(broker->services());
    channel_.real = std::exchange(services.transaction_channel, &channel_);
  }
  void TearDown() override { Crash(); }

  Uuid TopicId(absl::string_view name) { return broker->metadata().Current()->FindTopic(name)->id; }
  int64_t LogEnd(int32_t partition = 0) {
    return broker->replicas().Find("t", partition)->log().log_end_offset();
  }
  void Answer(ErrorCode error = kOk, size_t index = 0) {
    channel_.Answer(index, error);
    Pump();
  }

  std::string ProduceFrame(const std::vector<Write>& writes, int16_t version,
                           absl::string_view name = "t") {
    std::vector<std::string> batches;
    batches.reserve(writes.size());
    proto::ProduceRequest request{.acks = -1, .timeout_ms = 1000};
    const std::string id = absl::StrCat("tx-", writes.front().producer.id);
    request.transactional_id = id;
    auto& topic = request.topic_data.emplace_back();
    topic.name = name;
    topic.topic_id = TopicId(name);
    for (const Write& write : writes) {
      batches.push_back(MakeBatch("v", 1, 20, kTestNow,
                                  {.codec = write.codec,
                                   .is_transactional = true,
                                   .producer_id = write.producer.id,
                                   .producer_epoch = write.producer.epoch,
                                   .base_sequence = write.sequence}));
      topic.partition_data.push_back({write.partition, absl::string_view(batches.back())});
    }
    return FrameOf(request, version);
  }
  ExchangePtr Start(const std::vector<Write>& writes, int16_t version = 13) {
    return SendFrame(ProduceFrame(writes, version));
  }
  static proto::ProduceResponse::Partition ResultOf(const ExchangePtr& exchange, size_t index = 0,
                                                    int16_t version = 13) {
    return exchange->As<proto::ProduceResponse>(version).responses.at(0).partition_responses.at(
        index);
  }
  // Writes a record of the producer's transaction to partition 0.
  void Add(int64_t producer_id, int32_t sequence = 0) {
    const ExchangePtr produce = Start({{0, sequence, {producer_id, 0}}}, 11);
    if (!channel_.questions.empty()) Answer();
    ASSERT_EQ(ResultOf(produce, 0, 11).error_code, kOk);
  }

  static proto::WriteTxnMarkersRequest Marker(int64_t producer_id, bool commits,
                                              std::vector<int32_t> partitions = {0}) {
    proto::WriteTxnMarkersRequest request;
    auto& marker = request.markers.emplace_back();
    marker.producer_id = producer_id;
    marker.transaction_result = commits;
    marker.coordinator_epoch = 3;
    marker.topics.push_back({"t", std::move(partitions)});
    return request;
  }
  static std::vector<ErrorCode> ErrorsOf(const ExchangePtr& exchange) {
    std::vector<ErrorCode> errors;
    for (const auto& marker : exchange->As<proto::WriteTxnMarkersResponse>(2).markers) {
      for (const auto& topic : marker.topics) {
        for (const auto& partition : topic.partitions) errors.push_back(partition.error_code);
      }
    }
    return errors;
  }
  void End(int64_t producer_id, bool commits) {
    ASSERT_THAT(ErrorsOf(Send(Marker(producer_id, commits), 2)), ElementsAre(kOk));
  }

  static proto::FetchRequest CommittedFetch(int64_t offset, int32_t max_wait_ms = 0) {
    proto::FetchRequest request{.max_wait_ms = max_wait_ms, .min_bytes = 1, .isolation_level = 1};
    request.topics.emplace_back().topic = "t";
    request.topics[0].partitions.push_back({.fetch_offset = offset, .partition_max_bytes = 9999});
    return request;
  }
  // As "0 1 aborted 7@0 stable 2 end 3": the batches, the aborted transactions and the bounds.
  static std::string TextOf(const proto::FetchResponse& response) {
    const auto& partition = response.responses.at(0).partitions.at(0);
    std::string text;
    for (absl::string_view rest = partition.records.bytes(); !rest.empty();) {
      absl::StrAppend(&text, RecordBatchView(rest).base_offset(), " ");
      rest.remove_prefix(static_cast<size_t>(RecordBatchView(rest).size_bytes()));
    }
    if (partition.aborted_transactions.has_value()) {
      for (const auto& aborted : *partition.aborted_transactions) {
        absl::StrAppend(&text, "aborted ", aborted.producer_id, "@", aborted.first_offset, " ");
      }
    }
    return absl::StrCat(text, "stable ", partition.last_stable_offset, " end ",
                        partition.high_watermark);
  }
  int64_t ListOffset(int64_t timestamp, int8_t isolation_level) {
    proto::ListOffsetsRequest request{.replica_id = -1, .isolation_level = isolation_level};
    request.topics.emplace_back().name = "t";
    request.topics[0].partitions.push_back({.timestamp = timestamp});
    return Call(request, 7).topics.at(0).partitions.at(0).offset;
  }
  void MakeOffsetsTopic() {
    ASSERT_EQ(Call(proto::FindCoordinatorRequest{.key = "g"}, 3).error_code, kOk);
  }

  HeldChannel channel_;
};

// --- Produce.

TEST_F(TransactionalRecordsTest, OneVerificationCoversThePartitionsWithoutAnOpenTransaction) {
  Add(7);
  const ExchangePtr produce = Start({{0, 1}, {1}, {2}, {kPartitionCount}});
  ASSERT_EQ(channel_.questions.size(), 1U);
  const Verification& asked = channel_.questions[0].verification;
  EXPECT_EQ(asked.transactional_id, "tx-7");
  EXPECT_EQ(asked.producer, (ProducerIdAndEpoch{7, 0}));
  EXPECT_THAT(asked.partitions, ElementsAre(TopicPartition{"t", 1}, TopicPartition{"t", 2}));
  EXPECT_FALSE(produce->answered());
  EXPECT_EQ(LogEnd(1), 0);
  Answer();
  EXPECT_EQ(ResultOf(produce, 0).base_offset, 1);
  EXPECT_EQ(ResultOf(produce, 2).base_offset, 0);
  EXPECT_EQ(ResultOf(produce, 3).error_code, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(ResultOf(Start({{1, 1}})).base_offset, 1);
}

TEST_F(TransactionalRecordsTest, TheRequestsVersionDecidesTheQuestionAndTheError) {
  using enum ErrorCode;
  struct Case {
    int16_t version;
    ErrorCode verdict;
    ErrorCode answer;
  };
  for (const auto& [version, verdict, answer] :
       {Case{10, kTransactionAbortable, kInvalidTxnState},
        Case{11, kTransactionAbortable, kTransactionAbortable},
        Case{11, kConcurrentTransactions, kNotEnoughReplicas},
        Case{12, kConcurrentTransactions, kConcurrentTransactions},
        Case{12, kProducerFenced, kInvalidProducerEpoch},
        Case{12, kInvalidProducerIdMapping, kInvalidProducerIdMapping},
        Case{13, kCoordinatorLoadInProgress, kNotEnoughReplicas},
        Case{13, kCoordinatorNotAvailable, kNotEnoughReplicas},
        Case{13, kNotCoordinator, kNotEnoughReplicas}}) {
    const ExchangePtr produce = Start({{}}, version);
    EXPECT_EQ(channel_.questions.at(0).verification.version,
              version >= 12 ? TransactionVersion::k2 : TransactionVersion::k1);
    Answer(verdict);
    EXPECT_EQ(ResultOf(produce, 0, version).error_code, answer) << version << " " << verdict;
    EXPECT_TRUE(ResultOf(produce, 0, version).error_message.has_value());
  }
  EXPECT_EQ(LogEnd(), 0);
}

TEST_F(TransactionalRecordsTest, AWriteThatItsTransactionsMarkerHasOvertakenOpensNothing) {
  const ExchangePtr produce = Start({{}}, 11);
  End(7, false);
  Answer();
  EXPECT_EQ(ResultOf(produce, 0, 11).error_code, ErrorCode::kInvalidTxnState);
  EXPECT_EQ(TextOf(Call(CommittedFetch(0), 12)), "0 stable 1 end 1");
}

TEST_F(TransactionalRecordsTest, AVerificationHoldsBackOnlyItsProducersBatchesForItsPartitions) {
  const ExchangePtr first = Start({{0, 0}});
  const ExchangePtr held = Start({{0, 1}, {1, 0}});
  const ExchangePtr beside = Start({{2, 0}});
  const ExchangePtr stranger = Start({{0, 0, {8, 0}}});
  ASSERT_EQ(channel_.questions.size(), 3U);
  Answer(kOk, 2);
  Answer(kOk, 1);
  EXPECT_EQ(ResultOf(stranger).base_offset, 0);
  EXPECT_EQ(ResultOf(beside).base_offset, 0);
  Answer();
  EXPECT_EQ(ResultOf(first).base_offset, 1);
  Answer();
  EXPECT_EQ(ResultOf(held).base_offset, 2);
}

TEST_F(TransactionalRecordsTest, PipelinedBatchesKeepTheirOrderWhateverTheOrderOfVerifications) {
  for (int seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    Random random(seed);
    std::vector<int32_t> sequences(kPartitionCount);
    std::vector<std::pair<ExchangePtr, size_t>> sent;
    // The first seed queues more requests than can have a turn.
    while (sent.size() < (seed == 1 ? 80U : 8U) || !channel_.questions.empty()) {
      const bool may_answer = !channel_.questions.empty() && (seed > 1 || sent.size() >= 80);
      if (may_answer && (sent.size() >= 8 || random.Next() % 3 == 0)) {
        // The next request may come before a handler has seen the answer.
        channel_.Answer(random.Next() % channel_.questions.size(), kOk);
        if (sent.size() >= 8 || random.Next() % 2 == 0) Pump();
        continue;
      }
      std::vector<Write> writes;
      const uint64_t chosen = 1 + random.Next() % ((1U << kPartitionCount) - 1);
      for (int32_t p = 0; p < kPartitionCount; ++p) {
        if (((chosen >> p) & 1) != 0) writes.push_back({p, sequences[p]++, {100 + seed, 0}});
      }
      const std::string frame = ProduceFrame(writes, 13);
      sent.emplace_back(random.Next() % 2 == 0 ? StartOnProcessor(frame) : SendFrame(frame),
                        writes.size());
      if (sent.size() >= 8) Pump();
    }
    for (const auto& [exchange, count] : sent) {
      for (size_t i = 0; i < count; ++i) ASSERT_EQ(ResultOf(exchange, i).error_code, kOk);
    }
    broker->CheckInvariants();
  }
}

TEST_F(TransactionalRecordsTest, ABatchThatTheTopicRecompressesSurvivesItsVerification) {
  ASSERT_EQ(CreateTopic("z", 1, {{"compression.type", "gzip"}}), kOk);
  const ExchangePtr produce = SendFrame(ProduceFrame({{.codec = Codec::kLz4}}, 13, "z"));
  Answer();
  EXPECT_EQ(ResultOf(produce).error_code, kOk);
  proto::FetchRequest request = CommittedFetch(0);
  request.topics[0].topic = "z";
  request.isolation_level = 0;
  const absl::string_view stored = Call(request, 12).responses[0].partitions[0].records.bytes();
  EXPECT_EQ(RecordBatchView(stored).codec(), Codec::kGzip);
  EXPECT_EQ(RecordBatchView(stored).crc(), ComputeBatchCrc(stored));
}

TEST_F(TransactionalRecordsTest, BatchesOfTwoProducersOrForAnInternalTopicAreRefused) {
  EXPECT_EQ(ResultOf(Start({{0}, {1, 0, {8, 0}}})).error_code,
            ErrorCode::kInvalidProducerIdMapping);
  MakeOffsetsTopic();
  client_id = "__admin_client";
  EXPECT_EQ(ResultOf(SendFrame(ProduceFrame({{}}, 13, "__consumer_offsets"))).error_code,
            ErrorCode::kInvalidTopic);
  EXPECT_TRUE(channel_.questions.empty());
}

TEST_F(TransactionalRecordsTest, AStopAnswersTheWaitingBatchesAndALateVerdictDoesNothing) {
  const ExchangePtr verifying = Start({{0, 0}});
  const ExchangePtr held = Start({{0, 1}});
  Crash();
  EXPECT_EQ(ResultOf(verifying).error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(ResultOf(held).error_code, ErrorCode::kNotLeaderOrFollower);
  Answer();
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(LogEnd(), 0);
}

TEST_F(TransactionalRecordsTest, ProduceFindsATopicByIdAndNotItsSuccessorOfTheSameName) {
  const std::string batch = MakeBatch("x");
  proto::ProduceRequest request = MakeProduce("", batch, -1, 1);
  request.topic_data[0].topic_id = TopicId("t");
  const proto::ProduceResponse response = Call(request, 13);
  EXPECT_EQ(response.responses.at(0).topic_id, TopicId("t"));
  EXPECT_EQ(LogEnd(1), 1);
  request.topic_data[0].partition_data[0].index = -1;
  EXPECT_EQ(ResultOf(Send(request, 13)).error_code, ErrorCode::kUnknownTopicOrPartition);
  ASSERT_EQ(Call(proto::DeleteTopicsRequest{.topic_names = {"t"}}, 5).responses.at(0).error_code,
            kOk);
  ASSERT_EQ(CreateTopic("t"), kOk);
  request.topic_data[0].partition_data[0].index = 0;
  EXPECT_EQ(ResultOf(Send(request, 13)).error_code, ErrorCode::kUnknownTopicId);
  EXPECT_EQ(LogEnd(), 0);
}

// --- Markers.

TEST_F(TransactionalRecordsTest, AnImplicitSessionRepeatsAStableOffsetBelowTheHighWatermark) {
  Add(7);
  Call(CommittedFetch(1), 11);
  proto::FetchRequest request = CommittedFetch(1, /*max_wait_ms=*/5);
  for (int32_t i = 1; i < 16; ++i) request.topics[0].partitions.push_back({.partition = i});
  for (int round = 0; round < 2; ++round) {
    const ExchangePtr waiting = Send(request, 11);
    EXPECT_EQ(broker->replicas().fetch_purgatory().watched_count(), 1);
    AdvanceMs(10);
    const auto response = waiting->As<proto::FetchResponse>(11);
    EXPECT_EQ(response.responses.at(0).partitions.at(0).last_stable_offset, 0);
  }
}

TEST_F(TransactionalRecordsTest, OneDurableWriteSettlesTheMarkersOfAllPartitions) {
  MakeOffsetsTopic();
  proto::WriteTxnMarkersRequest request = Marker(7, true, {0, 1, 2, 3});
  request.markers[0].topics.push_back({"__consumer_offsets", {0}});
  Send(request, 2);  // opens the logs' first epoch
  const auto write_count = [&] { return broker->logs().DirectoryStates()[0].wal.write_count; };
  const int64_t count_before = write_count();
  file_io.set_immediate(false);
  const ExchangePtr markers = Send(request, 2);
  EXPECT_FALSE(markers->answered());
  file_io.RunAll();
  Pump();
  EXPECT_THAT(ErrorsOf(markers), ElementsAre(kOk, kOk, kOk, kOk, kOk));
  EXPECT_EQ(write_count(), count_before + 1);
  EXPECT_EQ(broker->replicas().Find("__consumer_offsets", 0)->high_watermark(), Offset(2));
}

TEST_F(TransactionalRecordsTest, EachPartitionOfEachMarkerHasItsOwnOutcome) {
  End(7, true);
  proto::WriteTxnMarkersRequest request = Marker(7, false, {0, 1, kPartitionCount});
  request.markers[0].coordinator_epoch = 2;
  request.markers.push_back(Marker(-1, false).markers[0]);
  request.markers.push_back(Marker(8, false, {}).markers[0]);
  EXPECT_THAT(ErrorsOf(Send(request, 2)),
              ElementsAre(ErrorCode::kTransactionCoordinatorFenced, kOk,
                          ErrorCode::kUnknownTopicOrPartition, ErrorCode::kInvalidRequest));
}

TEST_F(TransactionalRecordsTest, AMarkerOfVersion2MustRaiseTheEpoch) {
  Add(7);
  proto::WriteTxnMarkersRequest request = Marker(7, true);
  request.markers[0].transaction_version = 2;
  EXPECT_THAT(ErrorsOf(Send(request, 2)), ElementsAre(ErrorCode::kInvalidProducerEpoch));
  request.markers[0].producer_epoch = 1;
  EXPECT_THAT(ErrorsOf(Send(request, 2)), ElementsAre(kOk));
}

TEST_F(TransactionalRecordsTest, AMarkerThatWaitsForTheDiskTimesOutOrEndsWithTheBroker) {
  MakeOffsetsTopic();
  file_io.set_immediate(false);
  const ExchangePtr slow = Send(Marker(7, true), 2);
  AdvanceMs(30'001);
  EXPECT_THAT(ErrorsOf(slow), ElementsAre(ErrorCode::kRequestTimedOut));
  proto::WriteTxnMarkersRequest request = Marker(8, true);
  const ExchangePtr waiting = Send(request, 2);
  request.markers[0].topics.push_back({"__consumer_offsets", {0}});
  const ExchangePtr in_shard = Send(request, 2);
  Crash();
  constexpr ErrorCode kStops = ErrorCode::kNotLeaderOrFollower;
  EXPECT_THAT(ErrorsOf(waiting), ElementsAre(kStops));
  EXPECT_THAT(ErrorsOf(in_shard), ElementsAre(kStops, kStops));
}

TEST_F(TransactionalRecordsTest, DescribeProducersShowsEachPartitionsOpenTransactionsOnce) {
  Add(8);
  Add(7);
  End(8, true);
  proto::DescribeProducersRequest request;
  request.topics = {{"t", {0, 0, kPartitionCount}}, {"no name", {0}}};
  const auto topics = Call(request, 0).topics;
  ASSERT_EQ(topics.at(0).partitions.size(), 2U);
  std::string text;
  for (const auto& producer : topics[0].partitions[0].active_producers) {
    absl::StrAppend(&text, producer.producer_id, ": from ", producer.current_txn_start_offset,
                    " coordinator ", producer.coordinator_epoch, "; ");
  }
  EXPECT_EQ(text, "7: from 1 coordinator -1; 8: from -1 coordinator 3; ");
  EXPECT_EQ(topics[0].partitions[1].error_code, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(topics.at(1).partitions.at(0).error_code, ErrorCode::kInvalidTopic);
}

// --- Reading.

TEST_F(TransactionalRecordsTest, AColdFetchNamesExactlyTheAbortsOfItsBatches) {
  Produce("t", MakeBatch("x"));
  Add(7);
  End(7, false);
  for (int i = 0; i < 3; ++i) Produce("t", MakeBatch("x", 1, 90'000));
  Add(8);
  End(8, false);
  disk.SetResident(false);
  proto::FetchRequest request = CommittedFetch(0);
  request.topics[0].partitions[0].partition_max_bytes = 200'000;
  EXPECT_EQ(TextOf(Call(request, 12)), "0 1 2 3 4 aborted 7@1 stable 8 end 8");
}

TEST_F(TransactionalRecordsTest, ReadersOfCommittedRecordsStopAtTheOldestOpenTransaction) {
  Produce("t", MakeBatch("x"));
  Add(7);
  Add(8);
  End(8, false);
  Produce("t", MakeBatch("x", 1, 20, kTestNow + 5));
  proto::FetchRequest uncommitted = CommittedFetch(0);
  uncommitted.isolation_level = 0;
  EXPECT_EQ(TextOf(Call(uncommitted, 12)), "0 1 2 3 4 stable 1 end 5");
  EXPECT_EQ(TextOf(Call(CommittedFetch(0), 12)), "0 stable 1 end 5");
  EXPECT_EQ(TextOf(Call(CommittedFetch(3), 12)), "stable 1 end 5");
  EXPECT_EQ(ListOffset(-1, 0), 5);
  EXPECT_EQ(ListOffset(-1, 1), 1);
  EXPECT_EQ(ListOffset(kTestNow + 5, 0), 4);
  EXPECT_EQ(ListOffset(kTestNow + 5, 1), -1);
  End(7, true);
  EXPECT_EQ(TextOf(Call(CommittedFetch(0), 12)), "0 1 2 3 4 5 aborted 8@2 stable 6 end 6");
  EXPECT_EQ(TextOf(Call(CommittedFetch(4), 12)), "4 5 stable 6 end 6");
}

TEST_F(TransactionalRecordsTest, ALongPollSleepsThroughOpenRecordsAndWakesAtTheirMarker) {
  for (const int32_t session_epoch : {-1, 0}) {
    const int64_t start = LogEnd();
    proto::FetchRequest request = CommittedFetch(start, 60'000);
    request.session_epoch = session_epoch;
    const ExchangePtr fetch = Send(request, 12);
    Add(10 + session_epoch);
    Produce("t", MakeBatch("x"));
    EXPECT_FALSE(fetch->answered());
    End(10 + session_epoch, false);
    EXPECT_THAT(TextOf(fetch->As<proto::FetchResponse>(12)),
                HasSubstr(absl::StrCat(start + 2, " aborted ", 10 + session_epoch, "@", start)));
  }
}

TEST_F(TransactionalRecordsTest, AProcessorServesASessionThatWaitsAtTheLastStableOffset) {
  processor_lane.Open();
  Produce("t", MakeBatch("x"));
  Add(7);
  Add(7, 1);
  proto::FetchRequest request = CommittedFetch(0);
  request.session_epoch = 0;
  const int32_t session_id = Call(request, 12).session_id;
  request = CommittedFetch(1, 60'000);
  request.session_id = session_id;
  request.session_epoch = 1;
  const std::string frame = FrameOf(request, 12);
  ASSERT_TRUE(IsBriefFetch(frame, session));
  const ExchangePtr fetch = StartOnProcessor(frame);
  End(7, false);
  EXPECT_FALSE(fetch->answered());
  processor_lane.RunPosted();
  EXPECT_EQ(TextOf(fetch->As<proto::FetchResponse>(12)), "1 2 3 aborted 7@1 stable 4 end 4");
}

TEST_F(TransactionalRecordsTest, AnAbortIsToldAlsoWhenItsFirstRecordsAreDeleted) {
  Add(7);
  Add(7, 1);
  proto::DeleteRecordsRequest deletion;
  deletion.topics.push_back({"t", {{0, 1}}});
  Call(deletion, 2);
  EXPECT_EQ(TextOf(Call(CommittedFetch(1), 12)), "stable 1 end 2");
  End(7, false);
  EXPECT_EQ(TextOf(Call(CommittedFetch(1), 12)), "1 2 aborted 7@0 stable 3 end 3");
}

}  // namespace
}  // namespace gyre
