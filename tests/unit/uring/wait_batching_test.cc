#include "engine/uring/wait_batching.h"

#include "gtest/gtest.h"

namespace gyre::uring {
namespace {

WaitBatching::Target TargetAfter(WaitBatching& batching, uint32_t sender_count, size_t batch_size) {
  for (uint32_t i = 0; i < 256; ++i) {
    batching.OnReceive(i % sender_count);
    batching.OnBatch(batch_size);
  }
  return batching.target();
}

TEST(WaitBatchingTest, LightLoadWaitsForOneCompletionHoweverManySend) {
  WaitBatching batching;
  EXPECT_EQ(TargetAfter(batching, 1000, 2), WaitBatching::Target());
}

TEST(WaitBatchingTest, WaitIsLongerOnlyWhileManySend) {
  WaitBatching batching;
  EXPECT_EQ(TargetAfter(batching, 50, 8), (WaitBatching::Target{kMaxBatch, kManySendersWaitUs}));
  const WaitBatching::Target few = TargetAfter(batching, 12, 8);
  EXPECT_EQ(few.min_wait_us, kMinWaitUs);
  EXPECT_LE(few.completion_count, 8u);
}

TEST(WaitBatchingTest, ALoneClientIsSoonAnsweredAtOnceAfterAnyLoad) {
  WaitBatching batching;
  TargetAfter(batching, 1000, 100'000);
  for (int i = 0; i < 50; ++i) batching.OnBatch(1);
  EXPECT_EQ(batching.target(), WaitBatching::Target());
}

TEST(WaitBatchingTest, SendersAreForgottenWhileTheRingOnlySends) {
  WaitBatching batching;
  TargetAfter(batching, 50, 8);
  for (int i = 0; i < 1000; ++i) batching.OnBatch(4);
  EXPECT_EQ(batching.target(), (WaitBatching::Target{4, kMinWaitUs}));
}

}  // namespace
}  // namespace gyre::uring
