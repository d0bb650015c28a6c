// The classic protocol, as members see it on the wire.
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "proto/leave_group.h"
#include "proto/sync_group.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/groups/group_test_broker.h"

namespace gyre {

namespace {

using enum ErrorCode;
using MembershipTest = GroupTest;

TEST_F(MembershipTest, EveryJoinVersionFormsAGroupAndOnlyNewVersionsAreAskedForAnId) {
  for (int16_t version = 0; version <= 9; ++version) {
    TestMember member{.group = absl::StrCat("g", version), .join_version = version};
    SendJoin(member);
    ASSERT_EQ(member.join->answered(), version >= 4);
    if (version >= 4) {
      EXPECT_EQ(member.Joined().error_code, kMemberIdRequired);
      SendJoin(member);
    }
    AdvanceMs(3'000);
    const auto joined = member.Joined();
    EXPECT_EQ(joined.generation_id, 1);
    EXPECT_EQ(joined.leader, member.id);
    EXPECT_EQ(joined.members.at(0).metadata, member.metadata);
  }
}

TEST_F(MembershipTest, FirstRebalanceWaitsWhileMembersKeepComing) {
  Join(a_);
  AdvanceMs(2'000);
  Join(b_);
  AdvanceMs(1'000);
  Join(c_);
  AdvanceMs(3'000);
  AdvanceMs(2'999);
  EXPECT_FALSE(a_.join->answered());
  AdvanceMs(1);
  EXPECT_EQ(a_.Joined().members.size(), 3u);
  EXPECT_TRUE(c_.Joined().members.empty());
}

TEST_F(MembershipTest, BadJoinsAreRefused) {
  EXPECT_EQ(JoinError({.group = ""}), kInvalidGroupId);
  EXPECT_EQ(JoinError({.session_ms = 5'999}), kInvalidSessionTimeout);
  EXPECT_EQ(JoinError({.session_ms = 1'800'001}), kInvalidSessionTimeout);
  EXPECT_EQ(JoinError({.id = "stranger"}), kUnknownMemberId);
  EXPECT_EQ(JoinError({.protocols = {}}), kInconsistentGroupProtocol);
  EXPECT_EQ(JoinError({.metadata = std::string(2 << 20, 'x')}), kMessageTooLarge);
  EXPECT_EQ(Describe().group_state, "Dead");
  Form({&a_});
  EXPECT_EQ(JoinError({.id = "stranger"}), kUnknownMemberId);
  EXPECT_EQ(JoinError({.type = "connect"}), kInconsistentGroupProtocol);
  EXPECT_EQ(JoinError({.protocols = {"sticky"}}), kInconsistentGroupProtocol);
  EXPECT_EQ(Heartbeat(a_), kNone);
}

TEST_F(MembershipTest, SyncMustNameGenerationAndProtocol) {
  Form({&a_});
  proto::SyncGroupRequest request{"g", 1, a_.id};
  EXPECT_EQ(Call(request, 5).error_code, kInconsistentGroupProtocol);
  request.protocol_type = "consumer";
  request.protocol_name = "sticky";
  EXPECT_EQ(Call(request, 5).error_code, kInconsistentGroupProtocol);
  request.protocol_name = "range";
  EXPECT_EQ(Call(request, 5).assignment, "0");
  request.generation_id = 2;
  EXPECT_EQ(Call(request, 5).error_code, kIllegalGeneration);
}

TEST_F(MembershipTest, CommonProtocolWithMostVotesWins) {
  a_.protocols = {"range", "sticky"};
  b_.protocols = c_.protocols = {"own", "own", "sticky", "range"};
  Form({&a_, &b_, &c_});
  EXPECT_EQ(Describe().protocol_data, "sticky");
}

TEST_F(MembershipTest, FollowerCausesARebalanceOnlyWithNewMetadata) {
  Form({&a_, &b_});
  Join(b_);
  EXPECT_EQ(b_.Joined().generation_id, 1);
  b_.metadata += "revoked";  // as in the second round of a cooperative rebalance
  Join(b_);
  EXPECT_EQ(Heartbeat(a_), kRebalanceInProgress);
  Join(a_);
  EXPECT_EQ(b_.Joined().generation_id, 2);
}

TEST_F(MembershipTest, NewMemberEndsTheWaitForTheLeadersAssignment) {
  Form({&a_, &b_});
  Join(a_);
  Join(b_);
  Sync(b_);
  ASSERT_FALSE(b_.sync->answered());
  Join(c_);
  EXPECT_EQ(b_.Synced().error_code, kRebalanceInProgress);
}

TEST_F(MembershipTest, SilentMemberIsRemovedAfterOneSession) {
  Form({&a_, &b_});
  AdvanceMs(9'999);
  EXPECT_EQ(Heartbeat(b_), kNone);
  AdvanceMs(1);
  EXPECT_EQ(Heartbeat(a_), kUnknownMemberId);
  Join(b_);
  EXPECT_EQ(b_.Joined().leader, b_.id);
}

TEST_F(MembershipTest, RebalanceTimeoutRemovesDynamicButNotStaticMembers) {
  b_.session_ms = c_.session_ms = 60'000;
  c_.instance = "c";
  Form({&a_, &b_, &c_});
  Join(a_);
  AdvanceMs(19'999);
  ASSERT_FALSE(a_.join->answered());
  AdvanceMs(1);
  EXPECT_EQ(a_.Joined().members.size(), 2u);
  EXPECT_EQ(Heartbeat(b_), kUnknownMemberId);
  EXPECT_EQ(Heartbeat(c_), kIllegalGeneration);
}

TEST_F(MembershipTest, LeaderThatNeverAssignsIsRemoved) {
  a_.session_ms = 60'000;
  Form({&a_, &b_});
  Join(a_);
  Join(b_);
  Sync(b_);
  AdvanceMs(20'000);
  EXPECT_EQ(b_.Synced().error_code, kRebalanceInProgress);
  EXPECT_EQ(Heartbeat(a_), kUnknownMemberId);
}

TEST_F(MembershipTest, NewMemberWaitsFiveMinutesAtMost) {
  a_.session_ms = a_.rebalance_ms = 1'000'000;
  Form({&a_});
  Join(b_);
  AdvanceMs(299'999);
  ASSERT_FALSE(b_.join->answered());
  AdvanceMs(1);
  EXPECT_EQ(b_.Joined().error_code, kUnknownMemberId);
}

TEST_F(MembershipTest, RebalanceWaitsOneSessionForAPromisedId) {
  Form({&a_});
  SendJoin(b_);
  Join(a_);
  ASSERT_FALSE(a_.join->answered());
  AdvanceMs(10'000);
  EXPECT_EQ(a_.Joined().generation_id, 2);
}

TEST_F(MembershipTest, LeavingEndsAWaitingJoinAndAtLastEmptiesTheGroup) {
  Form({&a_, &b_});
  Join(a_);
  EXPECT_EQ(Leave(a_), kNone);
  EXPECT_EQ(a_.Joined().error_code, kUnknownMemberId);
  EXPECT_EQ(Call(proto::LeaveGroupRequest{"g", a_.id}, 0).error_code, kUnknownMemberId);
  EXPECT_EQ(Call(proto::LeaveGroupRequest{"g", b_.id}, 0).error_code, kNone);
  EXPECT_EQ(Describe().group_state, "Empty");
}

TEST_F(MembershipTest, MembersThatLeaveTogetherAreAllOutOfTheNextGeneration) {
  Form({&a_, &b_, &c_});
  Join(a_);
  Join(c_);
  Call(proto::LeaveGroupRequest{"g", "", {{b_.id}, {c_.id}}}, 5);
  EXPECT_EQ(c_.Joined().error_code, kUnknownMemberId);
  EXPECT_EQ(a_.Joined().members.size(), 1u);
  EXPECT_EQ(Heartbeat(a_), kNone);
}

TEST_F(MembershipTest, StaticMemberReturnsWithoutARebalanceAndFencesItsOldId) {
  a_.instance = c_.instance = "a";
  Form({&a_, &b_});
  Join(c_);
  EXPECT_TRUE(c_.Joined().skip_assignment);
  RestartAfter();
  Sync(c_);
  EXPECT_EQ(c_.Synced().assignment, "0");
  EXPECT_EQ(Heartbeat(b_), kNone);
  Sync(a_);
  for (ErrorCode error :
       {a_.Synced().error_code, Heartbeat(a_), Commit(a_, 1), JoinError(a_), Leave(a_)}) {
    EXPECT_EQ(error, kFencedInstanceId);
  }
  a_.instance.reset();
  EXPECT_EQ(Heartbeat(a_), kUnknownMemberId);
  EXPECT_EQ(Leave({.instance = "a"}), kNone);
  EXPECT_EQ(Heartbeat(c_), kUnknownMemberId);
}

TEST_F(MembershipTest, ReturningStaticLeaderOfAnOldVersionIsNotToldThatItLeads) {
  a_.instance = b_.instance = "a";
  b_.join_version = 8;
  Form({&a_});
  Join(b_);
  EXPECT_EQ(b_.Joined().leader, a_.id);
  EXPECT_TRUE(b_.Joined().members.empty());
}

TEST_F(MembershipTest, StaticMemberThatReturnsDuringARebalanceFencesItsWaitingRequests) {
  b_.instance = c_.instance = "b";
  Form({&a_, &b_});
  Join(a_);
  Join(b_);
  Sync(b_);
  Join(c_);
  EXPECT_EQ(b_.Synced().error_code, kFencedInstanceId);
  EXPECT_EQ(Describe().group_state, "PreparingRebalance");
  TestMember third{.instance = "b"};
  Join(third);
  EXPECT_EQ(c_.Joined().error_code, kFencedInstanceId);
}

TEST_F(MembershipTest, GroupShrinksToALoweredLimit) {
  Form({&a_, &b_});
  options.config.groups.max_size = 1;
  RestartAfter();
  EXPECT_EQ(Heartbeat(b_), kRebalanceInProgress);
  Join(b_);
  EXPECT_EQ(JoinError(a_), kGroupMaxSizeReached);
  EXPECT_EQ(b_.Joined().members.size(), 1u);
  EXPECT_EQ(JoinError(c_), kGroupMaxSizeReached);
}

TEST_F(MembershipTest, LongestStringsSurviveARestart) {
  const std::string longest(INT16_MAX, 'x');
  client_id = longest;
  a_.group = b_.group = longest;
  b_.instance = longest;
  Form({&a_, &b_});
  RestartAfter();
  EXPECT_EQ(Heartbeat(a_), kNone);
  EXPECT_EQ(Heartbeat(b_), kNone);
}

TEST_F(MembershipTest, OfferedProtocolsNeedNotFitInOneRecordTogether) {
  a_.protocols = {"range", "roundrobin", "sticky"};
  a_.metadata.assign(400'000, 'x');
  ASSERT_NO_FATAL_FAILURE(Form({&a_}));
  RestartAfter();
  EXPECT_EQ(Heartbeat(a_), kNone);
}

TEST_F(MembershipTest, MemberOffersAtMost32Protocols) {
  a_.protocols.assign(32, "range");
  Form({&a_});
  a_.protocols.emplace_back("range");
  EXPECT_EQ(JoinError(a_), kMessageTooLarge);
}

TEST_F(MembershipTest, AssignmentIsRefusedOnlyBeyondTheSizeOfARecord) {
  Form({&a_});
  Join(a_);
  Sync(a_, {{a_.id, std::string(2 << 20, 'x')}});
  EXPECT_EQ(a_.Synced().error_code, kUnknownServerError);
  Join(a_);
  Sync(a_, {{a_.id, std::string(1'000'000, 'x')}});
  EXPECT_EQ(a_.Synced().assignment.size(), 1'000'000u);
}

TEST_F(MembershipTest, WaitingRequestsHoldNoFrameAndEndAtADrainOrStop) {
  Form({&a_, &b_});
  Join(a_);
  Join(b_);
  Sync(b_);
  EXPECT_FALSE(b_.sync->holds_frame());
  broker->DismissWaitingMembers();
  Pump();
  EXPECT_EQ(b_.Synced().error_code, kNotCoordinator);
  Join(c_);
  EXPECT_FALSE(c_.join->holds_frame());
  EXPECT_TRUE(Close().ok());
  EXPECT_EQ(c_.Joined().error_code, kNotCoordinator);
}

}  // namespace

}  // namespace gyre
