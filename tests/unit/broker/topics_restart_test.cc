// The metadata log across restarts, crashes and power losses.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/broker/controller/snapshot_format.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/record/batch_builder.h"
#include "gtest/gtest.h"
#include "proto/partition_change_record.h"
#include "proto/partition_record.h"
#include "proto/register_broker_record.h"
#include "proto/topic_record.h"
#include "tests/unit/broker/topics_test_util.h"

namespace gyre {
namespace {

TEST_F(TopicsTest, ACleanRestartKeepsTopicsIdsConfigsDataAndEpochs) {
  ASSERT_EQ(CreateTopic("t", 2, {{"max.message.bytes", "2000"}}), ErrorCode::kNone);
  ASSERT_EQ(Produce("t", MakeBatch("x", 3)).error_code, ErrorCode::kNone);
  const auto before = broker->metadata().Current()->FindTopic("t");
  ASSERT_TRUE(Close().ok());
  ASSERT_TRUE(Open().ok());
  const auto after = broker->metadata().Current()->FindTopic("t");
  ASSERT_NE(after, nullptr);
  EXPECT_EQ(after->id, before->id);
  EXPECT_EQ(after->configs, before->configs);
  EXPECT_EQ(after->partitions, before->partitions);
  EXPECT_EQ(broker->replicas().Find("t", 0)->leader_epoch(), 0);
  EXPECT_EQ(broker->replicas().Find("t", 0)->high_watermark(), Offset(3));
  EXPECT_EQ(Produce("t", MakeBatch("x", 1, 3000)).error_code, ErrorCode::kMessageTooLarge);
  EXPECT_EQ(Produce("t", MakeBatch("x")).base_offset, 3);
}

TEST_F(TopicsTest, EachStartIsANewEpochOfTheMetadataLog) {
  const int32_t first = broker->metadata().Current()->epoch();
  EXPECT_EQ(first, 1);
  ASSERT_TRUE(Close().ok());
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(broker->metadata().Current()->epoch(), 2);
  Crash();
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(broker->metadata().Current()->epoch(), 3);
}

TEST_F(TopicsTest, AnUncleanStartRaisesEveryLeaderEpochBeforeTheFirstAppend) {
  ASSERT_EQ(CreateTopic("t", 2), ErrorCode::kNone);
  ASSERT_EQ(Produce("t", MakeBatch("x")).error_code, ErrorCode::kNone);
  Crash();
  disk.PowerLoss(PowerLossMode::kDropUnsynced);
  ASSERT_TRUE(Open().ok());
  const auto topic = broker->metadata().Current()->FindTopic("t");
  EXPECT_EQ(topic->partitions[0].leader_epoch, 1);
  EXPECT_EQ(topic->partitions[1].leader_epoch, 1);
  EXPECT_EQ(broker->replicas().Find("t", 0)->leader_epoch(), 1);
  EXPECT_EQ(broker->replicas().Find("t", 0)->log().latest_leader_epoch(), 1);
  EXPECT_EQ(broker->replicas().Find("t", 0)->high_watermark(), Offset(1));
  EXPECT_EQ(Produce("t", MakeBatch("y")).base_offset, 1);
}

TEST_F(TopicsTest, PartitionsThatKafkaLeftWithoutALeaderAreLedAgain) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  const Uuid id = broker->metadata().Current()->FindTopic("t")->id;
  ASSERT_TRUE(Close().ok());
  // The last record that Kafka writes before it stops cleanly.
  proto::PartitionChangeRecord change;
  change.partition_id = 0;
  change.topic_id = id;
  change.leader = kNoLeader;
  change.isr.emplace();
  AppendToMetadataLog(EncodeMetadataRecord(change, 0));
  ASSERT_TRUE(Open().ok());
  const auto topic = broker->metadata().Current()->FindTopic("t");
  EXPECT_EQ(topic->partitions[0].leader, broker->config().node_id);
  EXPECT_EQ(topic->partitions[0].isr, std::vector<int32_t>{broker->config().node_id});
  EXPECT_EQ(topic->partitions[0].leader_epoch, 2);
  EXPECT_EQ(broker->replicas().Find("t", 0)->leader_epoch(), 2);
  EXPECT_EQ(Produce("t", MakeBatch("x")).error_code, ErrorCode::kNone);
}

TEST_F(TopicsTest, APartitionOfWhichAnotherReplicaMayKnowMoreStaysWithoutALeader) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  const Uuid id = broker->metadata().Current()->FindTopic("t")->id;
  const int32_t broker_id = broker->config().node_id;
  ASSERT_TRUE(Close().ok());
  proto::PartitionChangeRecord change;
  change.partition_id = 0;
  change.topic_id = id;
  change.leader = kNoLeader;
  change.replicas = std::vector<int32_t>{broker_id, broker_id + 1};
  change.isr = std::vector<int32_t>{broker_id + 1};
  AppendToMetadataLog(EncodeMetadataRecord(change, 0));
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(broker->metadata().Current()->FindTopic("t")->partitions[0].leader, kNoLeader);
}

TEST_F(TopicsTest, TheBrokerIsRegisteredAndItsEpochIsTheRecordsOffset) {
  const auto& brokers = broker->metadata().Current()->brokers();
  ASSERT_EQ(brokers.size(), 1u);
  EXPECT_FALSE(brokers.at(1).fenced);
  EXPECT_EQ(brokers.at(1).epoch, broker->metadata_store().broker_epoch());
  EXPECT_EQ(brokers.at(1).endpoints.at(0).host, "127.0.0.1");
  // LeaderChange, 7 bootstrap records, RegisterController, RegisterBroker.
  EXPECT_EQ(brokers.at(1).epoch, 9);
}

TEST_F(TopicsTest, ATopicThatACrashLeftHalfMadeIsThereAfterTheRestart) {
  // The power goes after the metadata record, before the partition's directory.
  Fault fault{Fault::Operation::kCreateDirectory};
  fault.path_contains = "half";
  fault.permanent = true;
  disk.InjectFault(fault);
  CreateTopic("half");
  disk.ClearFaults();
  Crash();
  disk.PowerLoss(PowerLossMode::kDropUnsynced);
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Produce("half", MakeBatch("x")).error_code, ErrorCode::kNone);
}

TEST_F(TopicsTest, CheckpointEntriesOfUnknownPartitionsAreForgotten) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  ASSERT_EQ(Produce("t", MakeBatch("x")).error_code, ErrorCode::kNone);
  ASSERT_TRUE(Close().ok());
  // The checkpoint names a removed topic, and a partition that "t" does not have.
  ASSERT_TRUE(disk.WriteFileAtomically("/data/recovery-point-offset-checkpoint",
                                       "0\n3\nghost 0 5\nt 0 1\nt 7 5\n")
                  .ok());
  options.seed = 43;  // other topic ids
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Produce("t", MakeBatch("x")).base_offset, 1);
  EXPECT_EQ(broker->logs().Find({"ghost", 0}), nullptr);
  EXPECT_EQ(broker->logs().Find({"t", 7}), nullptr);
  EXPECT_EQ(CreateTopic("ghost"), ErrorCode::kNone);
  EXPECT_EQ(Produce("ghost", MakeBatch("x")).base_offset, 0);
  EXPECT_TRUE(Close().ok());
}

TEST_F(TopicsTest, ATopicThatACrashLeftHalfDeletedIsGoneAfterTheRestart) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  Fault fault{Fault::Operation::kRename};
  fault.path_contains = "t-0";
  fault.permanent = true;
  disk.InjectFault(fault);
  EXPECT_EQ(Delete("t"), ErrorCode::kNone);
  disk.ClearFaults();
  EXPECT_TRUE(*disk.Exists("/data/t-0"));
  Crash();
  ASSERT_TRUE(Open().ok());
  EXPECT_FALSE(Exists("t"));
  EXPECT_FALSE(*disk.Exists("/data/t-0"));
}

TEST_F(TopicsTest, EveryAnsweredCreationSurvivesAPowerLossAtAnyPoint) {
  // Creations go on until the disk stops answering; what was acknowledged must
  // be there afterwards.
  for (uint64_t point = 1; point <= 60; ++point) {
    TestBroker node;
    ASSERT_TRUE(node.Open().ok());
    node.disk.PowerOffAt(point);
    std::vector<std::string> acknowledged;
    for (int i = 0; i < 4; ++i) {
      const std::string name = "t" + std::to_string(i);
      if (node.CreateTopic(name) == ErrorCode::kNone) acknowledged.push_back(name);
    }
    node.Crash();
    node.disk.PowerLoss(PowerLossMode::kDropUnsynced);
    const absl::Status opened = node.Open();
    ASSERT_TRUE(opened.ok()) << "power-off at " << point << ": " << opened;
    for (const std::string& name : acknowledged) {
      EXPECT_NE(node.broker->metadata().Current()->FindTopic(name), nullptr)
          << name << ", power-off at " << point;
      EXPECT_EQ(node.Produce(name, MakeBatch("x")).error_code, ErrorCode::kNone);
    }
  }
}

TEST_F(TopicsTest, ANewLeaderIsNoLongerListedAsEligible) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  const Uuid id = broker->metadata().Current()->FindTopic("t")->id;
  ASSERT_TRUE(Close().ok());
  proto::PartitionChangeRecord change;
  change.partition_id = 0;
  change.topic_id = id;
  change.leader = kNoLeader;
  change.isr.emplace();
  change.eligible_leader_replicas = std::vector<int32_t>{1};
  AppendToMetadataLog(EncodeMetadataRecord(change, 2));
  ASSERT_TRUE(Open().ok());
  const auto topic = broker->metadata().Current()->FindTopic("t");
  EXPECT_EQ(topic->partitions[0].isr, std::vector<int32_t>{1});
  EXPECT_TRUE(topic->partitions[0].eligible_leader_replicas.empty());
}

TEST_F(TopicsTest, TheOtherBrokerOfAFormerClusterIsFencedAndLosesItsLeadership) {
  ASSERT_EQ(CreateTopic("t", 2), ErrorCode::kNone);
  const Uuid id = broker->metadata().Current()->FindTopic("t")->id;
  ASSERT_TRUE(Close().ok());
  proto::RegisterBrokerRecord other;
  other.broker_id = 2;
  other.fenced = false;
  AppendToMetadataLog(EncodeMetadataRecord(other, 0));
  for (const int32_t index : {0, 1}) {
    proto::PartitionChangeRecord change;
    change.partition_id = index;
    change.topic_id = id;
    change.leader = 2;
    change.replicas = std::vector<int32_t>{2, 1};
    change.isr = index == 0 ? std::vector<int32_t>{2, 1} : std::vector<int32_t>{2};
    AppendToMetadataLog(EncodeMetadataRecord(change, 0));
  }
  ASSERT_TRUE(Open().ok());
  const auto image = broker->metadata().Current();
  EXPECT_TRUE(image->brokers().at(2).fenced);
  EXPECT_EQ(Produce("t", MakeBatch("x")).error_code, ErrorCode::kNone);
  EXPECT_EQ(image->FindTopic("t")->partitions[1].leader, 2) << "this broker may lack records";
}

TEST_F(TopicsTest, ASnapshotStandsForTheBeginningOfTheLog) {
  ASSERT_EQ(CreateTopic("in_the_log"), ErrorCode::kNone);
  ASSERT_TRUE(Close().ok());
  // Offsets 0..3 are the log's own first batches; Kafka would have removed them.
  proto::TopicRecord topic;
  topic.name = "in_the_snapshot";
  topic.topic_id = Uuid{7, 7};
  proto::PartitionRecord partition;
  partition.topic_id = topic.topic_id;
  partition.partition_id = 0;
  partition.replicas = partition.isr = {1};
  partition.leader = 1;
  partition.leader_epoch = partition.partition_epoch = 0;
  MetadataDelta delta(std::make_shared<const MetadataImage>());
  ASSERT_TRUE(delta.Apply(EncodeMetadataRecord(topic, 0)).ok());
  ASSERT_TRUE(delta.Apply(EncodeMetadataRecord(partition, 0)).ok());
  ASSERT_TRUE(disk.WriteFileAtomically(
                      "/data/__cluster_metadata-0/00000000000000000004-0000000001.checkpoint",
                      EncodeMetadataSnapshot(*delta.Finish(3, 1), {}, kTestNow))
                  .ok());
  ASSERT_TRUE(disk.WriteFileAtomically("/data/log-start-offset-checkpoint",
                                       "0\n1\n__cluster_metadata 0 4\n")
                  .ok());
  ASSERT_TRUE(Open().ok());
  EXPECT_TRUE(Exists("in_the_snapshot"));
  EXPECT_TRUE(Exists("in_the_log"));
  EXPECT_EQ(Produce("in_the_snapshot", MakeBatch("x")).error_code, ErrorCode::kNone);
}

TEST_F(TopicsTest, ALogWithoutItsBeginningAndWithoutASnapshotIsRefused) {
  ASSERT_TRUE(Close().ok());
  ASSERT_TRUE(disk.WriteFileAtomically("/data/log-start-offset-checkpoint",
                                       "0\n1\n__cluster_metadata 0 4\n")
                  .ok());
  const absl::Status opened = Open();
  EXPECT_TRUE(absl::IsDataLoss(opened)) << opened;
}

}  // namespace
}  // namespace gyre
