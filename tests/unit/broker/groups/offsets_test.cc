// Committed offsets and the administration of groups, on the wire.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "engine/broker/metadata/topic_name.h"
#include "engine/metrics/metric_registry.h"
#include "gtest/gtest.h"
#include "proto/delete_groups.h"
#include "proto/describe_groups.h"
#include "proto/find_coordinator.h"
#include "proto/leave_group.h"
#include "proto/list_groups.h"
#include "proto/offset_commit.h"
#include "proto/offset_delete.h"
#include "proto/offset_fetch.h"
#include "proto/sync_group.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/groups/group_test_broker.h"

namespace gyre {

namespace {

using enum ErrorCode;
using OffsetsTest = GroupTest;
using AdministrationTest = GroupTest;

constexpr int64_t kDayMs = 86'400'000;

TEST_F(OffsetsTest, EveryVersionCommitsAndFetches) {
  EXPECT_EQ(Committed(), -1);
  proto::OffsetFetchRequest fetch = FetchRequest();
  fetch.groups = {{.group_id = "other"}, {.group_id = "g", .topics = std::nullopt}};
  for (int16_t version = 2; version <= 9; ++version) {
    EXPECT_EQ(CommitError(*Send(a_.CommitRequest(version), version), version), kNone);
    const auto response = Call(fetch, version);
    const auto first = [](const auto& group) {
      return group.topics.at(0).partitions.at(0).committed_offset;
    };
    EXPECT_EQ(version < 8 ? first(response) : first(response.groups.at(1)), version);
  }
}

TEST_F(OffsetsTest, OnlyMembersOfTheCurrentGenerationCommit) {
  const TestMember stranger{.id = "stranger", .generation = 1};
  EXPECT_EQ(Commit(stranger, 1), kGroupIdNotFound);
  EXPECT_EQ(CommitError(*Send(stranger.CommitRequest(1), 8), 8), kIllegalGeneration);
  Form({&a_});
  EXPECT_EQ(Commit(stranger, 1), kUnknownMemberId);
  EXPECT_EQ(Commit({}, 1), kUnknownMemberId);
  EXPECT_EQ(Commit({.id = a_.id, .generation = 7}, 1), kIllegalGeneration);
  Join(b_);
  EXPECT_EQ(Commit(a_, 2), kNone);
  Join(a_);
  EXPECT_EQ(Commit(a_, 3), kRebalanceInProgress);
  EXPECT_EQ(Committed(), 2);
}

TEST_F(OffsetsTest, BadPartitionsFailAlone) {
  const std::string too_long(4'097, 'x');
  const std::string longest = std::string(4'095, 'x') + "é";
  auto request = a_.CommitRequest(0);
  request.topics[0].partitions = {{2, 5}, {1, 5, -1, too_long}, {0, 5, 3, longest}};
  const auto errors = Call(request, 9).topics.at(0).partitions;
  EXPECT_EQ(errors.at(0).error_code, kUnknownTopicOrPartition);
  EXPECT_EQ(errors.at(1).error_code, kOffsetMetadataTooLarge);
  const auto fetched = Call(FetchRequest(), 7).topics.at(0).partitions.at(0);
  EXPECT_EQ(fetched.metadata.value_or(""), longest);
  EXPECT_EQ(fetched.committed_leader_epoch, 3);
}

TEST_F(OffsetsTest, CommitLargerThanABatchIsStoredUpToALimit) {
  a_.group = std::string(200, 'g');
  auto request = a_.CommitRequest(0);
  for (int64_t i = 1; i <= 10'000; ++i) request.topics[0].partitions.push_back({0, i});
  EXPECT_EQ(CommitError(*Send(request, 9)), kNone);
  RestartAfter();
  EXPECT_EQ(Committed(a_.group), 10'000);
  const std::string long_id(30'000, 'g');
  request.group_id = long_id;
  EXPECT_EQ(CommitError(*Send(request, 9)), kInvalidCommitOffsetSize);
}

TEST_F(OffsetsTest, RetentionBeginsWhenTheLastMemberHasGone) {
  Form({&a_});
  Commit(a_, 5);
  AdvanceMs(8 * kDayMs);  // The broker notices the end of the session only now.
  RestartAfter();
  AdvanceMs(6 * kDayMs);
  EXPECT_EQ(Committed(), 5);
  AdvanceMs(kDayMs);
  EXPECT_EQ(Committed(), -1);
  EXPECT_EQ(Describe().group_state, "Dead");
}

TEST_F(OffsetsTest, StableGroupKeepsOnlyOffsetsOfItsSubscription) {
  options.config.groups.offsets_retention_minutes = 1;
  CreateTopic("u");
  RestartAfter();
  a_.session_ms = 1'000'000;
  Form({&a_});
  Commit(a_, 5);
  EXPECT_EQ(Commit(a_, 5, "u"), kNone);
  AdvanceMs(600'000);
  EXPECT_EQ(Committed(), 5);
  EXPECT_EQ(Committed("g", "u"), -1);
}

TEST_F(OffsetsTest, OldClientsChooseTheirRetention) {
  auto request = a_.CommitRequest(5);
  request.retention_time_ms = INT64_MAX;
  Call(request, 2);
  RestartAfter();
  AdvanceMs(30 * kDayMs);
  EXPECT_EQ(Committed(), 5);
  request.retention_time_ms = 1;
  Call(request, 2);
  AdvanceMs(600'000);
  EXPECT_EQ(Committed(), -1);
}

TEST_F(OffsetsTest, OffsetDeleteSparesSubscribedTopics) {
  proto::OffsetDeleteRequest request{"g", {{"t", {{0}}}, {"u", {{0}}}}};
  EXPECT_EQ(Call(request, 0).error_code, kGroupIdNotFound);
  CreateTopic("u");
  Form({&a_});
  Commit(a_, 5);
  EXPECT_EQ(Commit(a_, 5, "u"), kNone);
  EXPECT_EQ(Call(request, 0).topics.at(0).partitions.at(0).error_code, kGroupSubscribedToTopic);
  EXPECT_EQ(Committed(), 5);
  EXPECT_EQ(Committed("g", "u"), -1);
  TestMember worker{.group = "workers", .type = "connect"};
  Form({&worker});
  request.group_id = worker.group;
  EXPECT_EQ(Call(request, 0).error_code, kNonEmptyGroup);
}

TEST_F(OffsetsTest, OffsetsGoWithTheirTopic) {
  EXPECT_EQ(Commit(a_, 5), kNone);
  DeleteTopic("t");
  EXPECT_EQ(Committed(), -1);
}

TEST_F(AdministrationTest, EachKindOfKeyHasACoordinator) {
  proto::FindCoordinatorRequest request{.coordinator_keys = {"a", "b"}};
  EXPECT_EQ(Call(request, 0).port, 9092);
  EXPECT_EQ(Call(request, 6).coordinators.at(1).host, "127.0.0.1");
  request.key_type = 1;
  EXPECT_EQ(Call(request, 1).error_code, kNone);
  request.key_type = 2;
  EXPECT_EQ(Call(request, 5).coordinators.at(0).error_code, kInvalidRequest);
  EXPECT_EQ(Call(request, 6).coordinators.at(0).error_code, kInvalidRequest);
  request.coordinator_keys = {"g:AAAAAAAAAAAAAAAAAAAAAQ:0"};
  EXPECT_EQ(Call(request, 6).coordinators.at(0).port, 9092);
}

TEST_F(AdministrationTest, ListFiltersIgnoreCase) {
  Form({&a_});
  Commit({.group = "simple"}, 1);
  EXPECT_EQ(Call(proto::ListGroupsRequest{}, 0).groups.size(), 2u);
  const auto stable = Call(proto::ListGroupsRequest{{"STABLE"}, {"Classic"}}, 5).groups;
  ASSERT_EQ(stable.size(), 1u);
  EXPECT_EQ(stable[0].protocol_type, "consumer");
  EXPECT_TRUE(Call(proto::ListGroupsRequest{{}, {"share"}}, 5).groups.empty());
}

TEST_F(AdministrationTest, DescriptionKeepsAssignmentsUntilAGenerationIsAbandoned) {
  EXPECT_EQ(Describe().error_code, kNone);
  EXPECT_EQ(Call(proto::DescribeGroupsRequest{{"g"}}, 6).groups.at(0).error_code, kGroupIdNotFound);
  Form({&a_});
  EXPECT_EQ(Describe().members.at(0).member_assignment, "0");
  Join(a_);
  EXPECT_EQ(Describe().members.at(0).member_assignment, "0");
  Join(b_);
  for (const auto& member : Describe().members) EXPECT_EQ(member.member_assignment, "");
  EXPECT_EQ(Describe().members.at(0).client_id, "test");
}

TEST_F(AdministrationTest, RequestsCannotMultiplyTheirAnswers) {
  proto::DescribeGroupsRequest request;
  request.groups.assign(1'000, "g");
  EXPECT_EQ(Call(request, 5).groups.size(), 1u);
  request.groups.assign(500'001, "g");
  EXPECT_EQ(Send(request, 5)->kind(), ResponseKind::kCloseConnection);
}

TEST_F(AdministrationTest, OverlongListsDoNotReachAShard) {
  constexpr size_t kTooMany = 500'001;
  proto::LeaveGroupRequest leave{"g"};
  leave.members.resize(kTooMany);
  EXPECT_EQ(Send(leave, 3)->kind(), ResponseKind::kCloseConnection);
  proto::SyncGroupRequest sync{"g"};
  sync.assignments.resize(kTooMany);
  EXPECT_EQ(Send(sync, 3)->kind(), ResponseKind::kCloseConnection);
  proto::OffsetCommitRequest commit{"g"};
  commit.topics.resize(kTooMany);
  EXPECT_EQ(Send(commit, 2)->kind(), ResponseKind::kCloseConnection);
  proto::OffsetDeleteRequest deletion{"g"};
  deletion.topics.emplace_back().partitions.resize(kTooMany);
  EXPECT_EQ(Send(deletion, 0)->kind(), ResponseKind::kCloseConnection);
}

TEST_F(AdministrationTest, OnlyAnEmptyGroupIsDeletedAndStaysDeleted) {
  const auto delete_group = [&] {
    return Call(proto::DeleteGroupsRequest{{"g"}}, 2).results.at(0).error_code;
  };
  Form({&a_});
  Commit(a_, 5);
  EXPECT_EQ(delete_group(), kNonEmptyGroup);
  Leave(a_);
  EXPECT_EQ(delete_group(), kNone);
  RestartAfter();
  EXPECT_EQ(delete_group(), kGroupIdNotFound);
  EXPECT_EQ(Committed(), -1);
}

TEST_F(AdministrationTest, MetricsFollowTheGroups) {
  MetricRegistry metrics;
  broker->AddMetrics(metrics);
  const std::string manager = "kafka_coordinator_group_groupmetadatamanager_";
  const std::string coordinator = "kafka_server_group_coordinator_metrics_";
  Form({&a_});
  Commit(a_, 5);
  Commit(a_, 6);
  EXPECT_EQ(metrics.Value(manager + "numgroupsstable"), 1);
  EXPECT_EQ(metrics.Value(manager + "numoffsets"), 1);
  EXPECT_EQ(metrics.Value(coordinator + "offset_commit_total"), 2);
  EXPECT_EQ(metrics.Value(coordinator + "group_completed_rebalance_total"), 1);
  DeleteTopic(kOffsetsTopicName);
  EXPECT_EQ(metrics.Value(manager + "numgroups"), 0);
  EXPECT_EQ(metrics.Value(manager + "numoffsets"), 0);
  Crash();  // The registry must outlive the broker.
}

}  // namespace

}  // namespace gyre
