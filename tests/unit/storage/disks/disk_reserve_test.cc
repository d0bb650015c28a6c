#include "engine/storage/directory/disk_reserve.h"

#include <string>

#include "engine/fs/file_system.h"
#include "engine/storage/open_files/open_file_cache.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

class DiskOfFixedRoom final : public OpenFileCache {
 public:
  DiskOfFixedRoom() : OpenFileCache(FileSystem::Real(), /*capacity=*/1) {}
  absl::StatusOr<DiskSpace> Space(const std::string&) override {
    ++measure_count;
    return DiskSpace{.total_bytes = 10'000, .usable_bytes = 3'000};
  }

  int measure_count = 0;
};

TEST(DiskReserveTest, TryAdmitDrawsOnTheAllowanceAndNeverMeasures) {
  DiskOfFixedRoom disk;
  DiskReserve reserve(disk, "/", /*min_free_bytes=*/1'000);
  EXPECT_FALSE(reserve.TryAdmit(1));
  ASSERT_TRUE(reserve.Check().ok());  // allows half of the room
  EXPECT_TRUE(reserve.TryAdmit(600));
  EXPECT_FALSE(reserve.TryAdmit(600));
  EXPECT_TRUE(reserve.TryAdmit(400));
  EXPECT_EQ(disk.measure_count, 1);
  EXPECT_EQ(reserve.refusal_count(), 0);
}

}  // namespace
}  // namespace gyre
