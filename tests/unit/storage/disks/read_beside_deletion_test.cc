// Reads during which the log start moves and a file cannot be opened again.
#include <cstdint>
#include <functional>
#include <string>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/storage/open_files/open_file_cache.h"
#include "gtest/gtest.h"
#include "tests/unit/storage/storage_test_util.h"

namespace gyre {
namespace {

class HookedDisk final : public OpenFileCache {
 public:
  using OpenFileCache::OpenFileCache;
  absl::StatusOr<FileRef> Open(const std::string& path, OpenMode mode) override {
    if (!before_failing_once) return OpenFileCache::Open(path, mode);
    std::exchange(before_failing_once, nullptr)();
    return absl::NotFoundError(path);
  }
  std::function<void()> before_failing_once;
};

class ReadBesideDeletionTest : public testing::Test, public LogFixture {
 protected:
  ReadBesideDeletionTest() : LogFixture(FlushMode::kGroup) {}

  void SetUp() override {
    file_io.set_immediate(true);
    options.file_system = &cache_;
    Create();
    for (const int i : {0, 1}) Add(MakeBatch("a", 1, 20, kTestNow + i));
    ASSERT_TRUE(cache_.Open("/takes-the-only-descriptor", OpenMode::kCreate).ok());
    hooked_.before_failing_once = [this] {
      // The deletion has a thread of its own, as in a broker: the reader holds the cache's lock.
      std::thread([&] { EXPECT_TRUE(log->DeleteRecordsBefore(1).ok()); }).join();
    };
  }

  HookedDisk hooked_{disk, 100};
  OpenFileCache cache_{hooked_, 1};
};

TEST_F(ReadBesideDeletionTest, AReadOfDeletedRecordsIsOutOfRange) {
  EXPECT_EQ(log->Read(0, 1000, INT64_MAX, true).error, ErrorCode::kOffsetOutOfRange);
}

TEST_F(ReadBesideDeletionTest, ASearchByTimeFindsTheFirstRemainingRecord) {
  EXPECT_EQ(log->OffsetForTimestamp(kTestNow, INT64_MAX).offset, 1);
}

}  // namespace
}  // namespace gyre
