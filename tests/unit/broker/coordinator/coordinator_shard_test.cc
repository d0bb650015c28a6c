// One shard under several threads, with a state machine that counts its records.
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/coordinator_shard.h"
#include "gtest/gtest.h"
#include "proto/wire/error_code.h"
#include "tests/unit/broker/broker_test_util.h"

namespace gyre {

namespace {

struct Tally final : StateMachine {
  explicit Tally(StateMachineHost& its_host) : host(its_host) {}

  bool TryReplay(absl::string_view, std::optional<absl::string_view> value) override {
    return value.value_or("") == absl::StrCat(++count);
  }
  void OnLoaded() override {}
  int64_t next_deadline_ms() const override { return deadline_ms; }
  void OnDeadline() override { deadline_ms = kNoDeadline; }
  void DismissWaiting() override {}

  void Increment() {
    host.Write("count", absl::StrCat(++count));
    deadline_ms = host.now_ms() + count % 3;  // The timer races with the operations.
  }

  StateMachineHost& host;
  int64_t count = 0;
  int64_t deadline_ms = kNoDeadline;
};

class CoordinatorShardTest : public ::testing::Test, public TestBroker {
 protected:
  static constexpr int kThreadCount = 4;
  static constexpr int kOperationCount = 8'000;

  void SetUp() override {
    options.flush_mode = FlushMode::kNone;  // The test's FileIo is for one thread.
    options.clock = &Clock::Real();
    ASSERT_TRUE(Open().ok());
    ASSERT_EQ(CreateTopic("state"), ErrorCode::kNone);
    Load();
  }
  void TearDown() override { shard_->Stop(); }

  void Load() {
    const auto make = [](StateMachineHost& host, int32_t, int32_t) {
      return std::make_unique<Tally>(host);
    };
    shard_ = std::make_shared<CoordinatorShard>(
        ShardOptions{options.clock, &real_timer_, options.lane, INT32_MAX, make},
        broker->replicas().Find("state", 0), 1);
    shard_->Start();
    Pump();
  }

  // The calling thread is the timer thread, and calls `halfway` once.
  void IncrementFromAllThreads(absl::FunctionRef<void()> halfway) {
    std::atomic<int> started_count{0};
    std::vector<std::thread> handlers(kThreadCount);
    const auto handle = [&] {
      while (started_count++ < kOperationCount) {
        shard_->Run({[](StateMachine& machine) { static_cast<Tally&>(machine).Increment(); },
                     [this](ErrorCode error) {
                       ++(error == ErrorCode::kNone ? confirmed_count_ : refused_count_);
                     }});
        Pump();
      }
    };
    for (std::thread& handler : handlers) handler = std::thread(handle);
    while (started_count < kOperationCount / 2) real_timer_.RunOnce(options.clock->NowNs());
    halfway();
    while (started_count < kOperationCount) real_timer_.RunOnce(options.clock->NowNs());
    for (std::thread& handler : handlers) handler.join();
    Pump();
  }

  int64_t CountInLog() {
    shard_->Stop();
    const std::weak_ptr<CoordinatorShard> stopped = shard_;
    Load();
    EXPECT_TRUE(stopped.expired());
    EXPECT_TRUE(shard_->Health().ok()) << "the records are out of order";
    int64_t count = -1;
    shard_->Run({[&](StateMachine& machine) { count = static_cast<Tally&>(machine).count; },
                 [](ErrorCode) {}});
    return count;
  }

  Timer real_timer_{Clock::Real()};
  std::shared_ptr<CoordinatorShard> shard_;
  std::atomic<int> confirmed_count_{0};
  std::atomic<int> refused_count_{0};
};

TEST_F(CoordinatorShardTest, OperationsOfAllThreadsRunOneAtATime) {
  IncrementFromAllThreads([] {});
  EXPECT_EQ(confirmed_count_, kOperationCount);
  EXPECT_EQ(CountInLog(), kOperationCount);
}

TEST_F(CoordinatorShardTest, ResigningShardAnswersEveryOperationOnce) {
  IncrementFromAllThreads([this] { shard_->Resign(); });
  EXPECT_EQ(shard_->phase(), CoordinatorShard::Phase::kStopped);
  EXPECT_EQ(confirmed_count_ + refused_count_, kOperationCount);
  EXPECT_GE(CountInLog(), confirmed_count_);
}

}  // namespace

}  // namespace gyre
