#include "engine/fs/disk_watch.h"

#include <cstdint>

#include "gtest/gtest.h"

namespace gyre {
namespace {

TEST(DiskWatchTest, OverlappingCallsThatEndAreNoHang) {
  DiskWatch watch;
  DiskWatch::Call call = watch.Begin();
  for (int64_t now_ms = 0; now_ms < 100; ++now_ms) {
    EXPECT_EQ(watch.Check(now_ms), 0);
    call = watch.Begin();
  }
}

TEST(DiskWatchTest, ACallThatLastsIsFoundAmongCallsThatEnd) {
  DiskWatch watch;
  DiskWatch::Call lasting = watch.Begin();
  for (int64_t now_ms = 500; now_ms < 600; ++now_ms) {
    const DiskWatch::Call other = watch.Begin();
    EXPECT_EQ(watch.Check(now_ms), now_ms - 500);
  }
  lasting.reset();
  EXPECT_EQ(watch.Check(600), 0);
}

}  // namespace
}  // namespace gyre
