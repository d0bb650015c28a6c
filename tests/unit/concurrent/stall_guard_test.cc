#include "engine/concurrent/stall_guard.h"

#include <cstdint>

#include "gtest/gtest.h"

namespace gyre {
namespace {

TEST(StallGuardTest, ShortStallDoesNotEndALongPause) {
  constexpr int64_t kLongStallNs = 1'000'000'000;
  constexpr int64_t kPauseEndNs = kLongStallNs * (1 + StallGuard::kPausePerStall);
  StallGuard guard;
  guard.OnWorkDone(0, kLongStallNs);
  guard.OnWorkDone(kLongStallNs - StallGuard::kStallNs, kLongStallNs);
  EXPECT_TRUE(guard.IsPaused(kPauseEndNs - 1));
  EXPECT_FALSE(guard.IsPaused(kPauseEndNs));
}

}  // namespace
}  // namespace gyre
