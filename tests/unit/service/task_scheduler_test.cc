#include "engine/service/task_scheduler.h"

#include <array>
#include <atomic>
#include <memory>
#include <thread>
#include <vector>

#include "absl/time/time.h"
#include "engine/base/manual_clock.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

using absl::Milliseconds;

// The test takes the place of the timer's thread.
class TaskSchedulerTest : public testing::Test {
 protected:
  void AdvanceMs(int64_t ms) {
    clock_.AdvanceMs(ms);
    while (tasks_.timer().RunOnce(clock_.NowNs())) {
    }
  }

  ManualClock clock_;
  TaskScheduler tasks_{clock_};
};

TEST_F(TaskSchedulerTest, SlowTaskSkipsMissedRunsAndKeepsItsPhase) {
  std::vector<int64_t> starts_ms;
  tasks_.Every(Milliseconds(10), [&] {
    starts_ms.push_back(clock_.NowMs());
    if (starts_ms.size() == 2) clock_.AdvanceMs(25);
  });
  while (clock_.NowMs() < 60) AdvanceMs(1);
  EXPECT_EQ(starts_ms, (std::vector<int64_t>{10, 20, 50, 60}));
}

TEST_F(TaskSchedulerTest, ExtremeDurationsAreClamped) {
  int never = 0, soon = 0, often = 0;
  tasks_.After(absl::InfiniteDuration(), [&] { ++never; });
  tasks_.Every(absl::InfiniteDuration(), [&] { ++never; });
  tasks_.After(-absl::InfiniteDuration(), [&] { ++soon; });
  tasks_.Every(absl::ZeroDuration(), [&] { ++often; });
  for (int i = 0; i < 3; ++i) AdvanceMs(1);
  EXPECT_EQ((std::array{never, soon, often}), (std::array{0, 1, 3}));
}

TEST_F(TaskSchedulerTest, RunningTaskHasARunToCancelOnlyIfItRepeats) {
  std::vector<bool> results;
  TaskId once = {}, repeating = {};
  once = tasks_.After(Milliseconds(1), [&] { results.push_back(tasks_.Cancel(once)); });
  repeating = tasks_.Every(Milliseconds(2), [&] { results.push_back(tasks_.Cancel(repeating)); });
  for (int i = 0; i < 10; ++i) AdvanceMs(1);
  EXPECT_EQ(results, (std::vector{false, true}));
  EXPECT_FALSE(tasks_.Cancel(TaskId()));
}

TEST_F(TaskSchedulerTest, DestructorOfATaskMayUseTheScheduler) {
  int destroyed_count = 0;
  const auto schedule = [&](int64_t delay_ms) {
    std::shared_ptr<void> guard(nullptr, [&](void*) {
      tasks_.Cancel(TaskId());
      ++destroyed_count;
    });
    return tasks_.After(Milliseconds(delay_ms), [guard = std::move(guard)] {});
  };
  tasks_.Cancel(schedule(1));
  EXPECT_EQ(destroyed_count, 1);
  schedule(1);
  schedule(2);
  AdvanceMs(1);
  EXPECT_EQ(destroyed_count, 2);
  tasks_.Stop();
  EXPECT_EQ(destroyed_count, 3);
  EXPECT_EQ(schedule(1), TaskId());
  EXPECT_EQ(destroyed_count, 4);
}

TEST_F(TaskSchedulerTest, RandomCallsAgreeWithAModel) {
  struct Expected {
    TaskId id = {};
    int64_t due_ms = 0;
    int64_t period_ms = 0;
    bool pending = false;
    int owed_runs = 0;
  };
  std::array<Expected, 16> model;
  Random random(1);
  for (int step = 0; step < 5000; ++step) {
    Expected& one = model[random.Below(model.size())];
    ASSERT_EQ(tasks_.Cancel(one.id), one.pending);
    const auto ms = static_cast<int64_t>(1 + random.Below(50));
    const auto run = [&one] { --one.owed_runs; };
    one = {.due_ms = clock_.NowMs() + ms, .period_ms = random.OneIn(2) ? ms : 0, .pending = true};
    one.id = one.period_ms != 0 ? tasks_.Every(Milliseconds(ms), run)
                                : tasks_.After(Milliseconds(ms), run);
    AdvanceMs(static_cast<int64_t>(random.Below(8)));
    size_t pending_count = 0;
    for (Expected& each : model) {
      if (each.pending && each.due_ms <= clock_.NowMs()) {
        ++each.owed_runs;
        each.pending = each.period_ms != 0;
        while (each.pending && each.due_ms <= clock_.NowMs()) each.due_ms += each.period_ms;
      }
      ASSERT_EQ(each.owed_runs, 0) << "step " << step;
      pending_count += each.pending ? 1 : 0;
    }
    ASSERT_EQ(tasks_.timer().size(), pending_count);
    tasks_.timer().CheckInvariants();
  }
}

TEST(TaskSchedulerThreadsTest, EachTaskEitherRunsOrIsCancelled) {
  constexpr int kThreadCount = 3, kTaskCount = 2000;
  std::atomic<int> ended_count = 0;
  TaskScheduler tasks(Clock::Real());
  ASSERT_TRUE(tasks.Start().ok());
  std::array<std::thread, kThreadCount> threads;
  for (std::thread& thread : threads) {
    thread = std::thread([&] {
      TaskId previous = {};
      for (int i = 0; i < kTaskCount; ++i) {
        if (tasks.Cancel(previous)) ++ended_count;
        previous = tasks.After(absl::ZeroDuration(), [&] { ++ended_count; });
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  while (ended_count < kThreadCount * kTaskCount) std::this_thread::yield();
  tasks.Stop();
  EXPECT_EQ(ended_count, kThreadCount * kTaskCount);
}

}  // namespace
}  // namespace gyre
