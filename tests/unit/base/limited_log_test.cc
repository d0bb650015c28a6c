#include "engine/base/limited_log.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <thread>

#include "engine/base/log_every.h"
#include "gtest/gtest.h"
#include "tests/unit/base/log_text.h"

namespace gyre {
namespace {

TEST(LimitedLogTest, TheNextLineFollowsTheIntervalAndCountsTheLinesHeldBack) {
  LogText log;
  int line_count = 0;
  // Returns the number of calls before the call that logged.
  const auto log_one_line = [&] {
    const int lines_before = line_count;
    for (uint64_t call_count = 0;; ++call_count) {
      GYRE_LOG_EVERY(WARNING, 1) << "line " << ++line_count;
      if (line_count > lines_before) return call_count;
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
  };
  const auto began = std::chrono::steady_clock::now();
  log_one_line();
  log.Take();
  const uint64_t held_back_count = log_one_line();
  EXPECT_GE(std::chrono::steady_clock::now() - began, std::chrono::seconds(1));
  EXPECT_EQ(log.Take(), "line 2" + HeldBackSuffix(held_back_count) + "\n");
}

}  // namespace
}  // namespace gyre
