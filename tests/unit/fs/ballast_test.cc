#include "engine/fs/ballast.h"

#include <cstdint>
#include <string>

#include "engine/fs/file_system.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr int64_t kSizeBytes = 512 << 10;

class BallastTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(disk_.CreateDirectory(path_).ok());
    ASSERT_TRUE(ballast_.Resize(kSizeBytes, INT32_MAX).ok());
  }
  void TearDown() override { EXPECT_TRUE(disk_.RemoveRecursively(path_).ok()); }

  int64_t SizeBytes() { return disk_.Stamp(path_ + "/.gyre-ballast").value().size_bytes; }
  static void Drain(Ballast& ballast, Ballast::Share share) {
    const Ballast::Permit permit = ballast.Allow(share);
    while (ballast.TryRelease(1)) continue;
  }

  FileSystem& disk_ = FileSystem::Real();
  const std::string path_ = testing::TempDir() + "/ballast";
  Ballast ballast_{disk_, path_};
};

TEST_F(BallastTest, NothingIsReleasedWithoutAPermit) {
  ballast_.Allow(Ballast::Share::kAll).reset();
  EXPECT_FALSE(ballast_.TryRelease(1));
  EXPECT_FALSE(ballast_.TryReleaseForName());
  EXPECT_EQ(SizeBytes(), kSizeBytes);
}

TEST_F(BallastTest, RepeatedPermitsForTheHalfLeaveTheOtherHalf) {
  for (int i = 0; i < 3; ++i) Drain(ballast_, Ballast::Share::kHalf);
  EXPECT_EQ(SizeBytes(), kSizeBytes / 2);
  Drain(ballast_, Ballast::Share::kAll);
  EXPECT_EQ(SizeBytes(), 0);
}

TEST_F(BallastTest, EachLaterProcessGetsHalfOfTheRestButNotTheLastBlocks) {
  Drain(ballast_, Ballast::Share::kHalf);
  Ballast next(disk_, path_);
  Drain(next, Ballast::Share::kHalf);
  EXPECT_EQ(SizeBytes(), kSizeBytes / 4);
  for (int i = 0; i < 3; ++i) {
    Ballast later(disk_, path_);
    Drain(later, Ballast::Share::kHalf);
  }
  EXPECT_EQ(SizeBytes(), 64 << 10);
}

TEST_F(BallastTest, AWriteThatCannotFitGetsNothing) {
  const Ballast::Permit permit = ballast_.Allow(Ballast::Share::kAll);
  EXPECT_FALSE(ballast_.TryRelease(kSizeBytes + 1));
  EXPECT_EQ(SizeBytes(), kSizeBytes);
}

TEST_F(BallastTest, ARefillTakesOnlyTheGivenRoom) {
  Drain(ballast_, Ballast::Share::kAll);
  ASSERT_TRUE(ballast_.Resize(kSizeBytes, 4096).ok());
  EXPECT_EQ(SizeBytes(), 4096);
  ASSERT_TRUE(ballast_.Resize(kSizeBytes, -1).ok());
  EXPECT_EQ(SizeBytes(), 4096);
}

TEST_F(BallastTest, ARemovedFileIsMadeAgain) {
  ASSERT_TRUE(disk_.Remove(path_ + "/.gyre-ballast").ok());
  ASSERT_TRUE(ballast_.Resize(kSizeBytes, INT32_MAX).ok());
  EXPECT_EQ(SizeBytes(), kSizeBytes);
}

}  // namespace
}  // namespace gyre
