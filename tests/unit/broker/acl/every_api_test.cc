// The rights that each served API needs. A new API fails here until it has a row.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/handlers/served_apis.h"
#include "engine/broker/security/acl/acl.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "proto/add_offsets_to_txn.h"
#include "proto/add_partitions_to_txn.h"
#include "proto/alter_client_quotas.h"
#include "proto/alter_configs.h"
#include "proto/alter_partition_reassignments.h"
#include "proto/alter_replica_log_dirs.h"
#include "proto/alter_share_group_offsets.h"
#include "proto/alter_user_scram_credentials.h"
#include "proto/api_versions.h"
#include "proto/consumer_group_describe.h"
#include "proto/consumer_group_heartbeat.h"
#include "proto/create_acls.h"
#include "proto/create_delegation_token.h"
#include "proto/create_partitions.h"
#include "proto/delete_acls.h"
#include "proto/delete_groups.h"
#include "proto/delete_records.h"
#include "proto/delete_share_group_offsets.h"
#include "proto/delete_share_group_state.h"
#include "proto/delete_topics.h"
#include "proto/describe_acls.h"
#include "proto/describe_client_quotas.h"
#include "proto/describe_cluster.h"
#include "proto/describe_configs.h"
#include "proto/describe_delegation_token.h"
#include "proto/describe_groups.h"
#include "proto/describe_log_dirs.h"
#include "proto/describe_producers.h"
#include "proto/describe_quorum.h"
#include "proto/describe_share_group_offsets.h"
#include "proto/describe_topic_partitions.h"
#include "proto/describe_transactions.h"
#include "proto/describe_user_scram_credentials.h"
#include "proto/elect_leaders.h"
#include "proto/end_txn.h"
#include "proto/expire_delegation_token.h"
#include "proto/fetch.h"
#include "proto/find_coordinator.h"
#include "proto/heartbeat.h"
#include "proto/incremental_alter_configs.h"
#include "proto/init_producer_id.h"
#include "proto/initialize_share_group_state.h"
#include "proto/join_group.h"
#include "proto/leave_group.h"
#include "proto/list_config_resources.h"
#include "proto/list_groups.h"
#include "proto/list_offsets.h"
#include "proto/list_partition_reassignments.h"
#include "proto/list_transactions.h"
#include "proto/metadata.h"
#include "proto/offset_commit.h"
#include "proto/offset_delete.h"
#include "proto/offset_fetch.h"
#include "proto/offset_for_leader_epoch.h"
#include "proto/produce.h"
#include "proto/read_share_group_state.h"
#include "proto/read_share_group_state_summary.h"
#include "proto/renew_delegation_token.h"
#include "proto/sasl_authenticate.h"
#include "proto/sasl_handshake.h"
#include "proto/share_acknowledge.h"
#include "proto/share_fetch.h"
#include "proto/share_group_describe.h"
#include "proto/share_group_heartbeat.h"
#include "proto/streams_group_describe.h"
#include "proto/streams_group_heartbeat.h"
#include "proto/streams_group_topology_description_update.h"
#include "proto/sync_group.h"
#include "proto/txn_offset_commit.h"
#include "proto/update_features.h"
#include "proto/wire/error_code.h"
#include "proto/write_share_group_state.h"
#include "proto/write_txn_markers.h"
#include "tests/unit/broker/acl/acl_test_util.h"

namespace gyre {
namespace {

using enum AclOperation;

struct Need {
  AclOperation operation;
  AclResource resource;
  ErrorCode refusal;
  std::optional<AclOperation> substitute;  // serves as well as `operation`
};
Need OnTopic(AclOperation operation) {
  return {operation, TopicResource("t"), ErrorCode::kTopicAuthorizationFailed};
}
Need OnGroup(AclOperation operation) {
  return {operation, GroupResource("g"), ErrorCode::kGroupAuthorizationFailed};
}
Need OnTransactionalId(AclOperation operation) {
  return {operation,
          {AclResourceType::kTransactionalId, "x"},
          ErrorCode::kTransactionalIdAuthorizationFailed};
}
Need OnCluster(AclOperation operation, ErrorCode refusal = ErrorCode::kClusterAuthorizationFailed) {
  return {operation, kClusterResource, refusal};
}

class EveryApiTest : public AclBrokerTest {
 protected:
  // `needs` are in the order of the broker's checks. Versions outside the given range lack a field
  // of the request or the error, or have another row.
  template <typename Message>
  void Row(const Message& request, const std::vector<Need>& needs, int16_t first_version = 0,
           int16_t last_version = INT16_MAX) {
    Check(Message::kApiKey, needs, first_version, last_version,
          [&](int16_t version) { return ErrorsOf(Call(request, version)); });
  }

  proto::ProduceRequest ProduceByNameOrId(absl::string_view batch) {
    proto::ProduceRequest request = MakeProduce("t", batch);
    request.topic_data[0].topic_id = IdOf("t");
    return request;
  }

  void RowsOfRecords() {
    Row(ProduceByNameOrId(MakeBatch("a")), {OnTopic(kWrite)});
    Row(proto::FetchRequest{.topics = {StartOf("t")}}, {OnTopic(kRead)});
    Row(
        proto::FetchRequest{
            .replica_id = 1, .replica_state = {.replica_id = 1}, .topics = {StartOf("t")}},
        {OnCluster(kClusterAction, ErrorCode::kTopicAuthorizationFailed)});
    Row(proto::ListOffsetsRequest{.topics = {{"t", {{0}}}}}, {OnTopic(kDescribe)});
    Row(proto::DeleteRecordsRequest{.topics = {{"t", {{0}}}}}, {OnTopic(kDelete)});
    const proto::OffsetForLeaderEpochRequest epoch{.topics = {{"t", {{0}}}}};
    Row(epoch, {OnTopic(kDescribe)});
    Row(epoch, {OnCluster(kClusterAction, ErrorCode::kTopicAuthorizationFailed)});
    const proto::InitProducerIdRequest producer{.transactional_id = std::nullopt};
    Row(producer, {OnCluster(kIdempotentWrite)});
    Row(producer, {{kWrite, TopicResource("t"), ErrorCode::kClusterAuthorizationFailed}});
  }

  void RowsOfShareSessions() {
    Row(proto::ShareFetchRequest{.group_id = "g", .member_id = "m", .topics = {{IdOf("t"), {{0}}}}},
        {OnGroup(kRead), OnTopic(kRead)});
    Row(proto::ShareAcknowledgeRequest{.group_id = "g", .member_id = "m"}, {OnGroup(kRead)});
  }

  void RowsOfGroups() {
    Row(proto::FindCoordinatorRequest{.key = "g", .coordinator_keys = {"g"}}, {OnGroup(kDescribe)});
    Row(proto::FindCoordinatorRequest{.key_type = 2, .coordinator_keys = {"g"}},
        {OnCluster(kClusterAction)}, 6);
    Row(proto::JoinGroupRequest{.group_id = "g"}, {OnGroup(kRead)});
    Row(proto::SyncGroupRequest{.group_id = "g"}, {OnGroup(kRead)});
    Row(proto::HeartbeatRequest{.group_id = "g"}, {OnGroup(kRead)});
    Row(proto::LeaveGroupRequest{.group_id = "g"}, {OnGroup(kRead)});
    const Uuid id = IdOf("t");
    Row(proto::OffsetCommitRequest{.group_id = "g",
                                   .topics = {{.name = "t", .topic_id = id, .partitions = {{0}}}}},
        {OnGroup(kRead), OnTopic(kRead)});
    proto::OffsetFetchRequest fetch{.group_id = "g", .groups = {{.group_id = "g"}}};
    fetch.topics.emplace().push_back({.name = "t", .partition_indexes = {0}});
    fetch.groups[0].topics.emplace().push_back(
        {.name = "t", .topic_id = id, .partition_indexes = {0}});
    Row(fetch, {OnGroup(kDescribe), OnTopic(kDescribe)});
    Row(proto::OffsetDeleteRequest{"g", {{"t", {{0}}}}}, {OnGroup(kDelete), OnTopic(kRead)});
    Row(proto::DescribeGroupsRequest{.groups = {"g"}}, {OnGroup(kDescribe)});
    Row(proto::DeleteGroupsRequest{.groups_names = {"g"}}, {OnGroup(kDelete)});
    Row(proto::ListGroupsRequest(), {});  // the list is filtered
    proto::ConsumerGroupHeartbeatRequest heartbeat{.group_id = "g"};
    heartbeat.subscribed_topic_names.emplace().push_back("t");
    Row(heartbeat, {OnGroup(kRead), OnTopic(kDescribe)});
    Row(proto::ConsumerGroupDescribeRequest{.group_ids = {"g"}}, {OnGroup(kDescribe)});
    proto::ShareGroupHeartbeatRequest share_heartbeat{
        .group_id = "g", .member_id = "m", .member_epoch = 1};
    share_heartbeat.subscribed_topic_names.emplace().push_back("t");
    Row(share_heartbeat, {OnGroup(kRead), OnTopic(kDescribe)});
    Row(proto::ShareGroupDescribeRequest{.group_ids = {"g"}}, {OnGroup(kDescribe)});
    proto::StreamsGroupHeartbeatRequest streams_heartbeat{.group_id = "g"};
    streams_heartbeat.topology.emplace().subtopologies.push_back({.source_topics = {"t"}});
    Row(streams_heartbeat, {OnGroup(kRead), OnTopic(kDescribe)});
    Row(proto::StreamsGroupDescribeRequest{.group_ids = {"g"}}, {OnGroup(kDescribe)});
    Row(proto::StreamsGroupTopologyDescriptionUpdateRequest{.group_id = "g"}, {OnGroup(kRead)});
  }

  void RowsOfShareState() {
    const Uuid id = IdOf("t");
    const Need of_broker = OnCluster(kClusterAction);
    Row(proto::InitializeShareGroupStateRequest{"s", {{id, {{0}}}}}, {of_broker});
    Row(proto::ReadShareGroupStateRequest{"s", {{id, {{0}}}}}, {of_broker});
    Row(proto::WriteShareGroupStateRequest{"s", {{id, {{0}}}}}, {of_broker});
    Row(proto::DeleteShareGroupStateRequest{"s", {{id, {{0}}}}}, {of_broker});
    Row(proto::ReadShareGroupStateSummaryRequest{"s", {{id, {{0}}}}}, {of_broker});
    const auto on_group = [](AclOperation operation) {
      return Need{operation, GroupResource("s"), ErrorCode::kGroupAuthorizationFailed};
    };
    proto::DescribeShareGroupOffsetsRequest describe{{{"s"}}};
    describe.groups[0].topics.emplace().push_back({"t", {0}});
    Row(describe, {on_group(kDescribe), OnTopic(kDescribe)});
    // The partition does not exist, so that no answer waits for the share coordinator.
    Row(proto::AlterShareGroupOffsetsRequest{"s", {{"t", {{99}}}}},
        {on_group(kRead), OnTopic(kRead)});
    Row(proto::DeleteShareGroupOffsetsRequest{"s", {{"t"}}}, {on_group(kDelete), OnTopic(kRead)});
  }

  void RowsOfTransactionalProducers() {
    const Need on_id = OnTransactionalId(kWrite);
    Row(proto::FindCoordinatorRequest{.key = "x", .key_type = 1, .coordinator_keys = {"x"}},
        {OnTransactionalId(kDescribe)}, 1);
    Row(proto::InitProducerIdRequest{"x", 1'000}, {on_id});
    const std::string batch = MakeBatch(
        "a", 1, 20, kTestNow,
        {.is_transactional = true, .producer_id = 5, .producer_epoch = 0, .base_sequence = 0});
    proto::ProduceRequest produce = ProduceByNameOrId(batch);
    produce.transactional_id = "x";
    Row(produce, {on_id, OnTopic(kWrite)});
    const proto::AddPartitionsToTxnRequest add{
        .transactions = {{.transactional_id = "x", .topics = {{"t", {0}}}}},
        .v3_and_below_transactional_id = "x",
        .v3_and_below_topics = {{"t", {0}}}};
    Row(add, {on_id, OnTopic(kWrite)}, 0, 3);
    Row(add, {OnCluster(kClusterAction)}, 4);
    Row(proto::AddOffsetsToTxnRequest{.transactional_id = "x", .group_id = "g"},
        {on_id, OnGroup(kRead)});
    Row(
        proto::TxnOffsetCommitRequest{
            .transactional_id = "x", .group_id = "g", .topics = {{"t", IdOf("t"), {{0}}}}},
        {on_id, OnGroup(kRead), OnTopic(kRead)});
    Row(proto::EndTxnRequest{.transactional_id = "x"}, {on_id});
  }

  void RowsOfTransactionTools() {
    Row(proto::DescribeProducersRequest{{{"t", {0}}}}, {OnTopic(kRead)});
    Row(proto::DescribeTransactionsRequest{{"x"}}, {OnTransactionalId(kDescribe)});
    Row(proto::ListTransactionsRequest(), {});  // the list is filtered
    const proto::WriteTxnMarkersRequest abort{{{.producer_id = 5, .topics = {{"t", {0}}}}}};
    constexpr ErrorCode kRefusal = ErrorCode::kClusterAuthorizationFailed;
    Row(abort, {{kAlter, kClusterResource, kRefusal, kClusterAction}});
    Row(abort, {{kClusterAction, kClusterResource, kRefusal, kAlter}});
  }

  template <typename Message>
  void RowsOfConfigs(AclOperation operation) {
    Row(Message{.resources = {{2, "t"}}}, {OnTopic(operation)});
    Row(Message{.resources = {{32, "g"}}}, {OnGroup(operation)});
    Row(Message{.resources = {{4, ""}, {8, "1"}, {16, "metrics"}, {99, ""}}},
        {OnCluster(operation)});
  }

  void RowsOfTheCluster() {
    Row(proto::AlterReplicaLogDirsRequest{.dirs = {{"/data", {{"t", {0}}}}}}, {OnCluster(kAlter)});
    Row(proto::ApiVersionsRequest(), {});
    Row(proto::DescribeClusterRequest(), {});
    Row(proto::DescribeLogDirsRequest(), {OnCluster(kDescribe)}, 3);
    Row(proto::DescribeQuorumRequest(), {OnCluster(kDescribe)});
    Row(proto::ListPartitionReassignmentsRequest(), {OnCluster(kDescribe)});
    Row(proto::AlterPartitionReassignmentsRequest(), {OnCluster(kAlter)});
    proto::ElectLeadersRequest election;
    election.topic_partitions.emplace().push_back({"t", {0}});
    Row(election, {OnCluster(kAlter)});
    Row(proto::UpdateFeaturesRequest{.feature_updates = {{"group.version", 1}}},
        {OnCluster(kAlter)});
    Row(proto::ListConfigResourcesRequest(), {OnCluster(kDescribeConfigs)});
    Row(proto::DescribeClientQuotasRequest(), {OnCluster(kDescribeConfigs)});
    Row(proto::AlterClientQuotasRequest{.entries = {{.entity = {{"user", "bob"}}}}},
        {OnCluster(kAlterConfigs)});
  }

  void RowsOfSecurity() {
    Row(proto::DescribeAclsRequest(), {OnCluster(kDescribe)});
    Row(CreationOf({Allow(kRead, TopicResource("x"))}), {OnCluster(kAlter)});
    Row(proto::DeleteAclsRequest{.filters = {FilterOf("x")}}, {OnCluster(kAlter)});
    Row(proto::SaslHandshakeRequest(), {});
    Row(proto::SaslAuthenticateRequest(), {});
    Row(proto::DescribeUserScramCredentialsRequest{.users = std::nullopt}, {OnCluster(kDescribe)});
    Row(proto::AlterUserScramCredentialsRequest{.deletions = {{"bob", 1}}}, {OnCluster(kAlter)});
    Row(proto::CreateDelegationTokenRequest{.owner_principal_type = "User",
                                            .owner_principal_name = "bob"},
        {{kCreateTokens,
          {AclResourceType::kUser, "User:bob"},
          ErrorCode::kDelegationTokenAuthorizationFailed}},
        3);
    Row(proto::RenewDelegationTokenRequest(), {});
    Row(proto::ExpireDelegationTokenRequest(), {});
    Row(proto::DescribeDelegationTokenRequest(), {});  // the list is filtered
  }

  // The last two rows run with "t" and without "t", and a refused client sees no difference.
  void RowsOfTopics() {
    proto::MetadataRequest metadata;
    metadata.topics.emplace().push_back({.name = "t"});
    Row(metadata, {OnTopic(kDescribe)});
    Row(proto::DescribeTopicPartitionsRequest{.topics = {{"t"}}}, {OnTopic(kDescribe)});
    Row(proto::CreatePartitionsRequest{.topics = {{"t", 2, std::nullopt}}}, {OnTopic(kAlter)});
    Row(Request({"t"}), {OnTopic(kCreate)});
    Row(Request({"t"}), {OnCluster(kCreate, ErrorCode::kTopicAuthorizationFailed)});
    const proto::DeleteTopicsRequest deletion{.topics = {{.name = "t"}}, .topic_names = {"t"}};
    Row(deletion, {OnTopic(kDescribe), OnTopic(kDelete)});
    Row(deletion, {OnCluster(kDelete, ErrorCode::kTopicAuthorizationFailed)});
  }

  std::set<ApiKey> apis_with_row;

 private:
  // The new client has every operation on the needed resources but `lacking`; if `lacking` is
  // null, the client has exactly the needs.
  void BecomeNewClient(const std::vector<Need>& needs, const Need* lacking) {
    const std::string principal = absl::StrCat("User:", ++client_count_);
    std::vector<Acl> acls;
    for (const Need& need : needs) {
      acls.push_back(Allow(lacking == nullptr ? need.operation : kAll, need.resource, principal));
      if (&need != lacking) continue;
      acls.push_back(Deny(need.operation, need.resource, principal));
      if (need.substitute) acls.push_back(Deny(*need.substitute, need.resource, principal));
    }
    AddAcls(acls);
    Become(principal);
  }

  void Check(ApiKey key, const std::vector<Need>& needs, int16_t first_version,
             int16_t last_version, const std::function<Errors(int16_t)>& call) {
    SCOPED_TRACE(ApiKeyName(key));
    const ServedApi* api = FindServedApi(key);
    ASSERT_NE(api, nullptr);
    apis_with_row.insert(key);
    const auto expect = [&](const ::testing::Matcher<Errors>& errors) {
      const int16_t last = std::min(last_version, api->max_version);
      for (int16_t v = std::max(first_version, api->min_version); v <= last; ++v) {
        EXPECT_THAT(call(v), errors) << "version " << v;
      }
    };
    const auto expect_refusal = [&](const Need& need) {
      const int64_t offset = broker->metadata().Current()->offset();
      expect(Errors{need.refusal});
      EXPECT_EQ(broker->metadata().Current()->offset(), offset) << "a refusal changed the cluster";
    };
    Become("User:nobody");
    if (!needs.empty()) expect_refusal(needs.front());
    for (const Need& need : needs) {
      BecomeNewClient(needs, &need);
      expect_refusal(need);
    }
    BecomeNewClient(needs, nullptr);
    expect(::testing::Not(::testing::Contains(::testing::AnyOf(
        ErrorCode::kTopicAuthorizationFailed, ErrorCode::kGroupAuthorizationFailed,
        ErrorCode::kClusterAuthorizationFailed, ErrorCode::kTransactionalIdAuthorizationFailed))));
  }

  int client_count_ = 0;
};

TEST_F(EveryApiTest, EachServedApiHasARowAndNeedsExactlyItsRightsInEveryVersion) {
  RowsOfRecords();
  RowsOfGroups();
  RowsOfShareSessions();
  RowsOfShareState();
  RowsOfTransactionalProducers();
  RowsOfTransactionTools();
  RowsOfConfigs<proto::DescribeConfigsRequest>(kDescribeConfigs);
  RowsOfConfigs<proto::AlterConfigsRequest>(kAlterConfigs);
  RowsOfConfigs<proto::IncrementalAlterConfigsRequest>(kAlterConfigs);
  RowsOfTheCluster();
  RowsOfSecurity();
  RowsOfTopics();
  for (const ServedApi& api : ServedApis()) {
    EXPECT_TRUE(apis_with_row.contains(api.key))
        << api.key << " has no row: check the client's Rights in its handler, and add a row";
  }
}

}  // namespace
}  // namespace gyre
