// ShareFetch and ShareAcknowledge through a whole broker.
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/record/marker_batch.h"
#include "gtest/gtest.h"
#include "proto/create_acls.h"
#include "proto/create_partitions.h"
#include "proto/update_features.h"
#include "tests/unit/broker/quotas/quota_calls.h"
#include "tests/unit/broker/share_leader/share_fetch_test_util.h"

namespace gyre {
namespace {

// --- Sessions.

TEST_F(ShareFetchTest, BothRequestsShareOneEpochAndAWrongEpochChangesNothing) {
  Member stranger{"stranger", 1};
  EXPECT_EQ(Take(stranger), "SHARE_SESSION_NOT_FOUND");
  EXPECT_EQ(Acknowledge(b, {}), ErrorCode::kInvalidShareSessionEpoch);
  EXPECT_EQ(Take(c, {{0, 0}}), "INVALID_REQUEST");
  EXPECT_EQ(Take(a), "");
  EXPECT_EQ(Acknowledge(a, {}), ErrorCode::kNone);
  Member stale{"a", 1};
  EXPECT_EQ(Take(stale), "INVALID_SHARE_SESSION_EPOCH");
  EXPECT_EQ(Take(a), "");
}

TEST_F(ShareFetchTest, ALaterAnswerListsOnlyPartitionsWithNewsOrWithAnErrorBefore) {
  const auto listed = [&](std::vector<proto::ShareFetchRequest::Partition> named) {
    proto::ShareFetchRequest request = FetchOf(a, {}, 0);
    request.topics[0].partitions = std::move(named);
    std::map<int32_t, ErrorCode> errors;
    for (const auto& topic : Call(request, kVersion).responses) {
      for (const auto& each : topic.partitions) errors[each.partition_index] = each.error_code;
    }
    return errors;
  };
  using Listed = std::map<int32_t, ErrorCode>;
  constexpr ErrorCode kNone = ErrorCode::kNone;
  constexpr ErrorCode kUnknown = ErrorCode::kUnknownTopicOrPartition;
  EXPECT_EQ(listed({{0}, {1}, {2}}), (Listed{{0, kNone}, {1, kNone}, {2, kUnknown}}));
  Add(1, 1);
  EXPECT_EQ(listed({}), (Listed{{1, kNone}, {2, kUnknown}}));
  const proto::CreatePartitionsRequest growth{.topics = {{"t", 3, std::nullopt}}};
  ASSERT_EQ(Call(growth, 3).results.at(0).error_code, kNone);
  Initialize(0, 2);
  EXPECT_EQ(listed({}), (Listed{{2, kNone}}));
  EXPECT_EQ(listed({{0}}), Listed());
}

TEST_F(ShareFetchTest, AForgottenPartitionIsAcknowledgedButNoLongerFetched) {
  Add(2);
  EXPECT_EQ(Take(a), "0-1");
  Add(2);
  proto::ShareFetchRequest request = FetchOf(a, {{0, 1, kRelease}});
  request.forgotten_topics_data = {{topic_id, {0}}};
  EXPECT_EQ(Take(request), "");
  EXPECT_EQ(Take(b), "0-1x2 2-3");
}

TEST_F(ShareFetchTest, AClosingRequestAcknowledgesAndReleasesTheRest) {
  Add(4);
  EXPECT_EQ(Take(a), "0-3");
  const auto waiting = Begin(b);
  a.epoch = kClosingShareEpoch;
  EXPECT_EQ(Take(a, {{0, 1}}), "");
  EXPECT_EQ(Acquired(*waiting), "2-3x2");
  EXPECT_EQ(Metric("kafka_server_sharesessioncache_sharesessionscount"), 1);
}

TEST_F(ShareFetchTest, AWaitingFetchOfAClosedSessionLeavesTheRecordsToOthers) {
  Add(2);
  EXPECT_EQ(Take(a), "0-1");
  const auto stale = Begin(a);
  const auto waiting = Begin(b);
  a.epoch = kClosingShareEpoch;
  EXPECT_EQ(Acknowledge(a, {}), ErrorCode::kNone);
  EXPECT_EQ(Acquired(*stale), "");
  EXPECT_EQ(Acquired(*waiting), "0-1x2");
}

TEST_F(ShareFetchTest, AReopenedSessionKeepsItsLocksAndOutlivesTheOldConnection) {
  Add(2);
  EXPECT_EQ(Take(a), "0-1");
  const uint32_t old_tag = std::exchange(session.close_tag, 0);
  a.epoch = 0;
  EXPECT_EQ(Take(a), "");
  broker->request_handler().OnTaggedConnectionClosed(old_tag);
  Pump();
  EXPECT_EQ(Acknowledge(a, {{0, 1}}), ErrorCode::kNone);
}

TEST_F(ShareFetchTest, TheLastSessionsEndStoresItsReleasesAndFreesAllMemory) {
  Add(2);
  const CoordinatorMemory& memory = broker->services().groups->memory();
  const int64_t before_bytes = memory.used_bytes();
  EXPECT_EQ(Take(a), "0-1");
  EXPECT_GT(memory.used_bytes(), before_bytes);
  Disconnect();
  EXPECT_EQ(Metric(kLoaded), 0);
  EXPECT_EQ(Take(b, {}), "0-1x2");
  EXPECT_EQ(Acknowledge(b, {{0, 1}}), ErrorCode::kNone);
  Disconnect();
  Initialize(/*start_offset=*/1);  // as AlterShareGroupOffsets does
  EXPECT_EQ(memory.used_bytes(), before_bytes);
  EXPECT_EQ(Take(c), "1-1");
}

// --- The start.

TEST_F(ShareFetchTest, LatestIsStoredAtTheLoad) {
  Initialize(kUndecidedStartOffset);
  Add(3);
  EXPECT_EQ(Take(a), "");
  Disconnect();
  Add(2);
  EXPECT_EQ(Take(b), "3-4");
}

TEST_F(ShareFetchTest, TheStartFollowsTheGroupsReset) {
  Add(2, 0, kTestNow - 7'200'000);
  Add(2, 0, kTestNow - 60'000);
  for (const auto& [reset, expected] :
       {std::pair{"earliest", "0-3"}, {"by_duration:PT1H", "2-3"}, {"by_duration:PT1S", ""}}) {
    Initialize(kUndecidedStartOffset);
    Configure("share.auto.offset.reset", reset);
    a.epoch = 0;
    EXPECT_EQ(Take(a), expected) << reset;
    Disconnect();
  }
}

TEST_F(ShareFetchTest, APartitionWithoutStateIsAnErrorThatDelaysNoOtherPartition) {
  CallCoordinator(ShareStateRequest::Delete(Key(0)));
  EXPECT_EQ(Acquired(*Begin(a)), "UNKNOWN_SERVER_ERROR");
  proto::ShareFetchRequest request = FetchOf(a);
  request.topics[0].partitions.push_back({1});
  const auto waiting = Send(request, kVersion);
  EXPECT_EQ(Acquired(*waiting), "waiting");
  Add(1, 1);
  EXPECT_EQ(Acquired(*waiting), "UNKNOWN_SERVER_ERROR 1:0-0");
}

TEST_F(ShareFetchTest, DeletedRecordsAreSkipped) {
  for (int i = 0; i < 3; ++i) Add(2);
  ASSERT_EQ(broker->replicas().Find("t", 0)->DeleteRecordsBefore(Offset(3)), ErrorCode::kNone);
  EXPECT_EQ(Take(a), "3-5");
}

// --- Limits.

TEST_F(ShareFetchTest, TheAnswerCarriesExactlyTheBatchesOfTheAcquiredRecords) {
  for (int i = 0; i < 4; ++i) Add(3);
  const auto batches_of = [&](Member& member) {
    proto::ShareFetchRequest request = FetchOf(member);
    request.max_records = 4;
    request.share_acquire_mode = 1;
    const Answer answer = Call(request, kVersion);
    std::vector<int64_t> offsets;
    for (absl::string_view rest = answer.responses.at(0).partitions.at(0).records.bytes();
         !rest.empty();
         rest.remove_prefix(static_cast<size_t>(RecordBatchView(rest).size_bytes()))) {
      offsets.push_back(RecordBatchView(rest).base_offset());
    }
    return offsets;
  };
  EXPECT_EQ(batches_of(a), (std::vector<int64_t>{0, 3}));
  EXPECT_EQ(batches_of(b), (std::vector<int64_t>{3, 6}));
  EXPECT_EQ(Acknowledge(a, {{1, 1, kRelease}}), ErrorCode::kNone);
  EXPECT_EQ(batches_of(c), (std::vector<int64_t>{0}));
}

TEST_F(ShareFetchTest, LimitsAreRoundedUpToTheEndOfALogBatch) {
  Configure("share.partition.max.record.locks", "100");
  for (int i = 0; i < 20; ++i) Add(7);
  const auto take = [&](int32_t max_records, int32_t batch_size) {
    proto::ShareFetchRequest request = FetchOf(a);
    request.max_records = max_records;
    request.batch_size = batch_size;
    return Take(request);
  };
  EXPECT_EQ(take(14, 14), "0-13");
  EXPECT_EQ(take(15, 15), "14-34");
  EXPECT_EQ(take(28, 8), "35-48 49-62");
  EXPECT_EQ(take(500, 500), "63-104");
  EXPECT_EQ(take(500, 500), "");
}

TEST_F(ShareFetchTest, PartitionsTakeTurnsToFillTheAnswer) {
  int32_t batch_bytes = 0;
  for (int i = 0; i < 20; ++i) batch_bytes = Add(1, i % 2);
  const auto take = [&](int32_t max_bytes) {
    proto::ShareFetchRequest request = FetchOf(a);
    request.topics[0].partitions.push_back({1});
    request.max_bytes = max_bytes;
    return Take(request);
  };
  EXPECT_EQ(take(1), "0-0");
  EXPECT_EQ(Acknowledge(a, {{0, 0}}), ErrorCode::kNone);  // uses an epoch, but no turn
  EXPECT_EQ(take(1), "1:0-0");
  EXPECT_EQ(take(4 * batch_bytes), "1-4");
  EXPECT_EQ(take(11 * batch_bytes), "5-6 1:1-9");
  EXPECT_EQ(take(0), "");
}

TEST_F(ShareFetchTest, AQuotaShrinksTheAnswerBeforeRecordsAreAcquired) {
  for (int i = 0; i < 3; ++i) Add(100);
  Call(QuotaRequest({{"client-id", "test"}}, "consumer_byte_rate", 100), 1);
  const auto throttled = Begin(a);
  EXPECT_EQ(Acquired(*throttled), "0-99");
  EXPECT_GT(throttled->As<Answer>(kVersion).throttle_time_ms, 0);
  client_id = "other";
  EXPECT_EQ(Take(b), "100-299");
}

TEST_F(ShareFetchTest, MinBytesWaitsWithoutLocksAndTakesLessAtTheDeadline) {
  const int32_t batch_bytes = Add(1);
  const auto begin_picky = [&] {
    proto::ShareFetchRequest request = FetchOf(a, {}, 1000);
    request.min_bytes = 2 * batch_bytes;
    return Send(request, kVersion);
  };
  auto picky = begin_picky();
  EXPECT_EQ(Take(b), "0-0");
  const auto behind = Begin(c);
  Add(1);
  EXPECT_EQ(Acquired(*behind), "1-1");
  Add(1);
  EXPECT_EQ(Acquired(*picky), "waiting");
  Add(1);
  EXPECT_EQ(Acquired(*picky), "2-3");
  picky = begin_picky();
  Add(1);
  AdvanceMs(1001);
  EXPECT_EQ(Acquired(*picky), "4-4");
}

TEST_F(ShareFetchTest, AGroupThatReadsCommittedRecordsGetsNoOpenOrAbortedOnes) {
  Configure("share.isolation.level", "read_committed");
  const auto store = [&](std::string bytes) {
    Append append(std::move(bytes));
    append.request.origin = AppendOrigin::kCoordinator;
    broker->replicas().Find("t", 0)->AppendAsLeader(&append.request);
    Pump();
  };
  const auto write = [&](int64_t id) {
    store(MakeBatch("v", 2, 20, kTestNow,
                    {.is_transactional = true, .producer_id = id, .producer_epoch = 0}));
  };
  write(7);
  store(EncodeMarkerBatch({{7, 0}, 0, true}, kTestNow));
  write(7);
  write(8);
  store(EncodeMarkerBatch({{8, 0}, 0, true}, kTestNow));
  EXPECT_EQ(Take(a), "0-2");
  const auto waiting = Begin(a);
  EXPECT_EQ(Acquired(*waiting), "waiting");
  store(EncodeMarkerBatch({{7, 0}, 0, false}, kTestNow));
  EXPECT_EQ(Acquired(*waiting), "5-8");
}

// --- Wake-ups.

TEST_F(ShareFetchTest, WaitingFetchesAreServedInOrderUntilNoRecordIsLeft) {
  const auto begin = [&](Member& member) {
    proto::ShareFetchRequest request = FetchOf(member);
    request.max_records = 1;
    request.share_acquire_mode = 1;
    return Send(request, kVersion);
  };
  const auto first = begin(a);
  const auto second = begin(b);
  const auto third = begin(c);
  Add(2);
  EXPECT_EQ(Acquired(*first), "0-0");
  EXPECT_EQ(Acquired(*second), "1-1");
  EXPECT_EQ(Acquired(*third), "waiting");
  EXPECT_EQ(Acknowledge(b, {{1, 1, kRelease}}), ErrorCode::kNone);
  EXPECT_EQ(Acquired(*third), "1-1x2");
}

TEST_F(ShareFetchTest, AnEndedLockWakesAFetchAndARenewalPutsThatOff) {
  Add(2);
  EXPECT_EQ(Take(a), "0-1");
  const auto waiting = Begin(b);
  AdvanceMs(kLockMs / 2);
  auto renewal = RequestOf<proto::ShareAcknowledgeRequest>(a, {{0, 0, kRenew}});
  renewal.is_renew_ack = true;
  EXPECT_EQ(Call(renewal, kVersion).acquisition_lock_timeout_ms, kLockMs);
  AdvanceMs(kLockMs / 2 + 2);
  EXPECT_EQ(Acquired(*waiting), "1-1x2");
  const auto next = Begin(c);
  AdvanceMs(kLockMs / 2);
  EXPECT_EQ(Acquired(*next), "0-0x2");
  EXPECT_EQ(Acknowledge(a, {{0, 0}}), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(Metric("kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total"), 2);
}

TEST_F(ShareFetchTest, AFullWindowOpensByAnAcknowledgementOrByALargerConfig) {
  Configure("share.partition.max.record.locks", "100");
  for (int i = 0; i < 4; ++i) Add(100);
  EXPECT_EQ(Take(a), "0-99");
  EXPECT_EQ(Take(a, {{0, 99}}), "100-199");
  auto waiting = Begin(b);
  EXPECT_EQ(Acknowledge(a, {{100, 199}}), ErrorCode::kNone);
  EXPECT_EQ(Acquired(*waiting), "200-299");
  waiting = Begin(a);
  Configure("share.partition.max.record.locks", "200");
  EXPECT_EQ(Acquired(*waiting), "300-399");
  EXPECT_EQ(Metric("kafka_server_sharegroupmetrics_recordacknowledgements_total",
                   MetricLabel("acktype", "Accept")),
            200);
}

TEST_F(ShareFetchTest, ALostLeadershipEndsTheWaitAndNamesTheNewLeader) {
  Add(1);
  EXPECT_EQ(Take(a), "0-0");
  const auto waiting = Begin(b);
  TopicImage topic = *broker->metadata().Current()->FindTopic("t");
  PartitionImage& image = topic.partitions[0];
  image.leader = 2;
  image.replicas = image.isr = {1, 2};
  image.leader_epoch = image.partition_epoch = 5;
  broker->replicas().SetStandalone(false);
  broker->replicas().Apply({}, {std::make_shared<const TopicImage>(topic)});
  Pump();
  ASSERT_EQ(Acquired(*waiting), "NOT_LEADER_OR_FOLLOWER");
  const auto leader = waiting->As<Answer>(kVersion).responses[0].partitions[0].current_leader;
  EXPECT_EQ(std::pair(leader.leader_id, leader.leader_epoch), std::pair(2, 5));
  EXPECT_EQ(Acknowledge(a, {{0, 0}}), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(Metric(kLoaded), 0);
  Crash();  // The broker's metadata does not show the election, which breaks an invariant.
}

TEST_F(ShareFetchTest, ADeletedTopicEndsTheWait) {
  const auto waiting = Begin(a);
  ASSERT_EQ(Delete("t"), ErrorCode::kNone);
  EXPECT_EQ(Acquired(*waiting), "UNKNOWN_TOPIC_OR_PARTITION");
  EXPECT_EQ(Take(a), "UNKNOWN_TOPIC_ID");
  EXPECT_EQ(Metric(kLoaded), 0);
}

TEST_F(ShareFetchTest, ShareVersionZeroEndsTheWaitAndDropsTheSessions) {
  const auto waiting = Begin(a);
  const proto::UpdateFeaturesRequest off{
      .feature_updates = {{.feature = "share.version", .max_version_level = 0, .upgrade_type = 2}}};
  ASSERT_EQ(Call(off, 2).error_code, ErrorCode::kNone);
  EXPECT_EQ(Acquired(*waiting), "NOT_LEADER_OR_FOLLOWER");
  EXPECT_EQ(Take(a), "UNSUPPORTED_VERSION");
  EXPECT_EQ(Metric("kafka_server_sharesessioncache_sharesessionscount"), 0);
}

TEST_F(ShareFetchTest, AFetchWhoseClientHasLeftAcquiresNothing) {
  const auto abandoned = Begin(a);
  session.gone.store(true);
  Add(1);
  session.gone.store(false);
  EXPECT_EQ(Acquired(*abandoned), "");
  EXPECT_EQ(Take(b), "0-0");
}

// --- Storing.

TEST_F(ShareFetchTest, AnAcknowledgementIsAnsweredOnlyAfterItsSync) {
  Add(4);
  EXPECT_EQ(Take(a), "0-3");
  file_io.set_immediate(false);
  const auto alone = Send(RequestOf<proto::ShareAcknowledgeRequest>(a, {{0, 1}}), kVersion);
  const auto in_fetch = Send(FetchOf(a, {{3, 3}}, /*max_wait_ms=*/0), kVersion);
  broker->CompleteDelayedFetches();
  AdvanceMs(100);
  EXPECT_FALSE(alone->answered() || in_fetch->answered());
  file_io.set_immediate(true);
  file_io.RunAll();
  Pump();
  EXPECT_TRUE(alone->answered());
  EXPECT_EQ(Acquired(*in_fetch), "");
  Crash();
  disk.PowerLoss(PowerLossMode::kDropUnsynced);
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Take(b), "2-2");
}

TEST_F(ShareFetchTest, AStopClosesTheConnectionsOfWaitingRequests) {
  Add(1);
  EXPECT_EQ(Take(a), "0-0");
  const auto fetch = Begin(b);
  file_io.set_immediate(false);
  const auto unstored = Send(RequestOf<proto::ShareAcknowledgeRequest>(a, {{0, 0}}), kVersion);
  Crash();
  EXPECT_STREQ(fetch->close_reason(), "the broker stops");
  EXPECT_STREQ(unstored->close_reason(), "the broker stops");
}

TEST_F(ShareFetchTest, AFencedWriteFailsItsAcknowledgementAndTheNextFetchLoadsAnew) {
  Add(3);
  EXPECT_EQ(Take(a), "0-2");
  Initialize(/*start_offset=*/1, 0, /*state_epoch=*/2);
  EXPECT_EQ(Take(a, {{0, 2}}), "NOT_LEADER_OR_FOLLOWER 1-2");
}

TEST_F(ShareFetchTest, WhileTheCoordinatorHangsAcknowledgementsFailAndFetchesStayEmpty) {
  Add(2);
  Add(2, 1);
  EXPECT_EQ(Take(a), "0-1");
  const auto pass_time = [&] {
    for (int i = 0; i < 200; ++i) AdvanceMs(100);
  };
  file_io.set_immediate(false);
  const auto refused = Send(FetchOf(a, {{0, 1}}, 0), kVersion);
  proto::ShareFetchRequest request = FetchOf(b);
  request.topics[0].partitions = {{1}};
  const auto loading = Send(request, kVersion);
  pass_time();
  EXPECT_EQ(Acquired(*refused), "COORDINATOR_NOT_AVAILABLE");
  EXPECT_EQ(Acquired(*loading), "waiting");
  EXPECT_GE(Metric("gyre_share_partition_state_failures_total"), 2);
  file_io.set_immediate(true);
  file_io.RunAll();
  pass_time();
  EXPECT_EQ(Acquired(*loading), "1:0-1");
  EXPECT_EQ(Take(c), "0-1x2");
}

// --- Memory and rights.

TEST_F(ShareFetchTest, WithoutMemoryOnlyLoadedPartitionsGoOnAndByOneBatchAtATime) {
  for (int i = 0; i < 4; ++i) Add(1);
  proto::ShareFetchRequest first = FetchOf(a);
  first.max_records = 1;
  EXPECT_EQ(Take(first), "0-0");
  CoordinatorMemory& memory = broker->services().groups->memory();
  memory.Add(memory.share_bytes());
  EXPECT_EQ(Take(b), "SHARE_SESSION_LIMIT_REACHED");
  EXPECT_EQ(Take(a, {{0, 0}}), "1-1");
  memory.Add(-memory.share_bytes());
  EXPECT_EQ(Take(a, {{1, 1}}), "2-3");
}

TEST_F(ShareFetchTest, AnAcknowledgementWithoutAWriteWakesAFetchIfMemoryHasComeBack) {
  Add(1);
  EXPECT_EQ(Take(a), "0-0");
  const auto waiting = Begin(b);
  CoordinatorMemory& memory = broker->services().groups->memory();
  memory.Add(memory.share_bytes());
  EXPECT_EQ(Acknowledge(a, {{0, 0, kRenew}}), ErrorCode::kInvalidRequest);
  Add(1);
  EXPECT_EQ(Acquired(*waiting), "waiting");
  memory.Add(-memory.share_bytes());
  EXPECT_EQ(Acknowledge(a, {{0, 0, kRenew}}), ErrorCode::kInvalidRequest);
  EXPECT_EQ(Acquired(*waiting), "1-1");
}

class ShareRightsTest : public ShareFetchTest {
 protected:
  void SetUp() override {
    options.config.security.Set("authorizer.class.name", "StandardAuthorizer");
    options.config.security.Set("allow.everyone.if.no.acl.found", "true");
    ShareFetchTest::SetUp();
  }
  void ReserveForBob(const AclResource& resource) {
    Call(proto::CreateAclsRequest{.creations = {{static_cast<int8_t>(resource.type), resource.name,
                                                 static_cast<int8_t>(AclPattern::kLiteral),
                                                 "User:bob", "*",
                                                 static_cast<int8_t>(AclOperation::kRead),
                                                 static_cast<int8_t>(AclPermission::kAllow)}}},
         3);
  }
};

TEST_F(ShareRightsTest, ALostRightIsReportedForAPartitionWithoutNews) {
  EXPECT_EQ(Take(a), "");
  ReserveForBob(TopicResource("t"));
  EXPECT_EQ(Take(a), "TOPIC_AUTHORIZATION_FAILED");
}

TEST_F(ShareRightsTest, ALostRightIsReportedForABacklogThatTheFetchDoesNotNeed) {
  Add(1);
  Add(1);
  for (const auto& [max_records, expected] :
       {std::pair(1, "0-0"), std::pair(0, "TOPIC_AUTHORIZATION_FAILED")}) {
    proto::ShareFetchRequest request = FetchOf(a);
    request.max_records = max_records;
    EXPECT_EQ(Take(request), expected);
    ReserveForBob(TopicResource("t"));
  }
}

TEST_F(ShareRightsTest, ARightThatIsLostDuringTheWaitYieldsNoRecords) {
  Add(1);
  EXPECT_EQ(Take(b), "0-0");
  EXPECT_EQ(Take(a), "");
  const auto waiting = Begin(a);
  ReserveForBob(TopicResource("t"));
  AdvanceMs(kLockMs + 1);
  EXPECT_EQ(Acquired(*waiting), "TOPIC_AUTHORIZATION_FAILED");
}

TEST_F(ShareRightsTest, ALostRightEndsFetchingAndAcknowledgingWithinASession) {
  Add(1);
  EXPECT_EQ(Take(a), "0-0");
  Add(1);
  ReserveForBob(TopicResource("t"));
  EXPECT_EQ(Take(a), "TOPIC_AUTHORIZATION_FAILED");
  EXPECT_EQ(Acknowledge(a, {{0, 0}}), ErrorCode::kTopicAuthorizationFailed);
  ReserveForBob(GroupResource("g"));
  EXPECT_EQ(Take(a), "GROUP_AUTHORIZATION_FAILED");
}

}  // namespace
}  // namespace gyre
