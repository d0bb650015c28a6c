#include "engine/broker/partitions/replica_state.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <iterator>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr int64_t kMaxLagMs = 100;

// Broker 1 has led 1, 2 and 3 since offset 4, and has ten durable records.
ReplicaState LeaderWithIsr(const std::vector<int32_t>& isr, int32_t min_insync_replicas = 1) {
  ReplicaState state(1, Offset(4), Offset(0));
  state.OnAssignment({1, 5, 7, {1, 2, 3}, isr, min_insync_replicas}, Offset(4), 0);
  state.OnDurable(Offset(10));
  return state;
}

void FetchAt(ReplicaState& state, int32_t id, int64_t offset, int64_t now_ms = 0,
             int64_t log_end = 10) {
  state.OnFollowerFetch(id, 5, Offset(offset), Offset(log_end), now_ms);
  state.CheckInvariants();
}

TEST(ReplicaStateTest, TheSlowestReplicaInSyncSetsTheHighWatermark) {
  ReplicaState state = LeaderWithIsr({1, 2, 3});
  FetchAt(state, 2, 9);
  EXPECT_EQ(state.high_watermark(), Offset(0));
  FetchAt(state, 3, 6);
  EXPECT_EQ(state.high_watermark(), Offset(6));
  FetchAt(state, 2, 12, 0, 12);
  FetchAt(state, 3, 12, 0, 12);
  EXPECT_EQ(state.high_watermark(), Offset(10)) << "the leader's own disk counts too";
}

TEST(ReplicaStateTest, AFetchOfAnotherEpochOrBeyondTheLogEndCountsForNothing) {
  ReplicaState state = LeaderWithIsr({1, 2});
  state.OnFollowerFetch(2, 4, Offset(10), Offset(10), 0);
  FetchAt(state, 2, 11);
  EXPECT_EQ(state.high_watermark(), Offset(0));
}

TEST(ReplicaStateTest, AJoiningFollowerCountsBeforeTheControllerAnswers) {
  ReplicaState state = LeaderWithIsr({1});
  FetchAt(state, 2, 9);
  EXPECT_EQ(state.wanted_isr_change(), std::nullopt);
  FetchAt(state, 2, 10);
  const IsrChange change{5, 7, {1, 2}, {-1, -1}};
  EXPECT_EQ(state.wanted_isr_change(), change);
  state.OnDurable(Offset(20));
  EXPECT_EQ(state.high_watermark(), Offset(10));
  state.OnIsrChangeRefused(change);
  EXPECT_EQ(state.high_watermark(), Offset(20));
}

TEST(ReplicaStateTest, ALaggingFollowerCountsUntilTheControllerAnswers) {
  ReplicaState state = LeaderWithIsr({1, 2, 3});
  FetchAt(state, 2, 10);
  FetchAt(state, 3, 6);
  state.OnLagCheck(Offset(10), kMaxLagMs, kMaxLagMs);
  EXPECT_EQ(state.wanted_isr_change(), std::nullopt);
  state.OnLagCheck(Offset(10), kMaxLagMs + 1, kMaxLagMs);
  const IsrChange change{5, 7, {1, 2}, {-1, -1}};
  EXPECT_EQ(state.wanted_isr_change(), change) << "an idle follower at the log end stays";
  EXPECT_EQ(state.high_watermark(), Offset(6));
  state.OnIsrChangeAccepted(change, 8);
  EXPECT_EQ(state.high_watermark(), Offset(10));
  state.OnAssignment({1, 5, 7, {1, 2, 3}, {1, 2, 3}}, Offset(10), 0);
  EXPECT_EQ(state.assignment().isr, change.isr) << "the metadata is older than the answer";
}

TEST(ReplicaStateTest, AFollowerThatStaysOneFetchBehindIsInSync) {
  ReplicaState state = LeaderWithIsr({1, 2});
  for (int64_t i = 1; i < 20; ++i) {
    FetchAt(state, 2, 9 + i, i * kMaxLagMs / 2, 10 + i);
    state.OnLagCheck(Offset(10 + i), i * kMaxLagMs / 2, kMaxLagMs);
  }
  EXPECT_EQ(state.wanted_isr_change(), std::nullopt);
}

TEST(ReplicaStateTest, AFollowerThatStaysOneFetchBehindGetsIntoTheIsr) {
  ReplicaState state = LeaderWithIsr({1});
  for (int64_t end = 11; end < 15; ++end) {
    state.OnDurable(Offset(end));
    FetchAt(state, 2, end - 1, 0, end);
  }
  EXPECT_EQ(state.wanted_isr_change(), (IsrChange{5, 7, {1, 2}, {-1, -1}}));
}

TEST(ReplicaStateTest, AJoiningFollowerThatFallsSilentHoldsTheWatermarkForTheLagTime) {
  ReplicaState state = LeaderWithIsr({1});
  FetchAt(state, 2, 8);
  state.OnDurable(Offset(11));
  FetchAt(state, 2, 10, 0, 11);
  state.OnDurable(Offset(12));
  state.OnLagCheck(Offset(12), kMaxLagMs, kMaxLagMs);
  EXPECT_EQ(state.high_watermark(), Offset(11));
  state.OnLagCheck(Offset(12), kMaxLagMs + 1, kMaxLagMs);
  EXPECT_EQ(state.high_watermark(), Offset(12));
}

TEST(ReplicaStateTest, AFalseBrokerEpochLocksAFollowerOutOnlyForTheLagTime) {
  ReplicaState state = LeaderWithIsr({1});
  const auto fetch = [&state](int64_t broker_epoch, int64_t offset, int64_t now_ms) {
    state.OnLagCheck(Offset(10), now_ms, kMaxLagMs);
    return state.OnFollowerFetch(2, 5, Offset(offset), Offset(10), now_ms,
                                 {.broker_epoch = broker_epoch});
  };
  EXPECT_EQ(fetch(INT64_MAX, 0, 0), FollowerStanding::kOutOfSync);
  EXPECT_EQ(fetch(20, 10, kMaxLagMs), FollowerStanding::kOldBrokerEpoch);
  EXPECT_EQ(fetch(20, 10, kMaxLagMs + 1), FollowerStanding::kOutOfSync);
  const IsrChange change{5, 7, {1, 2}, {-1, 20}};
  EXPECT_EQ(state.wanted_isr_change(), change);
}

TEST(ReplicaStateTest, NothingIsCommittedBelowMinInsyncReplicas) {
  EXPECT_EQ(LeaderWithIsr({1}, 2).high_watermark(), Offset(0));
  EXPECT_FALSE(LeaderWithIsr({1, 2, 3}, 4).is_under_min_isr());
}

TEST(ReplicaStateTest, CheckInvariantsFindsAWatermarkBeyondTheDurableRecords) {
  EXPECT_DEATH(ReplicaState(1, Offset(1), Offset(2)).CheckInvariants(), "durable_offset_");
}

// Three replicas and a controller. Metadata arrives late, and answers get lost.
class ModelCluster {
 public:
  explicit ModelCluster(uint64_t seed) : random_(seed) {
    history_.push_back({0, 0, 0, {0, 1, 2}, {0, 1, 2}, static_cast<int32_t>(1 + seed % 2)});
  }

  void Step() {
    now_ms_ += static_cast<int64_t>(random_.Below(10));
    Node& node = nodes_[random_.Below(3)];
    const Offset old_watermark = node.state.high_watermark();
    const uint64_t choice = random_.Below(100);
    if (choice < 15) {
      if (node.state.role() == ReplicaRole::kLeader) node.log.push_back(++record_count_);
    } else if (choice < 35) {
      node.state.OnDurable(node.end());
    } else if (choice < 70) {
      Replicate(node);
    } else if (choice < 78) {
      node.state.OnLagCheck(node.end(), now_ms_, kMaxLagMs);
      if (random_.OneIn(4)) node.state.OnBrokerLeft(static_cast<int32_t>(random_.Below(3)));
    } else if (choice < 88) {
      AlterPartition(node.state);
    } else if (choice < 98) {
      const size_t age = random_.Below(std::min<size_t>(history_.size(), 2));
      node.state.OnAssignment(history_[history_.size() - 1 - age], node.end(), now_ms_);
    } else {
      ReplicaAssignment next = history_.back();
      next.leader = next.isr[random_.Below(next.isr.size())];
      ++next.leader_epoch;
      ++next.partition_epoch;
      history_.push_back(next);
    }
    EXPECT_GE(node.state.high_watermark(), old_watermark);
  }

  // No committed record changes, and every replica that may be elected has them all on its disk.
  void Check() {
    for (const Node& node : nodes_) {
      node.state.CheckInvariants();
      for (size_t i = 0; Offset(static_cast<int64_t>(i)) < node.state.high_watermark(); ++i) {
        if (i == committed_.size()) committed_.push_back(node.log.at(i));
        ASSERT_EQ(node.log.at(i), committed_[i]);
      }
    }
    for (const int32_t id : history_.back().isr) {
      const Node& node = nodes_[static_cast<size_t>(id)];
      ASSERT_GE(node.state.durable_offset(), Offset(std::ssize(committed_))) << "broker " << id;
      ASSERT_TRUE(std::equal(committed_.begin(), committed_.end(), node.log.begin()));
    }
  }

  size_t committed_count() const { return committed_.size(); }
  int isr_change_count() const { return isr_change_count_; }

 private:
  struct Node {
    explicit Node(int32_t node_id) : id(node_id), state(node_id, Offset(), Offset()) {}
    Offset end() const { return Offset(std::ssize(log)); }

    int32_t id;
    ReplicaState state;
    std::vector<int> log;  // Every record has a number of its own.
  };

  void Replicate(Node& follower) {
    if (follower.state.role() != ReplicaRole::kFollower) return;
    const int32_t epoch = follower.state.assignment().leader_epoch;
    Node& leader = nodes_[static_cast<size_t>(follower.state.assignment().leader)];
    if (leader.state.assignment().leader_epoch != epoch) return;
    follower.log.erase(std::ranges::mismatch(follower.log, leader.log).in1, follower.log.end());
    follower.state.OnDurable(std::min(follower.state.durable_offset(), follower.end()));
    leader.state.OnFollowerFetch(follower.id, epoch, follower.state.durable_offset(), leader.end(),
                                 now_ms_, {.may_join = !random_.OneIn(5)});
    while (follower.end() < leader.end() && !random_.OneIn(4)) {
      follower.log.push_back(leader.log[follower.log.size()]);
    }
    follower.state.OnLeaderHighWatermark(epoch, leader.state.high_watermark());
  }

  void AlterPartition(ReplicaState& state) {
    const std::optional<IsrChange> change = state.wanted_isr_change();
    ReplicaAssignment next = history_.back();
    if (!change.has_value() || change->partition_epoch != next.partition_epoch) return;
    if (random_.OneIn(5)) return state.OnIsrChangeRefused(*change);
    next.isr = change->isr;
    ++next.partition_epoch;
    history_.push_back(next);
    ++isr_change_count_;
    if (random_.OneIn(2)) state.OnIsrChangeAccepted(*change, next.partition_epoch);
  }

  Random random_;
  std::array<Node, 3> nodes_{Node(0), Node(1), Node(2)};
  std::vector<ReplicaAssignment> history_;
  std::vector<int> committed_;
  int64_t now_ms_ = 0;
  int record_count_ = 0;
  int isr_change_count_ = 0;
};

TEST(ReplicaStateTest, NoOrderOfEventsLosesACommittedRecord) {
  size_t committed_count = 0;
  int isr_change_count = 0;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    ModelCluster cluster(seed);
    for (int step = 0; step < 1000; ++step) {
      cluster.Step();
      cluster.Check();
      ASSERT_FALSE(HasFailure()) << "step " << step;
    }
    committed_count += cluster.committed_count();
    isr_change_count += cluster.isr_change_count();
  }
  EXPECT_GT(committed_count, 1000u);
  EXPECT_GT(isr_change_count, 100);
}

}  // namespace
}  // namespace gyre
