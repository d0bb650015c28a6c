// DeleteRecords, OffsetForLeaderEpoch, DescribeLogDirs, and the special timestamps of ListOffsets.
#include <cerrno>
#include <cstdint>
#include <string>
#include <utility>

#include "engine/fs/file_system.h"
#include "gtest/gtest.h"
#include "proto/delete_records.h"
#include "proto/describe_log_dirs.h"
#include "proto/list_offsets.h"
#include "proto/offset_for_leader_epoch.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {
namespace {

using Answer = std::pair<ErrorCode, int64_t>;

Answer At(int64_t offset) { return {ErrorCode::kNone, offset}; }
Answer Refused(ErrorCode error) { return {error, -1}; }

class LogApisTest : public BrokerTest {
 protected:
  void SetUp() override {
    BrokerTest::SetUp();
    ASSERT_EQ(CreateTopic("t", 2), ErrorCode::kNone);
    Produce("t", MakeBatch("a", 5));
  }

  void LosePower() {
    Crash();
    disk.PowerLoss(PowerLossMode::kDropUnsynced);
    ASSERT_TRUE(Open().ok());
  }

  Answer Delete(int64_t offset, absl::string_view topic = "t", int16_t version = 2) {
    proto::DeleteRecordsRequest request;
    request.topics.push_back({.name = topic, .partitions = {{.offset = offset}}});
    const auto out = Call(request, version).topics.at(0).partitions.at(0);
    return {out.error_code, out.low_watermark};
  }

  Answer List(int64_t timestamp, int16_t version = 10) {
    proto::ListOffsetsRequest request;
    request.topics.push_back({.name = "t", .partitions = {{.timestamp = timestamp}}});
    const auto out = Call(request, version).topics.at(0).partitions.at(0);
    return {out.error_code, out.offset};
  }

  Answer EndOf(const proto::OffsetForLeaderEpochRequest::Partition& asked, int16_t version = 4) {
    proto::OffsetForLeaderEpochRequest request;
    request.topics.push_back({.topic = "t", .partitions = {asked}});
    const auto out = Call(request, version).topics.at(0).partitions.at(0);
    return {out.error_code, out.end_offset};
  }
};

TEST_F(LogApisTest, AnAnsweredDeletionSurvivesAPowerLoss) {
  for (int16_t version = 0; version <= 2; ++version) {
    EXPECT_EQ(Delete(version + 1, "t", version), At(version + 1));
    LosePower();
    EXPECT_EQ(List(-2), At(version + 1));
  }
  EXPECT_EQ(Delete(1), At(3));
}

TEST_F(LogApisTest, OnlyTheLastOffsetOfARepeatedPartitionIsDeletedTo) {
  proto::DeleteRecordsRequest request;
  request.topics.push_back({.name = "t", .partitions = {{.offset = 4}, {.offset = 1}}});
  EXPECT_EQ(Call(request, 2).topics.at(0).partitions.size(), 1u);
  EXPECT_EQ(List(-2), At(1));
}

TEST_F(LogApisTest, ADeletionStopsAtTheHighWatermark) {
  file_io.set_immediate(false);
  Produce("t", MakeBatch("unsettled"), 1);
  EXPECT_EQ(Delete(6), Refused(ErrorCode::kOffsetOutOfRange));
  EXPECT_EQ(Delete(-2), Refused(ErrorCode::kOffsetOutOfRange));
  EXPECT_EQ(Delete(-1), At(5));
}

TEST_F(LogApisTest, CompactedInternalAndUnknownTopicsRefuseDeletions) {
  CreateTopic("compacted", 1, {{"cleanup.policy", "compact"}});
  CreateTopic("both", 1, {{"cleanup.policy", "compact,delete"}});
  CreateTopic("__transaction_state");
  EXPECT_EQ(Delete(0, "compacted"), Refused(ErrorCode::kPolicyViolation));
  EXPECT_EQ(Delete(0, "both"), At(0));
  EXPECT_EQ(Delete(0, "__transaction_state"), Refused(ErrorCode::kInvalidTopic));
  EXPECT_EQ(Delete(0, "__cluster_metadata"), Refused(ErrorCode::kUnknownTopicOrPartition));
}

TEST_F(LogApisTest, ADeletionWhoseCheckpointFailedIsRefusedAndCanBeRepeated) {
  disk.InjectFault({Fault::Operation::kWrite, 1, ENOSPC, false, "log-start"});
  EXPECT_EQ(Delete(2), Refused(ErrorCode::kKafkaStorageError));
  EXPECT_EQ(Delete(2), At(2));
  LosePower();
  EXPECT_EQ(List(-2), At(2));
}

TEST_F(LogApisTest, ACheckpointedStartBeyondTheLogEndHidesNoNewRecords) {
  ASSERT_TRUE(disk.WriteFileAtomically("/data/log-start-offset-checkpoint", "0\n1\nt 0 9\n").ok());
  LosePower();
  const int64_t offset = Produce("t", MakeBatch("b")).base_offset;
  LosePower();
  EXPECT_EQ(List(-2), At(offset));
}

TEST_F(LogApisTest, EachSpecialTimestampIsServedFromItsVersionOn) {
  Delete(1);
  EXPECT_EQ(List(-3, 7), At(4));
  EXPECT_EQ(List(-4, 8), At(1));
  EXPECT_EQ(List(-5, 9), At(-1));
  for (const Answer& answer : {List(-3, 6), List(-4, 7), List(-5, 8), List(-6, 10)}) {
    EXPECT_EQ(answer, Refused(ErrorCode::kUnsupportedVersion));
  }
  Delete(-1);
  EXPECT_EQ(List(-3), At(-1));
}

TEST_F(LogApisTest, TheLongestLegalNameIsFoundAndLongerNamesAreUnknown) {
  ASSERT_EQ(CreateTopic(std::string(249, 'x')), ErrorCode::kNone);
  EXPECT_EQ(Delete(0, std::string(249, 'x')), At(0));
  EXPECT_EQ(Delete(0, std::string(32767, 'x')), Refused(ErrorCode::kUnknownTopicOrPartition));
}

TEST_F(LogApisTest, AnEpochEndsWhereTheNextBegins) {
  LosePower();
  const int32_t epoch = broker->replicas().Find("t", 0)->leader_epoch();
  ASSERT_GT(epoch, 0);
  Produce("t", MakeBatch("b", 2));
  for (int16_t version = 2; version <= 4; ++version) {
    EXPECT_EQ(EndOf({.leader_epoch = 0}, version), At(5));
  }
  EXPECT_EQ(EndOf({.leader_epoch = epoch}), At(7));
  EXPECT_EQ(EndOf({.leader_epoch = epoch + 1}), At(-1));
  EXPECT_EQ(EndOf({.current_leader_epoch = 0}), Refused(ErrorCode::kFencedLeaderEpoch));
  EXPECT_EQ(EndOf({.current_leader_epoch = epoch + 1}), Refused(ErrorCode::kUnknownLeaderEpoch));
  EXPECT_EQ(EndOf({.partition = 2}), Refused(ErrorCode::kUnknownTopicOrPartition));
  Delete(6);
  EXPECT_EQ(EndOf({.leader_epoch = 0}), At(6));
}

TEST_F(LogApisTest, LogDirsListEveryPartitionWithTheSizeOfItsRecords) {
  proto::DescribeLogDirsRequest request;
  request.topics.reset();
  for (int16_t version = 1; version <= 5; ++version) {
    const auto result = Call(request, version).results.at(0);
    EXPECT_EQ(result.log_dir, "/data");
    ASSERT_EQ(result.topics.size(), 1u);
    EXPECT_EQ(result.topics[0].partitions.at(0).partition_size, MakeBatch("a", 5).size());
    EXPECT_EQ(result.topics[0].partitions.at(1).partition_size, 0);
  }
}

TEST_F(LogApisTest, LogDirsLeaveOutUnknownAndRepeatedPartitions) {
  proto::DescribeLogDirsRequest request;
  auto& topics = request.topics.emplace();
  EXPECT_TRUE(Call(request, 5).results.at(0).topics.empty());
  topics = {{.topic = "t", .partitions = {1, 1, 2, -1}}, {.topic = "unknown", .partitions = {0}}};
  const auto result = Call(request, 5).results.at(0);
  ASSERT_EQ(result.topics.size(), 1u);
  ASSERT_EQ(result.topics[0].partitions.size(), 1u);
  EXPECT_EQ(result.topics[0].partitions[0].partition_index, 1);
}

TEST(LogDirsOnDiskTest, TheDiskHasASizeAndARemovedDirectoryIsAnError) {
  TestBroker node;
  node.options.file_system = &FileSystem::Real();
  node.options.log_dir = ::testing::TempDir() + "/log_dirs_on_disk";
  ASSERT_TRUE(node.Open().ok());
  const proto::DescribeLogDirsRequest request;
  const auto result = node.Call(request, 4).results.at(0);
  EXPECT_GE(result.usable_bytes, 0);
  EXPECT_GT(result.total_bytes, result.usable_bytes);
  ASSERT_TRUE(FileSystem::Real().RemoveRecursively(node.options.log_dir).ok());
  EXPECT_EQ(node.Call(request, 4).results.at(0).error_code, ErrorCode::kKafkaStorageError);
}

}  // namespace
}  // namespace gyre
