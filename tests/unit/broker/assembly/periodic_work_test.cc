#include "engine/broker/assembly/periodic_work.h"

#include <cstdint>
#include <utility>

#include "engine/base/manual_clock.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

class PeriodicWorkTest : public ::testing::Test, public ContinuationLane {
 protected:
  void Post(Continuation* continuation) override {
    EXPECT_EQ(posted_, nullptr) << "posted twice";
    posted_ = continuation;
  }
  void PassMs(int64_t ms) {
    clock_.AdvanceMs(ms);
    while (timer_.RunOnce(clock_.NowNs())) {
    }
  }

  ManualClock clock_;
  Timer timer_{clock_};
  Continuation* posted_ = nullptr;
  int run_count_ = 0;
};

TEST_F(PeriodicWorkTest, TheIntervalBeginsWhenTheLaneHasRunTheWork) {
  PeriodicWork work(timer_, this, clock_, 100, [this] { ++run_count_; });
  PassMs(101);
  PassMs(500);
  ASSERT_NE(posted_, nullptr);
  EXPECT_EQ(run_count_, 0);
  Continuation* const due = std::exchange(posted_, nullptr);
  due->run(due);
  EXPECT_EQ(run_count_, 1);
  PassMs(99);
  EXPECT_EQ(posted_, nullptr);
  PassMs(2);
  EXPECT_NE(posted_, nullptr);
}

TEST_F(PeriodicWorkTest, WithoutALaneTheTimerRunsTheWorkUntilTheWorkIsDestroyed) {
  {
    PeriodicWork work(timer_, nullptr, clock_, 100, [this] { ++run_count_; });
    PassMs(101);
    PassMs(101);
  }
  EXPECT_EQ(run_count_, 2);
  EXPECT_EQ(timer_.size(), 0u);
}

}  // namespace
}  // namespace gyre
