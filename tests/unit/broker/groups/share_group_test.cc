// A share group in its table: members, the state of partitions, and the other types of group.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/record_codec.h"
#include "engine/broker/groups/group_records.h"
#include "engine/broker/groups/share/share_group.h"
#include "gtest/gtest.h"
#include "proto/consumer_group_heartbeat.h"
#include "proto/offset_commit.h"
#include "proto/offset_commit_record.h"
#include "proto/offset_delete.h"
#include "proto/streams_group_metadata_record.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/groups/record_check.h"
#include "tests/unit/broker/groups/share_host.h"

namespace gyre {

namespace {

using enum ErrorCode;

class ShareMembershipTest : public ::testing::Test, public ShareHost {
 protected:
  ShareMembershipTest() {
    log.time_ms = 1'000'000;
    topics.AddPartitions("t", 2);
  }

  // "epoch 3: 0 1", "epoch 3" without an assignment, or "error 25".
  static std::string Shown(const ShareHeartbeatResult& result) {
    if (result.error != kNone) return absl::StrCat("error ", static_cast<int>(result.error));
    std::string text = absl::StrCat("epoch ", result.member_epoch);
    if (!result.assignment.has_value()) return text;
    text += ":";
    for (const auto& topic : result.assignment->topic_partitions) {
      absl::StrAppend(&text, " ", absl::StrJoin(topic.partitions, " "));
    }
    return text;
  }
  // The types of the records since the last call; "-" marks a tombstone.
  std::string NewRecords() {
    std::vector<std::string> types;
    for (; seen_count_ < log.entries.size(); ++seen_count_) {
      const FakeHost::Entry& entry = log.entries[seen_count_];
      types.push_back(absl::StrCat(entry.value.has_value() ? "" : "-", int{entry.key[1]}));
    }
    return absl::StrJoin(types, " ");
  }
  std::vector<int64_t> StartOffsets() const {
    std::vector<int64_t> offsets;
    offsets.reserve(channel.states.size());
    for (const auto& [key, state] : channel.states) offsets.push_back(state.start_offset);
    return offsets;
  }
  // Leaves the member "a" in epoch 3 with both partitions.
  void Form() {
    Beat("a", 0, Names{"t"});
    AnswerAll();
    AdvanceMs(1'000);
    ASSERT_EQ(Shown(Beat("a", 2)), "epoch 3: 0 1");
    NewRecords();
  }
  void FormAndLeave() {
    Form();
    Beat("a", -1);
    NewRecords();
  }
  ShareAnswer Note() {
    outcome_ = {kUnknownServerError, "not answered"};
    return [this](ShareOutcome outcome) { outcome_ = std::move(outcome); };
  }
  ErrorCode JoinClassic() {
    ErrorCode error = kNone;
    table->Join("g",
                {.protocol_type = "consumer",
                 .profile = {.session_timeout_ms = 10'000, .protocols = {{"range", ""}}},
                 .knows_member_id_required = true},
                [&](const JoinResult& result) { error = result.error; });
    return error;
  }
  ErrorCode JoinConsumer() {
    proto::ConsumerGroupHeartbeatRequest request{
        .group_id = "g", .member_id = "c", .rebalance_timeout_ms = 1};
    request.subscribed_topic_names = {{"t"}};
    request.topic_partitions.emplace();
    return table->Heartbeat(request, {"c", "/h", [](absl::string_view) { return true; }}).error;
  }
  ErrorCode Commit() {
    return table
        ->CommitOffsets(proto::OffsetCommitRequest{
            .group_id = "g", .topics = {{.name = "t", .partitions = {{0, 5}}}}})
        .Of(0);
  }
  void PlantStreamsGroup() {
    const GroupRecord record = GroupRecord::Of(proto::StreamsGroupMetadataKey{"g"},
                                               proto::StreamsGroupMetadataValue{.epoch = 4});
    log.Write(record.key, record.value);
    Load();
  }

  ShareOutcome outcome_;
  size_t seen_count_ = 0;
};

// --- Members.

TEST_F(ShareMembershipTest, PartitionsAreAssignedOnlyOnceTheyHaveState) {
  log.holds_answers = true;
  EXPECT_EQ(Shown(Beat("a", 0, Names{"t"})), "epoch 2:");
  EXPECT_EQ(NewRecords(), "10 11 13 12 14 15");
  EXPECT_TRUE(channel.calls.empty()) << "a call came before its record was committed";
  log.ReleaseAnswers();
  AdvanceMs(1'000);
  EXPECT_EQ(Shown(Beat("a", 2)), "epoch 2");
  ASSERT_EQ(channel.calls.size(), 2u);
  EXPECT_EQ(channel.calls[0].first.state.state_epoch, 2);
  AnswerAll();
  EXPECT_EQ(Shown(Beat("a", 2)), "epoch 3: 0 1");
  EXPECT_EQ(NewRecords(), "15 11 13 12 14");
  EXPECT_EQ(Shown(Beat("a", 3)), "epoch 3");
  EXPECT_EQ(NewRecords(), "");
  EXPECT_EQ(StartOffsets(), (std::vector<int64_t>{-1, -1}));
}

TEST_F(ShareMembershipTest, MemberTakesItsTargetWithoutWaitingForTheOthers) {
  Form();
  AdvanceMs(1'000);
  EXPECT_EQ(Shown(Beat("b", 0, Names{"t"})), "epoch 4: 1");
  EXPECT_EQ(Shown(Beat("a", 3)), "epoch 4: 0");
  // The assignment interval holds the next target back, but not the loss of a dropped topic.
  EXPECT_EQ(Shown(Beat("b", 4, Names{})), "epoch 4:");
}

TEST_F(ShareMembershipTest, OnlyTheCurrentAndThePreviousEpochPass) {
  EXPECT_EQ(Beat("a", 3).error, kGroupIdNotFound);
  Form();
  EXPECT_EQ(Shown(Beat("a", 2)), "epoch 3: 0 1");
  EXPECT_EQ(Beat("a", 1).error, kFencedMemberEpoch);
  EXPECT_EQ(Beat("a", 4).error, kFencedMemberEpoch);
  EXPECT_EQ(Beat("b", 3).error, kUnknownMemberId);
  EXPECT_EQ(Beat("b", -1).error, kUnknownMemberId);
  EXPECT_EQ(Shown(Beat("a", 0, Names{"t"})), "epoch 3: 0 1");
  EXPECT_EQ(NewRecords(), "");
}

TEST_F(ShareMembershipTest, MalformedHeartbeatsAreRefused) {
  using Request = proto::ShareGroupHeartbeatRequest;
  for (const Request& request :
       {Request{" ", "a", 1}, Request{"g", "a", -2}, Request{"g", "a", 1, ""}, Request{"g", "a", 0},
        Request{"g", "a", 0, "rack", Names{}}}) {
    EXPECT_EQ(ShareGroup::CheckHeartbeat(request).error, kInvalidRequest);
  }
}

TEST_F(ShareMembershipTest, SilentMemberIsRemovedAndTheGroupNeverExpires) {
  Form();
  AdvanceMs(44'999);
  EXPECT_EQ(NewRecords(), "");
  AdvanceMs(1);
  EXPECT_EQ(NewRecords(), "-14 -13 -10 11 12");
  AdvanceMs(30 * int64_t{86'400'000});
  EXPECT_EQ(table->List(),
            (std::vector<GroupDescription>{{"g", GroupState::kEmpty, "share", GroupType::kShare}}));
}

TEST_F(ShareMembershipTest, BoundsRefuseAMemberWithoutARecord) {
  log.record_limit_bytes = 20;
  EXPECT_EQ(Beat("a", 0, Names{"t"}).error, kMessageTooLarge);
  EXPECT_TRUE(table->List().empty());
  log.record_limit_bytes = 1 << 20;
  Form();
  config.share.max_size = 1;
  EXPECT_EQ(Beat("b", 0, Names{"t"}).error, kGroupMaxSizeReached);
  config.share.max_size = 2;
  const int64_t share_bytes = counts.memory.used_bytes() + 100;
  counts.memory.SetLimits({share_bytes, share_bytes});
  EXPECT_EQ(Beat("b", 0, Names{"t"}).error, kGroupMaxSizeReached);
  EXPECT_EQ(Shown(Beat("a", 3)), "epoch 3");
  EXPECT_EQ(NewRecords(), "");
}

// --- The state of partitions.

TEST_F(ShareMembershipTest, AddedPartitionsStartAtZero) {
  Form();
  topics.AddPartitions("t", 1);
  Beat("a", 3);
  AnswerAll();
  EXPECT_EQ(StartOffsets(), (std::vector<int64_t>{-1, -1, 0}));
  AdvanceMs(1'000);
  EXPECT_EQ(Shown(Beat("a", 3)), "epoch 4: 0 1 2");
}

TEST_F(ShareMembershipTest, PartlyFailedInitializationIsRepeatedWithTheSameStart) {
  Beat("a", 0, Names{"t"});
  channel.Answer(0, kNone);
  AnswerAll(kCoordinatorNotAvailable);
  AdvanceMs(29'999);
  EXPECT_EQ(Shown(Beat("a", 2)), "epoch 2");
  EXPECT_TRUE(channel.calls.empty());
  AdvanceMs(1);
  Beat("a", 2);
  AnswerAll();
  EXPECT_EQ(Shown(Beat("a", 2)), "epoch 3: 0 1");
  EXPECT_EQ(StartOffsets(), (std::vector<int64_t>{-1, -1}));
}

TEST_F(ShareMembershipTest, RepeatedInitializationFencesThatOfTheEarlierCoordinator) {
  Beat("a", 0, Names{"t"});
  const int32_t earlier_epoch = channel.calls.at(0).first.state.state_epoch;
  Load();
  Beat("a", 2);
  ASSERT_EQ(channel.calls.size(), 2u);
  EXPECT_GT(channel.calls[0].first.state.state_epoch, earlier_epoch);
}

TEST_F(ShareMembershipTest, DeletionOfTheEarlierCoordinatorEndsBeforeAnInitialization) {
  FormAndLeave();
  table->DeleteShareOffsets("g", {topics.Find("t")->id}, Note());
  Load();
  AdvanceMs(24'999);
  const int32_t epoch = Beat("a", 0, Names{"t"}).member_epoch;
  EXPECT_TRUE(channel.calls.empty());
  AdvanceMs(1);
  Beat("a", epoch);
  EXPECT_EQ(channel.calls.size(), 2u);
}

TEST_F(ShareMembershipTest, DeletedTopicLeavesTheListAndTheAssignment) {
  Form();
  topics.Delete("t");
  table->DeleteOffsetsOfDeletedTopics();
  EXPECT_EQ(table->ListSharePartitions("g"), std::vector<DescribedPartitions>());
  AdvanceMs(1'000);
  EXPECT_EQ(Shown(Beat("a", 3)), "epoch 4:");
}

TEST_F(ShareMembershipTest, AlterationMakesTheGroupAndKeepsMembersOutMeanwhile) {
  const Uuid id = topics.Find("t")->id;
  table->AlterShareOffsets("g", {{id, 1, 7}, {id, 2, 7}}, Note());
  EXPECT_EQ(Beat("a", 0, Names{"t"}).error, kCoordinatorLoadInProgress);
  AnswerAll();
  ASSERT_EQ(outcome_.of_items.size(), 2u);
  EXPECT_EQ(outcome_.of_items[0].error, kNone);
  EXPECT_EQ(outcome_.of_items[1].error, kUnknownTopicOrPartition);
  Load();
  EXPECT_EQ(Shown(Beat("a", 0, Names{"t"})), "epoch 2: 1");
  AnswerAll();
  EXPECT_EQ(StartOffsets(), (std::vector<int64_t>{0, 7}));
  table->AlterShareOffsets("g", {{id, 1, 8}}, Note());
  EXPECT_EQ(outcome_.error, kNonEmptyGroup);
}

TEST_F(ShareMembershipTest, DeletionOfOffsetsLetsTheTopicStartAnew) {
  FormAndLeave();
  table->DeleteShareOffsets("g", {topics.Find("t")->id, Uuid{9, 9}}, Note());
  AnswerAll();
  ASSERT_EQ(outcome_.of_items.size(), 2u);
  EXPECT_EQ(outcome_.of_items[0].error, kNone);
  EXPECT_EQ(outcome_.of_items[1].error, kUnknownTopicOrPartition);
  EXPECT_TRUE(channel.states.empty());
  EXPECT_EQ(Shown(Beat("a", 0, Names{"t"})), "epoch 5:");
  AnswerAll();
  EXPECT_EQ(StartOffsets(), (std::vector<int64_t>{-1, -1}));
}

TEST_F(ShareMembershipTest, GroupIsDeletedOnlyAfterItsStateAndARepeatResumes) {
  FormAndLeave();
  table->DeleteWithState("g", Note());
  channel.Answer(0, kNone);
  AnswerAll(kNotCoordinator);
  EXPECT_EQ(outcome_.error, kCoordinatorNotAvailable);
  EXPECT_EQ(NewRecords(), "15");
  Load();
  AdvanceMs(25'000);
  table->DeleteWithState("g", Note());
  AnswerAll();
  EXPECT_EQ(outcome_.error, kNone);
  EXPECT_EQ(NewRecords(), "15 -12 -15 -11");
  EXPECT_TRUE(channel.states.empty());
  EXPECT_EQ(counts.memory.used_bytes(), 0);
}

TEST_F(ShareMembershipTest, DeletionNeverOvertakesAnInitialization) {
  Beat("a", 0, Names{"t"});
  table->DeleteWithState("g", Note());
  EXPECT_EQ(outcome_.error, kNonEmptyGroup);
  Beat("a", -1);
  AdvanceMs(3'600'000);
  table->DeleteWithState("g", Note());
  EXPECT_EQ(outcome_.error, kCoordinatorLoadInProgress);
}

// --- Other types of group.

TEST_F(ShareMembershipTest, EmptyShareGroupRefusesTheOtherProtocols) {
  FormAndLeave();
  EXPECT_EQ(JoinClassic(), kInconsistentGroupProtocol);
  EXPECT_EQ(table->Heartbeat("g", {"a"}), kUnknownMemberId);
  EXPECT_EQ(JoinConsumer(), kGroupIdNotFound);
  EXPECT_EQ(Commit(), kGroupIdNotFound);
  EXPECT_EQ(table->DeleteOffsets({"g", {{"t", {{0}}}}}).of_group, kGroupIdNotFound);
  EXPECT_EQ(NewRecords(), "");
}

TEST_F(ShareMembershipTest, GroupWithOnlyOffsetsRefusesAShareConsumer) {
  ASSERT_EQ(Commit(), kNone);
  EXPECT_EQ(Beat("a", 0, Names{"t"}).error, kGroupIdNotFound);
  table->AlterShareOffsets("g", {}, Note());
  EXPECT_EQ(outcome_.error, kGroupIdNotFound);
}

TEST_F(ShareMembershipTest, OnlyAClassicMemberReplacesAnEmptyStreamsGroup) {
  PlantStreamsGroup();
  ASSERT_EQ(Commit(), kNone);
  EXPECT_EQ(JoinConsumer(), kGroupIdNotFound);
  EXPECT_EQ(Beat("a", 0, Names{"t"}).error, kGroupIdNotFound);
  NewRecords();
  EXPECT_EQ(JoinClassic(), kMemberIdRequired);
  EXPECT_EQ(NewRecords(), "-20 -17 -23 2");
  Load();
  EXPECT_EQ(table->TypeOf("g"), GroupType::kClassic);
  EXPECT_NE(table->FindOffsets("g")->Find("t", 0), nullptr);
}

TEST_F(ShareMembershipTest, LoadEndsTheGroupsThatAnEarlierReleaseOverwrote) {
  Form();
  log.Write(EncodeGroupKey("g"), EncodeGroupValue({.protocol_type = "consumer", .generation = 7}));
  NewRecords();
  Load();
  EXPECT_EQ(NewRecords(), "-2 -14 -13 -12 -10 -15 -11 2");
  Load();
  EXPECT_EQ(NewRecords(), "");
  EXPECT_EQ(table->TypeOf("g"), GroupType::kClassic);
}

TEST_F(ShareMembershipTest, OffsetsThatAnEarlierReleaseCommittedOverAShareGroupStayInUse) {
  Form();
  log.Write(EncodeRecordKey(proto::OffsetCommitKey{"g", "t", 1}),
            EncodeRecordValue(proto::OffsetCommitValue{.offset = 9}, 3));
  NewRecords();
  Load();
  EXPECT_EQ(NewRecords(), "-2 -14 -13 -12 -10 -15 -11");
  Load();
  EXPECT_EQ(NewRecords(), "");
  EXPECT_NE(table->FindOffsets("g")->Find("t", 1), nullptr);
  EXPECT_EQ(Commit(), kNone);
}

TEST_F(ShareMembershipTest, DamagedRecordsAreSkippedOrHarmless) {
  Form();
  int readable_count = 0;
  int count = 0;
  for (const FakeHost::Entry& entry : log.entries) {
    const std::string whole = entry.key + entry.value.value_or("");
    for (size_t place = 0; place < whole.size(); place += 2, ++count) {
      std::string bytes = whole;
      bytes[place] = static_cast<char>(~bytes[place]);
      const size_t key_size = entry.key.size();
      readable_count += CheckGroupRecord(bytes.substr(0, key_size), bytes.substr(key_size)) ? 1 : 0;
    }
  }
  EXPECT_GT(readable_count, 0);
  EXPECT_LT(readable_count, count);
}

}  // namespace

}  // namespace gyre
