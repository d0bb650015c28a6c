// The findings that depend on time or size. tests/interop/pages/ stages the others on a real
// broker.
#include "tools/gyred/page/diagnosis.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

GroupFacts LaggingGroup() {
  return {.state = GroupState::kStable,
          .state_age_ms = kStaleCommitMs,
          .knows_owners = true,
          .members = {{.client_id = "a", .host = "h", .partition_count = 1}},
          .partitions = {{.topic = "t",
                          .owner = 0,
                          .is_subscribed = true,
                          .end_offset = 10,
                          .committed_offset = 4,
                          .commit_age_ms = kStaleCommitMs}}};
}

std::string Titles(const GroupFacts& group) {
  std::string titles;
  for (const WhyFinding& finding : DiagnoseGroup(group))
    absl::StrAppend(&titles, titles.empty() ? "" : "; ", finding.title);
  return titles;
}

TEST(DiagnosisTest, LagIsAProblemOnceTheCommitIsOld) {
  GroupFacts group = LaggingGroup();
  EXPECT_EQ(Titles(group), "No recent commit");
  --group.partitions[0].commit_age_ms;
  EXPECT_EQ(Titles(group), "Reading");
}

TEST(DiagnosisTest, ShareGroupIsNotJudgedByCommits) {
  GroupFacts group = LaggingGroup();
  group.partitions.clear();
  group.is_share_group = true;
  EXPECT_EQ(Titles(group), "Share group");
}

TEST(DiagnosisTest, NewOwnerGetsTimeToCommit) {
  GroupFacts group = LaggingGroup();
  --group.state_age_ms;
  EXPECT_EQ(Titles(group), "Reading");
}

TEST(DiagnosisTest, OldCommitWithoutLagIsWell) {
  GroupFacts group = LaggingGroup();
  group.partitions[0].committed_offset = 10;
  EXPECT_EQ(Titles(group), "Up to date");
}

TEST(DiagnosisTest, TopicThatTheGroupLeftIsOnlyANote) {
  GroupFacts group = LaggingGroup();
  group.partitions = {{.topic = "old", .start_offset = 5, .end_offset = 9, .committed_offset = 1}};
  EXPECT_EQ(Titles(group), "Old offsets");
  EXPECT_EQ(group.lag(), 4);
}

TEST(DiagnosisTest, TransactionAheadOfTheGroupMattersOnceItIsOld) {
  GroupFacts group = LaggingGroup();
  group.partitions[0].commit_age_ms = 0;
  group.partitions[0].open_producer_id = 7;
  group.partitions[0].open_offset = 5;
  TransactionFacts& transaction = group.transactions.emplace()[7];
  transaction = {.transactional_id = "x", .is_open = true, .age_ms = kLongTransactionMs - 1};
  EXPECT_EQ(Titles(group), "Reading");
  ++transaction.age_ms;
  EXPECT_EQ(Titles(group), "Open transaction");
  EXPECT_EQ(DiagnoseGroup(group).front().level, WhyFinding::Level::kNote);
  transaction.age_ms = kStaleCommitMs;
  EXPECT_EQ(DiagnoseGroup(group).front().level, WhyFinding::Level::kProblem);
  group.partitions[0].is_hanging = true;
  EXPECT_EQ(Titles(group), "Hanging transaction");
  group.partitions[0].committed_offset = 6;
  EXPECT_EQ(Titles(group), "Reading");
}

TEST(DiagnosisTest, OpenTransactionExplainsAnOldCommit) {
  GroupFacts group = LaggingGroup();
  group.partitions[0].open_producer_id = 7;
  group.partitions[0].open_offset = 4;
  EXPECT_EQ(Titles(group), "Open transaction");
  EXPECT_EQ(DiagnoseGroup(group).front().level, WhyFinding::Level::kProblem);
}

TEST(DiagnosisTest, OldTransactionWithOffsetsOfTheGroupIsNamed) {
  GroupFacts group = LaggingGroup();
  group.partitions[0].commit_age_ms = 0;
  group.pending_producer_ids = {7};
  group.transactions.emplace()[7] = {.transactional_id = "x", .is_open = true};
  EXPECT_EQ(Titles(group), "Reading");
  group.transactions->at(7).age_ms = kLongTransactionMs;
  EXPECT_EQ(Titles(group), "Open transaction");
  group.transactions->clear();
  EXPECT_EQ(Titles(group), "Hanging transaction");
}

TEST(DiagnosisTest, ManyPartitionsAreCountedInsteadOfNamed) {
  GroupFacts group = LaggingGroup();
  group.partitions.assign(10'000, {.topic = "t", .is_subscribed = true});
  EXPECT_EQ(DiagnoseGroup(group).front().fact, "No member owns t-0, t-0, t-0 and 9997 more.");
}

TEST(DiagnosisTest, NamesAreCutAndLoseControlCharacters) {
  EXPECT_EQ(ShownName("größe\n\x1b"), "größe??");
  EXPECT_EQ(ShownName(std::string(32'000, 'x')), std::string(255, 'x') + "...");
}

}  // namespace
}  // namespace gyre
