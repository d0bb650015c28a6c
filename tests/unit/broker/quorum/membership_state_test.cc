#include "engine/broker/quorum/membership_state.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "tests/sanitized.h"

namespace gyre {
namespace {

using Call = MembershipState::Call;
using Phase = MembershipPhase;

constexpr Uuid kFirstDisk{1, 1};
constexpr Uuid kSecondDisk{2, 2};

class Member {
 public:
  Member() { state.Start({kFirstDisk, kSecondDisk}, /*previous_epoch=*/3, now_ms); }

  Phase phase() const { return state.status().phase; }
  void CatchUp() { state.OnObserver({.has_caught_up = true}); }
  // Lets the time pass until the next deadline.
  Call AwaitCall() {
    now_ms = std::max(now_ms, std::min<int64_t>(state.NextDeadlineMs(), now_ms + 1'000'000));
    const Call call = state.TakeDueCall(now_ms);
    state.CheckInvariants();
    return call;
  }
  void AnswerRegistration(ErrorCode error, int64_t epoch = 10) {
    ASSERT_EQ(AwaitCall(), Call::kRegistration);
    state.OnRegistered({.error_code = error, .broker_epoch = epoch}, "lacks X", now_ms);
  }
  proto::BrokerHeartbeatRequest AnswerHeartbeat(const proto::BrokerHeartbeatResponse& answer) {
    EXPECT_EQ(AwaitCall(), Call::kHeartbeat);
    proto::BrokerHeartbeatRequest request = state.MakeHeartbeat(0);
    state.OnHeartbeat(answer, now_ms);
    return request;
  }
  void Join() {
    CatchUp();
    AnswerRegistration(ErrorCode::kNone);
    state.SetReady(now_ms);
    AnswerHeartbeat(kUnfenced);
    ASSERT_EQ(phase(), Phase::kRunning);
  }
  bool HasFailedWith(absl::string_view text) const {
    return phase() == Phase::kFailed && absl::StrContains(state.status().fatal.message(), text);
  }

  const proto::BrokerHeartbeatResponse kUnfenced{.is_caught_up = true, .is_fenced = false};
  QuorumConfig config;
  int64_t now_ms = 0;
  MembershipState state{config, /*node_id=*/7};
};

class MembershipStateTest : public ::testing::Test, public Member {};

TEST_F(MembershipStateTest, BrokerAsksForTheFenceUntilItIsReady) {
  EXPECT_EQ(state.TakeDueCall(now_ms), Call::kNone);
  CatchUp();
  AnswerRegistration(ErrorCode::kNone);
  EXPECT_TRUE(AnswerHeartbeat({}).want_fence);
  EXPECT_EQ(phase(), Phase::kCatchingUp);
  EXPECT_TRUE(AnswerHeartbeat({.is_caught_up = true}).want_fence);
  EXPECT_EQ(phase(), Phase::kRecovering);
  state.SetReady(now_ms);
  EXPECT_EQ(state.NextDeadlineMs(), now_ms);
  EXPECT_FALSE(AnswerHeartbeat(kUnfenced).want_fence);
  EXPECT_EQ(state.NextDeadlineMs(), now_ms + config.heartbeat_interval_ms);
  EXPECT_EQ(state.registered_epoch(), 10);
}

TEST_F(MembershipStateTest, LastingRefusalsAreFatalAndNameTheirRemedy) {
  const std::pair<ErrorCode, const char*> refusals[] = {
      {ErrorCode::kInconsistentClusterId, "another cluster"},
      {ErrorCode::kInvalidRegistration, "directory.id"},
      {ErrorCode::kUnsupportedVersion, "lacks X"}};
  for (const auto& [error, text] : refusals) {
    Member member;
    member.CatchUp();
    member.AnswerRegistration(error);
    EXPECT_TRUE(member.HasFailedWith(text)) << member.state.status().fatal;
  }
}

TEST_F(MembershipStateTest, RegistrationIsRepeatedUntilItsTimeout) {
  CatchUp();
  while (AwaitCall() == Call::kRegistration) {
    state.OnRegistered({.error_code = ErrorCode::kDuplicateBrokerRegistration}, "", now_ms);
  }
  EXPECT_EQ(now_ms, config.initial_registration_timeout_ms);
  EXPECT_TRUE(HasFailedWith("earlier process"));
  EXPECT_EQ(state.status().broker_epoch, 3);
}

TEST_F(MembershipStateTest, CatchUpWithProgressOutlastsTheTimeout) {
  state.OnObserver({.last_contact_ms = 50'000, .last_error = "gone"});
  AwaitCall();
  EXPECT_EQ(now_ms, 50'000 + config.initial_registration_timeout_ms);
  EXPECT_TRUE(HasFailedWith("gone"));
}

TEST_F(MembershipStateTest, IdThatAnotherProcessHasTakenIsFatal) {
  Join();
  AnswerHeartbeat({.error_code = ErrorCode::kStaleBrokerEpoch});
  EXPECT_EQ(state.registered_epoch(), -1);
  AnswerRegistration(ErrorCode::kDuplicateBrokerRegistration);
  EXPECT_TRUE(HasFailedWith("another process"));
}

TEST_F(MembershipStateTest, FailedDirectoryMustBeHeardOfInTime) {
  Join();
  state.OnDirectoriesFailed({kSecondDisk, Uuid{9, 9}}, now_ms);
  const int64_t failed_at_ms = now_ms;
  while (AwaitCall() == Call::kHeartbeat) {
    EXPECT_EQ(state.MakeHeartbeat(0).offline_log_dirs, std::vector<Uuid>{kSecondDisk});
    state.OnCallFailed(absl::UnavailableError("gone"), now_ms);
  }
  EXPECT_EQ(now_ms, failed_at_ms + config.log_dir_failure_timeout_ms);
  EXPECT_TRUE(HasFailedWith("failed data directory"));
}

TEST_F(MembershipStateTest, FailedDirectoryThatTheControllerDoesNotKnowIsFatal) {
  Join();
  state.SetDirectoriesKnown(false);
  EXPECT_EQ(phase(), Phase::kRunning);
  state.OnDirectoriesFailed({kSecondDisk}, now_ms);
  EXPECT_TRUE(HasFailedWith("knows no directories"));
}

TEST_F(MembershipStateTest, OnlyOnlineDirectoriesAreCordonedAndRegistered) {
  Join();
  EXPECT_EQ(AnswerHeartbeat(kUnfenced).cordoned_log_dirs, std::nullopt);
  state.SetCordoned(std::set<Uuid>{kFirstDisk, kSecondDisk}, now_ms);
  state.OnDirectoriesFailed({kSecondDisk}, now_ms);
  EXPECT_EQ(AnswerHeartbeat(kUnfenced).cordoned_log_dirs, std::vector<Uuid>{kFirstDisk});
  proto::BrokerRegistrationRequest request;
  state.FillRegistration(request);
  EXPECT_EQ(request.log_dirs, std::vector<Uuid>{kFirstDisk});
  EXPECT_EQ(request.previous_broker_epoch, 10);
}

TEST_F(MembershipStateTest, StopNeedsNoControllerWithoutARegistrationOrControlledShutdown) {
  state.BeginShutdown(now_ms);
  EXPECT_EQ(phase(), Phase::kStopped);
  Member member;
  member.config.controlled_shutdown_enable = false;
  member.Join();
  member.state.BeginShutdown(member.now_ms);
  EXPECT_EQ(member.phase(), Phase::kStopped);
}

// A controller by Kafka's rules, whose answers may be lost or late.
class MembershipModel : public Member {
 public:
  explicit MembershipModel(uint64_t seed) : random_(seed) {
    config.log_dir_failure_timeout_ms = INT32_MAX;
    CatchUp();
  }

  void Disturb() {
    if (random_.OneIn(15)) epoch_ = -1;
    if (random_.OneIn(10)) is_fenced_ = true;
    if (random_.OneIn(10)) state.Hurry(now_ms);
    if (random_.OneIn(40)) state.OnDirectoriesFailed({kSecondDisk}, now_ms);
    if (random_.OneIn(150)) Stop();
    state.CheckInvariants();
  }
  void Stop() {
    is_stopping_ = true;
    state.BeginShutdown(now_ms);
  }
  bool is_stopping() const { return is_stopping_; }
  bool is_member() const { return epoch_ == state.registered_epoch() && !is_fenced_; }

  void Exchange(bool is_disturbed) {
    if (phase() == Phase::kRecovering && random_.OneIn(2)) state.SetReady(now_ms);
    const int64_t before_ms = now_ms;
    const Call call = AwaitCall();
    if (call == Call::kNone) return;
    EXPECT_FALSE(has_dismissed_);
    EXPECT_LE(now_ms - before_ms, config.heartbeat_interval_ms);
    const bool is_active = !is_disturbed || !random_.OneIn(6);
    proto::BrokerRegistrationResponse registered{.error_code = ErrorCode::kNotController};
    proto::BrokerHeartbeatResponse beat{.error_code = ErrorCode::kNotController};
    if (is_active && call == Call::kHeartbeat) beat = Serve(state.MakeHeartbeat(0));
    if (is_active && call == Call::kRegistration) registered = Register();
    if (is_disturbed) Disturb();
    if (is_disturbed && random_.OneIn(6)) return state.OnCallFailed(absl::AbortedError(""), now_ms);
    if (call == Call::kRegistration) return state.OnRegistered(registered, "", now_ms);
    has_dismissed_ = beat.should_shut_down;
    state.OnHeartbeat(beat, now_ms);
  }

 private:
  proto::BrokerRegistrationResponse Register() {
    if (epoch_ < 0) {
      epoch_ = ++last_epoch_;
      is_fenced_ = true;
    }
    return {.broker_epoch = epoch_};
  }
  proto::BrokerHeartbeatResponse Serve(const proto::BrokerHeartbeatRequest& request) {
    if (request.broker_epoch != epoch_) return {.error_code = ErrorCode::kStaleBrokerEpoch};
    EXPECT_FALSE(request.want_fence && was_unfenced_);
    EXPECT_EQ(request.want_shut_down, is_stopping_);
    const bool is_caught_up = !is_fenced_ || random_.OneIn(2);
    if (is_caught_up && !request.want_fence && !request.want_shut_down) is_fenced_ = false;
    was_unfenced_ |= !is_fenced_;
    return {.is_caught_up = is_caught_up,
            .is_fenced = is_fenced_,
            .should_shut_down = request.want_shut_down && (is_fenced_ || random_.OneIn(3))};
  }

  Random random_;
  int64_t epoch_ = -1;
  int64_t last_epoch_ = 3;
  bool is_fenced_ = true;
  bool was_unfenced_ = false;
  bool is_stopping_ = false;
  bool has_dismissed_ = false;
};

TEST(MembershipModelTest, BrokerRejoinsAfterEveryFaultAndFallsSilentAfterItsStop) {
  const uint64_t seed_count = 500 / testing::kSampleDivisor;
  for (uint64_t seed = 1; seed <= seed_count && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    MembershipModel model(seed);
    for (int step = 0; step < 100; ++step) model.Exchange(/*is_disturbed=*/true);
    for (int step = 0; step < 60; ++step) model.Exchange(/*is_disturbed=*/false);
    if (!model.is_stopping()) {
      EXPECT_TRUE(model.phase() == Phase::kRunning && model.is_member());
      model.Stop();
    }
    for (int step = 0; step < 60; ++step) model.Exchange(/*is_disturbed=*/false);
    EXPECT_EQ(model.phase(), Phase::kStopped);
  }
}

}  // namespace
}  // namespace gyre
