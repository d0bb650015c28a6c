#include "engine/concurrent/stall_guard.h"

#include <cstdint>

#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr int64_t kMs = 1'000'000;

TEST(StallGuardTest, RareLossesOfTheCoreCauseNoPause) {
  StallGuard guard;
  for (int64_t now_ns = 0; now_ns < 10'000 * kMs; now_ns += 200 * kMs) {
    guard.OnWorkDone(now_ns, now_ns + 4 * kMs);
    ASSERT_FALSE(guard.IsPaused(now_ns + 4 * kMs));
  }
}

TEST(StallGuardTest, ConstantStallsTakeAFiftiethOfTheTimeAndTheCredit) {
  constexpr int64_t kIdleNs = 1'000'000 * kMs;  // earns no larger credit
  constexpr int64_t kBusyNs = 50'000 * kMs;
  for (const int64_t stall_ns : {2 * kMs, 9 * kMs, 200 * kMs}) {
    StallGuard guard;
    int64_t stalled_ns = 0;
    for (int64_t now_ns = kIdleNs; now_ns < kIdleNs + kBusyNs; now_ns += stall_ns) {
      if (guard.IsPaused(now_ns)) continue;
      guard.OnWorkDone(now_ns, now_ns + stall_ns);
      stalled_ns += stall_ns;
    }
    EXPECT_GE(stalled_ns, kBusyNs / 50);
    EXPECT_LE(stalled_ns, kBusyNs / 50 + 10 * kMs + stall_ns);
  }
}

TEST(StallGuardTest, OverlappingStallsCauseThePauseOfTheLongest) {
  StallGuard guard;
  for (const int64_t start_ms : {0, 0, 0, 998}) guard.OnWorkDone(start_ms * kMs, 1'000 * kMs);
  EXPECT_TRUE(guard.IsPaused(51'000 * kMs - 1));
  EXPECT_FALSE(guard.IsPaused(51'000 * kMs));
}

}  // namespace
}  // namespace gyre
