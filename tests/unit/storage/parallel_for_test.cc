#include "engine/storage/parallel_for.h"

#include <unistd.h>

#include <atomic>
#include <cstddef>
#include <set>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/clock.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

size_t CountWorkingThreads(size_t count, ThreadRange range, absl::FunctionRef<void()> work) {
  std::vector<pid_t> callers(count);
  ParallelFor(count, range, [&](size_t i) {
    EXPECT_EQ(callers[i], 0) << "index " << i << " came twice";
    callers[i] = gettid();
    work();
  });
  const std::set<pid_t> threads(callers.begin(), callers.end());
  EXPECT_FALSE(threads.contains(0)) << "an index was left out";
  return threads.size();
}

TEST(ParallelForTest, WorkThatNeverSleepsGetsNoMoreThreads) {
  EXPECT_LE(CountWorkingThreads(500'000, {2, 8}, [] {}), 2);
}

void Sleep() { absl::SleepFor(absl::Milliseconds(100)); }

TEST(ParallelForTest, CallsShareTheAddedThreadsAndGiveThemBack) {
  constexpr int kAdded = kMaxAddedThreadCount;
  std::atomic<int> running_count = 0;
  ParallelFor(2, 2, [&](size_t) {
    ParallelFor(400, {kAdded, 2 * kAdded}, [&](size_t) {
      EXPECT_LE(++running_count, 3 * kAdded);
      Sleep();
      --running_count;
    });
  });
  EXPECT_GT(CountWorkingThreads(30, {2, 8}, Sleep), 2);
}

}  // namespace
}  // namespace gyre
