#include "engine/fs/file_closer.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cstdlib>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "engine/base/unique_fd.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr off_t kLargeFileBytes = 1 << 20;

// Two descriptors of a new file. The first holds a lock until it is closed.
struct WatchedFile {
  WatchedFile(off_t size_bytes, bool is_removed) : fd(mkostemp(path.data(), O_CLOEXEC)) {
    watcher.Reset(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    EXPECT_EQ(ftruncate(fd.get(), size_bytes), 0);
    EXPECT_EQ(flock(fd.get(), LOCK_EX), 0);
    if (is_removed) unlink(std::exchange(path, "").c_str());
  }
  ~WatchedFile() { unlink(path.c_str()); }

  bool IsClosed() const { return flock(watcher.get(), LOCK_EX | LOCK_NB) == 0; }
  void AwaitClosed() const { EXPECT_EQ(flock(watcher.get(), LOCK_EX), 0); }

  std::string path = ::testing::TempDir() + "closer.XXXXXX";
  UniqueFd fd;
  UniqueFd watcher;
};

bool ClosesAtOnce(off_t size_bytes, bool is_removed) {
  WatchedFile file(size_bytes, is_removed);
  EXPECT_FALSE(file.IsClosed());
  CloseFile(std::move(file.fd));
  return file.IsClosed();
}

TEST(FileCloserTest, TheCallerClosesEveryFileThatItNeedNotPassOn) {
  EXPECT_TRUE(ClosesAtOnce(kLargeFileBytes, /*is_removed=*/true));
  SetFreesFilesInBackground(true);
  EXPECT_TRUE(ClosesAtOnce(kLargeFileBytes, /*is_removed=*/false));
  EXPECT_TRUE(ClosesAtOnce(kLargeFileBytes - 1, /*is_removed=*/true));
  SetFreesFilesInBackground(false);
}

// A file that arrives while the thread ends, and is then forgotten, hangs this test.
TEST(FileCloserTest, EveryFileThatIsPassedOnGetsClosed) {
  std::vector<std::jthread> threads(4);
  for (std::jthread& thread : threads) {
    thread = std::jthread([] {
      SetFreesFilesInBackground(true);
      for (int i = 0; i < 100; ++i) {
        WatchedFile file(kLargeFileBytes, /*is_removed=*/true);
        CloseFile(std::move(file.fd));
        file.AwaitClosed();
      }
    });
  }
}

}  // namespace
}  // namespace gyre
