// The coordinators of broker 1 while a controller moves their partitions, and broker 2 follows.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/record_codec.h"
#include "engine/broker/coordinator/shard_writer.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/transactions/transaction_coordinator.h"
#include "engine/metrics/exposition.h"
#include "engine/record/batch_builder.h"
#include "gtest/gtest.h"
#include "proto/add_partitions_to_txn.h"
#include "proto/config_record.h"
#include "proto/consumer_group_heartbeat.h"
#include "proto/delete_groups.h"
#include "proto/end_txn.h"
#include "proto/group_metadata_record.h"
#include "proto/init_producer_id.h"
#include "proto/list_groups.h"
#include "proto/offset_delete.h"
#include "proto/partition_change_record.h"
#include "proto/partition_record.h"
#include "proto/register_broker_record.h"
#include "proto/remove_topic_record.h"
#include "proto/topic_record.h"
#include "proto/txn_offset_commit.h"
#include "proto/wire/error_code.h"
#include "proto/write_txn_markers.h"
#include "tests/unit/broker/groups/group_test_broker.h"

namespace gyre {

namespace {

using enum ErrorCode;

class MovingCoordinatorsTest : public GroupTest {
 protected:
  void SetUp() override {
    options.config.transactions_topic.num_partitions = 1;
    GroupTest::SetUp();
    ASSERT_EQ(Call(proto::FindCoordinatorRequest{"id", 1}, 3).error_code, kNone);
    const auto made = Call(proto::InitProducerIdRequest{"id", 60'000}, 4);
    ASSERT_EQ(made.error_code, kNone);
    producer_id_ = made.producer_id;
    // From here on the test is the controller, and no request may change the metadata.
    broker->replicas().SetStandalone(false);
    proto::RegisterBrokerRecord other{.broker_id = 2, .fenced = false};
    other.end_points = {{"PLAINTEXT", "other", 9093}};
    Publish({EncodeMetadataRecord(other, 0)});
  }

  void Publish(const std::vector<std::string>& records) {
    MetadataDelta delta(broker->metadata().Current());
    for (const std::string& record : records) ASSERT_TRUE(delta.Apply(record).ok());
    const auto image = delta.Finish(delta.base()->offset() + 1, delta.base()->epoch());
    broker->replicas().Apply(delta.removed_topics(), delta.ChangedTopics());
    broker->metadata().Publish(image);
    broker->services().groups->OnMetadataPublished(!delta.removed_topics().empty());
    broker->services().transactions->runtime().Reconcile();
    Settle();
  }
  void Settle() {
    Pump();
    broker->replicas().CheckInvariants();
    broker->services().groups->runtime().CheckInvariants();
    broker->services().transactions->runtime().CheckInvariants();
  }
  proto::PartitionChangeRecord ChangeOf(absl::string_view topic) {
    return {.partition_id = 0, .topic_id = broker->metadata().Current()->FindTopic(topic)->id};
  }
  // Both brokers are in sync afterwards, and a commit needs both.
  void Elect(int32_t leader, absl::string_view topic = kOffsetsTopicName) {
    constexpr int8_t kTopicResource = 2;
    proto::PartitionChangeRecord change = ChangeOf(topic);
    change.leader = leader;
    change.replicas = change.isr = {1, 2};
    change.directories = {Uuid(), Uuid()};
    Publish({EncodeMetadataRecord(change, 1),
             EncodeMetadataRecord(
                 proto::ConfigRecord{kTopicResource, topic, "min.insync.replicas", "2"}, 0)});
  }
  void SetIsr(const std::vector<int32_t>& isr, absl::string_view topic = kOffsetsTopicName) {
    proto::PartitionChangeRecord change = ChangeOf(topic);
    change.isr = isr;
    Publish({EncodeMetadataRecord(change, 0)});
  }
  // A new leader epoch without a follower, in which the shard loads again.
  void Reload() {
    proto::PartitionChangeRecord change = ChangeOf(kOffsetsTopicName);
    change.leader = 1;
    Publish({EncodeMetadataRecord(change, 0)});
  }
  int64_t LogEnd(absl::string_view topic = kOffsetsTopicName) {
    return broker->replicas().Find(topic, 0)->log().log_end_offset();
  }
  // Broker 2 fetches until it has all that the leader wants to write.
  void Follow(absl::string_view topic = kOffsetsTopicName) {
    const PartitionRef led = broker->replicas().Find(topic, 0);
    for (int64_t end = -1; end < LogEnd(topic); Settle()) {
      end = LogEnd(topic);
      led->Update([&](ReplicaState& state) {
        state.OnFollowerFetch(2, led->leader_epoch(), Offset(end), Offset(end), 0);
      });
    }
  }
  // Commits offset 5 with 4,000 bytes of metadata more often than the shard takes without broker 2.
  void BackUp() {
    const std::string metadata(4'000, 'm');
    proto::OffsetCommitRequest request = a_.CommitRequest(5);
    request.topics[0].partitions[0].committed_metadata = metadata;
    Send(request, 9);
    AdvanceMs(5'000);
    for (int i = 0; i < 100; ++i) Send(request, 9);
  }

  static proto::OffsetFetchResponse Fetched(Exchange& fetch) {
    return fetch.As<proto::OffsetFetchResponse>(7);
  }
  std::shared_ptr<Exchange> AddPartition() {
    proto::AddPartitionsToTxnRequest request;
    request.transactions.push_back({"id", producer_id_, 0, /*verify_only=*/false, {{"t", {0}}}});
    return Send(request, 5);
  }
  static ErrorCode AddError(Exchange& added) {
    const auto response = added.As<proto::AddPartitionsToTxnResponse>(5);
    return response.results_by_transaction.at(0)
        .topic_results.at(0)
        .results_by_partition.at(0)
        .partition_error_code;
  }
  std::shared_ptr<Exchange> EndTransaction() {
    return Send(proto::EndTxnRequest{"id", producer_id_, 0, /*committed=*/true}, 4);
  }
  static ErrorCode EndError(Exchange& ended) {
    return ended.As<proto::EndTxnResponse>(4).error_code;
  }

  int64_t producer_id_ = -1;
};

// --- Groups.

TEST_F(MovingCoordinatorsTest, LostLeadershipAnswersAllThatWaitsAndNamesTheNextCoordinator) {
  Elect(1);
  Join(a_);
  Follow();
  Join(a_);
  b_.group = "other";
  const auto commit = Send(b_.CommitRequest(5), 9);
  ASSERT_FALSE(a_.join->answered() || commit->answered());
  Elect(2);
  EXPECT_EQ(a_.Joined().error_code, kNotCoordinator);
  EXPECT_EQ(CommitError(*commit), kNotCoordinator);
  EXPECT_EQ(Heartbeat(a_), kNotCoordinator);
  EXPECT_EQ(Call(proto::FindCoordinatorRequest{"g"}, 3).host, "other");
  EXPECT_EQ(broker->services().groups->runtime().led_count(), 0u);
  Elect(kNoLeader);
  EXPECT_EQ(FindCoordinator(), kCoordinatorNotAvailable);
}

TEST_F(MovingCoordinatorsTest, NewLeaderShowsTheEndOfItsLogOnlyOnceThatIsCommitted) {
  Form({&a_});
  Elect(1);
  const auto commit = Send(a_.CommitRequest(5), 9);
  Elect(2);
  Elect(1);
  const auto early = Send(FetchRequest(), 7);
  AdvanceMs(5'000);
  EXPECT_EQ(Fetched(*early).error_code, kNotCoordinator);
  const auto fetch = Send(FetchRequest(), 7);
  ASSERT_FALSE(fetch->answered());
  Follow();
  EXPECT_EQ(Fetched(*fetch).topics.at(0).partitions.at(0).committed_offset, 5);
  EXPECT_EQ(Heartbeat(a_), kNone);
}

TEST_F(MovingCoordinatorsTest, TooFewReplicasRefuseCommitsWhileMembersAndReadersGoOn) {
  Form({&a_});
  ASSERT_EQ(Commit(a_, 5), kNone);
  Elect(1);
  SetIsr({1});
  const int64_t end = LogEnd();
  EXPECT_EQ(Commit(a_, 6), kCoordinatorNotAvailable);
  b_.group = "new";
  EXPECT_EQ(JoinError(b_), kCoordinatorNotAvailable);
  EXPECT_EQ(Heartbeat(a_), kNone);
  EXPECT_EQ(Committed(), 5);
  EXPECT_EQ(LogEnd(), end);

  SetIsr({1, 2});
  const auto commit = Send(a_.CommitRequest(7), 9);
  Follow();
  EXPECT_EQ(CommitError(*commit), kNone);
}

class InlineCommitTest : public MovingCoordinatorsTest {
 protected:
  void SetUp() override {
    MovingCoordinatorsTest::SetUp();
    Form({&a_});
    Elect(1);
    Send(a_.CommitRequest(5), 9);  // The first append of an epoch needs a handler.
    Follow();
    processor_lane.Open();
  }
  void TearDown() override {
    processor_lane.Close();
    MovingCoordinatorsTest::TearDown();
  }

  // No handler runs meanwhile.
  std::shared_ptr<Exchange> CommitInline(int64_t appended_count) {
    const int64_t end = LogEnd();
    auto commit = StartOnProcessor(FrameOf(a_.CommitRequest(6), 9));
    processor_lane.RunPosted();
    EXPECT_EQ(LogEnd(), end + appended_count);
    return commit;
  }
};

TEST_F(InlineCommitTest, WaitsForTheFollower) {
  const auto commit = CommitInline(/*appended_count=*/1);
  ASSERT_FALSE(commit->answered());
  Follow();
  ASSERT_TRUE(processor_lane.RunPosted());
  EXPECT_EQ(CommitError(*commit), kNone);
}

TEST_F(InlineCommitTest, IsRefusedWithTooFewReplicas) {
  SetIsr({1});
  EXPECT_EQ(CommitError(*CommitInline(/*appended_count=*/0)), kCoordinatorNotAvailable);
  EXPECT_EQ(Committed(), 5);
}

TEST_F(InlineCommitTest, IsNotConfirmedByADeposedLeader) {
  const auto commit = CommitInline(/*appended_count=*/1);
  Follow();  // The news of the commit waits in the processor's lane.
  Elect(2);
  ASSERT_TRUE(processor_lane.RunPosted());
  Settle();
  EXPECT_EQ(CommitError(*commit), kNotCoordinator);
}

TEST_F(MovingCoordinatorsTest, WritesOutlastTheLackOfReplicasWithoutALoad) {
  Form({&a_});
  Elect(1);
  const auto written = Send(a_.CommitRequest(5), 9);
  const auto unsent = Send(a_.CommitRequest(6), 9);
  SetIsr({1});
  AdvanceMs(5'000);
  EXPECT_EQ(CommitError(*written), kCoordinatorNotAvailable);
  EXPECT_EQ(CommitError(*unsent), kCoordinatorNotAvailable);
  const auto fetch = Send(FetchRequest(), 7);
  EXPECT_FALSE(fetch->answered());
  SetIsr({1, 2});
  Follow();
  EXPECT_EQ(Fetched(*fetch).topics.at(0).partitions.at(0).committed_offset, 6);
  EXPECT_EQ(Heartbeat(a_), kNone);
}

TEST_F(MovingCoordinatorsTest, RecordThatThePartitionTurnedAwayIsWrittenWhenTheReplicasAreBack) {
  Form({&a_});
  Elect(1);
  SetIsr({1});
  const int64_t end = LogEnd();
  const auto leave = Send(proto::LeaveGroupRequest{"g", "", {{a_.id}}}, 5);
  AdvanceMs(2'000);
  EXPECT_EQ(LogEnd(), end);
  ASSERT_FALSE(leave->answered());
  SetIsr({1, 2});
  Follow();
  EXPECT_EQ(leave->As<proto::LeaveGroupResponse>(5).error_code, kNone);
  EXPECT_EQ(LogEnd(), end + 1);
}

TEST_F(MovingCoordinatorsTest, RecordsBehindACommitThatNeverComesAreBounded) {
  Elect(1);
  const int64_t end = LogEnd();
  BackUp();
  EXPECT_EQ(Commit(a_, 6), kCoordinatorNotAvailable);
  Follow();
  EXPECT_LE(LogEnd() - end, ShardWriter::kMaxOverdueBytes / 4'000 + 2);
  EXPECT_EQ(Committed(), 5);
}

TEST_F(MovingCoordinatorsTest, ShardThatIsBackedUpDropsTheOffsetsOfADeletedTopic) {
  Elect(1);
  BackUp();
  Publish({EncodeMetadataRecord(proto::RemoveTopicRecord{ChangeOf("t").topic_id}, 0)});
  Follow();
  EXPECT_EQ(Committed(), -1);
}

// --- Transactions.

TEST_F(MovingCoordinatorsTest, NewCoordinatorSendsMarkersOnlyOnceTheirDecisionIsCommitted) {
  ASSERT_EQ(AddError(*AddPartition()), kNone);
  Elect(1, kTransactionsTopicName);
  const auto ended = EndTransaction();
  Elect(2, kTransactionsTopicName);
  EXPECT_EQ(EndError(*ended), kNotCoordinator);
  EXPECT_EQ(AddError(*AddPartition()), kNotCoordinator);
  Elect(1, kTransactionsTopicName);
  for (int i = 0; i < 5; ++i) AdvanceMs(10'000);
  EXPECT_EQ(LogEnd("t"), 0);
  Follow(kTransactionsTopicName);
  AdvanceMs(1'000);
  EXPECT_EQ(LogEnd("t"), 1);
  const auto repeated = EndTransaction();
  Follow(kTransactionsTopicName);
  EXPECT_EQ(EndError(*repeated), kNone);
}

TEST_F(MovingCoordinatorsTest, TooFewReplicasRefuseTheStepsOfATransaction) {
  ASSERT_EQ(AddError(*AddPartition()), kNone);
  Elect(1, kTransactionsTopicName);
  SetIsr({1}, kTransactionsTopicName);
  EXPECT_EQ(EndError(*EndTransaction()), kCoordinatorNotAvailable);
  const auto successor = Send(proto::InitProducerIdRequest{"id", 60'000}, 4);
  ASSERT_TRUE(successor->answered());
  EXPECT_EQ(successor->As<proto::InitProducerIdResponse>(4).error_code, kCoordinatorNotAvailable);
  SetIsr({1, 2}, kTransactionsTopicName);
  const auto ended = EndTransaction();
  Follow(kTransactionsTopicName);
  EXPECT_EQ(EndError(*ended), kNone);
}

TEST_F(MovingCoordinatorsTest, MarkerIsRepeatedUntilItsPartitionHasEnoughReplicas) {
  ASSERT_EQ(AddError(*AddPartition()), kNone);
  Elect(1, "t");
  SetIsr({1}, "t");
  ASSERT_EQ(EndError(*EndTransaction()), kNone);
  AdvanceMs(1'000);
  EXPECT_EQ(LogEnd("t"), 0);
  SetIsr({1, 2}, "t");
  AdvanceMs(1'000);
  const auto next = AddPartition();
  ASSERT_FALSE(next->answered());
  Follow("t");
  EXPECT_EQ(AddError(*next), kNone);
  EXPECT_EQ(LogEnd("t"), 1);
}

TEST_F(MovingCoordinatorsTest, MarkersOfAnotherBrokerGetOneEntryForEachProducer) {
  Elect(2);
  proto::WriteTxnMarkersRequest request;
  request.markers.push_back({.producer_id = 7, .topics = {{"t", {0}}}});
  request.markers.push_back({.producer_id = 7, .topics = {{kOffsetsTopicName, {0}}}});
  const auto response = Call(request, 2);
  ASSERT_EQ(response.markers.size(), 1u);
  EXPECT_EQ(response.markers[0].topics.at(0).partitions.at(0).error_code, kNone);
  EXPECT_EQ(response.markers[0].topics.at(1).partitions.at(0).error_code, kNotLeaderOrFollower);
}

}  // namespace

}  // namespace gyre
