// A whole broker, number 1, under metadata that names other brokers.
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/replica_state.h"
#include "gtest/gtest.h"
#include "proto/fetch.h"
#include "proto/list_offsets.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

class RolesTest : public BrokerTest {
 protected:
  using Ids = std::vector<int32_t>;
  static constexpr ErrorCode kNotLeader = ErrorCode::kNotLeaderOrFollower;
  static constexpr const char* kCheckpoint = "/data/replication-offset-checkpoint";

  void SetUp() override {
    BrokerTest::SetUp();
    ASSERT_EQ(CreateTopic("t", 2), ErrorCode::kNone);
    topic_ = *broker->metadata().Current()->FindTopic("t");
    broker->replicas().SetStandalone(false);
  }
  void TearDown() override {
    if (broker != nullptr) broker->replicas().CheckInvariants();
  }

  // Changes partition 0 as a controller would. No handler runs.
  void Reassign(int32_t leader, Ids replicas, Ids isr) {
    PartitionImage& image = topic_.partitions[0];
    if (std::exchange(image.leader, leader) != leader) ++image.leader_epoch;
    ++image.partition_epoch;
    image.replicas = std::move(replicas);
    image.isr = std::move(isr);
    broker->replicas().Apply({}, {std::make_shared<const TopicImage>(topic_)});
    broker->replicas().CheckInvariants();
  }
  PartitionRef partition() { return broker->replicas().Find("t", 0); }
  void FollowerFetches(int32_t id, int64_t offset) {
    const PartitionRef led = partition();
    led->Update([&](ReplicaState& state) {
      state.OnFollowerFetch(id, led->leader_epoch(), Offset(offset),
                            Offset(led->log().log_end_offset()), 0);
    });
  }

  std::shared_ptr<Exchange> SendProduce(int32_t timeout_ms = 1000) {
    proto::ProduceRequest request = MakeProduce("t", batch_);
    request.timeout_ms = timeout_ms;
    return Send(request, 9);
  }
  ErrorCode ProduceError(Exchange& exchange) {
    Pump();
    return exchange.As<proto::ProduceResponse>(9)
        .responses.at(0)
        .partition_responses.at(0)
        .error_code;
  }
  proto::FetchRequest MakeFetch(int32_t max_wait_ms) {
    proto::FetchRequest request{.max_wait_ms = max_wait_ms, .min_bytes = 1, .max_bytes = 1 << 20};
    request.topics.push_back({.topic = "t", .topic_id = topic_.id});
    request.topics[0].partitions.push_back({.partition_max_bytes = 1 << 20});
    return request;
  }
  proto::FetchResponse::Partition FetchNow() {
    return Call(MakeFetch(0), 17).responses.at(0).partitions.at(0);
  }
  ErrorCode FetchError(Exchange& exchange) {
    Pump();
    return exchange.As<proto::FetchResponse>(17).responses.at(0).partitions.at(0).error_code;
  }

  TopicImage topic_;
  const std::string batch_ = MakeBatch("x");
};

TEST_F(RolesTest, AFollowerServesNoClientAndStartsNoEpoch) {
  Reassign(2, {1, 2}, {1, 2});
  EXPECT_EQ(Produce("t", batch_, 1).error_code, kNotLeader);
  EXPECT_EQ(FetchNow().error_code, kNotLeader);
  EXPECT_NE(FetchNow().current_leader.leader_id, 1);
  proto::ListOffsetsRequest list{.replica_id = -1};
  list.topics.push_back({.name = "t", .partitions = {{.timestamp = -1}}});
  EXPECT_EQ(Call(list, 6).topics.at(0).partitions.at(0).error_code, kNotLeader);
  EXPECT_EQ(partition()->DeleteRecordsBefore(Offset(0)), kNotLeader);
  EXPECT_EQ(partition()->log().log_end_offset(), 0);
  EXPECT_EQ(partition()->log().latest_leader_epoch(), 0);
}

TEST_F(RolesTest, DurableRecordsWaitForTheFollowerInSync) {
  Reassign(1, {1, 2}, {1, 2});
  const auto produce = SendProduce();
  EXPECT_EQ(partition()->log().durable_offset(), 1);
  EXPECT_FALSE(produce->answered());
  EXPECT_EQ(FetchNow().records.bytes(), "");
  FollowerFetches(2, 1);
  EXPECT_EQ(ProduceError(*produce), ErrorCode::kNone);
  EXPECT_EQ(FetchNow().records.bytes().size(), batch_.size());
}

TEST_F(RolesTest, AProduceWithoutATimeoutDoesNotWaitForAFollowerForEver) {
  Reassign(1, {1, 2}, {1, 2});
  const auto produce = SendProduce(0);
  AdvanceMs(1001);
  EXPECT_EQ(ProduceError(*produce), ErrorCode::kRequestTimedOut);
}

TEST_F(RolesTest, ADeposedLeaderAcknowledgesNothingAlthoughItLeadsAgain) {
  Reassign(1, {1, 2}, {1, 2});
  const auto produce = SendProduce();
  Reassign(2, {1, 2}, {1, 2});
  Reassign(1, {1, 2}, {1});
  ASSERT_EQ(partition()->high_watermark(), Offset(1));
  EXPECT_EQ(ProduceError(*produce), kNotLeader);
}

TEST_F(RolesTest, AQueuedAppendIsRefusedAfterTheChangeOfRole) {
  // A processor leaves the write of so large a batch to a handler.
  Append append(MakeBatch("x", 1, AppendRequest::kMaxUnblockedBytes));
  append.request.must_not_block = true;
  partition()->AppendAsLeader(&append.request);
  ASSERT_EQ(append.done_count, 0);
  Reassign(2, {1, 2}, {1, 2});
  Pump();
  EXPECT_EQ(append.request.error, kNotLeader);
  EXPECT_EQ(partition()->log().log_end_offset(), 0);
}

TEST_F(RolesTest, MinInsyncReplicasRefusesAcksAllBeforeAndAfterTheAppend) {
  topic_.configs["min.insync.replicas"] = "2";
  Reassign(1, {1, 2}, {1, 2});
  const auto produce = SendProduce();
  Reassign(1, {1, 2}, {1});
  EXPECT_EQ(ProduceError(*produce), ErrorCode::kNotEnoughReplicasAfterAppend);
  EXPECT_EQ(Produce("t", batch_).error_code, ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(Produce("t", batch_, 1).base_offset, 1);
  EXPECT_EQ(partition()->high_watermark(), Offset(0));
  Reassign(1, {1}, {1});
  EXPECT_EQ(Produce("t", batch_).base_offset, 2);
}

TEST_F(RolesTest, AStandaloneBrokerWaitsForNoReplicaOfAFormerCluster) {
  broker->replicas().SetStandalone(true);
  topic_.configs["min.insync.replicas"] = "3";
  Reassign(1, {1, 2, 3}, {1, 2});
  EXPECT_EQ(Produce("t", batch_).error_code, ErrorCode::kNone);
}

TEST_F(RolesTest, WaitingFetchesNoticeTheLossOfLeadership) {
  const auto plain = Send(MakeFetch(60'000), 17);
  proto::FetchRequest request = MakeFetch(0);
  request.session_epoch = 0;
  request.session_id = Call(request, 17).session_id;
  request.session_epoch = 1;
  request.max_wait_ms = 60'000;
  request.topics.clear();
  const auto in_session = Send(request, 17);
  ASSERT_FALSE(plain->answered() || in_session->answered());
  Reassign(2, {1, 2}, {1, 2});
  EXPECT_EQ(FetchError(*plain), kNotLeader);
  EXPECT_EQ(FetchError(*in_session), kNotLeader);
}

TEST_F(RolesTest, AReplicaThatMovesAwayIsDeletedAndMayComeBack) {
  Reassign(1, {1, 2}, {1, 2});
  const auto produce = SendProduce();
  const auto fetch = Send(MakeFetch(60'000), 17);
  Reassign(2, {2}, {2});
  EXPECT_EQ(ProduceError(*produce), kNotLeader);
  EXPECT_EQ(FetchError(*fetch), kNotLeader);
  EXPECT_EQ(Produce("t", batch_).error_code, kNotLeader);
  EXPECT_FALSE(disk.List("/data/t-0").ok());
  EXPECT_TRUE(disk.List("/data/t-1").ok());
  EXPECT_EQ(broker->replicas().WhyMissing("t", 2), ErrorCode::kUnknownTopicOrPartition);
  Reassign(2, {1, 2}, {2});
  EXPECT_EQ(partition()->log().log_end_offset(), 0);
}

TEST_F(RolesTest, RepeatingAFailedDeletionSparesTheTopicsOtherPartitions) {
  Fault fault{Fault::Operation::kRename};
  fault.path_contains = "t-0";
  disk.InjectFault(fault);
  Reassign(2, {2}, {2});
  ASSERT_TRUE(broker->replicas().needs_retry());
  broker->replicas().RetryUnmade();
  EXPECT_FALSE(disk.List("/data/t-0").ok());
  EXPECT_TRUE(disk.List("/data/t-1").ok());
}

TEST_F(RolesTest, OnlyAPartitionWithOtherReplicasHasItsHighWatermarkCheckpointed) {
  ASSERT_EQ(Produce("t", batch_).error_code, ErrorCode::kNone);
  ASSERT_TRUE(broker->replicas().logs().WriteCheckpoints().ok());
  EXPECT_FALSE(disk.ReadFile(kCheckpoint).ok());
  Reassign(1, {1, 2}, {1, 2});
  ASSERT_EQ(Produce("t", batch_, 1).error_code, ErrorCode::kNone);
  ASSERT_TRUE(Close().ok());
  EXPECT_EQ(disk.ReadFile(kCheckpoint).value_or(""), "0\n1\nt 0 1\n");

  const auto directory = DataDirectory::Open(disk, "/data", {}).value();
  const auto logs = LogManager::Open(*directory, {.file_io = &file_io, .clock = &clock}).value();
  const auto reopened = MakeRef<Partition>(topic_.id, logs->Find({"t", 0}), 1);
  ASSERT_TRUE(reopened->Assign({1, 1, 9, {1, 2}, {1, 2}}).ok());
  EXPECT_EQ(reopened->log().durable_offset(), 2);
  EXPECT_EQ(reopened->high_watermark(), Offset(1));
}

TEST_F(RolesTest, ADeletedTopicLeavesNoHighWatermarkToItsSuccessor) {
  Reassign(1, {1, 2}, {1, 2});
  ASSERT_TRUE(broker->replicas().logs().WriteCheckpoints().ok());
  broker->replicas().Apply({std::make_shared<const TopicImage>(topic_)}, {});
  EXPECT_EQ(disk.ReadFile(kCheckpoint).value_or(""), "0\n0\n");
}

TEST_F(RolesTest, CheckInvariantsFindsAnEpochThatBypassedThePartition) {
  EXPECT_DEATH(
      {
        partition()->log().StartLeaderEpoch(9).IgnoreError();
        broker->replicas().CheckInvariants();
      },
      "latest_leader_epoch");
}

}  // namespace
}  // namespace gyre
