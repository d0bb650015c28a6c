// The waits for a disk that end a debug build on a thread that must not block.
#include <sys/uio.h>

#include <string>

#include "engine/concurrent/blocking.h"
#include "engine/fs/fault_injecting_file_system.h"
#include "engine/fs/file_system.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

void ExpectWaitsAreFatal(FileSystem& disk, const std::string& directory) {
  const FileRef file = disk.Open(directory + "/must-not-block", OpenMode::kCreate).value();
  alignas(File::kPageBytes) char page[File::kPageBytes] = {};
  const iovec part = {page, sizeof(page)};
  const BlockingScope scope(Blocking::kForbidden);
  EXPECT_TRUE(file->WriteVAt(0, &part, 1).ok());
  EXPECT_DEBUG_DEATH(file->Sync().IgnoreError(), "must not block syncs a file");
  EXPECT_DEBUG_DEATH(disk.SyncDirectory(directory).IgnoreError(), "syncs a directory");
  EXPECT_DEBUG_DEATH((void)file->WriteDirect(0, &part, 1), "writes direct");
}

TEST(MustNotBlockDeathTest, TheRealFileSystemAssertsBeforeItWaits) {
  ExpectWaitsAreFatal(FileSystem::Real(), testing::TempDir());
}

TEST(MustNotBlockDeathTest, TheFaultInjectingFileSystemAssertsBeforeItWaits) {
  FaultInjectingFileSystem disk(1);
  ASSERT_TRUE(disk.CreateDirectory("/data").ok());
  ExpectWaitsAreFatal(disk, "/data");
}

}  // namespace
}  // namespace gyre
