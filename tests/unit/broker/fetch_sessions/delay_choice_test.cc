#include "engine/broker/fetch_sessions/delay_choice.h"

#include <cstdint>

#include "engine/base/random.h"
#include "engine/network/request/receive_delay.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

TEST(DelayChoiceTest, DelaysFollowBriefWaitsAndPauseForAnotherWait) {
  Random random(1);
  DelayChoice choice;
  int64_t now_ns = ReceiveDelay::kMaxNs;
  int steady_count = -1;  // The first answer has no earlier one.
  int delay_count = 0;
  int pause_count = 0;
  for (int step = 0; step < 100'000; ++step) {
    const bool is_late = random.OneIn(200) || steady_count < 0;
    now_ns += is_late ? ReceiveDelay::kMaxNs : random.Between(0, ReceiveDelay::kMaxNs - 1);
    const bool has_waited = !random.OneIn(delay_count > 0 ? 2 : 20);
    steady_count = is_late || (!has_waited && delay_count == 0) ? 0 : steady_count + 1;
    const bool must_pause = delay_count == DelayChoice::kMaxDelayCount;
    pause_count += must_pause ? 1 : 0;

    const bool delays = choice.OnAnswerAtTail(now_ns, has_waited);
    ASSERT_EQ(delays, steady_count >= DelayChoice::kWaitCount && !must_pause) << step;
    delay_count = delays ? delay_count + 1 : 0;
  }
  EXPECT_GT(pause_count, 100);
}

}  // namespace
}  // namespace gyre
