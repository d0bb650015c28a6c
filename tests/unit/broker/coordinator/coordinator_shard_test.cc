// One shard under handlers and processors, with a state machine that counts its records.
#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/coordinator/coordinator_shard.h"
#include "engine/concurrent/blocking.h"
#include "engine/concurrent/inline_lane.h"
#include "engine/concurrent/notify_batch.h"
#include "engine/concurrent/stall_guard.h"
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
  void OnDeadline() override {
    EXPECT_TRUE(MayBlock());
    deadline_ms = kNoDeadline;
  }
  void DismissWaiting() override {}

  void Increment() {
    host.Write("count", absl::StrCat(++count));
    deadline_ms = host.now_ms() + count % 3;  // The timer races with the operations.
  }

  StateMachineHost& host;
  int64_t count = 0;
  int64_t deadline_ms = kNoDeadline;
};

std::unique_ptr<StateMachine> MakeTally(StateMachineHost& host, int32_t, int32_t) {
  return std::make_unique<Tally>(host);
}

// As a processor with that lane would, or without a lane as a handler.
void RunFrom(InlineLane* lane, CoordinatorShard& shard, ShardOperation operation) {
  const BlockingScope scope(lane == nullptr ? Blocking::kAllowed : Blocking::kForbidden);
  operation.inline_lane = lane;
  shard.Run(std::move(operation));
}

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
    shard_ = std::make_shared<CoordinatorShard>(
        ShardOptions{options.clock, &real_timer_, options.lane, INT32_MAX, MakeTally},
        broker->replicas().Find("state", 0), 1);
    shard_->Start();
    Pump();
  }

  // The calling thread is the timer thread, and calls `halfway` once.
  void IncrementFromAllThreads(absl::FunctionRef<void()> halfway) {
    std::atomic<int> started_count{0};
    std::vector<std::thread> handlers(kThreadCount);
    const auto handle = [&](InlineLane& lane) {
      lane.Open();
      for (int number = started_count++; number < kOperationCount; number = started_count++) {
        // Each thread acts as a processor and as a handler.
        RunFrom(number % 100 < 80 ? &lane : nullptr, *shard_,
                {[](StateMachine& machine) { static_cast<Tally&>(machine).Increment(); },
                 [this](ErrorCode error) {
                   ++(error == ErrorCode::kNone ? confirmed_count_ : refused_count_);
                 }});
        lane.RunPosted();
        Pump();
      }
      lane.Close();
    };
    for (std::thread& handler : handlers)
      handler = std::thread(handle, std::ref(lanes_.emplace_back([] {})));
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

  std::deque<InlineLane> lanes_;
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

// One thread plays a processor, a handler and the disk in turn.
class BriefTurnTest : public ::testing::Test, public TestBroker {
 protected:
  void SetUp() override {
    ASSERT_TRUE(Open().ok());
    ASSERT_EQ(CreateTopic("state"), ErrorCode::kNone);
    shard_ = std::make_shared<CoordinatorShard>(
        ShardOptions{&clock, options.timer, options.lane, INT32_MAX, MakeTally},
        broker->replicas().Find("state", 0), 1);
    shard_->Start();
    Pump();
    lane_.Open();
    Write(nullptr);  // The first append of an epoch needs a handler.
    ASSERT_EQ(Finish(), "RD");
    file_io.set_immediate(false);
  }
  void TearDown() override {
    lane_.Close();
    Finish();  // No journal may outlive the lane.
    shard_->Stop();
  }

  void Write(InlineLane* lane, std::function<void(Tally&)> more = [](Tally&) {}) {
    auto write = [this, more = std::move(more)](Tally& tally) {
      steps_ += MayBlock() ? 'R' : 'r';
      tally.host.Write("count", absl::StrCat(++tally.count));
      more(tally);
    };
    RunFrom(lane, *shard_, ShardOperation::Of<Tally>(std::move(write), [this](ErrorCode error) {
              steps_ += MayBlock() ? 'D' : 'd';
              if (error != ErrorCode::kNone) steps_ += '!';
            }));
  }
  // Returns the steps since the last call.
  std::string Finish() {
    for (int pass = 0; pass < 8; ++pass) {
      lane_.RunPosted();
      shard_->CheckInvariants();
      Pump();
      file_io.RunAll();
    }
    return std::exchange(steps_, "");
  }
  int64_t EndOffset() { return broker->replicas().Find("state", 0)->log().log_end_offset(); }

  InlineLane lane_{[] {}};
  std::shared_ptr<CoordinatorShard> shard_;
  std::string steps_;  // r for `run`, d for `done`, ! for an error; capitals on a handler
};

TEST_F(BriefTurnTest, NeedsNoHandlerAndAnswersAfterTheDisk) {
  Write(&lane_);
  Write(&lane_);
  for (const char* expected : {"rr", "rrd", "rrdd"}) {
    lane_.RunPosted();
    EXPECT_EQ(steps_, expected);
    file_io.RunAll();
  }
}

TEST_F(BriefTurnTest, LeavesAHandlersAnswerToAHandler) {
  Write(&lane_);
  Write(nullptr);
  EXPECT_EQ(Finish(), "rRDD");
  Write(&lane_);
  EXPECT_EQ(Finish(), "rd");
}

TEST_F(BriefTurnTest, LeavesAHandlersOperationToAHandler) {
  Write(&lane_, [this](Tally&) { Write(nullptr); });
  EXPECT_EQ(Finish(), "rRDD");
}

TEST_F(BriefTurnTest, LeavesAFullMailboxToAHandler) {
  Write(&lane_, [this](Tally&) {
    for (int i = 0; i < 33; ++i) Write(&lane_);
  });
  EXPECT_EQ(Finish().substr(0, 34), "r" + std::string(33, 'R'));
}

TEST_F(BriefTurnTest, LeavesManyAnswersToAHandler) {
  for (int i = 0; i < 257; ++i) Write(&lane_);
  EXPECT_EQ(Finish().substr(256, 2), "rD");
}

TEST_F(BriefTurnTest, LeavesALargeAppendToAHandler) {
  Write(&lane_, [](Tally& tally) { tally.host.Write("large", std::string(20'000, 'x')); });
  lane_.RunPosted();
  EXPECT_EQ(EndOffset(), 1);
  EXPECT_EQ(Finish(), "rd");
  EXPECT_EQ(EndOffset(), 3);
}

TEST_F(BriefTurnTest, LeavesADeadlineToAHandler) {
  Write(&lane_, [](Tally& tally) { tally.deadline_ms = tally.host.now_ms() + 1; });
  EXPECT_EQ(Finish(), "rd");
  clock.AdvanceMs(1);
  Write(&lane_);
  EXPECT_EQ(Finish(), "Rd");
}

TEST_F(BriefTurnTest, LeavesAResignationToAHandler) {
  Write(&lane_, [this](Tally&) { shard_->Resign(); });
  EXPECT_EQ(Finish(), "rD!");
}

TEST_F(BriefTurnTest, LeavesAFailedWriteToAHandler) {
  disk.SetCapacityBytes(1);
  Write(&lane_, [](Tally& tally) { tally.host.Write("new page", std::string(5'000, 'x')); });
  EXPECT_EQ(Finish(), "rD!");
}

TEST_F(BriefTurnTest, LeavesAStepToAHandler) {
  Write(&lane_, [this](Tally& tally) {
    tally.host.poster()([this] { steps_ += MayBlock() ? 'R' : 'r'; });
  });
  EXPECT_EQ(Finish(), "rRd");
}

TEST_F(BriefTurnTest, AnswersOfOneCommitShareAWake) {
  int wake_count = 0;
  const std::function<void()> wake = [&] { ++wake_count; };
  Write(nullptr, [&](Tally& tally) {
    for (int i = 0; i < 3; ++i) {
      tally.host.WhenCommitted([&](ErrorCode) { NotifyBatch::Wake(wake); });
    }
  });
  Finish();
  EXPECT_EQ(wake_count, 1);
}

TEST_F(BriefTurnTest, HandlerAnswersForAProcessorThatHasEnded) {
  Write(&lane_);
  lane_.Close();
  EXPECT_EQ(Finish(), "rD");
}

TEST_F(BriefTurnTest, PausesAfterAStall) {
  Write(&lane_, [this](Tally&) { clock.AdvanceMs(20); });  // 10 ms above the credit
  EXPECT_EQ(Finish(), "rD");
  clock.AdvanceMs(10 * StallGuard::kPausePerStall - 1);
  Write(&lane_);
  EXPECT_EQ(Finish(), "RD");
  clock.AdvanceMs(1);
  Write(&lane_);
  EXPECT_EQ(Finish(), "rd");
}

}  // namespace

}  // namespace gyre
