// The coordinator and its log: slow, full and broken disks, foreign records, a changed topic.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "engine/broker/groups/group_records.h"
#include "engine/broker/metadata/metadata_record.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/record/batch_builder.h"
#include "gtest/gtest.h"
#include "proto/incremental_alter_configs.h"
#include "proto/list_groups.h"
#include "proto/partition_record.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/groups/group_test_broker.h"

namespace gyre {

namespace {

using enum ErrorCode;

class OffsetsTopicTest : public GroupTest {
 protected:
  void Plant(std::optional<absl::string_view> key, std::optional<absl::string_view> value) {
    client_id = "__admin_client";
    const std::string batch = BatchBuilder().Add(clock.WallTimeMs(), key, value).Build();
    ASSERT_EQ(Produce(kOffsetsTopicName, batch).error_code, kNone);
  }
  void SetConfig(absl::string_view name, absl::string_view value) {
    constexpr int8_t kTopicResource = 2;
    proto::IncrementalAlterConfigsRequest request;
    request.resources.push_back(
        {kTopicResource, kOffsetsTopicName, {{.name = name, .value = value}}});
    ASSERT_EQ(Call(request, 1).responses.at(0).error_code, kNone);
  }
  bool HealthSays(absl::string_view words) {
    return absl::StrContains(broker->Health().message(), words);
  }
  void FinishOneSync() {
    EXPECT_TRUE(file_io.RunOne());
    Pump();
  }
};

TEST_F(OffsetsTopicTest, AnswersWaitForTheDiskAndShareItsSyncs) {
  file_io.set_immediate(false);
  std::vector<std::shared_ptr<Exchange>> commits(100);
  for (auto& commit : commits) commit = Send(a_.CommitRequest(5), 9);
  const auto fetch = Send(FetchRequest(), 7);
  EXPECT_FALSE(commits[0]->answered());
  FinishOneSync();
  EXPECT_EQ(CommitError(*commits[0]), kNone);
  EXPECT_FALSE(commits[1]->answered());
  EXPECT_FALSE(fetch->answered());
  FinishOneSync();
  EXPECT_EQ(CommitError(*commits.back()), kNone);
  EXPECT_TRUE(fetch->answered());
}

TEST_F(OffsetsTopicTest, SlowDiskTimesTheAnswerOutAndKeepsTheRecord) {
  file_io.set_immediate(false);
  const auto commit = Send(a_.CommitRequest(5), 9);
  const auto fetch = Send(FetchRequest(), 7);
  AdvanceMs(5'000);
  EXPECT_EQ(CommitError(*commit), kCoordinatorNotAvailable);
  EXPECT_EQ(fetch->As<proto::OffsetFetchResponse>(7).error_code, kNotCoordinator);
  FinishOneSync();
  EXPECT_EQ(Committed(), 5);
}

TEST_F(OffsetsTopicTest, GroupOutlivesAFullDisk) {
  Form({&a_});
  Commit(a_, 5);
  disk.SetCapacityBytes(0);
  EXPECT_EQ(Commit(a_, 6), kNotCoordinator);
  EXPECT_TRUE(HealthSays("make room"));
  EXPECT_EQ(Heartbeat(a_), kNone);
  EXPECT_EQ(Call(FetchRequest(), 1).topics.at(0).partitions.at(0).error_code,
            kCoordinatorLoadInProgress);
  AdvanceMs(1'000);
  EXPECT_EQ(Committed(), 5);
  disk.SetCapacityBytes(-1);
  EXPECT_EQ(Commit(a_, 7), kNone);
  EXPECT_TRUE(broker->Health().ok());
}

TEST_F(OffsetsTopicTest, TombstoneIsWrittenUnderALoweredMessageLimit) {
  a_.group = std::string(2'000, 'g');
  EXPECT_EQ(Commit(a_, 5), kNone);
  SetConfig("max.message.bytes", "1000");
  DeleteTopic("t");
  EXPECT_EQ(Committed(a_.group), -1);
}

TEST_F(OffsetsTopicTest, CommitThatWaitedForTheDiskIsNotTooOld) {
  SetConfig("message.timestamp.before.max.ms", "100");
  file_io.set_immediate(false);
  const auto first = Send(a_.CommitRequest(5), 9);
  const auto second = Send(a_.CommitRequest(6), 9);
  AdvanceMs(200);
  FinishOneSync();
  FinishOneSync();
  EXPECT_EQ(CommitError(*first), kNone);
  EXPECT_EQ(CommitError(*second), kNone);
}

TEST_F(OffsetsTopicTest, FailedSyncTakesTheCoordinatorAway) {
  disk.InjectFault({.operation = Fault::Operation::kSync});
  EXPECT_EQ(Commit(a_, 5), kNotCoordinator);
  AdvanceMs(1'000);
  EXPECT_EQ(FindCoordinator(), kCoordinatorNotAvailable);
  EXPECT_TRUE(HealthSays("offline"));
}

TEST_F(OffsetsTopicTest, LongLoadPausesForRequests) {
  const std::string unknown_key = absl::HexStringToBytes("0063");
  for (int i = 0; i < 6; ++i) Plant(unknown_key, std::string(1'000'000, 'x'));
  Plant(EncodeOffsetKey({"g", "t", 0}), EncodeOffsetValue({.offset = 5}));
  AdvanceMs(99);
  RestartAfter();
  EXPECT_EQ(Call(proto::ListGroupsRequest{}, 5).error_code, kCoordinatorLoadInProgress);
  AdvanceMs(1);
  EXPECT_EQ(Committed(), 5);
}

TEST_F(OffsetsTopicTest, RecordsHaveKafkasBytes) {
  EXPECT_EQ(absl::BytesToHexString(EncodeGroupKey("c1")), "000200026331");
  EXPECT_EQ(absl::BytesToHexString(EncodeOffsetKey({"g1", "t1", 0})),
            "0001000267310002743100000000");
  EXPECT_EQ(absl::BytesToHexString(EncodeOffsetValue({5, -1, "m", 9, -1, {1, 2}})),
            "00040000000000000005ffffffff026d0000000000000009"
            "01001000000000000000010000000000000002");
}

TEST_F(OffsetsTopicTest, GroupThatMovedToTheNewProtocolKeepsItsOffsets) {
  Form({&a_});
  Plant(absl::HexStringToBytes("000100016700017400000000"),
        absl::HexStringToBytes("0003000000000000002affffffff000000000000000003e8"));
  Plant(EncodeGroupKey("g"), std::nullopt);
  Plant(absl::HexStringToBytes("0003000167"), absl::HexStringToBytes("00000000000200"));
  Plant(EncodeOffsetKey({"compacted", "t", 0}), std::nullopt);
  RestartAfter();
  EXPECT_EQ(Committed(), 42);
  EXPECT_EQ(Call(proto::ListGroupsRequest(), 5).groups.at(0).group_type, "consumer");
  EXPECT_TRUE(broker->Health().ok());
}

TEST_F(OffsetsTopicTest, LoadDropsOffsetsOfAnEarlierTopicWithTheSameName) {
  Plant(EncodeOffsetKey({"g", "t", 0}), EncodeOffsetValue({.offset = 5, .topic_id = {1, 2}}));
  RestartAfter();
  EXPECT_EQ(Committed(), -1);
}

TEST_F(OffsetsTopicTest, ForeignWriteCausesAReload) {
  Plant(EncodeOffsetKey({"other", "t", 0}), EncodeOffsetValue({.offset = 5}));
  EXPECT_EQ(Commit(a_, 1), kNotCoordinator);
  AdvanceMs(1'000);
  EXPECT_EQ(Committed("other"), 5);
}

TEST_F(OffsetsTopicTest, JunkInAnOrdinaryTopicIsSkippedAndHealthNamesTheFix) {
  DeleteTopic(kOffsetsTopicName);
  CreateTopic(kOffsetsTopicName);
  Plant(std::nullopt, "junk");
  Plant("key", "junk");
  Plant(EncodeGroupKey("g"), "junk");
  RestartAfter();
  EXPECT_EQ(Commit(a_, 5), kNone);
  EXPECT_TRUE(HealthSays("holds 3 records"));
  EXPECT_TRUE(HealthSays("delete the topic"));
  DeleteTopic(kOffsetsTopicName);
  EXPECT_TRUE(broker->Health().ok());
}

TEST_F(OffsetsTopicTest, DeletedTopicIsMadeAnewAndEmpty) {
  Commit(a_, 5);
  Join(a_);
  DeleteTopic(kOffsetsTopicName);
  EXPECT_EQ(a_.Joined().error_code, kNotCoordinator);
  EXPECT_EQ(Heartbeat(a_), kNotCoordinator);
  EXPECT_EQ(FindCoordinator(), kNone);
  EXPECT_EQ(Committed(), -1);
}

TEST_F(OffsetsTopicTest, GroupsStayInPlaceWhenTheTopicGrows) {
  Commit(a_, 5);  // Of two partitions, "g" would take the second.
  const auto image = broker->metadata().Current();
  const proto::PartitionRecord added{
      .partition_id = 1, .topic_id = image->FindTopic(kOffsetsTopicName)->id, .replicas = {1}};
  MetadataDelta delta(image);
  ASSERT_TRUE(delta.Apply(EncodeMetadataRecord(added, 0)).ok());
  broker->metadata().Publish(delta.Finish(image->offset() + 1, image->epoch()));
  broker->RetryUnmadePartitions();
  EXPECT_EQ(Committed(), 5);
  EXPECT_TRUE(HealthSays("has grown"));
}

}  // namespace

}  // namespace gyre
