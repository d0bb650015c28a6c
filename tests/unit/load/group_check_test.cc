#include "tools/load/group_check.h"

#include <cstdint>

#include "gtest/gtest.h"

namespace gyre::load {
namespace {

// Member 0 resumed at 100 in generation 5; its commit of 110 was answered, that of 120 was not.
GroupCheck AfterTwoCommits() {
  GroupCheck check;
  check.OnAssigned(5, 0, 100);
  check.OnCommitSent(110);
  check.OnCommitted(110);
  check.OnCommitSent(120);
  return check;
}

TEST(GroupCheckTest, AnUnansweredCommitMayOrMayNotTakeEffect) {
  for (const int64_t offset : {110, 120}) {
    GroupCheck check = AfterTwoCommits();
    check.OnAssigned(6, 1, offset);
    EXPECT_EQ(check.counts().rewound + check.counts().skipped + check.counts().owned_twice, 0);
  }
}

TEST(GroupCheckTest, AnOffsetBehindAnAnsweredCommitIsCountedOnce) {
  GroupCheck check = AfterTwoCommits();
  check.OnAssigned(6, 1, 107);
  check.OnAssigned(7, 0, 107);
  EXPECT_EQ(check.counts().rewound, 3);
}

TEST(GroupCheckTest, AnOffsetAheadOfAllCommitsSkipsRecords) {
  GroupCheck check = AfterTwoCommits();
  check.OnAssigned(6, 1, 124);
  EXPECT_EQ(check.counts().skipped, 4);
}

TEST(GroupCheckTest, OnlyAnotherMemberOfTheSameGenerationIsASecondOwner) {
  GroupCheck check = AfterTwoCommits();
  check.OnAssigned(5, 0, 110);
  check.OnAssigned(4, 1, 90);
  EXPECT_EQ(check.counts().owned_twice + check.counts().rewound, 0);
  check.OnAssigned(5, 1, 110);
  EXPECT_EQ(check.counts().owned_twice, 1);
}

TEST(GroupCheckTest, TheEndTellsLostCommitsFromMissingOnes) {
  GroupCheck check = AfterTwoCommits();
  check.OnEnd(108, 125);
  EXPECT_EQ(check.counts().rewound, 2);
  EXPECT_EQ(check.counts().uncommitted, 15);
}

}  // namespace
}  // namespace gyre::load
