#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/groups/consumer/regex_scan.h"
#include "engine/broker/metadata/metadata_record.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "proto/config_record.h"
#include "tests/sanitized.h"
#include "tests/unit/broker/consumer_groups/consumer_group_fixture.h"

namespace gyre {
namespace {

using ::testing::HasSubstr;

class ConsumerHeartbeatTest : public ConsumerGroupFixture {
 protected:
  static Request Matching(absl::string_view member_id, absl::string_view regex) {
    Request request = Joining(member_id);
    request.subscribed_topic_names.reset();
    request.subscribed_topic_regex = regex;
    return request;
  }

  // The first error of a commit of one partition of "t".
  ErrorCode Commit(absl::string_view member_id, int32_t epoch, int32_t partition,
                   CommitKind kind = CommitKind::kPlain) {
    const MemberClaim claim{member_id, std::nullopt, epoch};
    const ErrorCode error = group_->AdmitCommit(claim, kind);
    if (error != ErrorCode::kNone) return error;
    return group_->AdmitCommitOf(claim, topics_.Find("t")->id, partition);
  }
};

// --- Reconciliation.

TEST_F(ConsumerHeartbeatTest, SecondMemberCausesTheAnswersAndRecordsOfKafka) {
  EXPECT_EQ(Send(Joining("A")), "2 {t:0,1,2,3,4,5}");
  EXPECT_EQ(TakeRecords(), "5 A, 3 e2, 7 A, 6 e2, 8 A e2 s0");
  EXPECT_EQ(Send(Joining("B")), "2 {}");
  EXPECT_EQ(TakeRecords(), "5 B, 3 e3, 8 B e2 s0");
  EXPECT_EQ(group_->state(), GroupState::kAssigning);
  AdvanceMs(1'000);
  EXPECT_EQ(Send(Beat("B", 2)), "3");
  EXPECT_EQ(TakeRecords(), "7 A, 7 B, 6 e3, 8 B e3 s2");
  EXPECT_EQ(Send(Beat("A", 2)), "2 {t:0,1,2}");
  EXPECT_EQ(TakeRecords(), "8 A e2 s1");
  EXPECT_EQ(Send(Owning("A", 2, {0, 1, 2})), "3");
  EXPECT_EQ(TakeRecords(), "8 A e3 s0");
  EXPECT_EQ(group_->state(), GroupState::kReconciling);
  EXPECT_EQ(Send(Beat("B", 3)), "3 {t:3,4,5}");
  EXPECT_EQ(TakeRecords(), "8 B e3 s0");
  EXPECT_EQ(group_->state(), GroupState::kStable);
}

TEST_F(ConsumerHeartbeatTest, ProfileRecordHasExplicitNullsAndAnEmptyExpression) {
  Send(Joining("A"));
  EXPECT_EQ(absl::BytesToHexString(host_.entries[0].key), "0005000167000141");
  // The tagged field 0 says that the member has no classic metadata.
  EXPECT_EQ(absl::BytesToHexString(host_.entries[0].value.value_or("")),
            "0000000007636c69656e740b2f3132372e302e302e310202740100004e200001000100");
}

TEST_F(ConsumerHeartbeatTest, PartitionMovesOnlyAfterItsOwnerHasGivenUpAllThatItLoses) {
  BeginHandOver();
  EXPECT_EQ(Send(Beat("A", 2)), "2 {t:0,1,2}");
  TakeRecords();
  EXPECT_EQ(Send(Beat("A", 2)), "2");
  EXPECT_EQ(Send(Owning("A", 2, {0, 1, 2, 5})), "2");
  EXPECT_EQ(Send(Beat("B", 3)), "3");
  EXPECT_EQ(TakeRecords(), "");
}

TEST_F(ConsumerHeartbeatTest, HeartbeatWithoutNewsWritesNothing) {
  FormPair();
  topics_.AddPartitions("other", 1);
  Request full = Joining("A");
  full.member_epoch = 3;
  EXPECT_EQ(Send(Beat("A", 3)), "3");
  EXPECT_EQ(Send(full), "3 {t:0,1,2}");
  EXPECT_EQ(Send(Joining("A")), "3 {t:0,1,2}");
  Reload();
  EXPECT_EQ(Send(Beat("B", 3)), "3");
  EXPECT_EQ(TakeRecords(), "");
}

TEST_F(ConsumerHeartbeatTest, OnlyALostAnswerExcusesAnotherEpoch) {
  FormPair();
  EXPECT_EQ(Send(Owning("A", 2, {0, 1})), "3 {t:0,1,2}");
  EXPECT_EQ(Send(Owning("A", 2, {0, 3})), "error 110");
  EXPECT_EQ(Send(Beat("A", 2)), "error 110");
  EXPECT_EQ(Send(Owning("A", 1, {})), "error 110");
  EXPECT_EQ(Send(Owning("A", 4, {})), "error 110");
  EXPECT_EQ(Send(Beat("C", 3)), "error 25");
}

TEST_F(ConsumerHeartbeatTest, DroppedTopicIsRevokedBeforeTheNextAssignment) {
  topics_.AddPartitions("u", 1);
  Request request = Joining("A");
  request.subscribed_topic_names = {"u", "t", "u"};
  EXPECT_EQ(Send(request), "2 {t:0,1,2,3,4,5 u:0}");
  TakeRecords();
  request = Beat("A", 2);
  request.subscribed_topic_names = {"u"};
  EXPECT_EQ(Send(request), "2 {u:0}");
  EXPECT_EQ(TakeRecords(), "5 A, 3 e3, 8 A e2 s1");
}

TEST_F(ConsumerHeartbeatTest, AssignmentFollowsTheTopics) {
  config_.consumer.assignment_interval.default_value = 0;
  Request request = Joining("A");
  request.subscribed_topic_names = {"u"};
  EXPECT_EQ(Send(request), "2 {}");
  topics_.AddPartitions("u", 1);
  EXPECT_EQ(Send(Beat("A", 2)), "3 {u:0}");
  topics_.AddPartitions("u", 1);
  EXPECT_EQ(Send(Beat("A", 3)), "4 {u:0,1}");
  topics_.Delete("u");
  topics_.AddPartitions("u", 2);
  EXPECT_EQ(Send(Beat("A", 4)), "4 {}");
  EXPECT_EQ(Send(Owning("A", 4, {})), "5 {u:0,1}");
}

TEST_F(ConsumerHeartbeatTest, MembersElectTheAssignor) {
  FormPair();
  Request request = Beat("B", 3);
  request.server_assignor = "range";
  EXPECT_EQ(Send(request), "4");
  EXPECT_EQ(group_->Describe().protocol_name, "range");
  request.server_assignor = "sticky";
  EXPECT_EQ(ResultOf(request).error, ErrorCode::kUnsupportedAssignor);
  EXPECT_THAT(ResultOf(request).message, HasSubstr("uniform,range"));
}

TEST_F(ConsumerHeartbeatTest, ClockThatWasSetBackDoesNotDelayTheAssignment) {
  Send(Joining("A"));
  host_.time_ms -= 500'000;
  EXPECT_EQ(Send(Joining("B")), "3 {}");
}

// --- Refusals.

TEST_F(ConsumerHeartbeatTest, MalformedHeartbeatsAreInvalid) {
  const std::vector<std::function<void(Request&)>> faults = {
      [](Request& r) { r.member_id = ""; },
      [](Request& r) { r.group_id = " "; },
      [](Request& r) { r.instance_id = ""; },
      [](Request& r) { r.rack_id = ""; },
      [](Request& r) { r.member_epoch = -3; },
      [](Request& r) { r.member_epoch = -2; },
      [](Request& r) { r.rebalance_timeout_ms = -1; },
      [](Request& r) { r.topic_partitions.reset(); },
      [](Request& r) { r.topic_partitions->emplace_back(); },
      [](Request& r) { r.subscribed_topic_names.reset(); }};
  for (size_t i = 0; i < faults.size(); ++i) {
    Request request = Joining("A");
    faults[i](request);
    EXPECT_EQ(Send(request), "error 42") << i;
  }
  EXPECT_FALSE(group_->is_stored());
}

TEST_F(ConsumerHeartbeatTest, BrokerChoosesTheMemberIdInVersionZero) {
  const ConsumerHeartbeatResult joined = ResultOf(Joining(""), 0);
  EXPECT_EQ(joined.member_id.size(), 22u);
  EXPECT_EQ(ResultOf(Beat(joined.member_id, 2), 0).error, ErrorCode::kNone);
  EXPECT_EQ(ResultOf(Beat("", 2), 0).error, ErrorCode::kInvalidRequest);
}

TEST_F(ConsumerHeartbeatTest, FullGroupRefusesOnlyNewMembers) {
  config_.consumer.max_size = 2;
  FormPair(AsInstance("i", Joining("A")));
  EXPECT_EQ(Send(Joining("C")), "error 81");
  EXPECT_EQ(Send(Joining("B")), "3 {t:3,4,5}");
  Send(AsInstance("i", Beat("A", -2)));
  EXPECT_EQ(Send(AsInstance("i", Joining("A2"))), "3 {t:0,1,2}");
}

TEST_F(ConsumerHeartbeatTest, SubscriptionMustFitIntoARecordAndIntoMemory) {
  FormPair();
  topics_.AddPartitions("wide", 1'000);
  counts_.memory.SetLimits({.share_bytes = 100'000});
  Request request = Joining("C");
  request.subscribed_topic_names = {"wide"};
  EXPECT_EQ(Send(request), "error 81");
  EXPECT_THAT(ResultOf(request).message, HasSubstr("memory_limit_bytes"));
  host_.record_limit_bytes = 1'000;
  const std::string long_name(1'000, 'x');
  request.subscribed_topic_names = {long_name};
  EXPECT_EQ(ResultOf(request).error, ErrorCode::kMessageTooLarge);
  counts_.memory.Add(100'000);
  EXPECT_EQ(Send(Joining("C")), "error 81");
  EXPECT_EQ(Send(Joining("A")), "3 {t:0,1,2}");
}

TEST_F(ConsumerHeartbeatTest, GroupKeepsItsAssignmentUntilALargerOneFits) {
  FormPair();
  host_.record_limit_bytes = 1'000;
  topics_.AddPartitions("t", 294);
  EXPECT_EQ(Send(Beat("A", 3)), "3");
  EXPECT_EQ(group_->state(), GroupState::kAssigning);
  AdvanceMs(5'000);
  EXPECT_EQ(ResultOf(Joining("C")).member_epoch, 5);
}

TEST_F(ConsumerHeartbeatTest, MemoryFollowsMembersAndPartitions) {
  FormPair();
  const int64_t pair_bytes = group_->size_bytes();
  topics_.AddPartitions("t", 100);
  Send(Beat("A", 3));
  EXPECT_EQ(group_->size_bytes(), pair_bytes + 100 * ConsumerState::kPartitionBytes);
  Send(Matching("C", "t.*"));
  AdvanceMs(kSessionTimeoutMs);
  EXPECT_EQ(group_->size_bytes(), 0);
}

// --- Leaving, timeouts and static members.

TEST_F(ConsumerHeartbeatTest, LeaverFreesItsPartitionsAtOnce) {
  FormPair();
  EXPECT_EQ(Send(Beat("B", -1)), "-1");
  EXPECT_EQ(TakeRecords(), "-8 B, -7 B, -5 B, 3 e4");
  EXPECT_EQ(Send(Beat("B", -1)), "error 25");
  EXPECT_EQ(Send(Beat("A", 3)), "4 {t:0,1,2,3,4,5}");
  TakeRecords();
  Send(Beat("A", -1));
  EXPECT_EQ(TakeRecords(), "-8 A, -7 A, -5 A, 3 e5, 6 e5");
  EXPECT_EQ(group_->state_time_ms(), host_.time_ms);
  EXPECT_EQ(Send(Joining("C")), "6 {t:0,1,2,3,4,5}");
}

TEST_F(ConsumerHeartbeatTest, SilentMemberIsRemovedAfterTheSessionTimeoutOfItsGroup) {
  constexpr int8_t kGroupResource = 32;
  topics_.Publish({EncodeMetadataRecord(
      proto::ConfigRecord{kGroupResource, "g", "consumer.session.timeout.ms", "50000"}, 0)});
  Send(Joining("A"));
  AdvanceMs(49'999);
  EXPECT_EQ(Send(Beat("A", 2)), "2");
  AdvanceMs(49'999);
  Reload();
  AdvanceMs(49'999);
  EXPECT_FALSE(group_->empty());
  AdvanceMs(1);
  EXPECT_EQ(Send(Beat("A", 2)), "error 25");
}

TEST_F(ConsumerHeartbeatTest, MemberThatKeepsRevokedPartitionsIsRemovedAfterItsRebalanceTimeout) {
  BeginHandOver();
  Send(Beat("A", 2));
  Reload();
  AdvanceMs(kRebalanceTimeoutMs - 1);
  EXPECT_EQ(Send(Beat("A", 2)), "2");
  AdvanceMs(1);
  EXPECT_EQ(Send(Beat("A", 2)), "error 25");
  EXPECT_EQ(Send(Beat("B", 3)), "4 {t:0,1,2,3,4,5}");
}

TEST_F(ConsumerHeartbeatTest, RevocationStopsTheRebalanceTimer) {
  FormPair();
  AdvanceMs(kRebalanceTimeoutMs);
  EXPECT_EQ(Send(Beat("A", 3)), "3");
}

TEST_F(ConsumerHeartbeatTest, InstanceIdBelongsToOneMember) {
  FormPair(AsInstance("i", Joining("A")));
  EXPECT_EQ(Send(AsInstance("i", Joining("A2"))), "error 111");
  EXPECT_EQ(Send(AsInstance("i", Joining("A"))), "error 111");
  for (const int32_t epoch : {3, -1, -2}) {
    EXPECT_EQ(Send(AsInstance("i", Beat("A2", epoch))), "error 82");
    EXPECT_EQ(Send(AsInstance("j", Beat("A", epoch))), "error 25");
  }
  Send(AsInstance("i", Beat("A", -2)));
  EXPECT_EQ(Send(AsInstance("i", Joining("B"))), "error 82");
}

TEST_F(ConsumerHeartbeatTest, RestartedInstanceGetsItsPartitionsWithoutARebalance) {
  FormPair(AsInstance("i", Joining("A")));
  EXPECT_EQ(Send(AsInstance("i", Beat("A", -2))), "-2");
  EXPECT_EQ(TakeRecords(), "8 A e-2 s0");
  EXPECT_EQ(Send(Beat("B", 3)), "3");
  EXPECT_EQ(Send(AsInstance("i", Joining("A2"))), "3 {t:0,1,2}");
  EXPECT_EQ(TakeRecords(), "-8 A, -7 A, -5 A, 5 A2, 7 A2, 8 A2 e0 s0, 8 A2 e3 s0");
  EXPECT_EQ(group_->state(), GroupState::kStable);
  Send(AsInstance("i", Beat("A2", -2)));
  EXPECT_EQ(Send(AsInstance("i", Joining("A2"))), "3 {t:0,1,2}");
}

TEST_F(ConsumerHeartbeatTest, RestartedInstanceDoesNotInheritTheExpression) {
  topics_.AddPartitions("u", 1);
  EXPECT_EQ(Send(AsInstance("i", Matching("A", "u"))), "2 {u:0}");
  Send(AsInstance("i", Beat("A", -2)));
  AdvanceMs(1'000);
  EXPECT_EQ(Send(AsInstance("i", Joining("A2"))), "3 {t:0,1,2,3,4,5}");
}

TEST_F(ConsumerHeartbeatTest, AbsentInstanceKeepsOnlyItsAssignedPartitionsAndOnlyForItsSession) {
  BeginHandOver(AsInstance("i", Joining("A")));
  Send(Beat("A", 2));
  Send(AsInstance("i", Beat("A", -2)));
  AdvanceMs(kSessionTimeoutMs - 1);
  EXPECT_EQ(Send(Beat("B", 3)), "3 {t:3,4,5}");
  AdvanceMs(1);
  EXPECT_EQ(Send(Beat("B", 3)), "4 {t:0,1,2,3,4,5}");
}

// --- Offsets.

TEST_F(ConsumerHeartbeatTest, OlderEpochMayCommitOnlyPartitionsHeldSinceThen) {
  FormPair();
  Reload();
  EXPECT_EQ(Commit("A", 3, 5), ErrorCode::kNone);
  EXPECT_EQ(Commit("A", 2, 0), ErrorCode::kNone);
  EXPECT_EQ(Commit("A", 2, 5), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(Commit("A", 1, 0), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(Commit("A", 4, 0), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(Commit("B", 2, 5), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(Commit("A", 3, 0, CommitKind::kPlainBeforeVersion9), ErrorCode::kUnsupportedVersion);
}

TEST_F(ConsumerHeartbeatTest, OutsiderCommitsOnlyToAnEmptyGroupOrInATransaction) {
  EXPECT_EQ(Commit("", -1, 0), ErrorCode::kNone);
  FormPair();
  EXPECT_EQ(Commit("", -1, 0), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(Commit("", -1, 0, CommitKind::kTransactional), ErrorCode::kNone);
  EXPECT_EQ(Commit("C", 3, 0, CommitKind::kTransactional), ErrorCode::kUnknownMemberId);
}

TEST_F(ConsumerHeartbeatTest, MemberFetchesOffsetsOnlyInItsEpoch) {
  FormPair();
  EXPECT_EQ(group_->AdmitFetch({}), ErrorCode::kNone);
  EXPECT_EQ(group_->AdmitFetch({"A", std::nullopt, 3}), ErrorCode::kNone);
  EXPECT_EQ(group_->AdmitFetch({"A", std::nullopt, 2}), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(group_->AdmitFetch({"C", std::nullopt, 3}), ErrorCode::kUnknownMemberId);
}

// --- Regular expressions.

TEST_F(ConsumerHeartbeatTest, ExpressionMatchesWholeNamesThatTheMemberMayDescribe) {
  for (const char* name : {"log-a", "log-b", "old-log-a"}) topics_.AddPartitions(name, 1);
  hidden_topics_ = {"log-b"};
  EXPECT_EQ(Send(Matching("A", "log-.")), "2 {log-a:0}");
  EXPECT_EQ(TakeRecords(), "5 A, 16 log-., 3 e2, 7 A, 6 e2, 8 A e2 s0");
  EXPECT_TRUE(group_->ReadSubscription().MayInclude("log-a"));
  EXPECT_FALSE(group_->ReadSubscription().MayInclude("log-b"));
  Send(Beat("A", -1));
  EXPECT_EQ(TakeRecords(), "-8 A, -7 A, -5 A, -16 log-., 3 e3, 6 e3");
}

TEST_F(ConsumerHeartbeatTest, ExpressionIsResolvedAgainWhenTheMetadataChanges) {
  EXPECT_EQ(Send(Matching("A", "log-.")), "2 {}");
  TakeRecords();
  topics_.AddPartitions("other", 1);
  AdvanceMs(1'000);
  EXPECT_EQ(Send(Beat("A", 2)), "2");
  EXPECT_EQ(TakeRecords(), "");
  topics_.AddPartitions("log-a", 1);
  AdvanceMs(1'000);
  EXPECT_EQ(Send(Beat("A", 2)), "3 {log-a:0}");
  hidden_topics_ = {"log-a"};
  topics_.Publish({});
  AdvanceMs(1'000);
  EXPECT_EQ(Send(Beat("A", 3)), "3 {}");
}

TEST_F(ConsumerHeartbeatTest, BadAndExcessiveExpressionsAreRefused) {
  const auto why = [&](absl::string_view regex) {
    const ConsumerHeartbeatResult result = ResultOf(Matching("A", regex));
    EXPECT_EQ(result.error, ErrorCode::kInvalidRegularExpression);
    return result.message;
  };
  EXPECT_THAT(why("log-("), HasSubstr("missing )"));
  EXPECT_THAT(why("(?!log)"), HasSubstr("RE2"));
  EXPECT_THAT(why(std::string(kMaxRegexBytes + 1, 'x')), HasSubstr("4096"));
  EXPECT_THAT(why(".{1000}"), HasSubstr("instructions"));
  EXPECT_THAT(why("\\pL{1000}"), HasSubstr("instructions"));
  // RE2 would write these repetitions out, and then drop them.
  EXPECT_THAT(why("(a{1000}b{0,1000}c{1000,}d{999,1000}e{1000}f{1}){0}"), HasSubstr("add up"));
  EXPECT_EQ(WhyRegexIsRefused("(a{1000}b{0,1000}c{1000,}d{999,1000}e{1000}){0}x{"), "");
  std::string classes = "(?i)";
  for (int i = 0; i < 17; ++i) classes += "\\pL{0}";
  EXPECT_THAT(why(classes), HasSubstr("ASCII"));
  EXPECT_EQ(WhyRegexIsRefused(std::string(kMaxRegexBytes, 'x')), "");
  for (int i = 0; i < 256; ++i) {
    const std::string name = absl::StrCat(i);
    ASSERT_EQ(ResultOf(Matching(name, name)).error, ErrorCode::kNone);
  }
  EXPECT_THAT(why("t"), HasSubstr("256 different"));
  EXPECT_EQ(ResultOf(Matching("A", "0")).error, ErrorCode::kNone);
}

TEST_F(ConsumerHeartbeatTest, CostlyExpressionsOfAShardTakeTurnsInSlices) {
  for (int i = 0; i < 10; ++i) topics_.AddPartitions(absl::StrCat(std::string(200, 'a'), i), 1);
  const Request costly = Matching("A", "a{1,1000}[0-9]");
  EXPECT_EQ(Send(costly), "2 {}");
  ConsumerGroup other(context_, "h");
  other.Heartbeat(costly, {"client", "/127.0.0.1", [](absl::string_view) { return true; }});
  EXPECT_GT(group_->next_deadline_ms(), host_.time_ms);
  EXPECT_GE(other.next_deadline_ms(), group_->next_deadline_ms() + 10);
  AdvanceMs(5'000);
  const auto assignment = ResultOf(Beat("A", 2)).assignment;
  EXPECT_EQ(assignment.has_value() ? assignment->topic_partitions.size() : 0, 10u);
}

TEST_F(ConsumerHeartbeatTest, AbandonedScansDoNotDelayLaterOnes) {
  for (int i = 0; i < 10; ++i) topics_.AddPartitions(absl::StrCat(std::string(200, 'a'), i), 1);
  for (int i = 0; i < 200; ++i) ResultOf(Matching("A", absl::StrCat("a{1,300}", i)));
  ResultOf(Matching("A", "t"));
  AdvanceMs(1'000);
  EXPECT_EQ(Send(Beat("A", 2)), "3 {t:0,1,2,3,4,5}");
}

// --- Description and records.

TEST_F(ConsumerHeartbeatTest, DescriptionShowsWhomTheGroupAwaits) {
  BeginHandOver();
  Send(Beat("A", 2));
  AdvanceMs(1'000);
  const GroupDescription group = group_->Describe();
  EXPECT_EQ(group.state, GroupState::kReconciling);
  EXPECT_EQ(group.protocol_name, "uniform");
  EXPECT_EQ(group.rebalance_time_left_ms, kRebalanceTimeoutMs - 1'000);
  const Uuid id = topics_.Find("t")->id;
  EXPECT_EQ(group.members.at(0), (MemberDescription{.member_id = "A",
                                                    .client_id = "client",
                                                    .client_host = "/127.0.0.1",
                                                    .assigned = {{id, "t", {0, 1, 2, 3, 4, 5}}},
                                                    .is_awaited = true,
                                                    .type = GroupType::kConsumer,
                                                    .epoch = 2,
                                                    .topic_names = {"t"},
                                                    .topic_regex = "",
                                                    .target = {{id, "t", {0, 1, 2}}}}));
  EXPECT_FALSE(group.members.at(1).is_awaited);
}

TEST_F(ConsumerHeartbeatTest, GroupEndsWithTombstonesInTheOrderOfKafka) {
  FormPair(Matching("A", "t"));
  group_->WriteTombstones();
  EXPECT_EQ(TakeRecords(), "-8 A, -8 B, -7 A, -7 B, -6, -5 A, -5 B, -16 t, -4, -3");
  Reload();
  EXPECT_FALSE(group_->is_stored());
}

TEST_F(ConsumerHeartbeatTest, LoadRepeatsTheEpochThatACrashHasCutFromARemoval) {
  FormPair();
  Send(Beat("B", -1));
  host_.entries.pop_back();
  EXPECT_EQ(TakeRecords(), "-8 B, -7 B, -5 B");
  Reload();
  Reload();
  EXPECT_EQ(TakeRecords(), "3 e4");
  EXPECT_EQ(Send(Beat("A", 3)), "4 {t:0,1,2,3,4,5}");
}

TEST_F(ConsumerHeartbeatTest, LoadSurvivesTheLossOrDamageOfAnyRecord) {
  FormPair(AsInstance("i", Matching("A", "t")));
  Send(Beat("B", -1));
  const std::vector<FakeHost::Entry> whole = host_.entries;
  Random random(1);
  for (size_t round = 0; round < 20 * whole.size(); ++round) {
    group_ = std::make_unique<ConsumerGroup>(context_, "g");
    for (size_t i = 0; i < whole.size(); ++i) {
      FakeHost::Entry entry = whole[i];
      if (i == round % whole.size()) {
        if (round < whole.size() || !entry.value.has_value()) continue;
        (*entry.value)[random.Below(entry.value->size())] = static_cast<char>(random.Next());
      }
      wire::Reader key(entry.key);
      const int16_t type = key.ReadInt16();
      group_->TryReplay(type, key, entry.value);
    }
    group_->OnLoaded();
    EXPECT_EQ(ResultOf(Joining("C")).error, ErrorCode::kNone);
    group_->CheckInvariants();
    AdvanceMs(kSessionTimeoutMs);
    EXPECT_EQ(group_->size_bytes(), 0) << round;
  }
}

// --- Size.

TEST_F(ConsumerHeartbeatTest, LargeGroupTakesInAMemberAndDisturbsOnlyThoseThatGiveItPartitions) {
  constexpr int kMemberCount = 2'000 / testing::kSampleDivisor;
  constexpr int kShare = 10;
  topics_.AddPartitions("t", kShare * kMemberCount - 6);
  std::vector<std::string> ids;
  // A member that joins again has given up all its partitions, so two rounds end a rebalance.
  for (int i = 0; i < kMemberCount; ++i) ResultOf(Joining(ids.emplace_back(absl::StrCat(i))));
  AdvanceMs(1'000);
  for (int round = 0; round < 2; ++round) {
    for (const std::string& id : ids) ResultOf(Joining(id));
  }
  ASSERT_EQ(group_->state(), GroupState::kStable);

  const int32_t epoch = group_->Describe().group_epoch;
  AdvanceMs(1'000);
  ResultOf(Joining("new"));
  int disturbed_count = 0;
  for (const std::string& id : ids) disturbed_count += ResultOf(Beat(id, epoch)).assignment ? 1 : 0;
  EXPECT_EQ(disturbed_count, kShare - 1);
}

}  // namespace
}  // namespace gyre
