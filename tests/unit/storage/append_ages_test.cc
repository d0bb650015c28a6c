#include "engine/storage/log/append_ages.h"

#include <cstdint>
#include <iterator>
#include <vector>

#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr int64_t kAgesBeginMs = 1'000'000;

TEST(AppendAgesTest, RecordsOfAnEarlierProcessAreOld) {
  AppendAges ages;
  EXPECT_TRUE(ages.IsOld(6, kAgesBeginMs));
  ages.OnAppend(7, kAgesBeginMs);
  EXPECT_TRUE(ages.IsOld(6, kAgesBeginMs));
  EXPECT_FALSE(ages.IsOld(7, kAgesBeginMs));
}

TEST(AppendAgesTest, RecordsAreYoungForOneToFourPeriods) {
  Random random(1);
  AppendAges ages;
  std::vector<int64_t> appended_at_ms;  // by offset
  for (int64_t now_ms = kAgesBeginMs; appended_at_ms.size() < 500;) {
    ages.OnAppend(std::ssize(appended_at_ms), now_ms);
    appended_at_ms.push_back(now_ms);
    now_ms += static_cast<int64_t>(random.Below(AppendAges::kPeriodMs * 9 / 8));
    for (int64_t offset = 0; offset < std::ssize(appended_at_ms); ++offset) {
      const int64_t age_ms = now_ms - appended_at_ms[offset];
      if (ages.IsOld(offset, now_ms)) {
        ASSERT_GT(age_ms, AppendAges::kPeriodMs);
      } else {
        ASSERT_LE(age_ms, 4 * AppendAges::kPeriodMs);
      }
    }
  }
}

}  // namespace
}  // namespace gyre
