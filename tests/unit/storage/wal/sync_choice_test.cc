#include "engine/storage/wal/sync_choice.h"

#include <cstdint>

#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace gyre::wal {
namespace {

class SyncChoiceTest : public ::testing::TestWithParam<uint64_t> {
 protected:
  struct Microseconds {
    int64_t least = 0;
    int64_t most = 0;
  };
  static constexpr Microseconds kQuick = {400, 700};
  static constexpr Microseconds kUntilATick = {1500, 5000};
  static constexpr Microseconds kSlow = {8000, 11'000};

  // Returns the share of the frames that had a separate sync.
  double Write(int frame_count, Microseconds combined, Microseconds separate) {
    int separate_count = 0;
    for (int i = 0; i < frame_count; ++i) {
      if (choice_.prefers_separate_sync()) ++separate_count;
      const Microseconds time = choice_.prefers_separate_sync() ? separate : combined;
      choice_.OnWritten(1000 * random_.Between(time.least, time.most));
      choice_.CheckInvariants();
    }
    return static_cast<double>(separate_count) / frame_count;
  }

 private:
  SyncChoice choice_;
  Random random_{GetParam()};
};

INSTANTIATE_TEST_SUITE_P(Seeds, SyncChoiceTest, ::testing::Range<uint64_t>(1, 4));

TEST_P(SyncChoiceTest, OnlyTheFirstFramesAreATrialWhileFewWritesAreDelayed) {
  EXPECT_EQ(Write(4, kQuick, kQuick), 0.5);
  for (int i = 0; i < 1000; ++i) {
    ASSERT_EQ(Write(3, kUntilATick, kQuick), 0);
    ASSERT_EQ(Write(7, kQuick, kQuick), 0);
  }
}

TEST_P(SyncChoiceTest, ASlowDiskGetsFewSeparateSyncs) {
  EXPECT_LT(Write(50'000, kSlow, kSlow), 0.005);
}

TEST_P(SyncChoiceTest, ChanceSeldomChoosesTheSeparateSync) {
  EXPECT_LT(Write(200'000, kUntilATick, kUntilATick), 0.01);
}

TEST_P(SyncChoiceTest, TheSeparateSyncComesAtOnceAndGoesWithABusyCpu) {
  for (int spell = 0; spell < 3; ++spell) {
    Write(1100, kQuick, kQuick);
    EXPECT_EQ(Write(100, kQuick, kQuick), 0);
    Write(20, kUntilATick, kQuick);
    EXPECT_GT(Write(10'000, kUntilATick, kQuick), 0.995);
  }
}

TEST_P(SyncChoiceTest, ATrialInASlowMomentIsForgotten) {
  Write(4, kSlow, kSlow);
  Write(3000, kUntilATick, kQuick);
  EXPECT_GT(Write(1000, kUntilATick, kQuick), 0.99);
}

TEST_P(SyncChoiceTest, OneSlowSeparateSyncDoesNotPutOffTheNextTrial) {
  Write(2, kQuick, kSlow);
  Write(2, kQuick, kQuick);
  Write(20, kUntilATick, kQuick);
  EXPECT_EQ(Write(100, kUntilATick, kQuick), 1);
}

TEST_P(SyncChoiceTest, AnEvenTrialEndsWithTheCheaperMethod) {
  for (int pair = 0; pair < 16; ++pair) {
    EXPECT_EQ(Write(2, pair % 2 == 0 ? kUntilATick : kQuick, kQuick), 0.5);
  }
  EXPECT_EQ(Write(10, kUntilATick, kQuick), 0);
}

}  // namespace
}  // namespace gyre::wal
