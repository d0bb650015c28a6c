// Produce: acks, errors, durability.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "proto/fetch.h"
#include "proto/produce.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

class ProduceTest : public BrokerTest {
 protected:
  void SetUp() override {
    BrokerTest::SetUp();
    ASSERT_EQ(CreateTopic("t", 2), ErrorCode::kNone);
  }
  int64_t LogEnd(int32_t partition = 0) {
    return broker->replicas().Find("t", partition)->log().log_end_offset();
  }
  int64_t HighWatermark() { return broker->replicas().Find("t", 0)->high_watermark().value(); }
};

TEST_F(ProduceTest, EveryServedVersionAppends) {
  int64_t expected = 0;
  for (int16_t version = 3; version <= 11; ++version) {
    const auto partition = Produce("t", MakeBatch("x", 2), -1, version);
    EXPECT_EQ(partition.error_code, ErrorCode::kNone);
    EXPECT_EQ(partition.base_offset, expected);
    EXPECT_EQ(partition.log_append_time_ms, -1);
    if (version >= 5) EXPECT_EQ(partition.log_start_offset, 0);
    expected += 2;
  }
}

TEST_F(ProduceTest, AcksOneIsAnsweredBeforeTheSync) {
  file_io.set_immediate(false);
  const std::string batch = MakeBatch("x");
  const auto exchange = Send(MakeProduce("t", batch, 1), 9);
  ASSERT_TRUE(exchange->answered());
  EXPECT_EQ(exchange->As<proto::ProduceResponse>(9).responses[0].partition_responses[0].error_code,
            ErrorCode::kNone);
  EXPECT_EQ(LogEnd(), 1);
  EXPECT_EQ(HighWatermark(), 0) << "not durable, so not visible";
}

TEST_F(ProduceTest, AcksAllIsAnsweredAfterTheSync) {
  file_io.set_immediate(false);
  const std::string batch = MakeBatch("x");
  const auto exchange = Send(MakeProduce("t", batch, -1), 9);
  EXPECT_FALSE(exchange->answered());
  file_io.RunAll();
  Pump();
  ASSERT_TRUE(exchange->answered());
  const auto response = exchange->As<proto::ProduceResponse>(9);
  EXPECT_EQ(response.responses[0].partition_responses[0].error_code, ErrorCode::kNone);
  EXPECT_EQ(HighWatermark(), 1);
}

// acks=all for several partitions of two topics. Each partition has its own sync.
class WideProduceTest : public BrokerTest {
 protected:
  static constexpr int32_t kPartitionCount = 3;  // of each topic
  static constexpr ErrorCode kNone = ErrorCode::kNone;

  void SetUp() override {
    BrokerTest::SetUp();
    for (const char* const name : {"t", "u"}) {
      ASSERT_EQ(CreateTopic(name, kPartitionCount), ErrorCode::kNone);
      auto& topic = request_.topic_data.emplace_back();
      topic.name = name;
      for (int32_t index = 0; index < kPartitionCount; ++index) {
        topic.partition_data.push_back({.index = index, .records = {batch_}});
      }
    }
  }
  // Sends the request, and returns the syncs in the order of the partitions.
  std::vector<FileOperation*> SendAndHoldSyncs() {
    file_io.set_immediate(false);
    exchange_ = Send(request_, 9);
    std::vector<FileOperation*> syncs;
    while (!file_io.idle()) syncs.insert(syncs.begin(), file_io.TakeLast());
    file_io.set_immediate(true);
    EXPECT_EQ(std::ssize(syncs), 2 * kPartitionCount);
    return syncs;
  }
  void Finish(FileOperation* sync) {
    file_io.Submit(sync);
    Pump();
  }
  std::vector<ErrorCode> Errors() {
    std::vector<ErrorCode> errors;
    for (const auto& topic : exchange_->As<proto::ProduceResponse>(9).responses) {
      for (const auto& partition : topic.partition_responses)
        errors.push_back(partition.error_code);
    }
    return errors;
  }

  void EnqueueResponse(ConnectionRequest* request) override {
    BrokerTest::EnqueueResponse(request);
    if (exchange_ != nullptr && !exchange_->answered()) ++earlier_answer_count_;
  }

  int earlier_answer_count_ = 0;  // while the produce waits
  const std::string batch_ = MakeBatch("x");
  proto::ProduceRequest request_{.acks = -1, .timeout_ms = 1000};
  std::shared_ptr<Exchange> exchange_;
};

TEST_F(WideProduceTest, TheRequestHasOneKeyAndIsAnsweredAtTheLastSyncInEveryOrder) {
  std::vector<size_t> order = {0, 1, 2, 3, 4, 5};
  do {
    const std::vector<FileOperation*> syncs = SendAndHoldSyncs();
    for (const size_t next : order) {
      ASSERT_FALSE(exchange_->answered());
      ASSERT_EQ(broker->replicas().produce_purgatory().watched_count(), 1);
      Finish(syncs.at(next));
    }
    ASSERT_EQ(Errors(), std::vector(order.size(), kNone));
  } while (std::ranges::next_permutation(order).found);
}

TEST_F(WideProduceTest, SyncsInTheOrderOfThePartitionsCostTwoTurns) {
  int turn_count = 0;
  for (FileOperation* const sync : SendAndHoldSyncs()) {
    file_io.Submit(sync);
    turn_count += Pump();
  }
  EXPECT_TRUE(exchange_->answered());
  EXPECT_EQ(turn_count, 2);
}

TEST_F(WideProduceTest, TheAnswerComesBeforeThatOfAConsumerOfTheFirstPartition) {
  proto::FetchRequest fetch{.max_wait_ms = 500, .min_bytes = 1, .max_bytes = 1 << 20};
  fetch.topics.push_back({.topic = "t", .partitions = {{.partition_max_bytes = 1 << 20}}});
  const auto without_session = Send(fetch, 11);
  const auto opened = Call(proto::FetchRequest{.session_epoch = 0, .topics = fetch.topics}, 11);
  ASSERT_NE(opened.session_id, 0);
  fetch.session_id = opened.session_id;
  fetch.session_epoch = 1;
  const auto in_session = Send(fetch, 11);
  ASSERT_FALSE(without_session->answered() || in_session->answered());
  for (FileOperation* const sync : SendAndHoldSyncs()) file_io.Submit(sync);
  Pump();
  EXPECT_TRUE(exchange_->answered() && without_session->answered() && in_session->answered());
  EXPECT_EQ(earlier_answer_count_, 0);
}

TEST_F(WideProduceTest, TheFirstTopicMayHaveNoPartitions) {
  request_.topic_data.insert(request_.topic_data.begin(), {.name = "none"});
  for (FileOperation* const sync : SendAndHoldSyncs()) Finish(sync);
  EXPECT_EQ(Errors(), std::vector(size_t{2} * kPartitionCount, kNone));
}

TEST_F(WideProduceTest, AtTheDeadlineOnlyTheUncommittedPartitionsTimeOut) {
  const std::vector<FileOperation*> syncs = SendAndHoldSyncs();
  for (const size_t next : {0, 2, 3, 5}) Finish(syncs.at(next));
  AdvanceMs(1001);
  constexpr ErrorCode kLate = ErrorCode::kRequestTimedOut;
  EXPECT_EQ(Errors(), (std::vector{kNone, kLate, kNone, kNone, kLate, kNone}));
  for (const size_t next : {1, 4}) Finish(syncs.at(next));
}

TEST_F(WideProduceTest, TheDeletionOfTheWatchedPartitionMovesTheWatch) {
  const std::vector<FileOperation*> syncs = SendAndHoldSyncs();
  broker->replicas().Apply({broker->metadata().Current()->FindTopic("t")}, {});
  Pump();
  for (const size_t next : {3, 4, 5}) {
    EXPECT_FALSE(exchange_->answered());
    Finish(syncs.at(next));
  }
  constexpr ErrorCode kGone = ErrorCode::kUnknownTopicOrPartition;
  EXPECT_EQ(Errors(), (std::vector{kGone, kGone, kGone, kNone, kNone, kNone}));
  for (const size_t next : {0, 1, 2}) Finish(syncs.at(next));
}

TEST_F(WideProduceTest, APartitionThatGoesOfflineWithoutTheWatchIsReported) {
  const std::vector<FileOperation*> syncs = SendAndHoldSyncs();
  broker->replicas().Find("u", 1)->log().GoOffline(absl::DataLossError("the disk has failed"));
  for (const size_t next : {0, 1, 2, 3, 5}) Finish(syncs.at(next));
  constexpr ErrorCode kOffline = ErrorCode::kKafkaStorageError;
  EXPECT_EQ(Errors(), (std::vector{kNone, kNone, kNone, kNone, kOffline, kNone}));
  Finish(syncs.at(4));
}

TEST_F(ProduceTest, EachOfManyPartitionsGetsItsOwnBatchByNameAndById) {
  constexpr int32_t kCount = 130;  // A lookup takes 64 partitions at most.
  ASSERT_EQ(CreateTopic("wide", kCount), ErrorCode::kNone);
  std::vector<std::string> batches;
  for (int32_t index = 0; index <= kCount; ++index) batches.push_back(MakeBatch("x", index + 1));
  proto::ProduceRequest request{.acks = -1, .timeout_ms = 1000};
  auto& topic = request.topic_data.emplace_back();
  topic.name = "wide";
  topic.topic_id = broker->metadata().Current()->FindTopic("wide")->id;
  for (int32_t index = kCount; index >= 0; --index) {
    topic.partition_data.push_back({.index = index, .records = {batches.at(index)}});
  }
  for (const int16_t version : {int16_t{9}, int16_t{13}}) {
    const proto::ProduceResponse response = Call(request, version);
    for (const auto& answer : response.responses.at(0).partition_responses) {
      EXPECT_EQ(answer.error_code == ErrorCode::kNone, answer.index < kCount) << answer.index;
    }
  }
  for (int32_t index = 0; index < kCount; ++index) {
    EXPECT_EQ(broker->replicas().Find("wide", index)->log().log_end_offset(), 2 * (index + 1));
  }
}

TEST_F(ProduceTest, AcksAllOfTheOtherFlushModesWaitsForNoSync) {
  for (FlushMode mode : {FlushMode::kNone, FlushMode::kInterval}) {
    TestBroker node;
    node.options.flush_mode = mode;
    ASSERT_TRUE(node.Open().ok());
    ASSERT_EQ(node.CreateTopic("t"), ErrorCode::kNone);
    node.file_io.set_immediate(false);
    EXPECT_EQ(node.Produce("t", MakeBatch("x")).error_code, ErrorCode::kNone);
    EXPECT_EQ(node.broker->replicas().Find("t", 0)->high_watermark(), Offset(1));
  }
}

TEST_F(ProduceTest, ASyncThatIsTooSlowTimesOutAndKeepsTheData) {
  file_io.set_immediate(false);
  const std::string batch = MakeBatch("x");
  const auto exchange = Send(MakeProduce("t", batch, -1), 9);
  AdvanceMs(999);
  EXPECT_FALSE(exchange->answered());
  AdvanceMs(2);
  ASSERT_TRUE(exchange->answered());
  const auto response = exchange->As<proto::ProduceResponse>(9);
  EXPECT_EQ(response.responses[0].partition_responses[0].error_code, ErrorCode::kRequestTimedOut);
  EXPECT_EQ(response.responses[0].partition_responses[0].base_offset, 0);
  EXPECT_EQ(LogEnd(), 1);
  file_io.RunAll();
  Pump();
  EXPECT_EQ(HighWatermark(), 1);
}

// Kafka 4.4 alone answers each of these at once, without an error: its high watermark moves with
// the append.
TEST_F(ProduceTest, AcksAllWithNoTimeToWaitIsAnsweredAfterTheSyncAllTheSame) {
  file_io.set_immediate(false);
  const std::string batch = MakeBatch("x");
  for (int32_t timeout_ms : {0, -1, INT32_MIN, 1}) {
    proto::ProduceRequest request = MakeProduce("t", batch);
    request.timeout_ms = timeout_ms;
    const auto exchange = Send(request, 9);
    AdvanceMs(900);
    EXPECT_FALSE(exchange->answered()) << timeout_ms;
    file_io.RunAll();
    Pump();
    ASSERT_TRUE(exchange->answered()) << timeout_ms;
    const auto response = exchange->As<proto::ProduceResponse>(9);
    EXPECT_EQ(response.responses[0].partition_responses[0].error_code, ErrorCode::kNone);
  }
}

// As Kafka 4.4 was seen to answer on a log whose first records were deleted.
TEST_F(ProduceTest, ARefusalOfTheRecordsTellsWhereTheLogBegins) {
  ASSERT_EQ(Produce("t", MakeBatch("x", 3)).error_code, ErrorCode::kNone);
  ASSERT_TRUE(Close().ok());
  ASSERT_TRUE(disk.WriteFileAtomically("/data/log-start-offset-checkpoint", "0\n1\nt 0 2\n").ok());
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Produce("t", MakeBatch("x")).log_start_offset, 2);
  BatchOptions control;
  control.is_control = true;
  auto refused = Produce("t", MakeBatch("x", 1, 20, kTestNow, control));
  EXPECT_EQ(refused.error_code, ErrorCode::kInvalidRecord);
  EXPECT_EQ(refused.log_start_offset, 2);
  refused = Produce("t", MakeBatch("x", 1, 20, kTestNow + 7'200'000));
  EXPECT_EQ(refused.error_code, ErrorCode::kInvalidTimestamp);
  EXPECT_EQ(refused.log_start_offset, 2);
  refused = Produce("t", MakeBatch("x", 1, 2'000'000));
  EXPECT_EQ(refused.error_code, ErrorCode::kMessageTooLarge);
  EXPECT_EQ(refused.log_start_offset, -1);
}

TEST_F(ProduceTest, ASyncThatFailsIsAStorageErrorAndTakesOnlyThatPartitionOffline) {
  Fault fault{Fault::Operation::kSync};
  fault.path_contains = "/t-0/";
  fault.permanent = true;
  disk.InjectFault(fault);
  EXPECT_EQ(Produce("t", MakeBatch("x")).error_code, ErrorCode::kKafkaStorageError);
  disk.ClearFaults();
  EXPECT_EQ(Produce("t", MakeBatch("x")).error_code, ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(broker->replicas().IsOffline("t", 0));
  const std::string batch = MakeBatch("x");
  const auto other = Call(MakeProduce("t", batch, -1, 1), 9);
  EXPECT_EQ(other.responses[0].partition_responses[0].error_code, ErrorCode::kNone);
}

TEST_F(ProduceTest, AcksZeroSendsNothingAndClosesOnAnError) {
  const std::string batch = MakeBatch("x");
  const auto good = Send(MakeProduce("t", batch, 0), 9);
  ASSERT_TRUE(good->answered());
  EXPECT_EQ(good->kind(), ResponseKind::kNoOp);
  EXPECT_EQ(LogEnd(), 1);
  const auto bad = Send(MakeProduce("nowhere", batch, 0), 9);
  ASSERT_TRUE(bad->answered());
  EXPECT_EQ(bad->kind(), ResponseKind::kCloseConnection);
}

TEST_F(ProduceTest, OtherAcksAreRefusedAndNothingIsAppended) {
  for (int16_t acks : {2, -2, 32767}) {
    EXPECT_EQ(Produce("t", MakeBatch("x"), acks).error_code, ErrorCode::kInvalidRequiredAcks);
  }
  EXPECT_EQ(LogEnd(), 0);
}

TEST_F(ProduceTest, ATransactionalBatchWithoutATransactionalIdIsRefused) {
  BatchOptions options;
  options.is_transactional = true;
  options.producer_id = 5;
  options.producer_epoch = 0;
  options.base_sequence = 0;
  EXPECT_EQ(Produce("t", MakeBatch("x", 1, 20, kTestNow, options)).error_code,
            ErrorCode::kTransactionalIdAuthorizationFailed);
  EXPECT_EQ(LogEnd(), 0);
}

TEST_F(ProduceTest, AnIdempotentProducersBatchIsAccepted) {
  BatchOptions options;
  options.producer_id = 5;
  options.producer_epoch = 0;
  options.base_sequence = 0;
  EXPECT_EQ(Produce("t", MakeBatch("x", 1, 20, kTestNow, options)).error_code, ErrorCode::kNone);
}

TEST_F(ProduceTest, EachPartitionHasItsOwnOutcome) {
  const std::string good = MakeBatch("x");
  std::string damaged = MakeBatch("y");
  damaged.back() ^= 1;
  proto::ProduceRequest request = MakeProduce("t", good);
  request.topic_data[0].partition_data.push_back(
      {.index = 1, .records = absl::string_view(damaged)});
  request.topic_data[0].partition_data.push_back({.index = 2, .records = absl::string_view(good)});
  request.topic_data[0].partition_data.push_back({.index = -1, .records = absl::string_view(good)});
  auto& unknown = request.topic_data.emplace_back();
  unknown.name = "unknown";
  unknown.partition_data.push_back({.index = 0, .records = absl::string_view(good)});
  const auto response = Call(request, 9);
  ASSERT_EQ(response.responses.size(), 2u);
  const auto& partitions = response.responses[0].partition_responses;
  ASSERT_EQ(partitions.size(), 4u);
  EXPECT_EQ(partitions[0].error_code, ErrorCode::kNone);
  EXPECT_EQ(partitions[1].error_code, ErrorCode::kCorruptMessage);
  EXPECT_EQ(partitions[1].base_offset, -1);
  EXPECT_EQ(partitions[1].log_start_offset, -1);
  EXPECT_EQ(partitions[2].error_code, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(partitions[3].error_code, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(response.responses[1].partition_responses[0].error_code,
            ErrorCode::kUnknownTopicOrPartition);
}

TEST_F(ProduceTest, NoRecordsAtAllAreInvalid) {
  EXPECT_EQ(Produce("t", "").error_code, ErrorCode::kInvalidRecord);
  proto::ProduceRequest request = MakeProduce("t", "");
  request.topic_data[0].partition_data[0].records = wire::RecordsView::Null();
  EXPECT_EQ(Call(request, 9).responses[0].partition_responses[0].error_code,
            ErrorCode::kInvalidRecord);
}

TEST_F(ProduceTest, MaxMessageBytesOfTheTopicTakesEffect) {
  ASSERT_EQ(CreateTopic("small", 1, {{"max.message.bytes", "500"}}), ErrorCode::kNone);
  EXPECT_EQ(Produce("small", MakeBatch("x", 1, 600)).error_code, ErrorCode::kMessageTooLarge);
  EXPECT_EQ(Produce("small", MakeBatch("x", 1, 200)).error_code, ErrorCode::kNone);
}

TEST_F(ProduceTest, ANullKeyOnACompactedTopicNamesTheRecord) {
  ASSERT_EQ(CreateTopic("compacted", 1, {{"cleanup.policy", "compact"}}), ErrorCode::kNone);
  BatchBuilder builder;
  builder.Add(kTestNow, "key", "value").Add(kTestNow, std::nullopt, "value");
  const auto partition = Produce("compacted", builder.Build());
  EXPECT_EQ(partition.error_code, ErrorCode::kInvalidRecord);
  ASSERT_EQ(partition.record_errors.size(), 1u);
  EXPECT_EQ(partition.record_errors[0].batch_index, 1);
}

TEST_F(ProduceTest, LogAppendTimeIsTold) {
  ASSERT_EQ(CreateTopic("stamped", 1, {{"message.timestamp.type", "LogAppendTime"}}),
            ErrorCode::kNone);
  EXPECT_EQ(Produce("stamped", MakeBatch("x", 1, 20, 5)).log_append_time_ms, clock.WallTimeMs());
}

TEST_F(ProduceTest, AProduceThatWaitsForADeletedTopicEnds) {
  file_io.set_immediate(false);
  const std::string batch = MakeBatch("x");
  const auto exchange = Send(MakeProduce("t", batch, -1), 9);
  ASSERT_FALSE(exchange->answered());
  broker->replicas().Apply({broker->metadata().Current()->FindTopic("t")}, {});
  Pump();
  ASSERT_TRUE(exchange->answered());
  EXPECT_EQ(exchange->As<proto::ProduceResponse>(9).responses[0].partition_responses[0].error_code,
            ErrorCode::kUnknownTopicOrPartition);
  file_io.RunAll();
}

TEST_F(ProduceTest, AnAnsweredBatchSurvivesAPowerLoss) {
  ASSERT_EQ(Produce("t", MakeBatch("kept")).error_code, ErrorCode::kNone);
  file_io.set_immediate(false);
  ASSERT_EQ(Produce("t", MakeBatch("only written"), 1).error_code, ErrorCode::kNone);
  broker->DropDelayed();
  disk.PowerLoss(PowerLossMode::kDropUnsynced);
  file_io.set_immediate(true);
  Crash();
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(LogEnd(), 1);
}

}  // namespace
}  // namespace gyre
