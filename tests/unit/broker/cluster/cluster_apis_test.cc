// The answers of a single node to tools that describe or rearrange a cluster.
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "proto/alter_partition_reassignments.h"
#include "proto/describe_cluster.h"
#include "proto/describe_quorum.h"
#include "proto/describe_topic_partitions.h"
#include "proto/elect_leaders.h"
#include "proto/list_partition_reassignments.h"
#include "proto/metadata.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

using Cursor = proto::DescribeTopicPartitionsRequest::Cursor;
using Numbers = std::vector<int32_t>;

class ClusterApisTest : public BrokerTest {
 protected:
  void SetUp() override {
    BrokerTest::SetUp();
    ASSERT_EQ(CreateTopic("b", 2), ErrorCode::kNone);
    ASSERT_EQ(CreateTopic("a", 3), ErrorCode::kNone);
  }
  // Each topic with its partitions or its error, then the next cursor.
  std::string Page(const std::vector<const char*>& names, int32_t limit,
                   const std::optional<Cursor>& cursor = std::nullopt) {
    proto::DescribeTopicPartitionsRequest request{.response_partition_limit = limit,
                                                  .cursor = cursor};
    for (const char* name : names) request.topics.push_back({.name = name});
    const auto page = Call(request, 0);
    std::string text;
    for (const auto& topic : page.topics) {
      absl::StrAppend(&text, topic.name.value_or("?"), ":");
      if (topic.error_code != ErrorCode::kNone)
        absl::StrAppend(&text, ErrorCodeName(topic.error_code));
      for (const auto& each : topic.partitions) absl::StrAppend(&text, each.partition_index);
      text += " ";
    }
    if (!page.next_cursor.has_value()) return text + "end";
    return absl::StrCat(text, "next ", page.next_cursor->topic_name,
                        page.next_cursor->partition_index);
  }
  ErrorCode Elect(int8_t type, const char* topic, int32_t partition) {
    proto::ElectLeadersRequest request{.election_type = type};
    request.topic_partitions.emplace().push_back({.topic = topic, .partitions = {partition}});
    return Call(request, 2).replica_election_results.at(0).partition_result.at(0).error_code;
  }
  ErrorCode Reassign(int32_t partition, const std::optional<Numbers>& replicas) {
    proto::AlterPartitionReassignmentsRequest request;
    request.topics.push_back(
        {.name = "a", .partitions = {{.partition_index = partition, .replicas = replicas}}});
    return Call(request, 1).responses.at(0).partitions.at(0).error_code;
  }
  proto::DescribeQuorumResponse Quorum(const char* topic, int32_t partition) {
    proto::DescribeQuorumRequest request;
    request.topics.push_back({.topic_name = topic, .partitions = {{.partition_index = partition}}});
    return Call(request, 2);
  }
};

TEST_F(ClusterApisTest, TheNewestMetadataAndDescribeClusterAreServed) {
  EXPECT_EQ(Call(proto::MetadataRequest{.topics = std::nullopt}, 13).topics.size(), 2u);
  EXPECT_FALSE(Call(proto::DescribeClusterRequest{.include_fenced_brokers = true}, 2)
                   .brokers.at(0)
                   .is_fenced);
}

TEST_F(ClusterApisTest, ADescribedPartitionHasItsLeaderAndReplicas) {
  const auto topic = Call(proto::DescribeTopicPartitionsRequest(), 0).topics.at(0);
  EXPECT_EQ(topic.topic_id, broker->metadata().Current()->FindTopic("a")->id);
  EXPECT_EQ(topic.partitions.at(2).leader_id, 1);
  EXPECT_EQ(topic.partitions.at(2).isr_nodes, Numbers{1});
  EXPECT_EQ(topic.partitions.at(2).eligible_leader_replicas, Numbers());
}

TEST_F(ClusterApisTest, TopicsAreDescribedOnceInTheOrderOfTheirNames) {
  EXPECT_EQ(Page({"c", "b", "a!", "b"}, 9),
            "a!:INVALID_TOPIC_EXCEPTION b:01 c:UNKNOWN_TOPIC_OR_PARTITION end");
}

TEST_F(ClusterApisTest, TheCursorLeadsThroughAllPartitions) {
  EXPECT_EQ(Page({}, 2), "a:01 next a2");
  EXPECT_EQ(Page({}, 2, Cursor{"a", 2}), "a:2 b:0 next b1");
  EXPECT_EQ(Page({}, 2, Cursor{"b", 1}), "b:1 end");
  EXPECT_EQ(Page({}, 3), "a:012 next b0");
  EXPECT_EQ(Page({}, -1), "a:0 next a1");
  EXPECT_EQ(Page({}, 2, Cursor{"a", INT32_MAX}), "a: b:01 end");
}

TEST_F(ClusterApisTest, ACursorOutsideTheRequestIsRefused) {
  EXPECT_EQ(Page({"a"}, 9, Cursor{"b", 0}), "a:INVALID_REQUEST end");
  EXPECT_EQ(Page({"a"}, 9, Cursor{"a", -1}), "a:INVALID_REQUEST end");
}

TEST_F(ClusterApisTest, NoPartitionNeedsAnElection) {
  EXPECT_EQ(Elect(0, "a", 2), ErrorCode::kElectionNotNeeded);
  EXPECT_EQ(Elect(1, "a", 2), ErrorCode::kElectionNotNeeded);
  const auto all = Call(proto::ElectLeadersRequest{.topic_partitions = std::nullopt}, 0);
  ASSERT_EQ(all.replica_election_results.size(), 2u);
  EXPECT_TRUE(all.replica_election_results[0].partition_result.empty());
}

TEST_F(ClusterApisTest, BadElectionsAreRefused) {
  EXPECT_EQ(Elect(2, "a", 0), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Elect(0, "a", -1), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(Elect(0, "c", 0), ErrorCode::kUnknownTopicOrPartition);
  proto::ElectLeadersRequest huge;
  huge.topic_partitions.emplace().push_back({.topic = "a", .partitions = Numbers(100'001)});
  EXPECT_EQ(Call(huge, 2).error_code, ErrorCode::kInvalidRequest);
}

TEST_F(ClusterApisTest, OnlyThePresentAssignmentIsAccepted) {
  EXPECT_EQ(Reassign(0, Numbers{1}), ErrorCode::kNone);
  for (const Numbers& replicas : {Numbers(), Numbers{2}, Numbers{1, 1}, Numbers{1, 2}}) {
    EXPECT_EQ(Reassign(0, replicas), ErrorCode::kInvalidReplicaAssignment);
  }
  EXPECT_EQ(Reassign(3, Numbers{1}), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(Reassign(0, std::nullopt), ErrorCode::kNoReassignmentInProgress);
  EXPECT_TRUE(Call(proto::ListPartitionReassignmentsRequest(), 0).topics.empty());
}

TEST_F(ClusterApisTest, ThisNodeIsTheWholeQuorum) {
  const auto response = Quorum("__cluster_metadata", 0);
  const auto& log = response.topics.at(0).partitions.at(0);
  EXPECT_EQ(log.leader_id, 1);
  EXPECT_EQ(log.high_watermark, broker->logs().Find({"__cluster_metadata", 0})->log_end_offset());
  ASSERT_EQ(log.current_voters.size(), 1u);
  EXPECT_EQ(log.current_voters[0].log_end_offset, log.high_watermark);
  EXPECT_EQ(response.nodes.at(0).listeners.at(0).port, 9092);
}

TEST_F(ClusterApisTest, OnlyTheMetadataLogHasAQuorum) {
  for (const auto& response : {Quorum("a", 0), Quorum("__cluster_metadata", 1)}) {
    EXPECT_EQ(response.topics.at(0).partitions.at(0).error_code,
              ErrorCode::kUnknownTopicOrPartition);
  }
}

}  // namespace
}  // namespace gyre
