// The roles of a partition, as its clients see them.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "engine/broker/partitions/partition.h"
#include "engine/broker/partitions/replica_state.h"
#include "gtest/gtest.h"
#include "proto/fetch.h"
#include "proto/list_offsets.h"
#include "tests/unit/broker/partitions/roles_test_util.h"

namespace gyre {
namespace {

constexpr const char* kCheckpoint = "/data/replication-offset-checkpoint";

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

TEST_F(RolesTest, AShortTimeoutOfAProduceHolds) {
  Reassign(1, {1, 2}, {1, 2});
  const auto produce = SendProduce(100);
  AdvanceMs(101);
  EXPECT_EQ(ProduceError(*produce), ErrorCode::kRequestTimedOut);
}

TEST_F(RolesTest, AWaitingProduceIsToldTheNewLeaderAndItsAddress) {
  Register(2, 20);
  Reassign(1, {1, 2}, {1, 2});
  const auto produce = Send(MakeProduce("t", batch_), 10);
  Reassign(2, {1, 2}, {1, 2});
  Pump();
  const auto response = produce->As<proto::ProduceResponse>(10);
  const auto& answer = response.responses.at(0).partition_responses.at(0);
  EXPECT_EQ(answer.error_code, kNotLeader);
  EXPECT_EQ(answer.current_leader.leader_id, 2);
  EXPECT_EQ(answer.current_leader.leader_epoch, 1);
  EXPECT_EQ(response.node_endpoints.at(0).host, "other");
}

TEST_F(RolesTest, AFollowersHighWatermarkStaysWithinItsLog) {
  for (int i = 0; i < 3; ++i) ASSERT_EQ(Produce("t", batch_).error_code, ErrorCode::kNone);
  Reassign(2, {1, 2}, {1, 2});
  const auto truncate = [](PartitionLog& log) { return log.TruncateTo(1); };
  EXPECT_TRUE(absl::IsAborted(partition()->ChangeLogAsFollower(0, truncate)));
  EXPECT_EQ(partition()->high_watermark(), Offset(3));
  ASSERT_TRUE(partition()->ChangeLogAsFollower(1, truncate).ok());
  partition()->OnLeaderHighWatermark(1, Offset(7));
  EXPECT_EQ(partition()->high_watermark(), Offset(1));
  const auto restart = [](PartitionLog& log) { return log.ClearAndStartAt(20); };
  ASSERT_TRUE(partition()->ChangeLogAsFollower(1, restart).ok());
  EXPECT_EQ(partition()->high_watermark(), Offset(20));
}

TEST_F(RolesTest, AllSortedGoesByTopicAndIndex) {
  for (const char* topic : {"e", "b", "d", "a", "c"})
    ASSERT_EQ(CreateTopic(topic, 2), ErrorCode::kNone);
  std::string names;
  for (const PartitionRef& each : broker->replicas().AllSorted())
    names += each->topic_partition().ToString() + " ";
  EXPECT_EQ(names, "a-0 a-1 b-0 b-1 c-0 c-1 d-0 d-1 e-0 e-1 t-0 t-1 ");
}

TEST_F(RolesTest, TheLogOfATopicThatTheClusterLacksIsSetAside) {
  ReplicaManager& replicas = broker->replicas();
  ASSERT_TRUE(replicas.logs().Create({"gone", 0}, Uuid{7, 7}, {}).ok());
  replicas.RemoveStrayLogs(*image(), {});
  EXPECT_EQ(replicas.logs().Find({"gone", 0}), nullptr);
  const auto names = disk.List("/data").value_or(std::vector<std::string>());
  EXPECT_TRUE(std::ranges::any_of(names, [](const std::string& name) {
    return name.starts_with("gone-0") && name.ends_with("-stray");
  }));
}

TEST_F(RolesTest, ADeposedLeaderAcknowledgesNothingAlthoughItLeadsAgain) {
  Reassign(1, {1, 2}, {1, 2});
  const auto produce = SendProduce();
  Reassign(2, {1, 2}, {1, 2});
  Reassign(1, {1, 2}, {1});
  ASSERT_EQ(partition()->high_watermark(), Offset(1));
  EXPECT_EQ(ProduceError(*produce), kNotLeader);
}

TEST_F(RolesTest, ACommitIsToldAlthoughTheLeaderChangesWhileAnotherPartitionWaits) {
  proto::ProduceRequest request = MakeProduce("t", batch_);
  request.topic_data[0].partition_data.push_back({.index = 1, .records = {batch_}});
  file_io.set_immediate(false);
  const auto exchange = Send(request, 9);
  ASSERT_TRUE(file_io.RunOne());
  Pump();
  ASSERT_EQ(partition()->high_watermark(), Offset(1));
  Reassign(2, {1, 2}, {1, 2});
  ASSERT_FALSE(exchange->answered());
  file_io.RunAll();
  EXPECT_EQ(ProduceError(*exchange), ErrorCode::kNone);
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
