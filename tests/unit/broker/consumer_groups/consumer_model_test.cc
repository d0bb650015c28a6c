// Seeded histories of one group: consumers of both protocols start, close and crash, answers get
// lost, topics change, and the coordinator restarts from a compacted log.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/broker/groups/group_table.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/unit/broker/consumer_groups/model_consumers.h"
#include "tests/unit/broker/coordinator/fake_host.h"

namespace gyre {
namespace {

// Shows that the histories reach the rare events.
struct ConsumerModelTotals {
  int upgrades = 0;
  int downgrades = 0;
  int mixed_rests = 0;
};

class ConsumerModelRun {
 public:
  ConsumerModelRun(uint64_t seed, ConsumerModelTotals& totals)
      : world_{Random(seed)}, has_classic_consumers_(seed % 3 != 0), totals_(totals) {
    host_.time_ms = 1'000'000;
    if (seed % 5 == 0) world_.config.consumer.assignment_interval.default_value = 0;
    for (const char* name : {"t0", "t1"}) world_.topics.AddPartitions(name, 4);
    Restart();
  }
  ~ConsumerModelRun() { world_.table.reset(); }

  void Run() {
    for (int round = 0; round < 2; ++round) {
      world_.has_faults = true;
      for (int step = 0; step < 200 && !::testing::Test::HasFailure(); ++step) {
        Step();
        Check();
      }
      world_.has_faults = false;
      Converge();
    }
  }

 private:
  static constexpr int kTopicCount = 5;

  Random& random() { return world_.random; }

  void Step() {
    const uint64_t choice = random().Below(100);
    if (running_.empty() || (choice < 6 && running_.size() < 5)) return Start();
    const size_t index = random().Below(running_.size());
    ModelConsumer& consumer = *running_[index];
    if (choice < 78) return consumer.Step();
    if (choice < 82) {
      if (!random().OneIn(3)) consumer.Close();
      running_.erase(running_.begin() + static_cast<ptrdiff_t>(index));
      return;
    }
    if (choice < 84) return consumer.Subscribe(SomeTopics());
    if (choice < 86) return ChangeTopic();
    if (choice < 88) return Restart();
    AdvanceMs(random().Between(0, random().OneIn(10) ? 30'000 : 2'000));
  }

  std::set<std::string> SomeTopics() {
    std::set<std::string> names = {"t0"};
    for (int i = 1; i < kTopicCount; ++i) {
      if (random().OneIn(2)) names.insert(absl::StrCat("t", i));
    }
    return names;
  }

  void Start() {
    std::string id = absl::StrCat("m", all_.size());
    std::optional<std::string> instance_id;
    if (random().OneIn(3)) instance_id = absl::StrCat("i", random().Below(2));
    const bool is_taken = std::any_of(running_.begin(), running_.end(), [&](const auto* other) {
      return instance_ids_[other] == instance_id;
    });
    if (is_taken) instance_id.reset();
    if (has_classic_consumers_ && !random().OneIn(3)) {
      all_.push_back(std::make_unique<ModelClassicConsumer>(world_));
    } else {
      all_.push_back(std::make_unique<ModelHeartbeatConsumer>(world_, id, instance_id));
    }
    running_.push_back(all_.back().get());
    instance_ids_[running_.back()] = instance_id;
    running_.back()->Subscribe(SomeTopics());
  }

  void ChangeTopic() {
    const std::string name = absl::StrCat("t", random().Between(1, kTopicCount - 1));
    if (deleted_topics_.contains(name)) return;
    if (world_.topics.Find(name) != nullptr && random().OneIn(3)) {
      world_.topics.Delete(name);
      deleted_topics_.insert(name);
    } else {
      world_.topics.AddPartitions(name, 2);
    }
    // Only the leader of a classic group must watch the topics.
    if (type_ == GroupType::kConsumer) return;
    for (ModelConsumer* consumer : running_) consumer->Subscribe(consumer->topic_names);
  }

  void AdvanceMs(int64_t ms) {
    host_.time_ms += ms;
    if (world_.table->next_deadline_ms() <= host_.time_ms) world_.table->OnDeadline();
  }

  // Keeps the last record of each key, and no tombstones.
  void CompactLog() {
    std::map<std::string, size_t> last_indexes;
    for (size_t i = 0; i < host_.entries.size(); ++i) last_indexes[host_.entries[i].key] = i;
    std::vector<FakeHost::Entry> kept;
    for (size_t i = 0; i < host_.entries.size(); ++i) {
      const FakeHost::Entry& entry = host_.entries[i];
      if (last_indexes[entry.key] == i && entry.value.has_value()) kept.push_back(entry);
    }
    host_.entries = std::move(kept);
  }

  std::unique_ptr<GroupTable> Load(FakeHost& host, GroupCounts& counts) {
    auto table = std::make_unique<GroupTable>(GroupContext{
        world_.config, host, counts, world_.topics.metadata(), Random(random().Next())});
    EXPECT_TRUE(host_.TryReplayInto(*table));
    table->OnLoaded();
    return table;
  }

  void Restart() {
    if (world_.table != nullptr) world_.table->DismissWaiting();
    world_.table.reset();
    EXPECT_EQ(counts_.memory.used_bytes(), 0);
    world_.table = Load(host_, counts_);
  }

  void Check() {
    world_.table->CheckInvariants();
    const GroupDescription group = world_.table->Describe("g");
    if (group.type != type_ && group.members.size() > 1) {
      ++(type_ == GroupType::kClassic ? totals_.upgrades : totals_.downgrades);
    }
    type_ = group.type;
    CheckOwners(group);
    if (host_.entries.size() == checked_count_) return;
    if (host_.entries.size() > 40) CompactLog();
    checked_count_ = host_.entries.size();
    CheckReplay(group);
  }

  void CheckOwners(const GroupDescription& group) {
    std::set<std::string> member_ids;
    ModelPartitions held;
    for (const MemberDescription& member : group.members) {
      member_ids.insert(member.member_id);
      for (const DescribedPartitions& topic : member.assigned) {
        for (const int32_t index : topic.partitions) {
          EXPECT_TRUE(held.emplace(topic.topic, index).second) << topic.topic << "-" << index;
        }
      }
    }
    ModelPartitions read;
    for (ModelConsumer* consumer : running_) {
      // A real consumer stops by its own timers before the group removes it.
      if (!member_ids.contains(consumer->member_id)) consumer->owned.clear();
      for (const auto& [name, index] : consumer->owned) {
        EXPECT_TRUE(deleted_topics_.contains(name) || read.emplace(name, index).second)
            << name << "-" << index << " has two owners";
      }
    }
  }

  void CheckReplay(const GroupDescription& live) {
    FakeHost host;
    GroupCounts counts;
    const std::unique_ptr<GroupTable> table = Load(host, counts);
    table->CheckInvariants();
    GroupDescription loaded = table->Describe("g");
    EXPECT_EQ(loaded.type, live.type);
    // A classic group stores only its complete generations.
    if (live.type == GroupType::kClassic) return;
    loaded.state_time_ms = live.state_time_ms;
    loaded.rebalance_time_left_ms = live.rebalance_time_left_ms;
    EXPECT_EQ(loaded, live);
  }

  bool IsAtRest(const GroupDescription& group) const {
    ModelPartitions subscribed;
    ModelPartitions owned;
    for (const ModelConsumer* consumer : running_) {
      const ModelPartitions own = world_.PartitionsOf(consumer->topic_names);
      if (!std::includes(own.begin(), own.end(), consumer->owned.begin(), consumer->owned.end())) {
        return false;
      }
      subscribed.insert(own.begin(), own.end());
      owned.insert(consumer->owned.begin(), consumer->owned.end());
    }
    return group.members.size() == running_.size() && owned == subscribed &&
           (running_.empty() || group.state == GroupState::kStable);
  }

  // A crashed member may hold its instance id, or a classic group's rebalance, for a whole session.
  void Converge() {
    for (int beat = 0; beat < 80 && !::testing::Test::HasFailure(); ++beat) {
      for (ModelConsumer* consumer : running_) consumer->Step();
      AdvanceMs(2'000);
      Check();
      const GroupDescription group = world_.table->Describe("g");
      if (!IsAtRest(group)) continue;
      totals_.mixed_rests +=
          std::any_of(group.members.begin(), group.members.end(),
                      [&](const MemberDescription& member) { return member.type != group.type; });
      return;
    }
    const GroupDescription group = world_.table->Describe("g");
    ADD_FAILURE() << "the group stays " << GroupStateName(group.state) << " with "
                  << group.members.size() << " members, in epoch " << group.group_epoch;
    for (const ModelConsumer* consumer : running_) {
      ADD_FAILURE() << consumer->member_id << " subscribes to "
                    << ::testing::PrintToString(consumer->topic_names) << " and owns "
                    << ::testing::PrintToString(consumer->owned);
    }
  }

  FakeHost host_;
  GroupCounts counts_;
  ModelWorld world_;
  const bool has_classic_consumers_;
  ConsumerModelTotals& totals_;
  std::vector<std::unique_ptr<ModelConsumer>> all_;
  std::vector<ModelConsumer*> running_;
  std::map<const ModelConsumer*, std::optional<std::string>> instance_ids_;
  std::set<std::string> deleted_topics_;
  GroupType type_ = GroupType::kClassic;  // at the last check
  size_t checked_count_ = 0;              // of records
};

TEST(ConsumerModelTest, NoPartitionHasTwoOwnersAndTheGroupConvergesAndReplays) {
  const int log_level = std::exchange(FLAGS_minloglevel, google::GLOG_ERROR);
  constexpr uint64_t kSeedCount = 20;
  ConsumerModelTotals totals;
  const uint64_t seed_count =
      sim::ForEachSeed(1, kSeedCount, [&](uint64_t seed) { ConsumerModelRun(seed, totals).Run(); });
  FLAGS_minloglevel = log_level;
  if (seed_count < kSeedCount) return;
  EXPECT_GT(totals.upgrades, 0);
  EXPECT_GT(totals.downgrades, 0);
  EXPECT_GT(totals.mixed_rests, 0);
}

}  // namespace
}  // namespace gyre
