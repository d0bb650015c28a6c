// Topics on a disk that is slow, full, failing or missing directories.
#include <cerrno>

#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "proto/create_topics.h"
#include "tests/unit/broker/topics_test_util.h"

namespace gyre {
namespace {

TEST_F(TopicsTest, ACreationIsAnsweredOnlyOnceDurable) {
  file_io.set_immediate(false);
  const auto create = Send(Request({"t"}), 7);
  EXPECT_FALSE(create->answered());
  EXPECT_FALSE(Exists("t"));
  // A second one is judged with the first in mind, and answered after it: its
  // answer is only true once the first is durable.
  const auto again = Send(Request({"t"}), 7);
  EXPECT_FALSE(again->answered());
  file_io.RunAll();
  Pump();
  ASSERT_TRUE(create->answered());
  EXPECT_TRUE(Exists("t"));
  ASSERT_TRUE(again->answered());
  EXPECT_EQ(again->As<proto::CreateTopicsResponse>(7).topics.at(0).error_code,
            ErrorCode::kTopicAlreadyExists);
  file_io.set_immediate(true);
}

TEST_F(TopicsTest, AFullDiskIsToldAndTopicsAreMadeAgainOnceThereIsRoom) {
  ASSERT_EQ(CreateTopic("before"), ErrorCode::kNone);
  Fault fault{Fault::Operation::kWrite};
  fault.error = ENOSPC;
  fault.path_contains = "__cluster_metadata";
  fault.permanent = true;
  disk.InjectFault(fault);
  // The second rests on the first, whose record does not reach the log.
  EXPECT_EQ(CreateTopic("t"), ErrorCode::kKafkaStorageError);
  EXPECT_EQ(CreateTopic("t"), ErrorCode::kKafkaStorageError);
  EXPECT_EQ(Delete("before"), ErrorCode::kKafkaStorageError);
  EXPECT_FALSE(Exists("t"));
  EXPECT_TRUE(Exists("before"));
  EXPECT_TRUE(absl::StrContains(broker->Health().message(), "make room on the disk"))
      << broker->Health();
  disk.ClearFaults();
  EXPECT_EQ(CreateTopic("t"), ErrorCode::kNone);
  EXPECT_EQ(Delete("before"), ErrorCode::kNone);
  EXPECT_TRUE(Exists("t"));
  EXPECT_FALSE(Exists("before"));
}

TEST_F(TopicsTest, AChangeThatWasWrittenBeforeTheDiskWasFullIsKept) {
  file_io.set_immediate(false);
  const auto written = Send(Request({"written"}), 7);
  Fault fault{Fault::Operation::kWrite};
  fault.error = ENOSPC;
  fault.path_contains = "__cluster_metadata";
  fault.permanent = true;
  disk.InjectFault(fault);
  const auto refused = Send(Request({"refused"}), 7);
  Pump();
  EXPECT_FALSE(written->answered());
  file_io.set_immediate(true);
  file_io.RunAll();
  Pump();
  disk.ClearFaults();
  ASSERT_TRUE(written->answered());
  EXPECT_EQ(written->As<proto::CreateTopicsResponse>(7).topics.at(0).error_code, ErrorCode::kNone);
  ASSERT_TRUE(refused->answered());
  EXPECT_EQ(refused->As<proto::CreateTopicsResponse>(7).topics.at(0).error_code,
            ErrorCode::kKafkaStorageError);
  EXPECT_EQ(CreateTopic("written"), ErrorCode::kTopicAlreadyExists);
  EXPECT_EQ(CreateTopic("refused"), ErrorCode::kNone);
}

TEST_F(TopicsTest, ADiskThatFailsIsToldAndNothingMoreIsAccepted) {
  ASSERT_EQ(CreateTopic("before"), ErrorCode::kNone);
  Fault fault{Fault::Operation::kSync};
  fault.path_contains = "__cluster_metadata";
  fault.permanent = true;
  disk.InjectFault(fault);
  EXPECT_EQ(CreateTopic("t"), ErrorCode::kKafkaStorageError);
  disk.ClearFaults();
  EXPECT_EQ(CreateTopic("u"), ErrorCode::kKafkaStorageError);
  EXPECT_FALSE(Exists("t"));
  EXPECT_EQ(Produce("before", MakeBatch("x")).error_code, ErrorCode::kNone) << "others go on";
}

TEST_F(TopicsTest, ATopicWithPartitionsThatCannotBeMadeIsAnsweredWithAnErrorAndNamed) {
  Fault fault{Fault::Operation::kCreateDirectory};
  fault.path_contains = "wide-2";
  fault.permanent = true;
  disk.InjectFault(fault);
  proto::CreateTopicsRequest request;
  for (const char* name : {"wide", "narrow"}) {
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = 30;
    topic.replication_factor = 1;
  }
  const proto::CreateTopicsResponse response = Call(request, 7);
  for (const auto& topic : response.topics) {
    const bool is_wide = topic.name == "wide";
    EXPECT_EQ(topic.error_code, is_wide ? ErrorCode::kKafkaStorageError : ErrorCode::kNone);
    EXPECT_EQ(absl::StrContains(topic.error_message.value_or(""),
                                "The topic was created, but 11 of 30 partitions of topic wide "
                                "cannot be made (2, 20, 21, 22, 23, 24, 25, 26, 27, 28, ...): "),
              is_wide)
        << topic.error_message.value_or("");
  }
  EXPECT_TRUE(absl::StrContains(broker->Health().message(), "11 of 30 partitions of topic wide"))
      << broker->Health();
  EXPECT_EQ(broker->replicas().unmade_count(), 11);
  EXPECT_EQ(broker->replicas().WhyMissing("wide", 29), ErrorCode::kKafkaStorageError);
  EXPECT_EQ(broker->replicas().WhyMissing("wide", 30), ErrorCode::kUnknownTopicOrPartition);
  disk.ClearFaults();
  broker->RetryUnmadePartitions();
  EXPECT_TRUE(broker->Health().ok()) << broker->Health();
  EXPECT_EQ(broker->replicas().unmade_count(), 0);
}

TEST_F(TopicsTest, FilesThatADeletionLeavesAreNamedAndRemovedLater) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  disk.InjectFault({Fault::Operation::kRename, 1, ENOSPC, true, "t-0"});
  EXPECT_EQ(Delete("t"), ErrorCode::kNone);
  broker->RetryUnmadePartitions();
  EXPECT_TRUE(absl::StrContains(broker->Health().message(), "files of a deleted topic are left"))
      << broker->Health();
  disk.ClearFaults();
  broker->RetryUnmadePartitions();
  EXPECT_TRUE(broker->Health().ok()) << broker->Health();
  EXPECT_FALSE(*disk.Exists("/data/t-0"));
}

TEST_F(TopicsTest, ADeletionRemovesTheLogOfAPartitionThatWasNeverServed) {
  disk.InjectFault({Fault::Operation::kWrite, 1, EIO, true, "t-0/partition.metadata"});
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kKafkaStorageError);
  disk.ClearFaults();
  const Uuid id = broker->metadata().Current()->FindTopic("t")->id;
  ASSERT_TRUE(broker->replicas().logs().Create({"t", 0}, id, {}).ok());
  ASSERT_TRUE(*disk.Exists("/data/t-0"));
  EXPECT_EQ(Delete("t"), ErrorCode::kNone);
  EXPECT_FALSE(*disk.Exists("/data/t-0"));
}

TEST_F(TopicsTest, APartitionWhoseDirectoryIsGoneIsRefusedUntilItsTopicIsDeleted) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  ASSERT_EQ(CreateTopic("u"), ErrorCode::kNone);
  ASSERT_EQ(Produce("t", MakeBatch("x")).error_code, ErrorCode::kNone);
  ASSERT_TRUE(Close().ok());
  ASSERT_TRUE(disk.RemoveRecursively("/data/t-0").ok());
  options.seed = 43;  // other topic ids
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Produce("t", MakeBatch("x")).error_code, ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(absl::StrContains(broker->Health().message(), "/data/t-0: is missing"))
      << broker->Health();
  EXPECT_EQ(Produce("u", MakeBatch("x")).error_code, ErrorCode::kNone) << "others go on";
  EXPECT_FALSE(*disk.Exists("/data/t-0"));
  EXPECT_EQ(Delete("t"), ErrorCode::kNone);
  EXPECT_EQ(CreateTopic("t"), ErrorCode::kNone);
  EXPECT_EQ(Produce("t", MakeBatch("x")).base_offset, 0);
  EXPECT_TRUE(Close().ok());
}

TEST_F(TopicsTest, ADataDirectoryThatIsRemovedUnderTheBrokerIsNamed) {
  EXPECT_TRUE(broker->Health().ok()) << broker->Health();
  ASSERT_TRUE(disk.Rename("/data", "/elsewhere").ok());
  EXPECT_TRUE(absl::StrContains(broker->Health().message(), "data directory /data: was removed"))
      << broker->Health();
  ASSERT_TRUE(disk.Rename("/elsewhere", "/data").ok());
  EXPECT_TRUE(broker->Health().ok()) << broker->Health();
}

TEST_F(TopicsTest, AFullDiskIsNamedUntilThereIsRoomOrNobodyAsks) {
  ASSERT_EQ(CreateTopic("t"), ErrorCode::kNone);
  for (const bool retried : {true, false}) {
    disk.SetCapacityBytes(0);
    EXPECT_EQ(Produce("t", MakeBatch("x")).error_code, ErrorCode::kKafkaStorageError);
    EXPECT_TRUE(absl::StrContains(broker->Health().message(),
                                  "partitions that refuse appends: 1; the first: t-0: "))
        << broker->Health();
    disk.SetCapacityBytes(-1);
    if (retried) {
      EXPECT_EQ(Produce("t", MakeBatch("x")).error_code, ErrorCode::kNone);
    } else {
      AdvanceMs(61'000);
    }
    EXPECT_TRUE(broker->Health().ok()) << broker->Health();
  }
}

}  // namespace
}  // namespace gyre
