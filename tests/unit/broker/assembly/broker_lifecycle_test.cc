#include "engine/broker/assembly/broker_lifecycle.h"

#include <optional>
#include <vector>

#include "engine/broker/sources/member_health.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

using States = std::vector<BrokerState>;

class BrokerLifecycleTest : public ::testing::Test {
 protected:
  using enum BrokerState;

  explicit BrokerLifecycleTest(bool is_member = false) : lifecycle_(is_member) {}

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

class MemberLifecycleTest : public BrokerLifecycleTest {
 protected:
  MemberLifecycleTest() : BrokerLifecycleTest(/*is_member=*/true) {}
};

TEST_F(MemberLifecycleTest, AMemberPublishesBeforeItIsReadyAndLeavesBeforeItDrains) {
  EXPECT_EQ(RunTo(kServing), (States{kPrepared, kIdentified, kRecovered, kRegistered, kCaughtUp,
                                     kPublished, kReady, kServing}));
  EXPECT_EQ(RunTo(kStopped),
            (States{kLeaving, kLeft, kDraining, kDrained, kHalted, kClosed, kStopped}));
}

TEST_F(MemberLifecycleTest, AMemberThatMayBeUnfencedLeavesButHasNothingToDrain) {
  RunTo(kReady);
  EXPECT_EQ(RunTo(kStopped), (States{kLeaving, kLeft, kHalted, kClosed, kStopped}));
}

TEST_F(MemberLifecycleTest, AMemberThatNoControllerAcceptsClosesAndKeepsItsError) {
  RunTo(kRegistered);
  lifecycle_.Fail(absl::DeadlineExceededError("no controller"));
  EXPECT_EQ(RunTo(kServing), (States{kHalted, kClosed, kStopped}));
  EXPECT_TRUE(absl::IsDeadlineExceeded(lifecycle_.status()));
}

TEST_F(MemberLifecycleTest, AMemberWithoutADirectoryIsNotClosed) {
  RunTo(kIdentified);
  EXPECT_EQ(RunTo(kStopped), (States{kHalted, kStopped}));
}

TEST_F(MemberLifecycleTest, AbandoningEndsAControlledShutdown) {
  RunTo(kServing);
  RunTo(kLeaving);
  lifecycle_.Abandon();
  EXPECT_EQ(RunTo(kStopped), (States{kHalted, kStopped}));
}

TEST(MemberHealthTest, AFencedBrokerIsUnreadyButALostControllerLeavesABrokerReady) {
  const QuorumConfig config;
  MembershipStatus status{
      .phase = MembershipPhase::kRunning, .is_unfenced = true, .last_heartbeat_ms = 1000};
  ObserverStatus observer{.last_contact_ms = 1000};
  EXPECT_TRUE(MemberHealth(config, status, observer, 10'000).ok());
  EXPECT_FALSE(MemberHealth(config, status, observer, 10'001).ok());
  EXPECT_TRUE(MemberReadiness(status).ok());

  status.last_heartbeat_ms = 20'000;
  observer.last_error = "the disk is full";
  EXPECT_EQ(MemberHealth(config, status, observer, 20'000).message(),
            "the metadata is outdated: the disk is full");

  status.phase = MembershipPhase::kUnfencing;
  status.is_unfenced = false;
  EXPECT_FALSE(MemberReadiness(status).ok());
  EXPECT_EQ(MemberHealth(config, status, {}, 20'000), MemberReadiness(status));
}

}  // namespace
}  // namespace gyre
