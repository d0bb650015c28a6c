// CreateTopics, DeleteTopics, internal topics, and the configs that topics inherit.
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/metadata/topic_name.h"
#include "gtest/gtest.h"
#include "proto/config_record.h"
#include "proto/create_topics.h"
#include "proto/delete_topics.h"
#include "proto/metadata.h"
#include "tests/unit/broker/topics_test_util.h"

namespace gyre {
namespace {

TEST_F(TopicsTest, EveryVersionCreatesATopicWithTheDefaults) {
  for (int16_t version = 2; version <= 7; ++version) {
    const std::string name = "t" + std::to_string(version);
    proto::CreateTopicsRequest request = Request({name});
    request.topics[0].num_partitions = -1;
    request.topics[0].replication_factor = -1;
    const auto response = Call(request, version);
    ASSERT_EQ(response.topics.size(), 1u);
    EXPECT_EQ(response.topics[0].error_code, ErrorCode::kNone);
    EXPECT_FALSE(response.topics[0].error_message.has_value());
    if (version >= 5) {
      EXPECT_EQ(response.topics[0].num_partitions, 1);
      EXPECT_EQ(response.topics[0].replication_factor, 1);
      EXPECT_GT(response.topics[0].configs->size(), 20u);
    }
    if (version >= 7) {
      EXPECT_EQ(response.topics[0].topic_id, broker->metadata().Current()->FindTopic(name)->id);
    }
  }
}

TEST_F(TopicsTest, ConfigsComeBackWithTheirSource) {
  proto::CreateTopicsRequest request = Request({"t"});
  request.topics[0].configs.push_back({.name = "max.message.bytes", .value = "5000"});
  const auto response = Call(request, 7);
  bool found = false;
  for (const auto& config : *response.topics[0].configs) {
    if (config.name != "max.message.bytes") continue;
    found = true;
    EXPECT_EQ(config.value, "5000");
    EXPECT_EQ(config.config_source, 1);
  }
  EXPECT_TRUE(found);
}

TEST_F(TopicsTest, TopicsOfOneRequestFailOneByOne) {
  ASSERT_EQ(CreateTopic("there"), ErrorCode::kNone);
  proto::CreateTopicsRequest request = Request({"good", "there", "bad name", "wide"});
  request.topics[3].replication_factor = 2;
  const auto response = Call(request, 7);
  ASSERT_EQ(response.topics.size(), 4u);
  for (const auto& topic : response.topics) {
    const ErrorCode want = topic.name == "good"    ? ErrorCode::kNone
                           : topic.name == "there" ? ErrorCode::kTopicAlreadyExists
                           : topic.name == "wide"  ? ErrorCode::kInvalidReplicationFactor
                                                   : ErrorCode::kInvalidTopic;
    EXPECT_EQ(topic.error_code, want) << topic.name;
    EXPECT_EQ(topic.error_message.has_value(), want != ErrorCode::kNone);
  }
  EXPECT_TRUE(Exists("good"));
  EXPECT_FALSE(Exists("wide"));
}

TEST_F(TopicsTest, ANameThatComesTwiceIsRefusedOnce) {
  const auto response = Call(Request({"twice", "once", "twice"}), 7);
  ASSERT_EQ(response.topics.size(), 2u);
  for (const auto& topic : response.topics) {
    EXPECT_EQ(topic.error_code,
              topic.name == "twice" ? ErrorCode::kInvalidRequest : ErrorCode::kNone);
  }
  EXPECT_FALSE(Exists("twice"));
}

TEST_F(TopicsTest, TheMetadataTopicCannotBeCreated) {
  EXPECT_EQ(Call(Request({kMetadataTopicName}), 7).topics.at(0).error_code,
            ErrorCode::kInvalidRequest);
}

TEST_F(TopicsTest, ValidateOnlyChangesNothing) {
  proto::CreateTopicsRequest request = Request({"t", "a b"});
  request.validate_only = true;
  const auto response = Call(request, 7);
  ASSERT_EQ(response.topics.size(), 2u);
  EXPECT_EQ(response.topics[0].error_code, ErrorCode::kNone);
  EXPECT_EQ(response.topics[0].num_partitions, 1);
  EXPECT_FALSE(response.topics[0].topic_id.is_zero()) << "Kafka 4.4 shows the id it would have";
  EXPECT_EQ(response.topics[1].error_code, ErrorCode::kInvalidTopic);
  EXPECT_FALSE(Exists("t"));
  EXPECT_EQ(CreateTopic("t"), ErrorCode::kNone);
}

// Kafka 4.4 refuses every topic of such a request, those that exist included.
TEST_F(TopicsTest, ARequestForTooManyPartitionsIsRefusedWhole) {
  proto::CreateTopicsRequest request = Request({"a", "b", "c"});
  request.topics[0].num_partitions = 6'000;
  request.topics[1].num_partitions = 4'000;
  const auto response = Call(request, 7);
  ASSERT_EQ(response.topics.size(), 3u);
  for (const auto& topic : response.topics) {
    EXPECT_EQ(topic.error_code, ErrorCode::kPolicyViolation) << topic.name;
    EXPECT_FALSE(Exists(topic.name));
  }
}

// Kafka 4.4 was seen to refuse such a request, and to keep the topic.
TEST_F(TopicsTest, ATopicNamedByIdAndByNameIsRefusedOnceAndStays) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  ASSERT_EQ(CreateTopic("other"), ErrorCode::kNone);
  const Uuid id = broker->metadata().Current()->FindTopic("t")->id;
  for (const bool id_first : {true, false}) {
    proto::DeleteTopicsRequest request;
    request.topics.resize(2);
    request.topics[id_first ? 0 : 1].topic_id = id;
    request.topics[id_first ? 1 : 0].name = "t";
    const auto response = Call(request, 6);
    ASSERT_EQ(response.responses.size(), 1u);
    EXPECT_EQ(response.responses[0].error_code, ErrorCode::kInvalidRequest);
    EXPECT_EQ(response.responses[0].name, "t");
    EXPECT_EQ(response.responses[0].topic_id, id);
    EXPECT_TRUE(Exists("t"));
  }
  // The id counts as given, too, where it is refused for coming twice.
  proto::DeleteTopicsRequest request;
  request.topics.resize(4);
  request.topics[0].topic_id = request.topics[1].topic_id = id;
  request.topics[2].name = "t";
  request.topics[3].name = "other";
  const auto response = Call(request, 6);
  ASSERT_EQ(response.responses.size(), 3u);
  EXPECT_TRUE(Exists("t"));
  EXPECT_FALSE(Exists("other"));
}

// The partitions and configs that Kafka 4.4 gives them by default.
TEST_F(TopicsTest, InternalTopicsAreMadeAsKafkaMakesThem) {
  const auto offsets = AutoCreate("__consumer_offsets");
  ASSERT_NE(offsets, nullptr);
  EXPECT_EQ(offsets->partitions.size(), 50u);
  EXPECT_EQ(offsets->configs, (TopicConfigOverrides{{"cleanup.policy", "compact"},
                                                    {"compression.type", "producer"},
                                                    {"segment.bytes", "104857600"}}));
  const auto transactions = AutoCreate("__transaction_state");
  ASSERT_NE(transactions, nullptr);
  EXPECT_EQ(transactions->partitions.size(), 50u);
  EXPECT_EQ(transactions->configs,
            (TopicConfigOverrides{{"cleanup.policy", "compact"},
                                  {"compression.type", "uncompressed"},
                                  {"min.insync.replicas", "1"},
                                  {"segment.bytes", "104857600"},
                                  {"unclean.leader.election.enable", "false"}}));
  const auto shares = AutoCreate("__share_group_state");
  ASSERT_NE(shares, nullptr);
  EXPECT_EQ(shares->partitions.size(), 50u);
  EXPECT_EQ(shares->configs, (TopicConfigOverrides{{"cleanup.policy", "delete"},
                                                   {"compression.type", "producer"},
                                                   {"min.insync.replicas", "1"},
                                                   {"retention.bytes", "-1"},
                                                   {"retention.ms", "-1"},
                                                   {"segment.bytes", "104857600"}}));
  proto::MetadataRequest all;
  all.topics.reset();
  for (const auto& topic : Call(all, 12).topics) {
    EXPECT_TRUE(topic.is_internal) << topic.name.value_or("");
  }
}

// Kafka 4.4 lets its own admin client alone write to them, which it knows by its client id.
TEST_F(TopicsTest, ClientsCannotWriteToInternalTopics) {
  for (const char* name : {"__consumer_offsets", "__transaction_state", "__share_group_state"}) {
    EXPECT_EQ(Produce(name, MakeBatch("x")).error_code, ErrorCode::kUnknownTopicOrPartition);
    ASSERT_EQ(CreateTopic(name), ErrorCode::kNone);
    EXPECT_EQ(Produce(name, MakeBatch("x")).error_code, ErrorCode::kInvalidTopic);
    EXPECT_EQ(broker->replicas().Find(name, 0)->log().log_end_offset(), 0);
    client_id = "__admin_client";
    EXPECT_EQ(Produce(name, MakeBatch("x")).error_code, ErrorCode::kNone);
    client_id = "test";
  }
}

TEST_F(TopicsTest, ConfigsOfBrokersInTheLogApplyToTopicsThatSayNothing) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  ASSERT_EQ(CreateTopic("own", 1, {{"max.message.bytes", "1000"}}), ErrorCode::kNone);
  EXPECT_EQ(Produce("t", MakeBatch("x", 1, 2'000'000)).error_code, ErrorCode::kMessageTooLarge);
  ASSERT_TRUE(Close().ok());
  SetBrokerConfig("", "message.max.bytes", "3000000");
  SetBrokerConfig("", "log.cleanup.policy", "compact");
  SetBrokerConfig("2", "message.max.bytes", "1");
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Produce("t", MakeBatch("x", 1, 2'000'000)).error_code, ErrorCode::kNone);
  EXPECT_EQ(Produce("own", MakeBatch("x", 1, 2'000)).error_code, ErrorCode::kMessageTooLarge);
  const auto config = [this](absl::string_view name) {
    proto::CreateTopicsRequest request = Request({"new"});
    request.validate_only = true;
    const auto response = Call(request, 7);
    for (const auto& entry : *response.topics.at(0).configs) {
      if (entry.name == name) {
        return std::pair<std::string, int>(*entry.value, entry.config_source);
      }
    }
    return std::pair<std::string, int>();
  };
  EXPECT_EQ(config("max.message.bytes"), std::pair(std::string("3000000"), 3));
  EXPECT_EQ(config("cleanup.policy"), std::pair(std::string("compact"), 3));
  ASSERT_TRUE(Close().ok());
  SetBrokerConfig("1", "message.max.bytes", "1500000");
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(config("max.message.bytes"), std::pair(std::string("1500000"), 2));
  EXPECT_EQ(Produce("t", MakeBatch("x", 1, 2'000'000)).error_code, ErrorCode::kMessageTooLarge);
  EXPECT_EQ(Produce("t", MakeBatch("x", 1, 1'400'000)).error_code, ErrorCode::kNone);
}

// Release ee612f0 stored such lists, and Kafka does not start on such a log.
TEST_F(TopicsTest, AStoredListWithAnEmptyItemIsWrittenAnewWithoutIt) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  ASSERT_TRUE(Close().ok());
  proto::ConfigRecord record;
  record.resource_type = 2;
  record.resource_name = "t";
  record.name = "cleanup.policy";
  record.value = "compact, ,delete,";
  AppendToMetadataLog(EncodeMetadataRecord(record, 0));
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(broker->metadata().Current()->FindTopic("t")->configs.at("cleanup.policy"),
            "compact,delete");
  EXPECT_EQ(CreateTopic("u", 1, {{"cleanup.policy", "delete,"}}), ErrorCode::kInvalidConfig);
}

TEST_F(TopicsTest, ATopicIsDeletedWithItsDataAndMayComeBack) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  const Uuid id = broker->metadata().Current()->FindTopic("t")->id;
  ASSERT_EQ(Produce("t", MakeBatch("x", 3)).error_code, ErrorCode::kNone);
  EXPECT_EQ(Delete("t"), ErrorCode::kNone);
  EXPECT_FALSE(Exists("t"));
  EXPECT_FALSE(*disk.Exists("/data/t-0"));
  EXPECT_EQ(Produce("t", MakeBatch("x")).error_code, ErrorCode::kUnknownTopicOrPartition);
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  EXPECT_NE(broker->metadata().Current()->FindTopic("t")->id, id);
  EXPECT_EQ(Produce("t", MakeBatch("x")).base_offset, 0);
}

TEST_F(TopicsTest, TopicsAreDeletedByIdFromVersionSixOn) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  proto::DeleteTopicsRequest request;
  request.topics.emplace_back().topic_id = broker->metadata().Current()->FindTopic("t")->id;
  request.topics.emplace_back().topic_id = Uuid{1, 2};
  request.topics.emplace_back();
  auto& both = request.topics.emplace_back();
  both.name = "t";
  both.topic_id = Uuid{3, 4};
  const auto response = Call(request, 6);
  ASSERT_EQ(response.responses.size(), 4u);
  int ok = 0, unknown = 0, invalid = 0;
  for (const auto& topic : response.responses) {
    if (topic.error_code == ErrorCode::kNone) {
      ++ok;
      EXPECT_EQ(topic.name, "t");
    }
    unknown += topic.error_code == ErrorCode::kUnknownTopicId;
    invalid += topic.error_code == ErrorCode::kInvalidRequest;
  }
  EXPECT_EQ(ok, 1);
  EXPECT_EQ(unknown, 1);
  EXPECT_EQ(invalid, 2);
}

TEST_F(TopicsTest, DeletingAnUnknownOrRepeatedTopicIsRefused) {
  EXPECT_EQ(Delete("nothing"), ErrorCode::kUnknownTopicOrPartition);
  proto::DeleteTopicsRequest twice;
  twice.topic_names = {"a", "a"};
  const auto response = Call(twice, 1);
  ASSERT_EQ(response.responses.size(), 1u);
  EXPECT_EQ(response.responses[0].error_code, ErrorCode::kInvalidRequest);
}

}  // namespace
}  // namespace gyre
