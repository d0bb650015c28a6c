// The rules that the comparison with Kafka cannot show: time, records, loads and bounds.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/broker/coordinator/record_codec.h"
#include "engine/broker/groups/streams/streams_records.h"
#include "gtest/gtest.h"
#include "proto/streams_group_current_member_assignment_record.h"
#include "tests/unit/broker/streams_groups/streams_rig.h"

namespace gyre {
namespace {

class StreamsGroupTest : public ::testing::Test, protected StreamsRig {
 protected:
  // "3 {0,1|2}" is epoch 3 with the active tasks 0 and 1 and the standby task 2, "3 status 5" has
  // no tasks but a status, and "error 25" is a refusal.
  std::string Send(const Request& request, int16_t version = 1) {
    const StreamsHeartbeatResult result = ResultOf(request, version);
    if (result.error != ErrorCode::kNone) {
      return absl::StrCat("error ", static_cast<int>(result.error));
    }
    const auto& response = result.response;
    const auto words_of = [](const auto& lists) {
      return lists.empty() ? "" : absl::StrJoin(lists.front().partitions, ",");
    };
    std::string words = absl::StrCat(response.member_epoch);
    if (response.active_tasks.has_value() && response.standby_tasks.has_value()) {
      absl::StrAppend(&words, " {", words_of(*response.active_tasks), "|",
                      words_of(*response.standby_tasks), "}");
    }
    if (!response.status.has_value()) return words + " without status";
    for (const auto& status : *response.status) {
      absl::StrAppend(&words, " status ", static_cast<int>(status.status_code));
    }
    return words;
  }

  // The records since the last call: each one's type, "-" before a tombstone, and its member.
  std::string TakeRecords() {
    std::vector<std::string> words;
    for (; taken_count_ < host.entries.size(); ++taken_count_) {
      const FakeHost::Entry& entry = host.entries[taken_count_];
      wire::Reader key(entry.key);
      std::string& word = words.emplace_back(absl::StrCat(entry.value ? "" : "-", key.ReadInt16()));
      key.ReadString(/*flexible=*/false);
      if (key.remaining() > 0) absl::StrAppend(&word, key.ReadString(/*flexible=*/false));
    }
    return absl::StrJoin(words, " ");
  }

  template <typename Value>
  Value LastValue() {
    Value value;
    for (const FakeHost::Entry& entry : host.entries) {
      if (wire::Reader(entry.key).ReadInt16() != Value::kRecordType || !entry.value) continue;
      value = {};
      // NOLINTNEXTLINE(bugprone-unchecked-optional-access): checked above.
      EXPECT_TRUE(DecodeRecordValue(*entry.value, value));
    }
    return value;
  }

  // Leaves "a" with the tasks 0 and 1, and "b" with 2 and 3, both in epoch 3.
  void ShareBetweenTwo() {
    ASSERT_EQ(Send(Joining("a")), "2 {0,1,2,3|}");
    ASSERT_EQ(Send(Joining("b")), "3 {|}");
    ASSERT_EQ(Send(Beat("a", 2)), "2 {0,1|}");
    ASSERT_EQ(Send(Owning("a", 2, {0, 1})), "3");
    ASSERT_EQ(Send(Beat("b", 3)), "3 {2,3|}");
  }

 private:
  size_t taken_count_ = 0;
};

TEST_F(StreamsGroupTest, GroupWritesKafkasRecordsAndEndsThemInKafkasOrder) {
  EXPECT_EQ(Send(Joining("a")), "2 {0,1,2,3|}");
  EXPECT_EQ(TakeRecords(), "23 19a 17 21a 20 22a");
  const auto current = LastValue<proto::StreamsGroupCurrentMemberAssignmentValue>();
  EXPECT_EQ(current.state, 1);
  EXPECT_EQ(current.active_tasks.at(0).assignment_epochs, std::vector<int32_t>(4, 2));
  EXPECT_EQ(Send(Owning("a", 2, {0, 1, 2, 3})), "2");
  EXPECT_EQ(TakeRecords(), "");
  group->WriteTombstones();
  EXPECT_EQ(TakeRecords(), "-22a -21a -20 -19a -17 -23");
  EXPECT_FALSE(Load()->is_stored());
}

TEST_F(StreamsGroupTest, MembersThatStartTogetherGetOneAssignmentAfterTheInitialDelay) {
  Configure("streams.initial.rebalance.delay.ms", "3000");
  EXPECT_EQ(Send(Joining("a")), "1 {|} status 5");
  AdvanceMs(2'999);
  EXPECT_EQ(Send(Joining("b")), "1 {|} status 5");
  EXPECT_EQ(group->state(), GroupState::kAssigning);
  AdvanceMs(1);
  EXPECT_EQ(group->state(), GroupState::kReconciling);
  EXPECT_EQ(Send(Beat("a", 1)), "3 {0,2|}");
  EXPECT_EQ(Send(Beat("b", 1)), "3 {1,3|}");
  EXPECT_EQ(group->state(), GroupState::kStable);
}

TEST_F(StreamsGroupTest, RestartedMemberGetsTheTasksWhoseStateItReports) {
  Configure("streams.initial.rebalance.delay.ms", "3000");
  Request restarted = Joining("b");
  restarted.task_offsets = {{{"0", 0, 7}, {"0", 2, 7}}};
  Send(Joining("a"));
  Send(restarted);
  AdvanceMs(3'000);
  EXPECT_EQ(Send(Beat("b", 1)), "3 {0,2|}");
}

TEST_F(StreamsGroupTest, AssignmentsKeepTheirInterval) {
  Configure("streams.assignment.interval.ms", "1000");
  EXPECT_EQ(Send(Joining("a")), "2 {0,1,2,3|}");
  EXPECT_EQ(Send(Joining("b")), "2 {|} status 5");
  AdvanceMs(1'000);
  EXPECT_EQ(Send(Beat("b", 2)), "3");
}

TEST_F(StreamsGroupTest, TaskThatChangesItsRoleNeverLeavesItsMember) {
  Configure("streams.num.standby.replicas", "1");
  ASSERT_EQ(Send(Joining("a")), "2 {0,1,2,3|}");
  EXPECT_EQ(Send(Joining("b")), "3 {|0,1}");
  EXPECT_EQ(Send(Beat("a", 2)), "2 {0,1|2,3}");
  EXPECT_EQ(Send(Beat("b", 3)), "3");
  EXPECT_EQ(Send(Owning("a", 2, {0, 1}, {2, 3})), "3");
  EXPECT_EQ(Send(Beat("b", 3)), "3 {2,3|0,1}");
  EXPECT_EQ(Send(Beat("a", -1)), "-1");
  EXPECT_EQ(Send(Beat("b", 3)), "4 {0,1,2,3|}");
}

TEST_F(StreamsGroupTest, MemberThatMissedARevocationHearsItAgain) {
  Send(Joining("a"));
  Send(Joining("b"));
  EXPECT_EQ(Send(Beat("a", 2)), "2 {0,1|}");
  EXPECT_EQ(Send(Owning("a", 2, {0, 1, 2, 3})), "2 {0,1|}");
}

TEST_F(StreamsGroupTest, MemberThatKeepsItsTasksIsRemovedAtItsRebalanceTimeoutAlsoAfterALoad) {
  Send(Joining("a"));
  Send(Joining("b"));
  ASSERT_EQ(Send(Beat("a", 2)), "2 {0,1|}");
  group = Load();
  AdvanceMs(kRebalanceTimeoutMs - 1);
  EXPECT_EQ(Send(Beat("a", 2)), "2");
  AdvanceMs(1);
  EXPECT_EQ(Send(Beat("a", 2)), "error 25");
  EXPECT_EQ(Send(Beat("b", 3)), "4 {0,1,2,3|}");
}

TEST_F(StreamsGroupTest, SilentMembersEndInOneEpochThatPrecedesTheirTombstones) {
  ShareBetweenTwo();
  TakeRecords();
  AdvanceMs(kSessionTimeoutMs);
  EXPECT_EQ(TakeRecords(), "17 -22a -21a -19a -22b -21b -19b 20");
  EXPECT_EQ(Load()->state_time_ms(), host.time_ms);
}

TEST_F(StreamsGroupTest, MemberWhoseEpochWasLostInACrashStillGetsTasks) {
  Send(Joining("a"));
  const size_t record_count = host.entries.size();
  Send(Joining("b"));
  host.entries.resize(record_count + 1);
  group = Load();
  EXPECT_EQ(Send(Joining("b")), "3 {|}");
  EXPECT_EQ(Send(Beat("a", 2)), "2 {0,1|}");
}

TEST_F(StreamsGroupTest, EndpointOfAMemberThatHasLeftIsWithdrawn) {
  Request first = Joining("a");
  first.user_endpoint = {"host", 80};
  Send(first);
  Request beat = Beat("b", 3);
  beat.endpoint_information_epoch = ResultOf(Joining("b")).response.endpoint_information_epoch;
  EXPECT_FALSE(ResultOf(beat).response.partitions_by_user_endpoint.has_value());
  Send(Beat("a", -1));
  EXPECT_EQ(ResultOf(beat).response.partitions_by_user_endpoint,
            std::vector<proto::StreamsGroupHeartbeatResponse::PartitionsByUserEndpoint>());
}

TEST_F(StreamsGroupTest, FieldsOfKafkasPlugInSurviveNewEpochs) {
  const GroupRecord record = StreamsRecords("g").GroupEpoch(
      {.epoch = 7, .stored_description_topology_epoch = 4, .failed_description_topology_epoch = 5});
  host.Write(record.key, record.value);
  group = Load();
  Send(Joining("a"));
  Send(Beat("a", -1));
  const auto stored = LastValue<StreamsEpoch>();
  EXPECT_EQ(stored.epoch, 9);
  EXPECT_EQ(stored.stored_description_topology_epoch, 4);
  EXPECT_EQ(stored.failed_description_topology_epoch, 5);
}

TEST_F(StreamsGroupTest, StoredWarmUpTaskIsGivenUpOrBecomesActive) {
  Send(Joining("a"));
  const GroupRecord record = StreamsRecords("g").Current(
      "a", {{.epoch = 1}, {.warmup = TaskSet({{"0", 1}, {"gone", 0}})}});
  host.Write(record.key, record.value);
  group = Load();
  EXPECT_EQ(Send(Beat("a", 1)), "1 {|}");
  Request released = Owning("a", 1, {});
  released.warmup_tasks = {{{"0", {1}}}};
  EXPECT_EQ(Send(released), "2 {0,1,2,3|}");
  EXPECT_TRUE(group->DescribeStreams().group.members.at(0).assignment.warmup_tasks.empty());
}

// --- Bounds.

TEST_F(StreamsGroupTest, FullGroupRefusesOnlyNewMembers) {
  config.streams.max_size = 1;
  Send(Joining("a"));
  EXPECT_EQ(Send(Joining("b")), "error 81");
  EXPECT_EQ(Send(Joining("a")), "2 {0,1,2,3|}");
}

TEST_F(StreamsGroupTest, TopologyMustFitIntoARecordAndIntoTheMemory) {
  const std::string large(2'000, 'x');
  Request::Topology topology = Counting();
  topology.subtopologies[0].state_changelog_topics[0].topic_configs = {{"key", large}};
  host.record_limit_bytes = 1'000;
  EXPECT_EQ(Send(Joining("a", topology)), "error 10");
  host.record_limit_bytes = 10'000;
  counts.memory.SetLimits({.share_bytes = 8'000});
  EXPECT_EQ(Send(Joining("a", topology)), "error 81");
  EXPECT_FALSE(group->is_stored());
  counts.memory.SetLimits({});
  EXPECT_EQ(Send(Joining("a", topology)), "2 {0,1,2,3|}");
  EXPECT_GT(group->size_bytes(), 8'000);
}

TEST_F(StreamsGroupTest, TasksThatDoNotFitAreAssignedOnceThereIsRoom) {
  topics.AddPartitions("in", 96);
  topics.AddPartitions("log", 96);
  counts.memory.SetLimits({.share_bytes = 10'000});
  EXPECT_EQ(Send(Joining("a")), "1 {|} status 5");
  counts.memory.SetLimits({});
  host.record_limit_bytes = 500;
  AdvanceMs(5'000);
  EXPECT_EQ(Send(Beat("a", 1)), "1 status 5");
  host.record_limit_bytes = 5'000;
  AdvanceMs(5'000);
  EXPECT_EQ(ResultOf(Beat("a", 1)).response.member_epoch, 2);
  EXPECT_GT(group->size_bytes(), 10'000);
}

TEST_F(StreamsGroupTest, TopologyWithTooManyInputPartitionsIsRefused) {
  Request::Topology topology = Counting();
  topology.subtopologies[0].repartition_sink_topics = {"wide"};
  topology.subtopologies.push_back(
      {.subtopology_id = "1",
       .repartition_source_topics = {{"wide", StreamsGroup::kMaxInputPartitions - 3}}});
  EXPECT_EQ(Send(Joining("a", topology)), "error 130");
  --topology.subtopologies[1].repartition_source_topics[0].partitions;
  EXPECT_EQ(Send(Joining("a", topology)), "2 {|} status 3");
}

// The group holds a topic's name once, but the list repeats the name for each member.
TEST_F(StreamsGroupTest, ListOfEndpointsThatOutgrowsItsBoundIsEmpty) {
  std::vector<std::string> names;
  for (int i = 0; i < 50; ++i) topics.AddPartitions(names.emplace_back(absl::StrCat("in-", i)), 4);
  Request::Topology topology = Counting();
  topology.subtopologies[0].source_topics.assign(names.begin(), names.end());
  const auto endpoint_count_after = [&](Request request) {
    request.user_endpoint = {"host", 80};
    request.endpoint_information_epoch = -1;
    const auto list = ResultOf(request).response.partitions_by_user_endpoint;
    return list.has_value() ? std::ssize(*list) : -1;
  };
  counts.memory.SetLimits({.share_bytes = 80'000});
  EXPECT_EQ(endpoint_count_after(Joining("a", topology)), 1);
  EXPECT_EQ(endpoint_count_after(Joining("b", topology)), 2);
  ASSERT_EQ(Send(Owning("a", 2, {})), "3 {0,1|}");
  EXPECT_EQ(endpoint_count_after(Beat("b", 3)), 0);
  counts.memory.SetLimits({});
  EXPECT_EQ(endpoint_count_after(Beat("b", 3)), 2);
}

TEST_F(StreamsGroupTest, ReportedOffsetsCountAsMemoryAndAreDroppedWithoutRoom) {
  Send(Joining("a"));
  const int64_t bytes = group->size_bytes();
  Request request = Beat("a", 2);
  request.task_offsets.emplace(100, Request::TaskOffset{"0", 1, 7});
  Send(request);
  EXPECT_GT(group->size_bytes(), bytes);
  counts.memory.SetLimits({.share_bytes = 1});
  request.task_offsets.emplace(200, Request::TaskOffset{"0", 1, 7});
  EXPECT_EQ(Send(request), "2");
  EXPECT_EQ(group->size_bytes(), bytes);
}

}  // namespace
}  // namespace gyre
