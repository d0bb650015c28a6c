#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <thread>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "engine/uring/kernel_abi.h"
#include "engine/uring/uring_ring.h"
#include "gtest/gtest.h"
#include "tests/unit/uring/uring_test_util.h"

namespace gyre::uring {
namespace {

// Returns the polling time that the kernel holds for a new ring, or a negative errno.
int64_t PollingTimeOfRing(const Rung& rung, const RingOptions& options) {
  const int ring_fd = dup(STDERR_FILENO);  // The ring will get the lowest free descriptor.
  if (ring_fd < 0) return -errno;
  close(ring_fd);
  const auto ring = MakeRing(rung, options);
  EXPECT_TRUE(ring->Attach().ok());
  abi::Napi napi;  // A registration hands back the settings that it replaces.
  const long result = syscall(__NR_io_uring_register, ring_fd, abi::kRegisterNapi, &napi, 1);
  return result < 0 ? -errno : int64_t{napi.busy_poll_us};
}

TEST(BusyPollTest, TheKernelHoldsThePollingTime) {
  const int64_t by_default = PollingTimeOfRing(kRungs[0], {});
  if (by_default == -EINVAL || by_default == -EOPNOTSUPP) GTEST_SKIP() << "the kernel lacks NAPI";
  EXPECT_NE(by_default, 73);
  for (const Rung& rung : kRungs) {
    if (rung.backend != IoBackend::kIoUring) continue;
    EXPECT_EQ(PollingTimeOfRing(rung, {.busy_poll_us = 73}), 73) << rung.name;
  }
}

TEST(BusyPollTest, ATimeBeyondTheLimitIsRefused) {
  const auto ring = CreateUringRing(FeaturesOf(kRungs[0]), {.busy_poll_us = kMaxBusyPollUs + 1});
  EXPECT_TRUE(absl::IsInvalidArgument(ring.status())) << ring.status();
}

TEST(BusyPollTest, AnOlderKernelRefusesOnlyRingsThatPoll) {
  const Features features = FeaturesOf(kRungs[0]);
  std::thread([&] {
    RefuseSystemCall(__NR_io_uring_register, EINVAL);
    EXPECT_TRUE(CreateUringRing(features, {}).ok());
    const absl::Status status = CreateUringRing(features, {.busy_poll_us = 50}).status();
    EXPECT_TRUE(absl::StrContains(status.message(), "needs Linux 6.9")) << status;
  }).join();
}

}  // namespace
}  // namespace gyre::uring
