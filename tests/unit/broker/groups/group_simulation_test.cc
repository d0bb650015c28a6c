// Members of three groups join, leave, fall silent, commit and lose their connections, while the
// broker's disk is slow, runs full and loses power. In every run:
//  - a partition has one owner in a generation, and an older generation cannot commit;
//  - an offset that was confirmed or shown never goes back;
//  - every request is answered within the group's timeouts;
//  - once the trouble ends, each group shares all partitions among its members.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/broker/groups/group_coordinator.h"
#include "gtest/gtest.h"
#include "proto/heartbeat.h"
#include "proto/leave_group.h"
#include "proto/offset_fetch.h"
#include "proto/wire/error_code.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/unit/broker/groups/group_test_broker.h"

namespace gyre {

namespace {

using enum ErrorCode;

constexpr int kPartitionCount = 8;
constexpr int kGroupCount = 3;
constexpr int32_t kRebalanceTimeoutMs = 8'000;
// A rebalance, a write that times out, and the size of the clock's steps.
constexpr int64_t kLongestWaitMs = kRebalanceTimeoutMs + 5'000 + 3'000;

struct Client : TestMember {
  enum class Step { kJoin, kSync, kWork };
  Step step = Step::kJoin;
  Shares shares;      // that the client has computed as the leader
  std::string owned;  // a byte for each partition
  int64_t silent_until_ms = 0;
  std::shared_ptr<Exchange> awaited;
  std::function<ErrorCode(Exchange&)> on_answer;
};

// The promises that the broker has made to one group.
struct Ledger {
  std::map<std::pair<int32_t, char>, std::string> owners;  // by generation and partition
  int32_t newest_generation = 0;
  std::map<int32_t, int64_t> least_offsets;
};

class Simulation : public GroupTestBroker {
 public:
  explicit Simulation(uint64_t seed) : random_(seed), clients_(4 * kGroupCount) {
    options.config.offsets_topic = {.num_partitions = 2, .segment_bytes = 1 << 20};
    options.config.groups.initial_rebalance_delay_ms = random_.OneIn(2) ? 0 : 500;
    for (size_t i = 0; i < clients_.size(); ++i) {
      Client& client = clients_[i];
      client.group = absl::StrCat("g", i % kGroupCount);
      if (random_.OneIn(3)) client.instance = absl::StrCat("instance", i);
      client.join_version = static_cast<int16_t>(random_.Between(client.instance ? 5 : 0, 9));
      client.session_ms = client.join_version == 0 || random_.OneIn(2) ? 6'000 : 10'000;
      client.rebalance_ms = kRebalanceTimeoutMs;
    }
  }

  void Run() {
    ASSERT_TRUE(Open().ok());
    CreateTopic("t", kPartitionCount);
    ASSERT_EQ(FindCoordinator(), kNone);
    // Sessions only run out in runs where the broker stays up for long.
    const uint64_t steps_between_troubles = random_.OneIn(2) ? 200 : 1'500;
    for (int step = 0; step < 4'000 && !::testing::Test::HasFailure(); ++step) {
      file_io.set_immediate(false);
      Client& client = clients_[random_.Below(clients_.size())];
      if (random_.OneIn(80)) TroubleClient(client);
      if (random_.OneIn(steps_between_troubles)) TroubleBroker();
      if (random_.OneIn(20)) disk.SetCapacityBytes(-1);
      if (random_.OneIn(4)) file_io.RunOne();
      Act(client);
      Pass(random_.Between(0, 60));
      broker->metadata_store().CheckInvariants();
      broker->services().groups->runtime().CheckInvariants();
    }
    disk.SetCapacityBytes(-1);
    file_io.set_immediate(true);
    file_io.RunAll();
    for (int round = 0; round < 80; ++round) {
      for (Client& client : clients_) Act(client);
      Pass(500);
    }
    CheckGroupsHaveSettled();
  }

 private:
  void TroubleClient(Client& client) {
    client.awaited = nullptr;  // The connection is lost.
    const uint64_t trouble = random_.Below(5);
    if (trouble == 0) client.silent_until_ms = clock.NowMs() + random_.Between(0, 12'000);
    if (trouble == 1) Watch(Send(proto::LeaveGroupRequest{client.group, client.id}, 1));
    if (trouble == 1 || trouble == 2) React(client, kUnknownMemberId);
    if (trouble == 3) {
      client.metadata += 'x';
      client.step = Client::Step::kJoin;
    }
  }

  void TroubleBroker() {
    if (random_.OneIn(4)) return disk.SetCapacityBytes(0);
    if (random_.OneIn(4)) return broker->DismissWaitingMembers();
    disk.SetCapacityBytes(-1);
    RestartAfter(static_cast<PowerLossMode>(random_.Below(4)));
  }

  void Watch(const std::shared_ptr<Exchange>& exchange) {
    open_.emplace_back(clock.NowMs(), exchange);
  }

  void Pass(int64_t ms) {
    AdvanceMs(ms);
    while (!open_.empty() && open_.front().second->answered()) open_.pop_front();
    if (open_.empty()) return;
    ASSERT_LE(clock.NowMs() - open_.front().first, kLongestWaitMs) << "a request has no answer";
  }

  void Act(Client& client) {
    if (broker == nullptr || client.silent_until_ms > clock.NowMs()) return;
    if (client.awaited != nullptr) {
      if (!client.awaited->answered()) return;
      React(client, client.on_answer(*client.awaited));
    }
    if (client.step == Client::Step::kJoin) {
      StartJoin(client);
    } else if (client.step == Client::Step::kSync) {
      StartSync(client);
    } else if (random_.OneIn(2) || client.owned.empty()) {
      StartHeartbeat(client);
    } else if (random_.OneIn(3)) {
      StartFetch(client);
    } else {
      StartCommit(client);
    }
    Watch(client.awaited);
  }

  static void React(Client& client, ErrorCode error) {
    const bool is_out = error == kUnknownMemberId || error == kFencedInstanceId;
    if (is_out) client.id.clear();
    if (is_out || error == kRebalanceInProgress || error == kIllegalGeneration) {
      client.step = Client::Step::kJoin;
      return;
    }
    EXPECT_TRUE(error == kNone || error == kMemberIdRequired || error == kNotCoordinator ||
                error == kCoordinatorLoadInProgress || error == kCoordinatorNotAvailable)
        << ErrorCodeName(error);
  }

  void StartJoin(Client& client) {
    SendJoin(client);
    client.awaited = client.join;
    client.on_answer = [this, &client](Exchange&) {
      const auto joined = client.Joined();
      if (joined.error_code == kNone) client.step = Client::Step::kSync;
      client.shares.clear();
      for (int partition = 0; partition < kPartitionCount && !joined.members.empty(); ++partition) {
        const auto& owner = joined.members[random_.Below(joined.members.size())];
        client.shares[std::string(owner.member_id)] += static_cast<char>(partition);
      }
      return joined.error_code;
    };
  }

  void StartSync(Client& client) {
    Sync(client, client.shares);
    client.awaited = client.sync;
    client.on_answer = [&client, &ledger = ledgers_[client.group]](Exchange&) {
      const auto synced = client.Synced();
      if (synced.error_code != kNone) return synced.error_code;
      client.step = Client::Step::kWork;
      client.owned = std::string(synced.assignment);
      ledger.newest_generation = std::max(ledger.newest_generation, client.generation);
      const std::string name = client.instance.value_or(client.id);
      for (const char partition : client.owned) {
        EXPECT_EQ(ledger.owners.try_emplace({client.generation, partition}, name).first->second,
                  name);
      }
      return kNone;
    };
  }

  void StartHeartbeat(Client& client) {
    client.awaited = Send(
        proto::HeartbeatRequest{client.group, client.generation, client.id, client.instance}, 4);
    client.on_answer = [](Exchange& answer) {
      return answer.As<proto::HeartbeatResponse>(4).error_code;
    };
  }

  void StartCommit(Client& client) {
    Ledger& ledger = ledgers_[client.group];
    const int32_t partition =
        static_cast<uint8_t>(client.owned[random_.Below(client.owned.size())]);
    const int64_t offset = ++last_offset_;
    const bool is_outdated = client.generation < ledger.newest_generation;
    client.awaited = Send(client.CommitRequest(offset, partition), 9);
    client.on_answer = [=, &ledger](Exchange& answer) {
      if (const ErrorCode error = CommitError(answer); error != kNone) return error;
      EXPECT_FALSE(is_outdated);
      ledger.least_offsets[partition] = std::max(ledger.least_offsets[partition], offset);
      return kNone;
    };
  }

  void StartFetch(Client& client) {
    Ledger& ledger = ledgers_[client.group];
    client.awaited = Send(proto::OffsetFetchRequest{client.group, std::nullopt}, 7);
    client.on_answer = [&ledger, promised = ledger.least_offsets](Exchange& answer) {
      const auto response = answer.As<proto::OffsetFetchResponse>(7);
      if (response.error_code != kNone) return response.error_code;
      std::map<int32_t, int64_t> shown;
      for (const auto& topic : response.topics) {
        for (const auto& each : topic.partitions)
          shown[each.partition_index] = each.committed_offset;
      }
      for (const auto& [partition, offset] : promised) EXPECT_GE(shown[partition], offset);
      for (const auto& [partition, offset] : shown) {
        ledger.least_offsets[partition] = std::max(ledger.least_offsets[partition], offset);
      }
      return kNone;
    };
  }

  void CheckGroupsHaveSettled() {
    std::map<std::string, size_t> owned_counts;
    for (const Client& client : clients_) {
      EXPECT_EQ(Heartbeat(client), kNone);
      owned_counts[client.group] += client.owned.size();
    }
    for (const auto& [group, count] : owned_counts) {
      EXPECT_EQ(count, size_t{kPartitionCount}) << group;
      EXPECT_FALSE(ledgers_[group].least_offsets.empty());
    }
    EXPECT_TRUE(open_.empty());
  }

  Random random_;
  std::vector<Client> clients_;
  std::map<std::string, Ledger> ledgers_;
  std::deque<std::pair<int64_t, std::shared_ptr<Exchange>>> open_;  // with the time of sending
  int64_t last_offset_ = 0;
};

TEST(GroupSimulationTest, GroupsKeepTheirPromisesThroughEveryTrouble) {
  sim::ForEachSeed(1, 12, [](uint64_t seed) { Simulation(seed).Run(); });
}

}  // namespace

}  // namespace gyre
