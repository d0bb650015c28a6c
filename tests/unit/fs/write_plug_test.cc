#include "engine/fs/write_plug.h"

#include <cstdint>
#include <memory>
#include <thread>
#include <utility>

#include "engine/base/manual_clock.h"
#include "engine/concurrent/blocking.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr int64_t kWriteNs = 300'000;

struct CountingWriter final : WritePlug::Writer {
  void OnUnplugged() override {
    EXPECT_FALSE(MayBlock());
    ++start_count;
  }

  int start_count = 0;
};

class WritePlugTest : public testing::Test {
 protected:
  ManualClock clock_;
  const std::shared_ptr<CountingWriter> writer_ = std::make_shared<CountingWriter>();
};

TEST_F(WritePlugTest, TheEndOfThePlugStartsTheWriterOnce) {
  {
    const WritePlug plug(clock_);
    EXPECT_TRUE(WritePlug::TryHold(writer_, kWriteNs));
    EXPECT_TRUE(WritePlug::TryHold(writer_, kWriteNs));
    EXPECT_EQ(writer_->start_count, 0);
  }
  EXPECT_EQ(writer_->start_count, 1);
  EXPECT_FALSE(WritePlug::TryHold(writer_, kWriteNs));
}

TEST_F(WritePlugTest, APlugHoldsOnlyOneWriterAndOnlyForItsOwnThread) {
  const WritePlug plug(clock_);
  std::thread([this] { EXPECT_FALSE(WritePlug::TryHold(writer_, kWriteNs)); }).join();
  EXPECT_TRUE(WritePlug::TryHold(writer_, kWriteNs));
  EXPECT_FALSE(WritePlug::TryHold(std::make_shared<CountingWriter>(), kWriteNs));
}

TEST_F(WritePlugTest, AHoldLastsAsLongAsAWriteButNoLongerThanTheLimit) {
  constexpr int64_t kLimitNs = WritePlug::kMaxHoldNs;
  WritePlug plug(clock_);
  for (const auto& [write_ns, hold_ns] :
       {std::pair(kWriteNs, kWriteNs), {9 * kLimitNs, kLimitNs}}) {
    writer_->start_count = 0;
    ASSERT_TRUE(WritePlug::TryHold(writer_, write_ns));
    clock_.AdvanceNs(10 * kLimitNs);  // The rest of this step does not count.
    plug.BeforeStep();
    clock_.AdvanceNs(hold_ns - 1);
    EXPECT_TRUE(WritePlug::TryHold(writer_, write_ns));
    plug.BeforeStep();
    EXPECT_EQ(writer_->start_count, 0);
    clock_.AdvanceNs(1);
    plug.BeforeStep();
    EXPECT_EQ(writer_->start_count, 1);
  }
}

TEST_F(WritePlugTest, TheNextStepJoinsEvenTheQuickestWrite) {
  WritePlug plug(clock_);
  ASSERT_TRUE(WritePlug::TryHold(writer_, /*write_ns=*/0));
  plug.BeforeStep();
  EXPECT_EQ(writer_->start_count, 0);
  plug.BeforeStep();
  EXPECT_EQ(writer_->start_count, 1);
}

TEST_F(WritePlugTest, AWriterThatAsksAgainWhileItStartsIsNotForgotten) {
  // As a WAL does whose write ends at once, with further entries waiting.
  struct Eager final : WritePlug::Writer, std::enable_shared_from_this<Eager> {
    void OnUnplugged() override {
      if (++start_count < 4 && !WritePlug::TryHold(shared_from_this(), kWriteNs)) OnUnplugged();
    }
    int start_count = 0;
  };
  const auto eager = std::make_shared<Eager>();
  {
    WritePlug plug(clock_);
    ASSERT_TRUE(WritePlug::TryHold(eager, kWriteNs));
    plug.Flush();
  }
  EXPECT_EQ(eager->start_count, 4);
}

}  // namespace
}  // namespace gyre
