#include "engine/concurrent/blocking.h"

#include <thread>

#include "gtest/gtest.h"

namespace gyre {
namespace {

TEST(BlockingTest, TheInnermostScopeCounts) {
  EXPECT_TRUE(MayBlock());
  {
    const BlockingScope outer(Blocking::kForbidden);
    EXPECT_FALSE(MayBlock());
    {
      const BlockingScope inner(Blocking::kAllowed);
      AssertMayBlock("waits");
    }
    EXPECT_FALSE(MayBlock());
  }
  EXPECT_TRUE(MayBlock());
}

TEST(BlockingTest, AScopeBindsOnlyItsThread) {
  const BlockingScope scope(Blocking::kForbidden);
  std::thread([] { EXPECT_TRUE(MayBlock()); }).join();
}

}  // namespace
}  // namespace gyre
