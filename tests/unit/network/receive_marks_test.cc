#include "engine/network/processor/receive_marks.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include "engine/base/random.h"
#include "engine/concurrent/thread_runner.h"
#include "gtest/gtest.h"
#include "tests/unit/network/fake_ring.h"

namespace gyre {
namespace {

constexpr int kSocketCount = 3;

struct MarkingRing final : FakeRing {
  IoResult SetSocketOption(int fd, int, int, const void* value, socklen_t) override {
    low_water.at(fd) = *static_cast<const int*>(value);
    ++call_count;
    return IoResult::Bytes(0);
  }

  std::array<int, kSocketCount> low_water = {1, 1, 1};
  int call_count = 0;
};

class ReceiveMarksTest : public ::testing::Test {
 protected:
  void Pass(int64_t time_ns) {
    turn_.Begin(turn_.now_ns + time_ns);
    marks_.RunOnce();
  }

  Turn turn_;
  MarkingRing ring_;
  std::array<ReceiveMark, kSocketCount> sockets_;
  ReceiveMarks marks_{turn_, ring_};
};

TEST_F(ReceiveMarksTest, APeerThatFillsTheReceivesCostsNoCall) {
  EXPECT_FALSE(marks_.OnReceived(sockets_[0], 0, 200'000, 500'000));
  EXPECT_FALSE(marks_.OnReceived(sockets_[0], 0, 200'000, 0));
  EXPECT_EQ(ring_.call_count, 0);
}

TEST_F(ReceiveMarksTest, ASlowPeerIsMarkedOnceForEachFrame) {
  EXPECT_TRUE(marks_.OnReceived(sockets_[0], 0, 1000, 500'000));
  Pass(ReceiveMarks::kTimeoutNs);
  EXPECT_FALSE(marks_.OnReceived(sockets_[0], 0, 1000, 499'000));
  EXPECT_FALSE(marks_.OnReceived(sockets_[0], 0, 1000, 0));
  EXPECT_EQ(ring_.call_count, 2);
  EXPECT_TRUE(marks_.OnReceived(sockets_[0], 0, 1000, 500'000));
}

TEST_F(ReceiveMarksTest, NoMarkExceedsItsFrameOrOutlastsTheTimeout) {
  Random random(1);
  std::array<int64_t, kSocketCount> missing_bytes = {};
  std::array<int64_t, kSocketCount> received_ns = {};
  for (int step = 0; step < 20'000; ++step) {
    const auto fd = static_cast<int>(random.Below(kSocketCount));
    if (missing_bytes[fd] == 0) missing_bytes[fd] = random.Between(1, 400'000);
    const int64_t bytes = std::min(missing_bytes[fd], random.Between(1, 80'000));
    missing_bytes[fd] -= bytes;
    received_ns[fd] = turn_.now_ns;
    const bool is_marked = marks_.OnReceived(sockets_[fd], fd, bytes, missing_bytes[fd]);
    ASSERT_EQ(is_marked, ring_.low_water[fd] > 1);
    if (random.OneIn(10)) marks_.Remove(sockets_[random.Below(kSocketCount)]);
    Pass(random.Between(0, ReceiveMarks::kTimeoutNs / 2));

    int64_t deadline_ns = ThreadBody::kNever;
    for (int i = 0; i < kSocketCount; ++i) {
      ASSERT_LE(ring_.low_water[i], std::max<int64_t>(missing_bytes[i], 1));
      ASSERT_EQ(sockets_[i].linked(), ring_.low_water[i] > 1);
      if (!sockets_[i].linked()) continue;
      deadline_ns = std::min(deadline_ns, received_ns[i] + ReceiveMarks::kTimeoutNs);
    }
    ASSERT_EQ(marks_.NextDeadlineNs(), deadline_ns);
    ASSERT_GT(deadline_ns, turn_.now_ns);
  }
}

}  // namespace
}  // namespace gyre
