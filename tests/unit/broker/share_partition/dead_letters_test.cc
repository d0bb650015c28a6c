// The sender of dead letters in a single node. The cluster's simulation covers other leaders.
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/coordinator/coordinator_memory.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/share/dead_letters/dead_letter_sender.h"
#include "engine/metrics/exposition.h"
#include "engine/record/batch_builder.h"
#include "engine/record/batch_walker.h"
#include "engine/record/record.h"
#include "gtest/gtest.h"
#include "proto/fetch.h"
#include "proto/incremental_alter_configs.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

class DeadLettersTest : public BrokerTest {
 protected:
  struct Letter {
    std::optional<std::string> key;
    std::optional<std::string> value;
    std::map<std::string, std::string> headers;
  };

  void SetUp() override {
    BrokerTest::SetUp();
    ASSERT_EQ(CreateTopic("jobs", 4), ErrorCode::kNone);
    SetGroupConfig("errors.deadletterqueue.topic.name", "dlq.jobs");
  }

  void SetConfig(int8_t type, const char* resource, const char* name, const char* value) {
    proto::IncrementalAlterConfigsRequest request;
    request.resources.push_back({type, resource, {{.name = name, .value = value}}});
    ASSERT_EQ(Call(request, 1).responses.at(0).error_code, ErrorCode::kNone);
  }
  void SetGroupConfig(const char* name, const char* value) {
    SetConfig(32, "workers", name, value);
  }
  void CopyRecords() { SetGroupConfig("errors.deadletterqueue.copy.record.enable", "true"); }
  void CreateLetterTopic(TopicConfigOverrides configs = {}, int32_t partition_count = 1) {
    configs["errors.deadletterqueue.group.enable"] = "true";
    ASSERT_EQ(CreateTopic("dlq.jobs", partition_count, configs), ErrorCode::kNone);
  }
  // Each record's key is "key", and each has a header.
  void ProduceValues(const std::vector<std::string>& values, Codec codec = Codec::kNone) {
    BatchBuilder builder({.codec = codec});
    for (const std::string& value : values)
      builder.Add(kTestNow, "key", value, {{"own", "header"}});
    ASSERT_EQ(Produce("jobs", builder.Build()).error_code, ErrorCode::kNone);
  }

  void SendLetters(std::vector<DeadLetterRange> ranges, int32_t partition = 0) {
    const Uuid topic_id = broker->metadata().Current()->FindTopic("jobs")->id;
    broker->services().dead_letters->Send({"workers", topic_id, partition}, std::move(ranges),
                                          [this] { ++done_count_; });
    Pump();
  }

  std::vector<Letter> ReadLetters(int32_t partition = 0) {
    proto::FetchRequest request;
    request.topics.push_back(
        {.topic = "dlq.jobs",
         .partitions = {{.partition = partition, .partition_max_bytes = 8 << 20}}});
    const auto response = Call(request, 12);
    std::vector<Letter> letters;
    BatchWalker walker(response.responses.at(0).partitions.at(0).records.bytes());
    while (walker.Next()) {
      RecordReader reader(walker.header(), walker.header().payload());
      for (Record record; reader.Next(&record);) {
        Letter& letter = letters.emplace_back();
        if (record.key) letter.key = std::string(*record.key);
        if (record.value) letter.value = std::string(*record.value);
        for (const RecordHeader& each : record.headers) {
          letter.headers.emplace(each.key, each.value.value_or("null"));
        }
      }
    }
    return letters;
  }

  std::optional<double> Metric(const char* name) {
    MetricSink sink;
    broker->services().dead_letters->Collect(sink);
    return sink.Value(name, "");
  }
  std::optional<double> LostCount() { return Metric("gyre_share_dead_letters_lost_total"); }

  int done_count_ = 0;
};

TEST_F(DeadLettersTest, LetterNamesItsRecordAndGoesToThePartitionOfItsSource) {
  CreateLetterTopic({}, 2);
  SendLetters({{7, 7, 1, DeadLetterCause::kRejected}, {9, 9, 5, DeadLetterCause::kDeliveryLimit}},
              3);
  EXPECT_EQ(done_count_, 1);
  std::vector<Letter> letters = ReadLetters(1);
  ASSERT_EQ(letters.size(), 2u);
  EXPECT_EQ(letters[0].value, std::nullopt);
  EXPECT_EQ(letters[0].headers, (std::map<std::string, std::string>{
                                    {"__dlq.errors.topic", "jobs"},
                                    {"__dlq.errors.partition", "3"},
                                    {"__dlq.errors.offset", "7"},
                                    {"__dlq.errors.group", "workers"},
                                    {"__dlq.errors.delivery.count", "1"},
                                    {"__dlq.errors.message", "Offset rejected by client."}}));
  EXPECT_EQ(letters[1].headers["__dlq.errors.message"],
            "Offset delivery count exceeded the threshold.");
  EXPECT_EQ(Metric("kafka_server_sharegroupmetrics_deadletterqueuerecordcount_total"), 2);
}

TEST_F(DeadLettersTest, KeyAndValueAreCopiedFromPlainAndCompressedBatches) {
  CreateLetterTopic();
  CopyRecords();
  ProduceValues({"a", "b"});
  ProduceValues({"c", std::string(5 << 20, 'x'), "e"}, Codec::kZstd);
  SendLetters({{1, 2, 1}, {4, 4, 1}});
  const std::vector<Letter> letters = ReadLetters();
  ASSERT_EQ(letters.size(), 3u);
  EXPECT_EQ(letters[0].key, "key");
  EXPECT_EQ(letters[0].value, "b");
  EXPECT_EQ(letters[1].value, "c");
  EXPECT_EQ(letters[2].value, "e");
  EXPECT_FALSE(letters[0].headers.contains("own"));
}

TEST_F(DeadLettersTest, BatchesFitTheTopicAndARecordThatCannotBeCopiedKeepsItsHeaders) {
  CreateLetterTopic({{"max.message.bytes", "1000"}});
  CopyRecords();
  std::vector<std::string> values(20, std::string(200, 'v'));
  values[10] = std::string(1000, 'v');
  ProduceValues(values);
  SendLetters({{0, 20, 1}});
  std::vector<Letter> letters = ReadLetters();
  ASSERT_EQ(letters.size(), 21u);
  for (size_t i = 0; i < letters.size(); ++i) {
    EXPECT_EQ(letters[i].headers["__dlq.errors.offset"], absl::StrCat(i));
    EXPECT_EQ(letters[i].value.has_value(), i != 10 && i != 20) << i;
  }
  EXPECT_EQ(Metric("gyre_share_dead_letters_uncopied_total"), 2);
}

TEST_F(DeadLettersTest, RecordBeyondTheTopicsSegmentSizeCostsNoOtherLetter) {
  CreateLetterTopic({{"max.message.bytes", "4000000"}, {"segment.bytes", "1048576"}});
  CopyRecords();
  ProduceValues({std::string(2 << 20, 'x'), "b"}, Codec::kZstd);
  SendLetters({{0, 1, 1}});
  const std::vector<Letter> letters = ReadLetters();
  ASSERT_EQ(letters.size(), 2u);
  EXPECT_EQ(letters[0].value, std::nullopt);
  EXPECT_EQ(letters[1].value, "b");
}

TEST_F(DeadLettersTest, LargeBatchIsNotExpandedAgainForEachLetter) {
  CreateLetterTopic();
  CopyRecords();
  ProduceValues({"a", "b", "c", std::string(9 << 20, 'x')}, Codec::kZstd);
  ProduceValues({"e"});
  SendLetters({{0, 2, 1}, {4, 4, 1}});
  EXPECT_EQ(ReadLetters().size(), 4u);
  EXPECT_EQ(Metric("kafka_server_sharegroupmetrics_deadletterqueuetotalproducerequests_total"), 2);
}

TEST_F(DeadLettersTest, WaitingCallCountsTowardsTheGroupsMemory) {
  CreateLetterTopic();
  const CoordinatorMemory& memory = broker->services().groups->memory();
  const int64_t idle_bytes = memory.used_bytes();
  std::vector<DeadLetterRange> ranges(1000);
  for (int64_t offset = 0; DeadLetterRange & range : ranges) {
    range = {offset, offset, 1};
    offset += 2;
  }
  file_io.set_immediate(false);
  SendLetters(ranges);
  EXPECT_GT(memory.used_bytes() - idle_bytes, 1000 * int64_t{sizeof(DeadLetterRange)});
  file_io.set_immediate(true);
  file_io.RunAll();
  Pump();
  EXPECT_EQ(memory.used_bytes(), idle_bytes);
}

TEST_F(DeadLettersTest, CallEndsOnlyWhenItsLettersAreDurableAndCallsTakeTurns) {
  CreateLetterTopic();
  file_io.set_immediate(false);
  for (int64_t offset = 0; offset < 10; ++offset) SendLetters({{offset, offset, 1}});
  EXPECT_EQ(done_count_, 0);
  EXPECT_EQ(broker->replicas().Find("dlq.jobs", 0)->log().log_end_offset(),
            DeadLetterSender::kMaxRounds);
  file_io.set_immediate(true);
  file_io.RunAll();
  Pump();
  EXPECT_EQ(done_count_, 10);
}

TEST_F(DeadLettersTest, MissingTopicIsCreatedOnlyIfTheBrokerAllowsIt) {
  SendLetters({{0, 2, 1}});
  EXPECT_EQ(LostCount(), 3);
  SetConfig(4, "", "errors.deadletterqueue.auto.create.topics.enable", "true");
  SendLetters({{3, 3, 1}});
  AdvanceMs(1000);
  EXPECT_EQ(done_count_, 2);
  EXPECT_EQ(ReadLetters().size(), 1u);
}

TEST_F(DeadLettersTest, TopicNeedsThePrefixAndItsOwnConsent) {
  ASSERT_EQ(CreateTopic("dlq.jobs"), ErrorCode::kNone);
  SendLetters({{0, 0, 1}});
  SetConfig(2, "dlq.jobs", "errors.deadletterqueue.group.enable", "true");
  SetConfig(4, "", "errors.deadletterqueue.topic.name.prefix", "other.");
  SendLetters({{1, 1, 1}});
  EXPECT_EQ(done_count_, 2);
  EXPECT_EQ(LostCount(), 2);
  EXPECT_EQ(ReadLetters().size(), 0u);
}

TEST_F(DeadLettersTest, PassingFailureIsRepeatedAndALastingOneGivenUp) {
  CreateLetterTopic();
  broker->replicas().Find("dlq.jobs", 0)->log().GoOffline(absl::DataLossError("broken"));
  SendLetters({{0, 1, 1}});
  for (int second = 0; second < 20; ++second) {
    EXPECT_TRUE(second >= 15 || done_count_ == 0);
    AdvanceMs(1001);
  }
  EXPECT_EQ(done_count_, 1);
  EXPECT_EQ(LostCount(), 2);
  EXPECT_EQ(Metric("kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total"), 6);
}

TEST_F(DeadLettersTest, StopDropsTheCallsSoThatTheirRecordsStayDue) {
  CreateLetterTopic();
  file_io.set_immediate(false);
  for (int64_t offset = 0; offset < 10; ++offset) SendLetters({{offset, offset, 1}});
  Crash();
  EXPECT_EQ(done_count_, 0);
}

}  // namespace
}  // namespace gyre
