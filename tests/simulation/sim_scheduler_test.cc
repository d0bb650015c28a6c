#include "tests/simulation/sim_scheduler.h"

#include <cstdint>

#include "engine/base/manual_clock.h"
#include "gtest/gtest.h"

namespace gyre::sim {
namespace {

class SimSchedulerTest : public ::testing::Test {
 protected:
  static constexpr int64_t kHourNs = int64_t{3600} * 1'000'000'000;

  // An actor that counts its steps and never finds work.
  void AddCounter(int& count, ActorOptions options) {
    scheduler_.Add("counter", [&count] { return ++count < 0; }, std::move(options));
  }
  void Run(uint64_t steps) {
    scheduler_.RunUntil([] { return false; }, steps);
  }

  ManualClock clock_;
  SimScheduler scheduler_{1, clock_};
  int first_ = 0;
  int second_ = 0;
};

TEST_F(SimSchedulerTest, IdleTimeJumpsToTheEarliestDeadline) {
  AddCounter(first_, {.next_deadline_ns = [] { return 2 * kHourNs; }});
  AddCounter(second_, {.next_deadline_ns = [] { return kHourNs; }});
  const int64_t wall_ms = clock_.WallTimeMs();
  ASSERT_TRUE(scheduler_.RunUntil([this] { return clock_.NowNs() >= kHourNs; }, 100));
  EXPECT_LT(clock_.NowNs(), kHourNs + 1'000'000);
  EXPECT_GE(clock_.WallTimeMs() - wall_ms, 3'599'000);
}

TEST_F(SimSchedulerTest, AnActorThatNamesNoDeadlinePreventsJumps) {
  AddCounter(first_, {.next_deadline_ns = [] { return kHourNs; }});
  AddCounter(second_, {});
  Run(1000);
  EXPECT_LT(clock_.NowMs(), 1000);
}

TEST_F(SimSchedulerTest, TimeDoesNotJumpWhileAnActorWorks) {
  scheduler_.Add("worker", [] { return true; }, {.next_deadline_ns = [] { return kHourNs; }});
  Run(1000);
  EXPECT_LE(clock_.NowMs(), 10);
}

TEST_F(SimSchedulerTest, APausedHostGetsNoStepAndHoldsNoJumpBack) {
  AddCounter(first_, {.host = NumberedHost(1)});
  AddCounter(second_, {.next_deadline_ns = [] { return kHourNs; }});
  scheduler_.Pause(NumberedHost(1));
  Run(100);
  EXPECT_EQ(first_, 0);
  EXPECT_GE(clock_.NowNs(), kHourNs);
  scheduler_.Resume(NumberedHost(1));
  Run(100);
  EXPECT_GT(first_, 0);
}

TEST_F(SimSchedulerTest, RemovingAHostLeavesTheOthers) {
  AddCounter(first_, {.host = NumberedHost(1)});
  AddCounter(second_, {.host = NumberedHost(2)});
  scheduler_.RemoveHost(NumberedHost(1));
  Run(100);
  EXPECT_EQ(first_, 0);
  EXPECT_GT(second_, 0);
}

TEST_F(SimSchedulerTest, InvariantsAreCheckedAfterEveryStep) {
  AddCounter(first_, {.check_invariants = [this] { EXPECT_EQ(++second_, first_); }});
  Run(100);
  EXPECT_EQ(second_, 100);
}

TEST_F(SimSchedulerTest, AThreadChecksItsOwnInvariantsAfterEveryStep) {
  struct Body final : ThreadBody {
    bool RunOnce(int64_t /*now_ns*/) override { return ++turn_count % 2 == 0; }
    void CheckInvariants() const override { EXPECT_EQ(++check_count, turn_count); }

    int turn_count = 0;
    mutable int check_count = 0;
  } body;
  scheduler_.AddThread("thread", body);
  Run(100);
  EXPECT_EQ(body.check_count, 100);
}

}  // namespace
}  // namespace gyre::sim
