// The less obvious ways to a topic or a group: sessions, ids, lists and automatic creation.
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/security/acl/acl.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "proto/add_partitions_to_txn.h"
#include "proto/consumer_group_describe.h"
#include "proto/consumer_group_heartbeat.h"
#include "proto/delete_topics.h"
#include "proto/describe_cluster.h"
#include "proto/describe_groups.h"
#include "proto/describe_topic_partitions.h"
#include "proto/describe_transactions.h"
#include "proto/fetch.h"
#include "proto/find_coordinator.h"
#include "proto/incremental_alter_configs.h"
#include "proto/init_producer_id.h"
#include "proto/list_groups.h"
#include "proto/list_transactions.h"
#include "proto/metadata.h"
#include "proto/offset_commit.h"
#include "proto/offset_fetch.h"
#include "proto/produce.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/acl/acl_test_util.h"

namespace gyre {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using enum AclOperation;

constexpr ErrorCode kRefused = ErrorCode::kTopicAuthorizationFailed;

// Alice may read the topic "t" and the group "g", and nothing that is named "secret".
class SideDoorsTest : public AclBrokerTest {
 protected:
  void SetUp() override {
    AclBrokerTest::SetUp();
    CreateTopic("secret");
    Produce("t", MakeBatch("public"));
    Produce("secret", MakeBatch("secret"));
    AddAcls({Allow(kRead, TopicResource("t")), Allow(kRead, GroupResource("g"))});
  }
  template <typename Message>
  std::string BytesOf(const Message& request, int16_t version) {
    return Send(request, version)->bytes();
  }
  Errors CommitBothTopics(absl::string_view group, int64_t offset) {
    Call(proto::FindCoordinatorRequest{.key = group}, 0);
    proto::OffsetCommitRequest request{.group_id = group};
    for (const char* topic : {"secret", "t"}) {
      request.topics.push_back({.name = topic, .partitions = {{0, offset}}});
    }
    return ErrorsOf(Call(request, 8));
  }
  proto::InitProducerIdResponse InitProducer(absl::string_view id) {
    Call(proto::FindCoordinatorRequest{.key = id, .key_type = 1}, 1);
    const auto response = Call(proto::InitProducerIdRequest{id, 60'000}, 4);
    EXPECT_EQ(response.error_code, ErrorCode::kNone);
    return response;
  }
  // The member subscribes to every topic, and heartbeats until its subscription is resolved.
  void JoinWithRegex(absl::string_view group) {
    Call(proto::FindCoordinatorRequest{.key = group}, 0);
    proto::ConsumerGroupHeartbeatRequest request{.group_id = group,
                                                 .member_id = "m",
                                                 .rebalance_timeout_ms = 1'000,
                                                 .subscribed_topic_regex = ".*"};
    request.topic_partitions.emplace();
    for (int i = 0; i < 3; ++i) {
      const auto response = Call(request, 1);
      ASSERT_EQ(response.error_code, ErrorCode::kNone);
      request.member_epoch = response.member_epoch;
      AdvanceMs(5'000);
    }
  }
};

TEST_F(SideDoorsTest, NoKindOfProduceWritesOrLearnsAnythingWithoutTheRight) {
  const std::string batch = MakeBatch("a");
  const auto on_processor = StartOnProcessor(FrameOf(MakeProduce("t", batch, 1), 9));
  EXPECT_EQ(ErrorsOf(on_processor->As<proto::ProduceResponse>(9)), Errors{kRefused});
  EXPECT_EQ(Send(MakeProduce("t", batch, 0), 9)->kind(), ResponseKind::kCloseConnection);
  EXPECT_EQ(Produce("missing", batch).error_code, kRefused);
  EXPECT_EQ(Produce("t", "no batch", /*acks=*/7).error_code, kRefused);
  EXPECT_EQ(broker->logs().Find({"t", 0})->log_end_offset(), 1);
}

TEST_F(SideDoorsTest, AReaderCannotPoseAsAReplica) {
  EXPECT_EQ(ErrorsOf(Call(proto::FetchRequest{.replica_id = 1, .topics = {StartOf("t")}}, 12)),
            Errors{kRefused});
}

TEST_F(SideDoorsTest, AFetchSessionFollowsEachChangeOfRights) {
  proto::FetchRequest request{.session_epoch = 0, .topics = {StartOf("secret"), StartOf("t")}};
  request = {.session_id = Call(request, 17).session_id, .session_epoch = 1};
  EXPECT_THAT(BytesOf(request, 17), AllOf(HasSubstr("public"), Not(HasSubstr("secret"))));
  AddAcls({Deny(kRead, TopicResource("t")), Allow(kRead, TopicResource("secret"))});
  ++request.session_epoch;
  EXPECT_THAT(BytesOf(request, 17), AllOf(HasSubstr("secret"), Not(HasSubstr("public"))));
}

TEST_F(SideDoorsTest, ASessionAtTheEndOfATopicIsToldOfALostRight) {
  proto::FetchRequest request{.session_epoch = 0, .topics = {StartOf("t")}};
  request.topics[0].partitions[0].fetch_offset = 1;
  request = {.session_id = Call(request, 17).session_id, .session_epoch = 1};
  EXPECT_TRUE(Call(request, 17).responses.empty());
  AddAcls({Deny(kRead, TopicResource("t"))});
  ++request.session_epoch;
  EXPECT_EQ(Call(request, 17).responses.at(0).partitions.at(0).error_code, kRefused);
}

TEST_F(SideDoorsTest, AnImplicitSessionIsToldOfALostRight) {
  proto::FetchRequest request{.max_wait_ms = 5, .min_bytes = 1, .topics = {StartOf("t")}};
  request.topics[0].partitions[0].fetch_offset = 1;
  Call(proto::FetchRequest{.min_bytes = 1, .topics = request.topics}, 17);
  for (int32_t i = 1; i < 16; ++i) request.topics[0].partitions.push_back({.partition = i});
  const auto fetch = [&] {
    const auto waiting = Send(request, 17);
    AdvanceMs(10);
    return waiting->As<proto::FetchResponse>(17).responses.at(0).partitions.at(0).error_code;
  };
  fetch();
  EXPECT_EQ(fetch(), ErrorCode::kNone);
  ASSERT_EQ(broker->replicas().Find("t", 0)->counts().fetch_requests, 2) << "has not rested";
  AddAcls({Deny(kRead, TopicResource("t"))});
  EXPECT_EQ(fetch(), kRefused);
}

TEST_F(SideDoorsTest, AnotherPrincipalCanNeitherUseNorCloseAFetchSession) {
  proto::FetchRequest request{.session_epoch = 0, .topics = {StartOf("t")}};
  request = {.session_id = Call(request, 12).session_id, .session_epoch = 1};
  Become(kBob);
  EXPECT_EQ(Call(request, 12).error_code, ErrorCode::kFetchSessionIdNotFound);
  Call(proto::FetchRequest{.session_id = request.session_id, .session_epoch = -1}, 12);
  Become(kAlice);
  EXPECT_THAT(BytesOf(request, 12), HasSubstr("public"));
}

TEST_F(SideDoorsTest, ARefusalGivesNoIdForANameAndNoNameForAnId) {
  proto::MetadataRequest request;
  request.topics.emplace().push_back({.name = "secret"});
  EXPECT_EQ(Call(request, 12).topics.at(0).topic_id, Uuid::kZero);
  request.topics.emplace().push_back({IdOf("secret"), std::nullopt});
  EXPECT_EQ(ErrorsOf(Call(request, 12)), Errors{kRefused});
  EXPECT_THAT(BytesOf(request, 12), Not(HasSubstr("secret")));
  const auto deleted = Call(
      proto::DeleteTopicsRequest{.topics = {{.topic_id = IdOf("secret")}, {.topic_id = IdOf("t")}}},
      6);
  EXPECT_EQ(ErrorsOf(deleted), Errors{kRefused});
  EXPECT_EQ(deleted.responses.at(0).name, std::nullopt);
  EXPECT_EQ(deleted.responses.at(1).name, "t");
}

TEST_F(SideDoorsTest, AnAllowedNameDoesNotDeleteTheIdBesideIt) {
  AddAcls({Allow(kDelete, TopicResource("t"))});
  Call(proto::DeleteTopicsRequest{.topics = {{"t", IdOf("secret")}, {.topic_id = IdOf("t")}}}, 6);
  EXPECT_TRUE(Exists("secret"));
  EXPECT_FALSE(Exists("t"));
}

TEST_F(SideDoorsTest, ListsOfAllTopicsAndTheirCursorsOmitHiddenTopics) {
  AddAcls({Allow(kCreate, TopicResource("z"))});
  ASSERT_EQ(CreateTopic("z"), ErrorCode::kNone);
  const auto all = Call(proto::MetadataRequest{.topics = std::nullopt}, 12);
  ASSERT_EQ(all.topics.size(), 1u);
  EXPECT_EQ(all.topics[0].name, "t");
  const auto page = Call(proto::DescribeTopicPartitionsRequest{.response_partition_limit = 1}, 0);
  EXPECT_EQ(page.topics.at(0).name, "t");
  EXPECT_FALSE(page.next_cursor.has_value());
}

TEST_F(SideDoorsTest, AutomaticCreationNeedsCreate) {
  AddAcls({Allow(kWrite, TopicResource("new"))});
  proto::MetadataRequest request;
  request.topics.emplace().push_back({.name = "new"});
  EXPECT_EQ(ErrorsOf(Call(request, 12)), Errors{kRefused});
  EXPECT_FALSE(Exists("new"));
  AddAcls({Allow(kCreate, TopicResource("new"))});
  EXPECT_NE(AutoCreate("new"), nullptr);
}

TEST_F(SideDoorsTest, ACreatorSeesConfigsOnlyWithDescribeConfigs) {
  AddAcls({Allow(kCreate, kClusterResource), Allow(kDescribeConfigs, TopicResource("b"))});
  EXPECT_THAT(BytesOf(Request({"a"}), 7), Not(HasSubstr("retention.ms")));
  EXPECT_THAT(BytesOf(Request({"b"}), 7), HasSubstr("retention.ms"));
  EXPECT_EQ(Call(Request({"c"}), 7).topics.at(0).topic_config_error_code, kRefused);
}

TEST_F(SideDoorsTest, OffsetsOfHiddenTopicsAreNeitherChangedNorShown) {
  Become(kAdmin);
  ASSERT_EQ(CommitBothTopics("g", 1), Errors());
  Become(kAlice);
  EXPECT_EQ(CommitBothTopics("g", 2), Errors{kRefused});
  proto::OffsetFetchRequest request{.group_id = "g", .topics = std::nullopt};
  const auto offset = [&] {
    return Call(request, 7).topics.at(0).partitions.at(0).committed_offset;
  };
  EXPECT_THAT(BytesOf(request, 7), Not(HasSubstr("secret")));
  EXPECT_EQ(offset(), 2);
  request.topics.emplace().push_back({"secret", {0}});
  EXPECT_EQ(offset(), -1);
  Become(kAdmin);
  EXPECT_EQ(offset(), 1);
}

TEST_F(SideDoorsTest, DescribeOnTheClusterListsAllGroupsButDescribesNone) {
  Become(kAdmin);
  CommitBothTopics("g", 1);
  CommitBothTopics("secret", 1);
  Become(kAlice);
  const auto listed = Call(proto::ListGroupsRequest(), 5).groups;
  ASSERT_EQ(listed.size(), 1u);
  EXPECT_EQ(listed[0].group_id, "g");
  AddAcls({Allow(kDescribe, kClusterResource)});
  EXPECT_EQ(Call(proto::ListGroupsRequest(), 5).groups.size(), 2u);
  EXPECT_EQ(Call(proto::DescribeGroupsRequest{.groups = {"secret"}}, 5).groups.at(0).group_state,
            "");
}

TEST_F(SideDoorsTest, ARegularExpressionAndADescriptionShowNoHiddenTopic) {
  const proto::ConsumerGroupDescribeRequest describe{.group_ids = {"g"}};
  JoinWithRegex("g");
  const auto topics = Call(describe, 1).groups.at(0).members.at(0).assignment.topic_partitions;
  ASSERT_EQ(topics.size(), 1u);
  EXPECT_EQ(topics[0].topic_name, "t");
  Become(kAdmin);
  JoinWithRegex("other");
  AddAcls({Allow(kDescribe, GroupResource("other"))});
  const auto hidden = Call(proto::ConsumerGroupDescribeRequest{.group_ids = {"other"}}, 1);
  EXPECT_EQ(ErrorsOf(hidden), Errors{kRefused});
  EXPECT_TRUE(hidden.groups.at(0).members.empty());
}

TEST_F(SideDoorsTest, ListsOfTransactionsOmitHiddenIdsAndTopics) {
  Become(kAdmin);
  InitProducer("secret");
  const auto producer = InitProducer("x");
  const proto::AddPartitionsToTxnRequest add{.v3_and_below_transactional_id = "x",
                                             .v3_and_below_producer_id = producer.producer_id,
                                             .v3_and_below_producer_epoch = producer.producer_epoch,
                                             .v3_and_below_topics = {{"secret", {0}}, {"t", {0}}}};
  ASSERT_EQ(ErrorsOf(Call(add, 3)), Errors());
  AddAcls({Allow(kDescribe, {AclResourceType::kTransactionalId, "x"})});
  const auto listed = Call(proto::ListTransactionsRequest(), 2).transaction_states;
  ASSERT_EQ(listed.size(), 1u);
  EXPECT_EQ(listed[0].transactional_id, "x");
  const auto topics =
      Call(proto::DescribeTransactionsRequest{{"x"}}, 0).transaction_states.at(0).topics;
  ASSERT_EQ(topics.size(), 1u);
  EXPECT_EQ(topics[0].topic, "t");
}

TEST_F(SideDoorsTest, ARefusedProduceAddsNoPartitionToItsTransaction) {
  AddAcls({Allow(kWrite, {AclResourceType::kTransactionalId, "x"})});
  const auto producer = InitProducer("x");
  const std::string batch = MakeBatch("a", 1, 20, kTestNow,
                                      {.is_transactional = true,
                                       .producer_id = producer.producer_id,
                                       .producer_epoch = producer.producer_epoch,
                                       .base_sequence = 0});
  proto::ProduceRequest request = MakeProduce("t", batch);
  request.transactional_id = "x";
  EXPECT_EQ(ErrorsOf(Call(request, 12)), Errors{kRefused});
  EXPECT_EQ(
      Call(proto::DescribeTransactionsRequest{{"x"}}, 0).transaction_states.at(0).transaction_state,
      "Empty");
}

TEST_F(SideDoorsTest, AConfigIsNotValidatedBeforeTheRightToChangeIt) {
  const proto::IncrementalAlterConfigsRequest request{
      .resources = {{4, "", {{"listener.name.ssl.ssl.keystore.location", 0, "no-such-file"}}}}};
  EXPECT_EQ(Call(request, 1).responses.at(0).error_message, "Cluster authorization failed.");
}

TEST_F(SideDoorsTest, AuthorizedOperationsFieldsShowTheClientsOwnRights) {
  constexpr int32_t kReading = OperationBits(kRead, kDescribe);
  AddAcls({Allow(kCreate, kClusterResource)});
  const auto metadata = Call(proto::MetadataRequest{.topics = std::nullopt,
                                                    .include_cluster_authorized_operations = true,
                                                    .include_topic_authorized_operations = true},
                             10);
  EXPECT_EQ(metadata.topics.at(0).topic_authorized_operations, kReading);
  EXPECT_EQ(metadata.cluster_authorized_operations, 0);
  const auto page = Call(proto::DescribeTopicPartitionsRequest(), 0);
  EXPECT_EQ(page.topics.at(0).topic_authorized_operations, kReading);
  CommitBothTopics("g", 1);
  const auto groups =
      Call(proto::DescribeGroupsRequest{.groups = {"g"}, .include_authorized_operations = true}, 5)
          .groups;
  EXPECT_EQ(groups.at(0).authorized_operations, kReading);
  AddAcls({Allow(kDescribe, kClusterResource)});
  const auto cluster =
      Call(proto::DescribeClusterRequest{.include_cluster_authorized_operations = true}, 0);
  EXPECT_EQ(cluster.cluster_authorized_operations, OperationBits(kCreate, kDescribe));
}

}  // namespace
}  // namespace gyre
