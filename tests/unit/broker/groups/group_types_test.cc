// Groups of several types in one coordinator, on the wire.
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/record_codec.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/metrics/exposition.h"
#include "engine/metrics/metric_registry.h"
#include "gtest/gtest.h"
#include "proto/consumer_group_describe.h"
#include "proto/consumer_group_heartbeat.h"
#include "proto/consumer_protocol_assignment.h"
#include "proto/delete_groups.h"
#include "proto/describe_groups.h"
#include "proto/list_groups.h"
#include "proto/offset_delete.h"
#include "proto/offset_fetch.h"
#include "proto/share_group_describe.h"
#include "proto/share_group_heartbeat.h"
#include "proto/sync_group.h"
#include "proto/update_features.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/groups/group_test_broker.h"

namespace gyre {

namespace {

using enum ErrorCode;

class GroupTypesTest : public GroupTest {
 protected:
  GroupTypesTest() { consumer_.id = "consumer"; }

  // The epoch 0 joins, and -1 leaves.
  proto::ConsumerGroupHeartbeatResponse Beat(int32_t epoch) {
    proto::ConsumerGroupHeartbeatRequest request{consumer_.group, consumer_.id, epoch};
    request.rebalance_timeout_ms = 10'000;
    request.subscribed_topic_names = {{"t"}};
    request.topic_partitions.emplace();
    auto response = Call(request, 1);
    consumer_.generation = response.member_epoch;
    return response;
  }
  // Makes a stable classic group in which a_ reads both partitions.
  void FormClassic() {
    Join(a_);
    AdvanceMs(3'000);
    ASSERT_EQ(a_.Joined().error_code, kNone);
    const proto::ConsumerProtocolAssignment all{.assigned_partitions = {{"t", {0, 1}}}};
    Sync(a_, {{a_.id, EncodeRecordValue(all, 0)}});
    ASSERT_EQ(a_.Synced().error_code, kNone);
  }
  proto::ConsumerGroupDescribeResponse::Group DescribeConsumers(absl::string_view id = "g") {
    return Call(proto::ConsumerGroupDescribeRequest{{id}}, 1).groups.at(0);
  }
  absl::string_view Type() { return Call(proto::ListGroupsRequest(), 5).groups.at(0).group_type; }
  ErrorCode DeleteGroup() {
    return Call(proto::DeleteGroupsRequest{{"g"}}, 2).results.at(0).error_code;
  }

  TestMember consumer_;
};

TEST_F(GroupTypesTest, ConsumerKeepsItsEpochAndPartitionsThroughARestart) {
  EXPECT_EQ(Beat(1).error_code, kGroupIdNotFound);
  const auto joined = Beat(0);
  if (!joined.assignment.has_value()) FAIL() << "no assignment";
  EXPECT_EQ(joined.assignment->topic_partitions.at(0).partitions, (std::vector{0, 1}));
  RestartAfter();
  const auto group = DescribeConsumers();
  EXPECT_EQ(group.group_state, "Stable");
  EXPECT_EQ(group.assignor_name, "uniform");
  EXPECT_EQ(group.members.at(0).member_epoch, joined.member_epoch);
  EXPECT_EQ(group.members.at(0).member_type, 1);
  EXPECT_EQ(group.members.at(0).assignment.topic_partitions.at(0).topic_name, "t");
  EXPECT_EQ(Beat(joined.member_epoch).error_code, kNone);
}

TEST_F(GroupTypesTest, HeartbeatAtLevelZeroIsRefusedWithTheFix) {
  proto::UpdateFeaturesRequest off;
  off.feature_updates.push_back({.feature = "group.version", .upgrade_type = 2});
  ASSERT_EQ(Call(off, 2).error_code, kNone);
  const auto refused = Beat(0);
  EXPECT_EQ(refused.error_code, kUnsupportedVersion);
  EXPECT_TRUE(absl::StrContains(refused.error_message.value_or(""), "--feature group.version=1"));
  EXPECT_EQ(DescribeConsumers().error_code, kUnsupportedVersion);
}

TEST_F(GroupTypesTest, EachDescriptionAndEachFilterKnowsOnlyItsType) {
  Beat(0);
  a_.group = "old";
  Form({&a_});
  EXPECT_EQ(Describe().group_state, "Dead");
  EXPECT_EQ(Call(proto::DescribeGroupsRequest{{"g"}}, 6).groups.at(0).error_code, kGroupIdNotFound);
  EXPECT_EQ(DescribeConsumers("old").error_code, kGroupIdNotFound);
  EXPECT_EQ(DescribeConsumers("").error_code, kInvalidGroupId);
  for (const auto& [type, id] : {std::pair("Consumer", "g"), {"classic", "old"}}) {
    const auto listed = Call(proto::ListGroupsRequest{.types_filter = {type}}, 5).groups;
    ASSERT_EQ(listed.size(), 1u);
    EXPECT_EQ(listed[0].group_id, id);
    EXPECT_EQ(listed[0].protocol_type, "consumer");
  }
}

TEST_F(GroupTypesTest, ConsumerCommitsAndFetchesWithItsEpoch) {
  Beat(0);
  EXPECT_EQ(Commit(consumer_, 5), kNone);
  EXPECT_EQ(CommitError(*Send(consumer_.CommitRequest(6), 8), 8), kUnsupportedVersion);
  EXPECT_EQ(Commit({}, 6), kUnknownMemberId);
  const auto fetch = [&] {
    const proto::OffsetFetchRequest request{.groups = {{"g", consumer_.id, consumer_.generation}}};
    return Call(request, 9).groups.at(0).error_code;
  };
  EXPECT_EQ(fetch(), kNone);
  --consumer_.generation;
  EXPECT_EQ(fetch(), kStaleMemberEpoch);
  EXPECT_EQ(Commit(consumer_, 6), kStaleMemberEpoch);
  EXPECT_EQ(Committed(), 5);
}

TEST_F(GroupTypesTest, ConsumerGroupIsDeletedOnlyWithoutMembers) {
  Beat(0);
  Commit(consumer_, 5);
  const auto deleted = Call(proto::OffsetDeleteRequest{"g", {{"t", {{0}}}}}, 0);
  EXPECT_EQ(deleted.topics.at(0).partitions.at(0).error_code, kGroupSubscribedToTopic);
  EXPECT_EQ(DeleteGroup(), kNonEmptyGroup);
  Beat(-1);
  EXPECT_EQ(DeleteGroup(), kNone);
  RestartAfter();
  EXPECT_TRUE(Call(proto::ListGroupsRequest(), 5).groups.empty());
}

TEST_F(GroupTypesTest, RetentionBeginsWhenTheLastConsumerHasGone) {
  constexpr int64_t kSixDaysMs = 6 * int64_t{86'400'000};
  Beat(0);
  Commit(consumer_, 5);
  AdvanceMs(kSixDaysMs);  // The session ends only now.
  RestartAfter();
  AdvanceMs(kSixDaysMs);
  EXPECT_EQ(Committed(), 5);
  AdvanceMs(kSixDaysMs);
  EXPECT_EQ(DescribeConsumers().error_code, kGroupIdNotFound);
}

TEST_F(GroupTypesTest, EmptyGroupTakesTheTypeOfItsNextMemberAndKeepsItsOffsets) {
  Commit({}, 5);
  ASSERT_EQ(Beat(0).error_code, kNone);
  Beat(-1);
  RestartAfter();
  EXPECT_EQ(Type(), "consumer");
  FormClassic();
  RestartAfter();
  EXPECT_EQ(Type(), "classic");
  EXPECT_EQ(Committed(), 5);
}

TEST_F(GroupTypesTest, RefusedHeartbeatLeavesTheGroupAsItWas) {
  options.config.groups.consumer.max_size = 0;
  RestartAfter();
  EXPECT_EQ(Beat(0).error_code, kGroupMaxSizeReached);
  EXPECT_TRUE(Call(proto::ListGroupsRequest(), 5).groups.empty());
  FormClassic();
  Leave(a_);
  EXPECT_EQ(Beat(0).error_code, kGroupMaxSizeReached);
  RestartAfter();
  EXPECT_EQ(Describe().protocol_type, "consumer");
}

TEST_F(GroupTypesTest, RefusedHeartbeatCostsAClassicGroupNoRebalance) {
  FormClassic();
  std::vector<std::string> topics(5'000, std::string(240, 't'));  // more than a record holds
  for (size_t i = 0; i < topics.size(); ++i) topics[i] += std::to_string(i);
  proto::ConsumerGroupHeartbeatRequest request{"g", "consumer", 0};
  request.rebalance_timeout_ms = 10'000;
  request.subscribed_topic_names.emplace(topics.begin(), topics.end());
  request.topic_partitions.emplace();
  EXPECT_EQ(Call(request, 1).error_code, kMessageTooLarge);
  EXPECT_EQ(Type(), "classic");
  EXPECT_EQ(Heartbeat(a_), kNone);
}

TEST_F(GroupTypesTest, ClassicMemberCommitsThroughAMigrationAndBack) {
  FormClassic();
  Join(b_);
  ASSERT_EQ(Beat(0).error_code, kNone);
  EXPECT_EQ(b_.Joined().error_code, kRebalanceInProgress);
  RestartAfter();
  EXPECT_EQ(DescribeConsumers().members.size(), 3u);
  EXPECT_EQ(Commit(a_, 5), kNone);
  Beat(-1);
  RestartAfter();
  // The partitions of the member that has left must get an owner.
  EXPECT_EQ(Describe().group_state, "PreparingRebalance");
  EXPECT_EQ(Describe().members.size(), 2u);
  Join(b_);
  Join(a_);
  EXPECT_EQ(a_.Joined().error_code, kNone);
  EXPECT_EQ(b_.Joined().error_code, kNone);
  Sync(b_);
  Sync(a_);
  RestartAfter();
  EXPECT_EQ(Describe().group_state, "Stable");
  EXPECT_EQ(Committed(), 5);
}

TEST_F(GroupTypesTest, ConsumerWhoseTimeoutMadeTheGroupClassicJoinsAgain) {
  a_.session_ms = a_.rebalance_ms = 600'000;
  FormClassic();
  ASSERT_EQ(Beat(0).error_code, kNone);
  AdvanceMs(60'000);
  ASSERT_EQ(Type(), "classic");
  EXPECT_EQ(Beat(consumer_.generation).error_code, kUnknownMemberId);
  EXPECT_EQ(Beat(0).error_code, kNone);
  EXPECT_EQ(DescribeConsumers().members.size(), 2u);
}

TEST_F(GroupTypesTest, GroupOfOtherClientsDoesNotMigrate) {
  a_.type = "connect";
  Form({&a_});
  EXPECT_EQ(Beat(0).error_code, kGroupIdNotFound);
  EXPECT_EQ(Heartbeat(a_), kNone);
}

TEST_F(GroupTypesTest, MetricsCountGroupsByProtocolAndState) {
  MetricRegistry metrics;
  broker->AddMetrics(metrics);
  const std::string prefix = "kafka_server_group_coordinator_metrics_";
  Commit({}, 5);
  EXPECT_EQ(metrics.Value(prefix + "group_count", MetricLabel("protocol", "classic")), 1);
  Beat(0);
  EXPECT_EQ(metrics.Value(prefix + "group_count", MetricLabel("protocol", "classic")), 0);
  EXPECT_EQ(metrics.Value(prefix + "group_count", MetricLabel("protocol", "consumer")), 1);
  EXPECT_EQ(metrics.Value(prefix + "consumer_group_count", MetricLabel("state", "Stable")), 1);
  EXPECT_EQ(metrics.Value(prefix + "consumer_group_rebalance_total"), 1);
  Crash();  // The registry must outlive the broker.
}

TEST_F(GroupTypesTest, ShareGroupGetsStateIsDescribedAndListedAndIsDeleted) {
  proto::ShareGroupHeartbeatRequest request{"g", "0123456789012345678901234567890123456"};
  request.subscribed_topic_names = {{"t"}};
  EXPECT_EQ(Call(request, 1).error_code, kInvalidRequest);
  request.member_id = "m";
  const auto described = [&] {
    return Call(proto::ShareGroupDescribeRequest{{"g"}}, 1).groups.at(0);
  };
  for (int i = 0; i < 10 && request.member_epoch < 3; ++i) {
    request.member_epoch = Call(request, 1).member_epoch;
    AdvanceMs(1'000);
  }
  RestartAfter();
  const auto group = described();
  EXPECT_EQ(group.group_state, "Stable");
  EXPECT_EQ(group.assignor_name, "simple");
  EXPECT_EQ(group.members.at(0).assignment.topic_partitions.at(0).partitions, (std::vector{0, 1}));
  EXPECT_EQ(DescribeConsumers().error_code, kGroupIdNotFound);
  EXPECT_EQ(Describe().group_state, "Dead");
  EXPECT_EQ(CommitError(*Send(TestMember().CommitRequest(1), 8), 8), kGroupIdNotFound);
  EXPECT_EQ(Call(proto::SyncGroupRequest{"g", 3, "m"}, 3).error_code, kUnknownMemberId);
  EXPECT_EQ(Call(proto::ListGroupsRequest{.types_filter = {"Share"}}, 5).groups.size(), 1u);
  EXPECT_TRUE(Call(proto::ListGroupsRequest{.types_filter = {"consumer"}}, 5).groups.empty());
  MetricSink sink;
  broker->services().groups->Collect(sink);
  EXPECT_EQ(sink.Value("kafka_server_group_coordinator_metrics_share_group_count",
                       MetricLabel("state", "Stable")),
            1);

  EXPECT_EQ(DeleteGroup(), kNonEmptyGroup);
  request.member_epoch = -1;
  EXPECT_EQ(Call(request, 1).member_epoch, -1);
  EXPECT_EQ(DeleteGroup(), kNone);
  EXPECT_EQ(described().error_code, kGroupIdNotFound);
}

}  // namespace

}  // namespace gyre
