// Members of the classic protocol inside a consumer group, and the conversions of a group.
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/coordinator/record_codec.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/broker/consumer_groups/classic_bytes_check.h"
#include "tests/unit/broker/consumer_groups/consumer_bytes.h"
#include "tests/unit/broker/consumer_groups/consumer_group_fixture.h"

namespace gyre {
namespace {

class ClassicMemberTest : public ConsumerGroupFixture {
 protected:
  static JoinRequest JoinOf(std::string member_id, std::vector<int32_t> owned = {},
                            int16_t version = 3) {
    return ConsumerJoin(std::move(member_id),
                        {.topics = {"t"}, .owned_partitions = {{"t", std::move(owned)}}}, version);
  }
  static JoinRequest StaticJoinOf(std::string member_id) {
    JoinRequest request = JoinOf(std::move(member_id));
    request.profile.instance_id = "i";
    return request;
  }
  // X has partitions 0 to 2, and Y has 3 to 5.
  static ClassicSnapshot ClassicPair() {
    return {.generation = 7,
            .protocol_name = "sticky",
            .members = {{"X", JoinOf("X").profile, AssignmentBytesOfT({0, 1, 2})},
                        {"Y", JoinOf("Y").profile, AssignmentBytesOfT({3, 4, 5})}}};
  }

  JoinResult Join(const JoinRequest& request) {
    JoinResult result{ErrorCode::kRequestTimedOut};  // unless the group answers at once
    group_->Join(request, [&](JoinResult answer) { result = std::move(answer); });
    return result;
  }
  SyncResult Sync(const SyncRequest& request) {
    SyncResult result{ErrorCode::kRequestTimedOut};  // unless the group answers at once
    group_->Sync(request, [&](SyncResult answer) { result = std::move(answer); });
    return result;
  }
  SyncResult Sync(const std::string& member_id, int32_t generation) {
    return Sync({member_id, std::nullopt, generation});
  }
  ErrorCode Heartbeat(absl::string_view member_id, int32_t generation) {
    return group_->Heartbeat({member_id, std::nullopt, generation});
  }
  std::string WhyNot(const ClassicSnapshot& classic) {
    return ConsumerGroup::WhyNotConvertible(context_, classic);
  }

  // Leaves A with partitions 0 to 2, and the classic member X with 3 to 5, both in epoch 3.
  void FormMixedPair(const Request& a = Joining("A")) {
    Send(a);
    AdvanceMs(1'000);
    Join(JoinOf("X"));
    ASSERT_EQ(Send(Owning("A", 2, {})), "3 {t:0,1,2}");
    Join(JoinOf("X"));
    ASSERT_EQ(Sync("X", 3).assignment, AssignmentBytesOfT({3, 4, 5}));
    AdvanceMs(1'000);
    TakeRecords();
  }
};

TEST_F(ClassicMemberTest, JoinerGetsAnIdFirstAndNeverLeads) {
  Send(Joining("A"));
  JoinRequest request = JoinOf("");
  request.knows_member_id_required = true;
  const JoinResult promised = Join(request);
  EXPECT_EQ(promised.error, ErrorCode::kMemberIdRequired);
  EXPECT_EQ(group_->Describe().members.size(), 1u);
  request.member_id = promised.member_id;
  const JoinResult joined = Join(request);
  EXPECT_EQ(joined.error, ErrorCode::kNone);
  EXPECT_EQ(joined.member_id, promised.member_id);
  EXPECT_EQ(joined.generation, 2);
  EXPECT_EQ(joined.protocol_name, "sticky");
  EXPECT_EQ(joined.leader_id, "");
  EXPECT_TRUE(joined.members.empty());
}

TEST_F(ClassicMemberTest, JoinIsAnsweredOnlyWhenItsRecordsAreCommitted) {
  Send(Joining("A"));
  host_.holds_answers = true;
  std::optional<ErrorCode> error;
  group_->Join(JoinOf("X"), [&](const JoinResult& result) { error = result.error; });
  EXPECT_FALSE(error.has_value());
  host_.ReleaseAnswers(ErrorCode::kNotCoordinator);
  EXPECT_EQ(error, ErrorCode::kNotCoordinator);
}

TEST_F(ClassicMemberTest, MemberRejoinsWhenItsPartitionsHaveBecomeFree) {
  Send(Joining("A"));
  AdvanceMs(1'000);
  EXPECT_EQ(Join(JoinOf("X", {}, 1)).generation, 3);
  EXPECT_EQ(Sync("X", 3).assignment, AssignmentBytesOfT({}, 1));
  EXPECT_EQ(Heartbeat("X", 3), ErrorCode::kNone);
  Send(Owning("A", 2, {}));
  EXPECT_EQ(Heartbeat("X", 3), ErrorCode::kRebalanceInProgress);
  EXPECT_EQ(Join(JoinOf("X", {}, 1)).generation, 3);
  EXPECT_EQ(Sync("X", 3).assignment, AssignmentBytesOfT({3, 4, 5}, 1));
  EXPECT_EQ(Heartbeat("X", 3), ErrorCode::kNone);
}

TEST_F(ClassicMemberTest, CooperativeMemberRevokesBetweenTwoJoins) {
  FormMixedPair();
  Send(Joining("B"));
  EXPECT_EQ(Heartbeat("X", 3), ErrorCode::kRebalanceInProgress);
  EXPECT_EQ(Sync("X", 3).error, ErrorCode::kRebalanceInProgress);
  EXPECT_EQ(Join(JoinOf("X", {3, 4, 5})).generation, 3);
  EXPECT_EQ(Sync("X", 3).assignment, AssignmentBytesOfT({3, 4}));
  EXPECT_EQ(Send(Beat("B", 4)), "4");
  EXPECT_EQ(Heartbeat("X", 3), ErrorCode::kRebalanceInProgress);
  EXPECT_EQ(Join(JoinOf("X", {3, 4})).generation, 4);
  EXPECT_EQ(Send(Beat("B", 4)), "4 {t:5}");
}

TEST_F(ClassicMemberTest, RequestsMustNameAClassicMemberInItsGenerationAndProtocol) {
  FormMixedPair();
  EXPECT_EQ(Heartbeat("A", 3), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(Heartbeat("X", 2), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(Sync("Y", 3).error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(Sync({"X", std::nullopt, 3, "consumer", "range"}).error,
            ErrorCode::kInconsistentGroupProtocol);
  constexpr auto kOldCommit = CommitKind::kPlainBeforeVersion9;
  EXPECT_EQ(group_->AdmitCommit({"X", std::nullopt, 3}, kOldCommit), ErrorCode::kNone);
  EXPECT_EQ(group_->AdmitCommit({"X", std::nullopt, 4}, kOldCommit), ErrorCode::kIllegalGeneration);
}

TEST_F(ClassicMemberTest, JoinerThatDoesNotFitIsInconsistent) {
  FormMixedPair();
  std::vector<JoinRequest> requests(3, JoinOf("Y"));
  requests[0].protocol_type = "connect";
  requests[1].profile.protocols[0].name = "range";
  requests[2].profile.protocols[0].metadata = "text";
  for (const JoinRequest& request : requests) {
    EXPECT_EQ(Join(request).error, ErrorCode::kInconsistentGroupProtocol);
  }
  config_.consumer.migration_policy = MigrationPolicy::kDisabled;
  EXPECT_EQ(Join(JoinOf("Y")).error, ErrorCode::kInconsistentGroupProtocol);
  EXPECT_EQ(TakeRecords(), "");
}

TEST_F(ClassicMemberTest, MemberHasItsOwnSessionTimeout) {
  FormMixedPair();
  Reload();
  AdvanceMs(kClassicSessionTimeoutMs - 1);
  EXPECT_EQ(TakeRecords(), "");
  AdvanceMs(1);
  EXPECT_EQ(TakeRecords(), "-8 X, -7 X, -5 X, 3 e4");
}

TEST_F(ClassicMemberTest, MemberMustJoinAndThenSyncWithinItsRebalanceTimeout) {
  FormMixedPair();
  Join(JoinOf("Y"));
  Heartbeat("X", 3);
  AdvanceMs(kClassicRebalanceTimeoutMs - 1);
  EXPECT_EQ(Heartbeat("X", 3), ErrorCode::kRebalanceInProgress);
  EXPECT_EQ(Heartbeat("Y", 4), ErrorCode::kNone);
  AdvanceMs(1);
  EXPECT_EQ(Heartbeat("X", 3), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(Heartbeat("Y", 4), ErrorCode::kUnknownMemberId);
}

TEST_F(ClassicMemberTest, LeaveGroupRemovesMembersOfBothProtocols) {
  FormMixedPair(AsInstance("i", Joining("A")));
  EXPECT_THAT(group_->Leave({.members = {{"X"}, {"Y"}, {"Y", "i"}, {"", "i"}}}),
              ::testing::ElementsAre(ErrorCode::kNone, ErrorCode::kUnknownMemberId,
                                     ErrorCode::kFencedInstanceId, ErrorCode::kNone));
  EXPECT_EQ(TakeRecords(), "-8 X, -7 X, -5 X, -8 A, -7 A, -5 A, 3 e4, 6 e4");
}

TEST_F(ClassicMemberTest, InstanceChangesItsProtocolAndKeepsItsPartitions) {
  FormPair(AsInstance("i", Joining("A")));
  const JoinResult classic = Join(StaticJoinOf(""));
  EXPECT_EQ(Sync(classic.member_id, 3).assignment, AssignmentBytesOfT({0, 1, 2}));
  EXPECT_EQ(Join(StaticJoinOf("A")).error, ErrorCode::kFencedInstanceId);
  EXPECT_FALSE(group_->ShouldBecomeClassic());
  EXPECT_EQ(Send(AsInstance("i", Joining("A2"))), "3 {t:0,1,2}");
  EXPECT_EQ(group_->state(), GroupState::kStable);
}

// --- Conversions.

TEST_F(ClassicMemberTest, AdoptedMembersKeepTheirGenerationAndPartitions) {
  ASSERT_EQ(WhyNot(ClassicPair()), "");
  group_->Adopt(ClassicPair());
  EXPECT_EQ(TakeRecords(), "5 X, 5 Y, 3 e7, 7 X, 7 Y, 6 e7, 8 X e7 s0, 8 Y e7 s0");
  EXPECT_EQ(Sync("Y", 7).assignment, AssignmentBytesOfT({3, 4, 5}));
  EXPECT_EQ(Send(Joining("A")), "8 {}");
  EXPECT_EQ(Heartbeat("X", 7), ErrorCode::kRebalanceInProgress);
  EXPECT_EQ(Join(JoinOf("X")).generation, 8);
  EXPECT_EQ(Send(Beat("A", 8)), "8 {t:2}");
}

TEST_F(ClassicMemberTest, GroupThatWasAdoptedWhileItRebalancedAssignsAllPartitions) {
  ClassicSnapshot classic = ClassicPair();
  classic.members[1].assignment = "";
  group_->Adopt(classic);
  Reload();
  EXPECT_EQ(Heartbeat("Y", 7), ErrorCode::kRebalanceInProgress);
  EXPECT_EQ(Join(JoinOf("Y")).generation, 8);
  EXPECT_EQ(Sync("Y", 8).assignment, AssignmentBytesOfT({3, 4, 5}));
}

TEST_F(ClassicMemberTest, AdoptedMemberKeepsThePartitionsThatItIsStillRevoking) {
  ClassicSnapshot classic = ClassicPair();
  classic.members[1] = {"Y", JoinOf("Y", {2, 3, 4, 5}).profile, AssignmentBytesOfT({3, 4})};
  group_->Adopt(classic);
  EXPECT_EQ(Send(Joining("A")), "8 {}");
  Join(JoinOf("Y", {3, 4}));
  EXPECT_EQ(Send(Beat("A", 8)), "8 {t:5}");
}

TEST_F(ClassicMemberTest, UpgradeNeedsThePolicyRoomAndReadableAssignments) {
  using ::testing::HasSubstr;
  ClassicSnapshot custom = ClassicPair();
  custom.members[0].assignment =
      EncodeRecordValue(proto::ConsumerProtocolAssignment{.user_data = "state"}, 0);
  EXPECT_THAT(WhyNot(custom), HasSubstr("its own assignor"));
  counts_.memory.SetLimits({.share_bytes = 100});
  EXPECT_THAT(WhyNot(ClassicPair()), HasSubstr("memory_limit_bytes"));
  host_.record_limit_bytes = 100;
  EXPECT_THAT(WhyNot(ClassicPair()), HasSubstr("max.message.bytes"));
  config_.consumer.max_size = 2;
  EXPECT_THAT(WhyNot(ClassicPair()), HasSubstr("group_consumer_max_size"));
  for (const MigrationPolicy policy : {MigrationPolicy::kDowngrade, MigrationPolicy::kDisabled}) {
    config_.consumer.migration_policy = policy;
    EXPECT_THAT(WhyNot(ClassicPair()), HasSubstr("group_consumer_migration_policy"));
  }
}

TEST_F(ClassicMemberTest, UserDataOfLibrdkafkasStickyAssignorIsNoObstacle) {
  ClassicSnapshot classic = ClassicPair();
  classic.protocol_name = "cooperative-sticky";
  classic.members[0].assignment =
      EncodeRecordValue(proto::ConsumerProtocolAssignment{{{"t", {0, 1, 2}}}, "earlier"}, 0);
  ASSERT_EQ(WhyNot(classic), "");
  group_->Adopt(classic);
  EXPECT_EQ(Sync("X", 7).assignment, AssignmentBytesOfT({0, 1, 2}));
}

TEST_F(ClassicMemberTest, GroupBecomesClassicInItsEpochWhenTheLastNewMemberLeaves) {
  FormMixedPair();
  EXPECT_FALSE(group_->ShouldBecomeClassic());
  Send(Beat("A", -1));
  ASSERT_TRUE(group_->ShouldBecomeClassic());
  const ClassicSnapshot classic = group_->ToClassic();
  EXPECT_EQ(classic.generation, 3);
  ASSERT_EQ(classic.members.size(), 1u);
  EXPECT_EQ(classic.members[0].profile.protocols, JoinOf("X").profile.protocols);
  EXPECT_EQ(classic.members[0].assignment, AssignmentBytesOfT({3, 4, 5}));
}

TEST_F(ClassicMemberTest, GroupBecomesClassicWhenTheLastNewMemberIsReplaced) {
  FormMixedPair(AsInstance("i", Joining("A")));
  Join(StaticJoinOf(""));
  EXPECT_TRUE(group_->ShouldBecomeClassic());
}

TEST_F(ClassicMemberTest, ClassicMembersGoOnAloneWhenThePolicyAllowsNoDowngrade) {
  config_.consumer.migration_policy = MigrationPolicy::kUpgrade;
  FormMixedPair();
  Send(Beat("A", -1));
  EXPECT_FALSE(group_->ShouldBecomeClassic());
  EXPECT_EQ(Heartbeat("X", 3), ErrorCode::kRebalanceInProgress);
  Join(JoinOf("X"));
  EXPECT_EQ(Sync("X", 4).assignment, AssignmentBytesOfT({0, 1, 2, 3, 4, 5}));
}

TEST_F(ClassicMemberTest, GroupThatIsTooLargeForAClassicRecordStays) {
  FormMixedPair();
  host_.record_limit_bytes = 200;
  Send(Beat("A", -1));
  EXPECT_FALSE(group_->ShouldBecomeClassic());
}

TEST(ClassicBytesTest, DamagedBytesAreRefusedOrHarmless) {
  Random random(1);
  const proto::ConsumerProtocolSubscription subscription{{"t"}, "data", {{"t", {1, 2}}}, 5, "rack"};
  std::set<bool> outcomes;
  for (const std::string& whole : {EncodeRecordValue(subscription, 3), AssignmentBytesOfT({1})}) {
    for (int round = 0; round < 200; ++round) {
      std::string bytes = whole;
      bytes[random.Below(bytes.size())] = static_cast<char>(random.Next());
      outcomes.insert(CheckClassicBytes(bytes));
    }
  }
  EXPECT_EQ(outcomes.size(), 2u);
}

}  // namespace
}  // namespace gyre
