#include "engine/broker/fetch_sessions/delay_choice.h"

#include <cstdint>
#include <string>

#include "engine/base/random.h"
#include "engine/network/request/receive_delay.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr int64_t kMs = 1'000'000;

class DelayChoiceTest : public ::testing::Test {
 protected:
  // One letter for each of `count` answers: "d" if a delay follows, else "-".
  std::string Answer(int count, int64_t gap_ns, bool has_waited = true) {
    std::string choices;
    for (int i = 0; i < count; ++i) {
      choices += choice_.OnAnswerAtTail(now_ns_ += gap_ns, has_waited) ? 'd' : '-';
    }
    return choices;
  }

  DelayChoice choice_;
  int64_t now_ns_ = 1000 * kMs;
};

TEST_F(DelayChoiceTest, DelaysBeginAfterEightBriefWaits) {
  EXPECT_EQ(Answer(10, 5 * kMs), "--------dd");
  EXPECT_EQ(Answer(1, 10 * kMs), "-");
  EXPECT_EQ(Answer(9, 10 * kMs - 1), "-------dd");
  choice_.Reset();
  EXPECT_EQ(Answer(10, 5 * kMs), "--------dd");
}

TEST_F(DelayChoiceTest, AFetchAfterTheLastDelayMustWaitAgain) {
  Answer(8, 5 * kMs);
  EXPECT_EQ(Answer(66, 5 * kMs), std::string(64, 'd') + "-d");
  EXPECT_EQ(Answer(100, 5 * kMs, /*has_waited=*/false),
            std::string(63, 'd') + std::string(37, '-'));
}

TEST_F(DelayChoiceTest, AFastExchangeHasNoDelaysButSingleShortGapsEndNone) {
  EXPECT_EQ(Answer(100, kMs - 1), std::string(100, '-'));
  Answer(10, 5 * kMs);
  EXPECT_EQ(Answer(3, 0), "ddd");
  EXPECT_EQ(Answer(20, 0).substr(10), std::string(10, '-'));
}

TEST_F(DelayChoiceTest, NoDelayFollowsALateAnswerClosely) {
  Random random(1);
  int since_late_count = 0;
  int delay_count = 0;
  for (int step = 0; step < 100'000; ++step) {
    const int64_t gap_ns = random.Between(0, ReceiveDelay::kMaxNs + kMs);
    since_late_count = gap_ns >= ReceiveDelay::kMaxNs ? 0 : since_late_count + 1;
    if (Answer(1, gap_ns, /*has_waited=*/!random.OneIn(10)) == "-") continue;
    ASSERT_GE(since_late_count, DelayChoice::kWaitCount) << step;
    ++delay_count;
  }
  EXPECT_GT(delay_count, 1000);
}

}  // namespace
}  // namespace gyre
