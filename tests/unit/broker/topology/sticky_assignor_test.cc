// The assignor of streams groups: examples, and its promises over seeded histories of a group.
#include "engine/broker/groups/streams/topology/sticky_assignor.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <random>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/simulation/sim_seeds.h"

namespace gyre {
namespace {

class StickyAssignorTest : public ::testing::Test {
 protected:
  // Assigns, checks the result, and makes it the members' previous shares. Returns the number of
  // active tasks that members have got anew.
  size_t Assign() {
    const std::vector<TaskShare> shares = AssignTasksStickily(tasks_, members_, standby_count_);
    size_t new_count = 0;
    for (size_t index = 0; index < members_.size(); ++index) {
      const std::vector<StreamsTask>& before = members_[index].previous.active;
      for (const StreamsTask& task : shares.at(index).active) {
        if (!std::binary_search(before.begin(), before.end(), task)) ++new_count;
      }
      members_[index].previous = shares[index];
    }
    CheckCopies();
    return new_count;
  }

  void CheckCopies() const {
    std::set<absl::string_view> processes;
    std::map<StreamsTask, std::set<absl::string_view>> holders;
    std::multiset<StreamsTask> actives;
    std::set<size_t> active_counts;
    for (const auto& [process, share, on_disk] : members_) {
      processes.insert(process);
      actives.insert(share.active.begin(), share.active.end());
      active_counts.insert(share.active.size());
      for (const auto* role : {&share.active, &share.standby}) {
        for (const StreamsTask& task : *role) ASSERT_TRUE(holders[task].insert(process).second);
      }
    }
    EXPECT_LE(*active_counts.rbegin() - *active_counts.begin(), 1u);
    const size_t copy_count = std::min(processes.size(), static_cast<size_t>(standby_count_) + 1);
    size_t task_count = 0;
    for (const auto& [id, each] : tasks_) {
      for (int32_t partition = 0; partition < each.task_count; ++partition, ++task_count) {
        const StreamsTask task = {id, partition};
        ASSERT_EQ(actives.count(task), 1u);
        ASSERT_EQ(holders[task].size(), each.has_changelog ? copy_count : 1);
      }
    }
    EXPECT_EQ(holders.size(), task_count);
  }

  std::vector<std::vector<StreamsTask>> Standbys() const {
    std::vector<std::vector<StreamsTask>> standbys;
    standbys.reserve(members_.size());
    for (const TaskApplicant& member : members_) standbys.push_back(member.previous.standby);
    return standbys;
  }

  TasksBySubtopology tasks_ = {{"0", {6, false}}, {"1", {6, true}}};
  std::vector<TaskApplicant> members_ = {{"a"}, {"b"}, {"c"}};
  int32_t standby_count_ = 1;
};

TEST_F(StickyAssignorTest, EveryMemberGetsAPartOfEachSubtopology) {
  Assign();
  for (const TaskApplicant& member : members_) {
    EXPECT_EQ(std::ranges::count(member.previous.active, "1", &StreamsTask::subtopology_id), 2);
    EXPECT_EQ(member.previous.standby.size(), 2u);
  }
}

TEST_F(StickyAssignorTest, ANewMemberTakesOnlyItsPart) {
  Assign();
  members_.push_back({"d"});
  EXPECT_EQ(Assign(), 3u);
}

TEST_F(StickyAssignorTest, ASecondMemberTakesHalfOfEachSubtopology) {
  tasks_ = {{"0", {12, false}}, {"1", {4, true}}};
  members_ = {{"a"}};
  Assign();
  members_.push_back({"b"});
  EXPECT_EQ(Assign(), 8u);
  EXPECT_EQ(std::ranges::count(members_[1].previous.active, "1", &StreamsTask::subtopology_id), 2);
}

TEST_F(StickyAssignorTest, ALostTaskGoesToItsStandby) {
  tasks_ = {{"0", {2, true}}};
  members_ = {{"a", {.active = {{"0", 0}}}}, {"b"}, {"c", {.standby = {{"0", 1}}}}};
  Assign();
  EXPECT_EQ(members_[2].previous.active, (std::vector<StreamsTask>{{"0", 1}}));
}

TEST_F(StickyAssignorTest, ARestartedInstanceGetsTheTaskThatIsOnItsDisk) {
  tasks_ = {{"0", {2, true}}};
  members_[2].on_disk = {{"0", 0}};
  Assign();
  EXPECT_EQ(members_[2].previous.active, members_[2].on_disk);
}

TEST_F(StickyAssignorTest, FormerTasksThatDoNotExistAreDropped) {
  members_[0].previous = {.active = {{"0", -1}, {"0", 6}, {"gone", 0}}, .standby = {{"0", 1}}};
  EXPECT_EQ(Assign(), 12u);
  EXPECT_TRUE(AssignTasksStickily(tasks_, {}, 1).empty());
}

TEST_F(StickyAssignorTest, EveryHistoryIsCompleteBalancedAndAtRestWithoutAChange) {
  constexpr absl::string_view kIds[] = {"0", "1", "2", "3", "4"};
  sim::ForEachSeed(1, 60, [&](uint64_t seed) {
    std::mt19937_64 random(seed);
    const auto below = [&random](int32_t limit) {
      return static_cast<int32_t>(random() >> 33) % limit;
    };
    members_ = {{"0"}};
    tasks_.clear();
    standby_count_ = 1;
    for (int step = 0; step < 20 && !HasFailure(); ++step) {
      SCOPED_TRACE(absl::StrCat("step ", step));
      const int32_t change = below(8);
      if (change == 0) standby_count_ = below(3);
      if (change == 1 || change == 2) tasks_[kIds[below(3)]] = {1 + below(9), below(3) > 0};
      if (change == 3 && members_.size() > 1) members_.erase(members_.begin());
      if (change > 4) members_.push_back({kIds[below(5)], {}, {{"0", below(9)}}});
      Assign();
      const auto standbys = Standbys();
      EXPECT_EQ(Assign(), 0u);
      EXPECT_TRUE(Standbys() == standbys);
    }
  });
}

}  // namespace
}  // namespace gyre
