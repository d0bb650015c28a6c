// Broker 1 leads, and the test plays its followers and its controller.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "engine/broker/fetch_sessions/delay_choice.h"
#include "engine/broker/handlers/records/inline_fetches.h"
#include "engine/broker/leader/follower_lags.h"
#include "engine/broker/leader/isr_reporter.h"
#include "engine/broker/leader/replication_throttle.h"
#include "engine/broker/nodes/cluster_contacts.h"
#include "gtest/gtest.h"
#include "proto/alter_partition.h"
#include "proto/config_record.h"
#include "proto/delete_records.h"
#include "proto/fetch.h"
#include "proto/list_offsets.h"
#include "proto/partition_change_record.h"
#include "tests/unit/broker/nodes/fake_nodes.h"
#include "tests/unit/broker/partitions/roles_test_util.h"

namespace gyre {
namespace {

using proto::AlterPartitionRequest;
using proto::AlterPartitionResponse;
using proto::FetchRequest;
using proto::FetchResponse;

constexpr int16_t kFollowerVersion = 18;
constexpr int64_t kLagMs = 4000;
constexpr int32_t kLongWaitMs = 600'000;

// Broker 2 has the epoch 20, and broker 3 the epoch 30.
class FollowersTest : public RolesTest {
 protected:
  void SetUp() override {
    RolesTest::SetUp();
    Register(2, 20, false, "east");
    Register(3, 30, false, "west");
    contacts_ = std::make_unique<ClusterContacts>(options.config.cluster, broker->metadata());
    contacts_->SetController(ClusterContacts::Controller{100, {"controller", 9}});
    contacts_->set_broker_epoch(10);
    reporter_ = std::make_unique<IsrReporter>(IsrReporterOptions{1, kLagMs}, thread_, *contacts_,
                                              broker->replicas(), clock);
    reporter_->OnMetadataPublished({}, image());
    Reassign(1, {1, 2}, {1, 2});
  }
  void TearDown() override {
    thread_.Stop();
    RolesTest::TearDown();
  }

  FetchRequest AsFollower(int64_t offset, int32_t max_wait_ms = 0, int32_t id = 2) {
    FetchRequest request = MakeFetch(max_wait_ms);
    request.replica_state = {.replica_id = id, .replica_epoch = int64_t{id} * 10};
    Asked(request).fetch_offset = offset;
    Asked(request).current_leader_epoch = partition()->leader_epoch();
    Asked(request).log_start_offset = 0;
    return request;
  }
  static FetchRequest::Partition& Asked(FetchRequest& request) {
    return request.topics.at(0).partitions.at(0);
  }
  // Opens the session at the first call. A negative offset names no partition.
  FetchRequest InSession(int64_t offset, int32_t max_wait_ms = kLongWaitMs) {
    if (session_id_ == 0) {
      FetchRequest first = AsFollower(offset);
      first.session_epoch = 0;
      session_id_ = Call(first, kFollowerVersion).session_id;
    }
    FetchRequest request = AsFollower(offset, max_wait_ms);
    request.session_id = session_id_;
    request.session_epoch = ++session_epoch_;
    if (offset < 0) request.topics.clear();
    return request;
  }
  FetchResponse::Partition Ask(const FetchRequest& request) {
    return Call(request, kFollowerVersion).responses.at(0).partitions.at(0);
  }
  std::shared_ptr<Exchange> Begin(const FetchRequest& request) {
    return Send(request, kFollowerVersion);
  }
  FetchResponse::Partition AnswerOf(Exchange& exchange) {
    Pump();
    return exchange.As<FetchResponse>(kFollowerVersion).responses.at(0).partitions.at(0);
  }
  void Write(int count = 1) {
    for (int i = 0; i < count; ++i) ASSERT_EQ(Produce("t", batch_, 1).error_code, ErrorCode::kNone);
    partition()->log().SyncGathered();
  }
  // Opens a session at the log's end, in which each fetch waits 3 ms for a batch.
  bool SteadyReaderGetsDelay(FetchRequest request) {
    Session producer;
    Asked(request).fetch_offset = partition()->log().log_end_offset();
    request.session_epoch = 0;
    request.session_id = Call(request, kFollowerVersion).session_id;
    request.max_wait_ms = kLongWaitMs;
    while (++request.session_epoch <= 2 * DelayChoice::kWaitCount) {
      const auto fetch = StartOnProcessor(FrameOf(request, kFollowerVersion));
      AdvanceMs(3);
      sender = &producer;
      Write();
      sender = &session;
      EXPECT_EQ(AnswerOf(*fetch).records.bytes().size(), batch_.size());
      if (fetch->TakeNextDelay()) return true;
      ++Asked(request).fetch_offset;
    }
    return false;
  }
  proto::ListOffsetsResponse::Partition ListOffset(int64_t timestamp, int32_t replica_id = -1,
                                                   int16_t version = 7) {
    proto::ListOffsetsRequest request{.replica_id = replica_id};
    request.topics.push_back({.name = "t", .partitions = {{.timestamp = timestamp}}});
    return Call(request, version).topics.at(0).partitions.at(0);
  }
  double Metric(const std::string& name, const std::string& labels = "") {
    MetricSink sink;
    reporter_->Collect(sink);
    return sink.Value(name, labels).value_or(-1);
  }
  double Refusals(const std::string& reason) {
    return Metric("gyre_follower_fetches_refused_total", MetricLabel("reason", reason));
  }

  FakeNodeLink& controller() {
    thread_.Run();
    return thread_.Link("alter-partition");
  }
  // The members of the first wanted ISR, each with its broker epoch; empty without a request.
  std::string WantedIsr() {
    if (!controller().has_request()) return "";
    const auto request = controller().Request<AlterPartitionRequest>();
    std::string text;
    for (const auto& member : request.topics.at(0).partitions.at(0).new_isr_with_epochs) {
      text += std::to_string(member.broker_id) + ":" + std::to_string(member.broker_epoch) + " ";
    }
    return text;
  }
  // The controller's answer if it stores every change.
  AlterPartitionResponse Stored() {
    const auto request = controller().Request<AlterPartitionRequest>();
    AlterPartitionResponse response;
    for (const auto& topic : request.topics) {
      response.topics.push_back({.topic_id = topic.topic_id});
      for (const auto& asked : topic.partitions) {
        auto& answer = response.topics.back().partitions.emplace_back();
        answer = {.partition_index = asked.partition_index,
                  .leader_id = 1,
                  .leader_epoch = asked.leader_epoch,
                  .partition_epoch = asked.partition_epoch + 1};
        for (const auto& member : asked.new_isr_with_epochs) answer.isr.push_back(member.broker_id);
      }
    }
    return response;
  }
  void Refuse(ErrorCode error) {
    AlterPartitionResponse response = Stored();
    response.topics.at(0).partitions.at(0).error_code = error;
    controller().Answer(response);
  }
  // Broker 2 is about to join the ISR, and lacks the log's only record.
  void WantExpansion() {
    Reassign(1, {1, 2}, {1});
    Ask(AsFollower(0));
    ASSERT_EQ(WantedIsr(), "1:10 2:20 ");
    Write();
  }

  FakeNodeThread thread_{clock};
  std::unique_ptr<ClusterContacts> contacts_;
  std::unique_ptr<IsrReporter> reporter_;
  int32_t session_id_ = 0;
  int32_t session_epoch_ = 0;
};

// --- Fetches.

TEST_F(FollowersTest, AFollowerGetsRecordsBeforeTheLeadersSyncAndBothCopiesCommitThem) {
  const auto fetch = Begin(AsFollower(0, kLongWaitMs));
  file_io.set_immediate(false);
  const auto produce = SendProduce();
  EXPECT_EQ(AnswerOf(*fetch).records.bytes().size(), batch_.size());
  EXPECT_EQ(Ask(AsFollower(1)).high_watermark, 0);
  EXPECT_FALSE(produce->answered());
  file_io.set_immediate(true);
  file_io.RunAll();
  EXPECT_EQ(ProduceError(*produce), ErrorCode::kNone);
  EXPECT_EQ(Metric("kafka_server_brokertopicmetrics_replicationbytesout_total"),
            static_cast<double>(batch_.size()));
  EXPECT_EQ(partition()->counts().bytes_out.load(), 0);
}

TEST_F(FollowersTest, ARoundOfReplicationNeedsNoHandler) {
  Write();
  Call(InSession(1, 0), kFollowerVersion);
  processor_lane.Open();
  const std::string frame = FrameOf(InSession(-1), kFollowerVersion);
  ASSERT_TRUE(IsBriefFetch(frame, session));
  const auto fetch = StartOnProcessor(frame);
  const auto produce = StartOnProcessor(FrameOf(MakeProduce("t", batch_), 9));
  processor_lane.RunPosted();
  ASSERT_TRUE(fetch->answered());
  ASSERT_FALSE(produce->answered());
  const auto next = StartOnProcessor(FrameOf(InSession(2), kFollowerVersion));
  processor_lane.RunPosted();
  EXPECT_TRUE(produce->answered());
  EXPECT_FALSE(next->answered()) << "a high watermark alone is not worth an answer";
  processor_lane.Close();
}

TEST_F(FollowersTest, AFollowerGetsNoDelay) { EXPECT_FALSE(SteadyReaderGetsDelay(AsFollower(0))); }

TEST_F(FollowersTest, APartitionRestsOnceTheFollowerKnowsThatAllIsCommitted) {
  Reassign(1, {1, 2, 3}, {1, 2, 3});
  Write();
  const auto fetch = Begin(InSession(1, 500));
  Ask(AsFollower(1, 0, 3));
  ASSERT_FALSE(fetch->answered());
  AdvanceMs(501);
  EXPECT_EQ(AnswerOf(*fetch).high_watermark, 1);
  const int64_t read_count = partition()->counts().fetch_requests.load();
  EXPECT_TRUE(Call(InSession(-1, 0), kFollowerVersion).responses.empty());
  EXPECT_EQ(partition()->counts().fetch_requests.load(), read_count);
}

TEST_F(FollowersTest, ImpossibleOffsetsMoveNothing) {
  Write(2);
  EXPECT_EQ(Ask(AsFollower(3)).error_code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(Ask(AsFollower(-5)).error_code, ErrorCode::kOffsetOutOfRange);
  FetchRequest request = AsFollower(3);
  Asked(request).last_fetched_epoch = 0;
  EXPECT_EQ(Ask(request).diverging_epoch.end_offset, 2);
  request = AsFollower(2);
  Asked(request).last_fetched_epoch = 1;
  EXPECT_EQ(Ask(request).error_code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(partition()->high_watermark(), Offset(0));
  EXPECT_EQ(Refusals("impossible_offset"), 4);
}

TEST_F(FollowersTest, TheTailOfAnEarlierLeaderDivergesAndIsNoFault) {
  Write();
  Reassign(2, {1, 2}, {1, 2});
  Reassign(1, {1, 2}, {1, 2});
  Write(2);
  FetchRequest request = AsFollower(2);
  Asked(request).last_fetched_epoch = 1;
  const FetchResponse::Partition answer = Ask(request);
  EXPECT_EQ(answer.diverging_epoch.epoch, 0);
  EXPECT_EQ(answer.diverging_epoch.end_offset, 1);
  EXPECT_EQ(partition()->high_watermark(), Offset(0));
  EXPECT_EQ(Refusals("impossible_offset"), 0);
}

TEST_F(FollowersTest, AnOldRegistrationAndAStrangerMoveNothing) {
  Write();
  EXPECT_EQ(Ask(AsFollower(1, 0, 3)).error_code, ErrorCode::kUnknownLeaderEpoch);
  EXPECT_EQ(Refusals("no_replica"), 1);
  // The partition hears of broker 2's next registration before the image does.
  FetchRequest newer = AsFollower(0);
  newer.replica_state.replica_epoch = 21;
  EXPECT_EQ(Ask(newer).error_code, ErrorCode::kNone);
  EXPECT_EQ(Ask(AsFollower(1)).error_code, kNotLeader);
  Register(2, 22);
  Asked(newer).fetch_offset = 1;
  EXPECT_EQ(Ask(newer).current_leader.leader_id, 1);
  EXPECT_FALSE(session.marks.Has(SessionMarks::kPeer));
  EXPECT_EQ(Refusals("old_broker_epoch"), 2);
  EXPECT_EQ(partition()->high_watermark(), Offset(0));
}

TEST_F(FollowersTest, AConnectionIsAPeersOnlyWhileItFetchesAsAFollower) {
  Ask(AsFollower(0));
  EXPECT_TRUE(session.marks.Has(SessionMarks::kPeer));
  Ask(MakeFetch(0));
  EXPECT_FALSE(session.marks.Has(SessionMarks::kPeer));
}

TEST_F(FollowersTest, AColdFetchEndsAtAnIndexEntry) {
  const std::string batch = MakeBatch("x", 1, 1000);  // Every fourth gets an entry.
  for (int i = 0; i < 140; ++i) ASSERT_EQ(Produce("t", batch, 1).error_code, ErrorCode::kNone);
  FetchRequest request = AsFollower(0);
  Asked(request).partition_max_bytes = static_cast<int32_t>(131 * batch.size());
  EXPECT_EQ(Ask(request).records.bytes().size(), 131 * batch.size());
  disk.SetResident(false);
  EXPECT_EQ(Ask(request).records.bytes().size(), 128 * batch.size());
}

TEST_F(FollowersTest, AFetchAheadOfTheElectionWaitsForItAndADeposedLeaderSaysSoAtOnce) {
  Write();
  Reassign(2, {1, 2}, {1, 2});
  FetchRequest early = AsFollower(0, kLongWaitMs);
  Asked(early).current_leader_epoch = 2;
  const auto first = Begin(early);
  ASSERT_FALSE(first->answered());
  Reassign(1, {1, 2}, {1, 2});
  EXPECT_EQ(AnswerOf(*first).records.bytes().size(), batch_.size());
  const auto second = Begin(InSession(1));
  Reassign(2, {1, 2}, {1, 2});
  EXPECT_EQ(AnswerOf(*second).error_code, ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(AnswerOf(*second).current_leader.leader_id, 2);
}

TEST_F(FollowersTest, ANewLeaderTellsNoEndBeforeItsEpochIsCommitted) {
  Write(2);
  Reassign(2, {1, 2}, {1, 2});
  Reassign(1, {1, 2}, {1, 2});
  EXPECT_EQ(ListOffset(-1).error_code, ErrorCode::kOffsetNotAvailable);
  EXPECT_EQ(ListOffset(0).error_code, ErrorCode::kOffsetNotAvailable);
  EXPECT_EQ(ListOffset(-1, -1, 4).error_code, ErrorCode::kLeaderNotAvailable);
  EXPECT_EQ(ListOffset(-2).offset, 0);
  EXPECT_EQ(ListOffset(-1, 2).offset, 2) << "a follower learns the log end";
  Ask(AsFollower(2));
  EXPECT_EQ(ListOffset(-1).offset, 2);
}

TEST_F(FollowersTest, DeleteRecordsWaitsForTheLogStartsOfLiveFollowers) {
  Register(3, 30, /*is_fenced=*/true);
  Reassign(1, {1, 2, 3}, {1, 2});
  Write(3);
  const auto fetch = Begin(InSession(3));
  proto::DeleteRecordsRequest request{.timeout_ms = 100};
  request.topics.push_back({.name = "t", .partitions = {{.offset = 2}}});
  const auto answer_of = [this](Exchange& exchange) {
    Pump();
    return exchange.As<proto::DeleteRecordsResponse>(2).topics.at(0).partitions.at(0);
  };
  const auto late = Send(request, 2);
  EXPECT_EQ(AnswerOf(*fetch).log_start_offset, 2);
  AdvanceMs(101);
  EXPECT_EQ(answer_of(*late).error_code, ErrorCode::kRequestTimedOut);
  EXPECT_EQ(answer_of(*late).low_watermark, 0);
  const auto deletion = Send(request, 2);
  FetchRequest moved = InSession(3, 0);
  Asked(moved).log_start_offset = 2;
  Call(moved, kFollowerVersion);
  EXPECT_EQ(answer_of(*deletion).error_code, ErrorCode::kNone);
  EXPECT_EQ(answer_of(*deletion).low_watermark, 2);
}

// --- The ISR.

TEST_F(FollowersTest, AFollowerThatRestsIsInSyncAndGetsTheWholeLagTimeForTheNextRecord) {
  Call(InSession(0, 0), kFollowerVersion);
  thread_.AdvanceMs(10 * kLagMs - 1);
  Write();
  thread_.AdvanceMs(kLagMs);
  EXPECT_EQ(WantedIsr(), "");
  thread_.AdvanceMs(kLagMs / 2);
  ASSERT_EQ(WantedIsr(), "1:10 ");
  EXPECT_GT(FollowerLagsOf(*partition(), clock.NowMs()).at(0).behind_ms, kLagMs);
  EXPECT_EQ(partition()->high_watermark(), Offset(0));
  controller().Answer(Stored());
  EXPECT_EQ(partition()->high_watermark(), Offset(1));
  EXPECT_EQ(Metric("kafka_server_replicamanager_isrshrinks_total"), 1);
}

TEST_F(FollowersTest, ALeaderThatWasPausedBlamesNoFollower) {
  Write();
  clock.AdvanceMs(10 * kLagMs);
  EXPECT_EQ(WantedIsr(), "");
  Ask(AsFollower(1));
  thread_.AdvanceMs(kLagMs);
  EXPECT_EQ(WantedIsr(), "");
}

TEST_F(FollowersTest, AnIdleFollowerReturnsToTheIsrWhenItsRegistrationAllowsIt) {
  Call(InSession(0, 0), kFollowerVersion);
  const auto waiting = Begin(InSession(-1, 500));
  Register(2, 20, /*is_fenced=*/true);
  Reassign(1, {1, 2}, {1});
  AdvanceMs(501);
  Call(InSession(-1, 0), kFollowerVersion);
  EXPECT_EQ(WantedIsr(), "");
  Register(2, 20);
  Call(InSession(-1, 0), kFollowerVersion);
  ASSERT_EQ(WantedIsr(), "1:10 2:20 ");
  controller().Answer(Stored());
  EXPECT_TRUE(FollowerLagsOf(*partition(), 0).at(0).is_in_sync);
  EXPECT_EQ(Metric("kafka_server_replicamanager_isrexpands_total"), 1);
}

TEST_F(FollowersTest, ARemovedFollowerStaysOutUntilTheImageShowsItsRemoval) {
  const auto publish_isr = [this](const Ids& isr) {
    proto::PartitionChangeRecord change{.partition_id = 0, .topic_id = topic_.id};
    change.isr = isr;
    Publish(change);
  };
  publish_isr({1, 2});
  Reassign(1, {1, 2}, {1});
  Ask(AsFollower(0));
  EXPECT_EQ(WantedIsr(), "");
  publish_isr({1});
  Ask(AsFollower(0));
  EXPECT_EQ(WantedIsr(), "1:10 2:20 ");
}

TEST_F(FollowersTest, TheHighWatermarkWaitsForAJoiningFollowerUntilThatIsFenced) {
  Reassign(1, {1, 2}, {1});
  Write();
  Ask(AsFollower(0));
  Write();
  Ask(AsFollower(1));
  Write();
  EXPECT_EQ(partition()->high_watermark(), Offset(2));
  Register(2, 20, /*is_fenced=*/true);
  reporter_->OnMetadataPublished({}, image());
  EXPECT_EQ(partition()->high_watermark(), Offset(3));
}

TEST_F(FollowersTest, TheChangesOfAllPartitionsShareARequest) {
  topic_.partitions[1].replicas = topic_.partitions[1].isr = {1, 2};
  Reassign(1, {1, 2}, {1, 2});
  thread_.LimitVersion(ApiKey::kAlterPartition, 2);
  thread_.AdvanceMs(2 * kLagMs);
  const auto request = controller().Request<AlterPartitionRequest>();
  EXPECT_EQ(request.broker_epoch, 10);
  ASSERT_EQ(request.topics.at(0).partitions.size(), 2u);
  EXPECT_EQ(request.topics[0].partitions[1].new_isr, Ids{1});
}

TEST_F(FollowersTest, AChangeOfUnknownFateCountsAndIsSentAgain) {
  WantExpansion();
  controller().Fail();
  for (const ErrorCode error : {ErrorCode::kStaleBrokerEpoch, ErrorCode::kNone}) {
    EXPECT_EQ(WantedIsr(), "") << "a pause comes first";
    thread_.AdvanceMs(IsrReporter::kLongestPauseMs);
    ASSERT_EQ(WantedIsr(), "1:10 2:20 ");
    controller().Answer(AlterPartitionResponse{.error_code = error});
  }
  thread_.AdvanceMs(IsrReporter::kLongestPauseMs);
  Refuse(ErrorCode::kNotController);
  thread_.AdvanceMs(IsrReporter::kLongestPauseMs);
  EXPECT_EQ(WantedIsr(), "1:10 2:20 ");
  EXPECT_EQ(partition()->high_watermark(), Offset(0));
  EXPECT_EQ(Metric("kafka_server_replicamanager_failedisrupdates_total"), 4);
}

TEST_F(FollowersTest, AnIneligibleFollowerStopsCounting) {
  WantExpansion();
  Refuse(ErrorCode::kIneligibleReplica);
  EXPECT_EQ(partition()->high_watermark(), Offset(1));
  thread_.AdvanceMs(kLagMs);
  EXPECT_EQ(WantedIsr(), "");
}

TEST_F(FollowersTest, OnlyTheMetadataDecidesAfterOtherRefusalsAndStrangeAnswers) {
  WantExpansion();
  const auto expect_undecided = [this] {
    EXPECT_EQ(partition()->high_watermark(), Offset(0));
    EXPECT_FALSE(FollowerLagsOf(*partition(), 0).at(0).is_in_sync);
    thread_.AdvanceMs(kLagMs / 2);
  };
  for (const ErrorCode error :
       {ErrorCode::kFencedLeaderEpoch, ErrorCode::kInvalidUpdateVersion, ErrorCode::kInvalidRequest,
        ErrorCode::kUnknownTopicId, ErrorCode::kUnknownTopicOrPartition,
        ErrorCode::kNewLeaderElected}) {
    Refuse(error);
    expect_undecided();
  }
  AlterPartitionResponse strange = Stored();
  strange.topics[0].partitions[0].partition_epoch = INT32_MAX;
  controller().Answer(strange);
  expect_undecided();
  strange = Stored();
  strange.topics[0].partitions[0].isr = {1};
  controller().Answer(strange);
  expect_undecided();
  Reassign(1, {1, 2}, {1});
  EXPECT_EQ(partition()->high_watermark(), Offset(1));
}

// --- The throttle.

TEST_F(FollowersTest, TheThrottleHoldsBackOnlyAListedReplicaThatIsOutOfSync) {
  ReplicationThrottle throttle(ReplicationThrottle::Side::kLeader, options.config, clock);
  const_cast<BrokerServices&>(broker->services()).leader_throttle = &throttle;
  const auto set = [&](int8_t type, absl::string_view resource, absl::string_view name,
                       std::optional<absl::string_view> value) {
    const MetadataChanges changes = Publish(proto::ConfigRecord{type, resource, name, value});
    throttle.OnMetadataPublished(changes, image());
  };
  const auto batches_for = [&](int32_t id) {
    return Ask(AsFollower(0, 0, id)).records.bytes().size() / batch_.size();
  };
  Reassign(1, {1, 2, 3}, {1, 2});
  Write(10);
  Ask(AsFollower(10));
  set(4, "", "leader.replication.throttled.rate", "1");
  set(4, "1", "leader.replication.throttled.rate", std::to_string(2 * batch_.size()));
  set(2, "t", "leader.replication.throttled.replicas", "0:2,1:1");
  EXPECT_EQ(batches_for(3), 10u);
  set(2, "t", "leader.replication.throttled.replicas", "0:1");
  EXPECT_EQ(batches_for(3), 2u);
  EXPECT_EQ(batches_for(3), 0u);
  EXPECT_EQ(batches_for(2), 10u);
  EXPECT_NEAR(static_cast<double>(throttle.WaitMs()), 5000, 2) << "bytes in sync count too";
  AdvanceMs(60'000);
  EXPECT_EQ(batches_for(3), 2u);
  set(2, "t", "leader.replication.throttled.replicas", std::nullopt);
  EXPECT_EQ(batches_for(3), 10u);
}

// --- The nearest replica.

class RacksTest : public FollowersTest {
 protected:
  RacksTest() { options.config.cluster.replication.fetch_from_rack = true; }

  FetchResponse::Partition AskFrom(absl::string_view rack, int64_t offset = 0) {
    FetchRequest request = MakeFetch(0);
    request.rack_id = rack;
    Asked(request).fetch_offset = offset;
    return Ask(request);
  }
};

TEST_F(RacksTest, AConsumerIsSentToAFollowerInItsRackThatIsInSyncAndHasTheOffset) {
  Reassign(1, {1, 2, 3}, {1, 2});
  Write(2);
  Ask(AsFollower(1));
  Ask(AsFollower(0, 0, 3));
  EXPECT_EQ(AskFrom("east").preferred_read_replica, 2);
  EXPECT_EQ(AskFrom("east").records.bytes(), "");
  EXPECT_EQ(AskFrom("east", 2).preferred_read_replica, -1);
  EXPECT_EQ(AskFrom("west").records.bytes().size(), batch_.size());
  Register(1, 10, false, "east");
  EXPECT_EQ(AskFrom("east").preferred_read_replica, -1);
}

TEST_F(RacksTest, AFollowerServesUpToItsHighWatermark) {
  Write(2);
  Reassign(2, {1, 2}, {1, 2});
  FetchRequest request = MakeFetch(kLongWaitMs);
  request.rack_id = "east";
  const auto fetch = Begin(request);
  ASSERT_FALSE(fetch->answered());
  partition()->OnLeaderHighWatermark(1, Offset(1));
  EXPECT_EQ(AnswerOf(*fetch).records.bytes().size(), batch_.size());
}

TEST_F(RacksTest, AConsumerThatMayGetANearerReplicaGetsNoDelay) {
  Reassign(1, {1, 2}, {1});  // The follower is out of sync, so the leader serves every rack.
  FetchRequest request = MakeFetch(0);
  request.rack_id = "north";
  EXPECT_TRUE(SteadyReaderGetsDelay(request));
  request.rack_id = "east";
  EXPECT_FALSE(SteadyReaderGetsDelay(request));
}

TEST_F(RacksTest, AHighWatermarkReachesTheWaitingFollowerAtOnce) {
  Reassign(1, {1, 2, 3}, {1, 2, 3});
  Write();
  const auto fetch = Begin(InSession(1));
  ASSERT_FALSE(fetch->answered());
  Ask(AsFollower(1, 0, 3));
  EXPECT_EQ(AnswerOf(*fetch).high_watermark, 1);
}

}  // namespace
}  // namespace gyre
