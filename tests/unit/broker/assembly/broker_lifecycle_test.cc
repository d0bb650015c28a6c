#include "engine/broker/assembly/broker_lifecycle.h"

#include <optional>
#include <vector>

#include "gtest/gtest.h"

namespace gyre {
namespace {

using States = std::vector<BrokerState>;

class BrokerLifecycleTest : public ::testing::Test {
 protected:
  using enum BrokerState;

  // The transitions that are tried on the way to `goal`. The transition to `failing` fails.
  States RunTo(BrokerState goal, std::optional<BrokerState> failing = std::nullopt) {
    lifecycle_.SetGoal(goal);
    States tried;
    while (!lifecycle_.done()) {
      tried.push_back(lifecycle_.next());
      lifecycle_.OnTransition(tried.back() == failing ? absl::DataLossError("disk")
                                                      : absl::OkStatus());
      lifecycle_.CheckInvariants();
    }
    return tried;
  }

  BrokerLifecycle lifecycle_;
};

TEST_F(BrokerLifecycleTest, ABrokerRegistersBeforeItServesAndDrainsBeforeItCloses) {
  EXPECT_EQ(RunTo(kPrepared), States{kPrepared});
  EXPECT_EQ(RunTo(kServing), (States{kRecovered, kRegistered, kServing}));
  EXPECT_EQ(RunTo(kDrained), (States{kDraining, kDrained}));
  EXPECT_EQ(RunTo(kStopped), (States{kHalted, kClosed, kStopped}));
  EXPECT_TRUE(lifecycle_.status().ok());
}

TEST_F(BrokerLifecycleTest, ARegisteredBrokerStopsCleanlyWithoutServing) {
  RunTo(kRegistered);
  EXPECT_EQ(RunTo(kDrained), States{});
  EXPECT_EQ(RunTo(kStopped), (States{kHalted, kClosed, kStopped}));
}

TEST_F(BrokerLifecycleTest, ABrokerThatHasNotRegisteredIsNotClosed) {
  RunTo(kRecovered);
  EXPECT_EQ(RunTo(kStopped), (States{kHalted, kStopped}));
}

TEST_F(BrokerLifecycleTest, AFailedStartStopsWithoutClosingAndKeepsItsError) {
  EXPECT_EQ(RunTo(kServing, kServing),
            (States{kPrepared, kRecovered, kRegistered, kServing, kHalted, kStopped}));
  EXPECT_TRUE(absl::IsDataLoss(lifecycle_.status()));
}

TEST_F(BrokerLifecycleTest, AFailedCloseIsNotTriedAgain) {
  RunTo(kRegistered);
  EXPECT_EQ(RunTo(kStopped, kClosed), (States{kHalted, kClosed, kStopped}));
  EXPECT_TRUE(absl::IsDataLoss(lifecycle_.status()));
}

TEST_F(BrokerLifecycleTest, AbandoningEndsADrainAndDoesNotClose) {
  RunTo(kServing);
  RunTo(kDraining);
  lifecycle_.Abandon();
  EXPECT_EQ(RunTo(kStopped), (States{kHalted, kStopped}));
}

TEST_F(BrokerLifecycleTest, AStoppedBrokerStartsNoMore) {
  RunTo(kStopped);
  EXPECT_EQ(RunTo(kServing), States{});
}

}  // namespace
}  // namespace gyre
