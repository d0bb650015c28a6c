#include "engine/storage/wal/step_choice.h"

#include <algorithm>
#include <cstdint>

#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace gyre::wal {
namespace {

constexpr int64_t kMaxBytes = 1 << 20;
constexpr int64_t kMinBytes = kMaxBytes / 4;
constexpr int64_t kFrameBytes = 50'000;
constexpr int64_t kUsualNs = 300'000;

class StepChoiceTest : public ::testing::Test {
 protected:
  StepChoiceTest() {
    for (int i = 0; i < 100; ++i) Write(kUsualNs);
  }

  void Write(int64_t write_ns) {
    choice_.OnPause();
    choice_.OnWritten(write_ns);
    choice_.CheckInvariants();
  }
  void StepAndWrite(int64_t write_ns, int count = 1) {
    for (int i = 0; i < count; ++i) {
      choice_.OnStepStarted(/*is_whole=*/true);
      Write(write_ns);
    }
  }
  int64_t step_bytes() const { return choice_.StepBytes(kFrameBytes); }

  StepChoice choice_{kMaxBytes};
};

TEST_F(StepChoiceTest, LargeFramesGetLargeStepsAtOnce) {
  EXPECT_EQ(choice_.StepBytes(4096), kMinBytes);
  EXPECT_EQ(choice_.StepBytes(kMaxBytes / 8), kMaxBytes / 2);
  EXPECT_EQ(choice_.StepBytes(kMaxBytes), kMaxBytes);
}

TEST_F(StepChoiceTest, StepsGrowSlowlyWhileTheyFit) {
  StepAndWrite(kUsualNs, 16);
  EXPECT_EQ(step_bytes(), kMaxBytes / 2);
  StepAndWrite(kUsualNs, 100);
  EXPECT_EQ(step_bytes(), kMaxBytes);
}

TEST_F(StepChoiceTest, OnlyTheFrameAfterAStepCanHalveTheSteps) {
  StepAndWrite(kUsualNs, 100);
  Write(2 * kUsualNs);
  EXPECT_EQ(step_bytes(), kMaxBytes);
  StepAndWrite(2 * kUsualNs);
  EXPECT_EQ(step_bytes(), kMaxBytes / 2);
  StepAndWrite(2 * kUsualNs, 100);
  EXPECT_EQ(step_bytes(), kMinBytes) << "delayed frames became the usual ones";
}

TEST_F(StepChoiceTest, AnEarlyStepCanOnlyHalveTheSteps) {
  StepAndWrite(kUsualNs, 32);
  const int64_t grown_bytes = step_bytes();
  choice_.OnStepStarted(/*is_whole=*/false);
  Write(kUsualNs);
  EXPECT_EQ(step_bytes(), grown_bytes);
  choice_.OnStepStarted(/*is_whole=*/false);
  Write(2 * kUsualNs);
  EXPECT_EQ(step_bytes(), grown_bytes / 2);
}

// The step may delay a later frame instead.
TEST_F(StepChoiceTest, AQuickFrameThatBeginsBeforeTheStepIsSubmittedHalvesTheSteps) {
  StepAndWrite(kUsualNs, 100);
  choice_.OnStepStarted(/*is_whole=*/true);
  choice_.OnWritten(kUsualNs);
  EXPECT_EQ(step_bytes(), kMaxBytes / 2);
}

// A disk that serves steps and frames in their order.
class StepChoiceOnADiskTest : public StepChoiceTest,
                              public ::testing::WithParamInterface<uint64_t> {
 protected:
  struct Outcome {
    int64_t mean_step_bytes = 0;
    double delayed_share = 0;  // of the frames, by more than a millisecond
  };

  Outcome Run(int64_t ns_per_byte, int64_t least_pause_ns, int64_t most_pause_ns) {
    constexpr int kFrameCount = 50'000;
    Random random(GetParam());
    int64_t step_count = 0;
    int64_t dirty_bytes = 0;
    int64_t busy_ns = 0;
    int delayed_count = 0;
    for (int i = 0; i < kFrameCount; ++i) {
      const int64_t delay_ns =
          std::max<int64_t>(busy_ns - random.Between(least_pause_ns, most_pause_ns), 0);
      if (delay_ns > 1'000'000) ++delayed_count;
      const int64_t own_ns = random.OneIn(50) ? 3 * kUsualNs : kUsualNs;
      Write(own_ns + delay_ns);
      dirty_bytes += kFrameBytes;
      busy_ns = 0;
      if (dirty_bytes < step_bytes()) continue;
      choice_.OnStepStarted(/*is_whole=*/true);
      ++step_count;
      busy_ns = dirty_bytes * ns_per_byte;
      dirty_bytes = 0;
    }
    return {kFrameCount * kFrameBytes / step_count,
            static_cast<double>(delayed_count) / kFrameCount};
  }
};

INSTANTIATE_TEST_SUITE_P(Seeds, StepChoiceOnADiskTest, ::testing::Range<uint64_t>(1, 4));

TEST_P(StepChoiceOnADiskTest, AQuickDiskGetsLargeStepsDespiteOutliers) {
  EXPECT_GT(Run(/*ns_per_byte=*/2, 4'000'000, 6'000'000).mean_step_bytes, kMaxBytes * 3 / 4);
}

TEST_P(StepChoiceOnADiskTest, ASlowDiskGetsTheStepsThatFitIntoItsPauses) {
  const Outcome outcome = Run(/*ns_per_byte=*/8, 4'000'000, 6'000'000);
  EXPECT_GT(outcome.mean_step_bytes, kMinBytes * 3 / 2);
  EXPECT_LT(outcome.delayed_share, 0.001);
}

TEST_P(StepChoiceOnADiskTest, IrregularPausesKeepTheStepsSmall) {
  EXPECT_LT(Run(/*ns_per_byte=*/8, 0, 10'000'000).mean_step_bytes, kMinBytes * 3 / 2);
}

}  // namespace
}  // namespace gyre::wal
