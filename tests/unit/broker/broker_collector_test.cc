// What a scrape tells of the cluster, its partitions and each topic, as the broker's state changes.
#include "engine/broker/metrics/broker_collector.h"

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/metrics/metric_registry.h"
#include "gtest/gtest.h"
#include "proto/delete_topics.h"
#include "proto/fetch.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

constexpr char kController[] = "kafka_controller_kafkacontroller_";
constexpr char kReplicas[] = "kafka_server_replicamanager_";
constexpr char kTopics[] = "kafka_server_brokertopicmetrics_";

class BrokerCollectorTest : public BrokerTest {
 protected:
  void SetUp() override {
    options.config.metrics_max_partitions = 4;
    BrokerTest::SetUp();
    broker->AddMetrics(metrics_);
  }
  // The registry goes before the broker.
  void TearDown() override { Crash(); }

  // -1: there is no such series.
  int64_t Value(absl::string_view prefix, absl::string_view name,
                absl::string_view labels = "") const {
    return metrics_.Value(absl::StrCat(prefix, name), labels).value_or(-1);
  }
  int64_t MessagesOf(absl::string_view topic) const {
    return Value(kTopics, "messagesin_total", absl::StrCat("topic=\"", topic, "\""));
  }
  void DeleteTopic(absl::string_view name) {
    proto::DeleteTopicsRequest request;
    request.topic_names.push_back(name);
    ASSERT_EQ(Call(request, 5).responses.at(0).error_code, ErrorCode::kNone);
  }

  MetricRegistry metrics_;
};

TEST_F(BrokerCollectorTest, TheClusterIsCountedAsItIs) {
  EXPECT_EQ(Value(kController, "activecontrollercount"), 1);
  EXPECT_EQ(Value(kController, "activebrokercount"), 1);
  EXPECT_EQ(Value(kController, "fencedbrokercount"), 0);
  EXPECT_EQ(Value(kController, "globaltopiccount"), 0);
  ASSERT_EQ(CreateTopic("a", 3, {{"min.insync.replicas", "2"}}), ErrorCode::kNone);
  EXPECT_EQ(Value(kController, "globaltopiccount"), 1);
  EXPECT_EQ(Value(kController, "globalpartitioncount"), 3);
  EXPECT_EQ(Value(kController, "offlinepartitionscount"), 0);
  EXPECT_EQ(Value(kController, "preferredreplicaimbalancecount"), 0);
  EXPECT_EQ(Value(kReplicas, "partitioncount"), 3);
  EXPECT_EQ(Value(kReplicas, "leadercount"), 3);
  EXPECT_EQ(Value(kReplicas, "underreplicatedpartitions"), 0);
  // As in Kafka 4.4: no more can be in sync than there are.
  EXPECT_EQ(Value(kReplicas, "underminisrpartitioncount"), 0);
  EXPECT_EQ(Value(kReplicas, "atminisrpartitioncount"), 3);
  EXPECT_EQ(Value("kafka_log_logmanager_", "offlinelogdirectorycount"), 0);
}

TEST_F(BrokerCollectorTest, APartitionWhoseDiskFailsIsOffline) {
  ASSERT_EQ(CreateTopic("a"), ErrorCode::kNone);
  ASSERT_EQ(CreateTopic("b"), ErrorCode::kNone);
  Fault fault{Fault::Operation::kSync};
  fault.path_contains = "/a-0/";
  fault.permanent = true;
  disk.InjectFault(fault);
  EXPECT_EQ(Produce("a", MakeBatch("x")).error_code, ErrorCode::kKafkaStorageError);
  EXPECT_EQ(Value(kController, "offlinepartitionscount"), 1);
  EXPECT_EQ(Value(kReplicas, "partitioncount"), 2);
  EXPECT_EQ(Value(kReplicas, "leadercount"), 1);
  EXPECT_EQ(Value(kController, "activecontrollercount"), 1);
}

TEST_F(BrokerCollectorTest, ATopicsCountersEndWithIt) {
  ASSERT_EQ(CreateTopic("a", 2), ErrorCode::kNone);
  ASSERT_EQ(CreateTopic("b"), ErrorCode::kNone);
  EXPECT_EQ(MessagesOf("a"), 0) << "a rate needs the value before the first record";
  const std::string batch = MakeBatch("x", 3);
  ASSERT_EQ(Produce("a", batch).error_code, ErrorCode::kNone);
  ASSERT_EQ(Call(MakeProduce("a", batch, -1, 1), 9).responses[0].partition_responses[0].error_code,
            ErrorCode::kNone);
  EXPECT_EQ(MessagesOf("a"), 6);
  EXPECT_EQ(MessagesOf("b"), 0);
  EXPECT_EQ(Value(kTopics, "messagesin_total"), 6);
  EXPECT_EQ(Value(kTopics, "bytesin_total", "topic=\"a\""), 2 * static_cast<int64_t>(batch.size()));
  EXPECT_EQ(Value("kafka_log_log_", "logendoffset", "partition=\"1\",topic=\"a\""), 3);
  EXPECT_EQ(Value("kafka_log_log_", "size", "partition=\"1\",topic=\"a\""),
            static_cast<int64_t>(batch.size()));
  DeleteTopic("a");
  EXPECT_EQ(MessagesOf("a"), -1);
  EXPECT_FALSE(absl::StrContains(metrics_.Exposition(), "topic=\"a\""));
  EXPECT_EQ(Value(kTopics, "messagesin_total"), 6) << "of all topics, since the start";
  ASSERT_EQ(CreateTopic("a"), ErrorCode::kNone);
  EXPECT_EQ(MessagesOf("a"), 0);
}

TEST_F(BrokerCollectorTest, WithManyPartitionsTheUsedTopicsKeepTheirSeries) {
  for (const char* topic : {"a", "b", "c", "d"}) {
    ASSERT_EQ(CreateTopic(topic), ErrorCode::kNone);
  }
  EXPECT_EQ(Value("gyre_", "metrics_topics_left_out"), 0);
  ASSERT_EQ(CreateTopic("e"), ErrorCode::kNone);
  EXPECT_EQ(Value("gyre_", "metrics_topics_left_out"), 1);
  EXPECT_EQ(MessagesOf("e"), -1);
  ASSERT_EQ(Produce("e", MakeBatch("x")).error_code, ErrorCode::kNone);
  EXPECT_EQ(MessagesOf("e"), 1) << "it takes the place of one that was never used";
  EXPECT_EQ(MessagesOf("d"), -1);
  for (const char* topic : {"d", "c", "b"}) {
    ASSERT_EQ(Produce(topic, MakeBatch("x")).error_code, ErrorCode::kNone);
    EXPECT_EQ(MessagesOf(topic), 1);
  }
  ASSERT_EQ(Produce("a", MakeBatch("x")).error_code, ErrorCode::kNone);
  EXPECT_EQ(MessagesOf("a"), -1) << "a series that there is does not end for a newer one";
  EXPECT_EQ(MessagesOf("e"), 1);
  EXPECT_EQ(Value(kTopics, "messagesin_total"), 5);
  DeleteTopic("e");
  EXPECT_EQ(MessagesOf("a"), 1);
}

}  // namespace
}  // namespace gyre
