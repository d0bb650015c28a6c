// Seeded runs of a share group and of its assignor.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/broker/groups/share/share_group.h"
#include "engine/broker/groups/share/simple_assignor.h"
#include "gtest/gtest.h"
#include "proto/wire/error_code.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/unit/broker/groups/share_host.h"

namespace gyre {

namespace {

// Members, administrators, topics, time, crashes and the share coordinator act in a random order.
class ShareModelRun : public ShareHost {
 public:
  explicit ShareModelRun(uint64_t seed) : random_(seed) {
    log.time_ms = 1'000'000;
    for (const char* name : kTopics) topics.AddPartitions(name, 2);
  }

  void Run(sim::Outcome& total) {
    for (int step = 0; step < 150 && !::testing::Test::HasFailure(); ++step) {
      Step(total);
      table->CheckInvariants();
      CheckStates();
      if (step % 10 == 9) CheckReplay();
    }
    CheckConvergence();
  }

 private:
  static constexpr const char* kTopics[] = {"t", "u"};

  void Step(sim::Outcome& total) {
    const std::string member = absl::StrCat("m", random_.Below(3));
    const char* name = kTopics[random_.Below(2)];
    const MetadataImage::TopicPtr topic = topics.Find(name);
    const auto count = [&total](const char* what) {
      return [&total, what](const ShareOutcome& outcome) {
        if (outcome.error == ErrorCode::kNone) ++total[what];
      };
    };
    const uint64_t dice = random_.Below(100);
    if (dice < 30) {
      BeatAs(member, dice < 10 ? Names{name} : Names{"t", "u"}, /*resubscribes=*/dice % 5 == 0);
    } else if (dice < 55) {
      for (int i = 0; i < 4 && !channel.calls.empty(); ++i) {
        channel.Answer(random_.Below(channel.calls.size()),
                       random_.Below(12) == 0 ? ErrorCode::kNotCoordinator : ErrorCode::kNone);
      }
      log.RunSteps();
    } else if (dice < 65) {
      Beat(member, kLeaveEpoch);
    } else if (dice < 78) {
      AdvanceMs(dice < 68 ? 45'000 : 5'000);
    } else if (dice < 82) {
      topics.AddPartitions(name, 1);
    } else if (dice < 84) {
      topics.Delete(name);
      table->DeleteOffsetsOfDeletedTopics();
      std::erase_if(channel.states,
                    [&](const auto& state) { return state.first.topic_id == topic->id; });
      topics.AddPartitions(name, 1);
    } else if (dice < 88) {
      table->AlterShareOffsets("g", {{topic->id, 0, 7}}, count("alterations"));
    } else if (dice < 92) {
      table->DeleteShareOffsets("g", {topic->id}, count("deletions of offsets"));
    } else if (dice < 96) {
      table->DeleteWithState("g", count("deletions of groups"));
    } else {
      Load();
    }
  }

  void BeatAs(const std::string& member, const Names& names, bool resubscribes) {
    int32_t& epoch = epochs_[member];
    std::optional<Names> sent;
    if (epoch == kJoinEpoch || resubscribes) sent = names;
    epoch = Beat(member, epoch, sent).member_epoch;  // After an error the member joins again.
  }

  // Every assigned partition has state, and the group lists every state.
  void CheckStates() {
    const auto* group = table->FindAs<ShareGroup>("g");
    for (const auto& [key, state] : channel.states) {
      if (topics.metadata().Current()->FindTopic(key.topic_id) == nullptr) continue;
      EXPECT_TRUE(group != nullptr && group->topics().contains(key.topic_id)) << key.ToString();
    }
    for (const MemberDescription& member : table->Describe("g").members) {
      for (const DescribedPartitions& assigned : member.assigned) {
        for (const int32_t index : assigned.partitions) {
          EXPECT_TRUE(channel.states.contains({"g", assigned.topic_id, index})) << assigned.topic;
        }
      }
    }
  }

  // A copy in which compaction has removed some of the records that later ones replace.
  FakeHost PartlyCompacted() {
    const size_t cleaned_count = random_.Below(log.entries.size() + 1);
    FakeHost disk;
    std::set<std::string> later_keys;
    for (size_t i = log.entries.size(); i-- > 0;) {
      const bool is_latest = later_keys.insert(log.entries[i].key).second;
      if (is_latest || i >= cleaned_count) disk.entries.push_back(log.entries[i]);
    }
    std::reverse(disk.entries.begin(), disk.entries.end());
    return disk;
  }

  void CheckReplay() {
    FakeHost written;
    GroupCounts copy_counts;
    const auto copy = Replay(PartlyCompacted(), written, copy_counts);
    ASSERT_NE(copy, nullptr);
    copy->OnLoaded();
    copy->CheckInvariants();
    GroupDescription live = table->Describe("g");
    live.state_time_ms = copy->Describe("g").state_time_ms;
    EXPECT_EQ(copy->Describe("g"), live);
    EXPECT_EQ(copy->ListSharePartitions("g"), table->ListSharePartitions("g"));
    EXPECT_EQ(copy_counts.memory.used_bytes(), counts.memory.used_bytes());
    EXPECT_TRUE(written.entries.empty());
  }

  // Without faults, every partition gets a member.
  void CheckConvergence() {
    for (int round = 0; round < 12; ++round) {
      AnswerAll();
      AdvanceMs(5'000);
      for (const char* member : {"m0", "m1", "m2"}) BeatAs(member, {"t", "u"}, round == 0);
    }
    std::set<std::pair<std::string, int32_t>> assigned;
    for (const MemberDescription& member : table->Describe("g").members) {
      EXPECT_FALSE(member.assigned.empty()) << member.member_id;
      for (const DescribedPartitions& topic : member.assigned) {
        for (const int32_t index : topic.partitions) assigned.emplace(topic.topic, index);
      }
    }
    EXPECT_EQ(assigned.size(),
              topics.Find("t")->partitions.size() + topics.Find("u")->partitions.size());
  }

  Random random_;
  std::map<std::string, int32_t> epochs_;
};

TEST(ShareModelTest, AssignedPartitionsHaveStateAndReplayGivesTheLiveGroup) {
  sim::Outcome total;
  const uint64_t seed_count =
      sim::ForEachSeed(1, 40, [&](uint64_t seed) { ShareModelRun(seed).Run(total); });
  if (seed_count < 40) return;  // A sample need not reach every outcome.
  EXPECT_EQ(total.size(), 3u) << "one of the administrator's changes never succeeded";
}

PartitionSet PartitionsOfTopic(const Uuid& topic_id, size_t count) {
  std::vector<GroupPartition> partitions(count, {topic_id});
  for (size_t i = 0; i < count; ++i) partitions[i].index = static_cast<int32_t>(i);
  return PartitionSet(std::move(partitions));
}

std::vector<PartitionSet> Reassigned(const std::vector<PartitionSet>& targets,
                                     const std::vector<Uuid>& topics, const PartitionSet& all) {
  std::vector<ShareSubscriber> members;
  members.reserve(targets.size());
  for (const PartitionSet& target : targets) members.push_back({&topics, &target});
  return AssignShares(members, all);
}

TEST(SimpleAssignorTest, SharesAreEvenAndCoverAllPartitionsWhileMembersComeAndGo) {
  const std::vector<Uuid> topics = {{1, 1}};
  sim::ForEachSeed(1, 40, [&](uint64_t seed) {
    Random random(seed);
    std::vector<PartitionSet> targets;
    for (int round = 0; round < 20; ++round) {
      const PartitionSet all = PartitionsOfTopic(topics[0], 1 + random.Below(9));
      targets.resize(1 + random.Below(12));
      targets = Reassigned(targets, topics, all);
      const size_t sharing = (targets.size() + all.size() - 1) / all.size();
      const size_t least = sharing * all.size() / targets.size();
      std::vector<size_t> member_counts(all.size());
      for (const PartitionSet& target : targets) {
        EXPECT_TRUE(target.size() == least || target.size() == least + 1);
        for (const GroupPartition& partition : target) ++member_counts.at(partition.index);
      }
      EXPECT_GE(std::ranges::min(member_counts), std::max<size_t>(sharing - 1, 1));
      EXPECT_LE(std::ranges::max(member_counts), sharing);
    }
  });
}

TEST(SimpleAssignorTest, NewcomerTakesOnlyWhatTheOthersMustGiveUp) {
  const std::vector<Uuid> topics = {{1, 1}};
  const PartitionSet all = PartitionsOfTopic(topics[0], 7);
  std::vector<PartitionSet> before = Reassigned({{}, {}}, topics, all);
  before.insert(before.begin(), PartitionSet());
  const std::vector<PartitionSet> after = Reassigned(before, topics, all);
  EXPECT_EQ(after[0].size(), 2u);
  EXPECT_TRUE(before[1].ContainsAll(after[1]) && before[2].ContainsAll(after[2]));
}

TEST(SimpleAssignorTest, UnequalSubscriptionsDivideEachTopicAmongItsSubscribers) {
  const std::vector<Uuid> both = {{1, 1}, {1, 2}};
  const std::vector<Uuid> second = {both[1]};
  const PartitionSet none;
  const PartitionSet of_first = PartitionsOfTopic(both[0], 3);
  const PartitionSet of_second = PartitionsOfTopic(both[1], 1);
  const PartitionSet all = of_first.With(of_second);
  EXPECT_EQ(AssignShares({{&both, &none}, {&second, &none}}, all), (std::vector{all, of_second}));
}

}  // namespace

}  // namespace gyre
