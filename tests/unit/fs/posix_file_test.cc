// What only the kernel's files have: descriptors, and pages that leave memory.
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/fs/direct_descriptor.h"
#include "engine/fs/file_system.h"
#include "engine/fs/posix_file.h"
#include "engine/fs/residency_map.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

// Makes a ResidencyMap map its file, or test its mapping.
void AskOften(const File& file) {
  for (uint32_t i = 0; i < ResidencyMap::kReviewInterval; ++i) file.ResidentBytes(0, 1, 1);
}

int CountMappings(const std::string& path) {
  std::ifstream maps("/proc/self/maps");
  int count = 0;
  for (std::string line; std::getline(maps, line);) count += absl::StrContains(line, path) ? 1 : 0;
  return count;
}

class PosixFileTest : public ::testing::TestWithParam<bool> {
 protected:
  PosixFileTest() : fs_(FileSystem::NewReal({.use_cachestat = GetParam()})) {
    const char* base = std::getenv("TEST_TMPDIR");
    root_ = absl::StrCat(base != nullptr ? base : "/tmp", "/posix.XXXXXX");
    EXPECT_NE(mkdtemp(root_.data()), nullptr);
  }
  ~PosixFileTest() override { EXPECT_TRUE(fs_->RemoveRecursively(root_).ok()); }

  FileRef NewFile(size_t size_bytes) {
    const absl::StatusOr<FileRef> file = fs_->Open(absl::StrCat(root_, "/file"), OpenMode::kCreate);
    EXPECT_TRUE(file.ok()) << file.status();
    const std::string content(size_bytes, 'x');
    EXPECT_TRUE((*file)->WriteAll(0, content.data(), content.size()).ok());
    EXPECT_TRUE((*file)->Sync().ok());
    return *file;
  }

  std::unique_ptr<FileSystem> fs_;
  std::string root_;
};

INSTANTIATE_TEST_SUITE_P(Probes, PosixFileTest, ::testing::Bool(),
                         [](const ::testing::TestParamInfo<bool>& info) {
                           return info.param ? "Cachestat" : "Mincore";
                         });

TEST_P(PosixFileTest, DirectWritesFollowARenamedFileAndKeepFewDescriptors) {
  std::vector<FileRef> files(DirectDescriptor::kMaxKept + 3);
  for (FileRef& file : files) file = NewFile(10);
  ASSERT_TRUE(fs_->Rename(root_ + "/file", root_ + "/moved").ok());
  const auto descriptor_count = [&] { return fs_->List("/proc/self/fd").value().size(); };
  const size_t count_before = descriptor_count();
  alignas(File::kPageBytes) char page[File::kPageBytes] = {};
  const iovec part = {page, sizeof page};
  for (const FileRef& file : files) {
    ++page[0];
    const IoResult written = file->WriteDirect(0, &part, 1);
    if (written.error() == EOPNOTSUPP) GTEST_SKIP() << root_ << " has no direct I/O";
    EXPECT_EQ(fs_->ReadFile(root_ + "/moved").value(), std::string(page, sizeof page));
  }
  EXPECT_EQ(descriptor_count(), count_before + DirectDescriptor::kMaxKept);
  for (const FileRef& file : files) file->EndDirectWrites();
  EXPECT_EQ(descriptor_count(), count_before);
}

TEST_P(PosixFileTest, DroppedPagesAreNotResident) {
  const FileRef file = NewFile(1 << 20);
  EXPECT_TRUE(file->IsResident(0, 1 << 20));
  ASSERT_EQ(posix_fadvise(file->fd(), 0, 1 << 20, POSIX_FADV_DONTNEED), 0);
  if (file->IsResident(0, 1 << 20)) GTEST_SKIP() << "this file system keeps its pages";
  // Read-ahead off, so that one page comes and no neighbours.
  ASSERT_EQ(posix_fadvise(file->fd(), 0, 0, POSIX_FADV_RANDOM), 0);
  char byte;
  ASSERT_TRUE(file->ReadExactly(512 * 1024, &byte, 1).ok());
  EXPECT_TRUE(file->IsResident(512 * 1024 + 100, 200));
  EXPECT_FALSE(file->IsResident(512 * 1024 - 1, 2)) << "the page before is not there";
}

TEST_P(PosixFileTest, AFileThatIsAskedOftenTellsWhereItsResidentPagesEnd) {
  constexpr int64_t kBytes = 8 << 20;
  FileRef file = NewFile(kBytes);
  EXPECT_EQ(file->ResidentBytes(100, 1000, 500'000), 1000);
  AskOften(*file);
  EXPECT_EQ(file->ResidentBytes(100, 1000, 500'000), 500'000);
  EXPECT_EQ(file->ResidentBytes(kBytes * 10, 1, 1), 0) << "behind the mapping";
  if (!file->DropCached(kBytes / 2)) GTEST_SKIP() << "this file system keeps its pages";
  EXPECT_EQ(file->ResidentBytes(kBytes / 2 - 5001, 1000, 500'000), 5001);
  EXPECT_EQ(file->ResidentBytes(kBytes / 2 - 5001, 5002, 500'000), 0);
  EXPECT_EQ(file->ResidentBytes(kBytes / 2 + 1, 1, 500'000), 0);
  EXPECT_EQ(CountMappings(root_), 1);
  file = FileRef();
  EXPECT_EQ(CountMappings(root_), 0) << "a mapping would keep a deleted file's blocks";
}

TEST_P(PosixFileTest, MappingsAreBoundedInCountAndInAddressSpace) {
  const FileRef file = NewFile(1);
  const auto gets_mapping = [&](ResidencyMap& map) {
    for (uint32_t i = 1; i < ResidencyMap::kReviewInterval; ++i)
      map.ResidentBytes(file->fd(), 0, 1);
    return map.ResidentBytes(file->fd(), 0, 1).has_value();
  };
  const auto count_mappings = [&](size_t tries) {
    std::vector<ResidencyMap> maps(tries);
    return std::count_if(maps.begin(), maps.end(), gets_mapping);
  };
  EXPECT_EQ(count_mappings(ResidencyMap::kMaxMappings + 1), ResidencyMap::kMaxMappings);

  ASSERT_TRUE(file->Truncate(ResidencyMap::kMaxMappedBytes * 2 / 5).ok());
  EXPECT_EQ(count_mappings(3), 2);

  rlimit limit = {};
  ASSERT_EQ(getrlimit(RLIMIT_AS, &limit), 0);
  const rlimit lower = {RLIM_INFINITY - 1, limit.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_AS, &lower), 0);
  EXPECT_EQ(count_mappings(1), 0);
  ASSERT_EQ(setrlimit(RLIMIT_AS, &limit), 0);
}

TEST_P(PosixFileTest, AReadOfResidentPagesIsWholeAndOneOfOthersDoesNotWait) {
  const FileRef file = NewFile(1 << 20);
  std::string read(8192, 0);
  EXPECT_EQ(file->ReadResident(4096, read.data(), read.size()), IoResult::Bytes(8192));
  EXPECT_EQ(read, std::string(8192, 'x'));
  EXPECT_EQ(file->ReadResident((1 << 20) - 10, read.data(), 10), IoResult::Bytes(10));
  EXPECT_EQ(file->ReadResident(1 << 20, read.data(), 10), IoResult::Bytes(0)) << "the end";
  // Twenty tries: the disk may be faster than the call once.
  int refused = 0;
  for (int i = 0; i < 20; ++i) {
    ASSERT_EQ(posix_fadvise(file->fd(), 0, 1 << 20, POSIX_FADV_DONTNEED), 0);
    if (file->IsResident(0, 1 << 20)) continue;
    const IoResult result = file->ReadResident(0, read.data(), read.size());
    EXPECT_TRUE(result.would_block() || result.bytes() > 0) << result.error();
    if (result.would_block()) ++refused;
  }
  if (refused == 0) GTEST_SKIP() << "this file system keeps its pages";
}

TEST_P(PosixFileTest, PagesThatAreStillBeingReadAreNotResident) {
  constexpr int64_t kBytes = 4 << 20;
  const FileRef file = NewFile(kBytes);
  AskOften(*file);
  char byte;
  for (int i = 0; i < 50; ++i) {
    ASSERT_EQ(posix_fadvise(file->fd(), 0, kBytes, POSIX_FADV_DONTNEED), 0);
    // The kernel makes the pages, asks the disk for them and returns.
    ASSERT_EQ(posix_fadvise(file->fd(), 0, kBytes, POSIX_FADV_WILLNEED), 0);
    for (int64_t end = 64 * 1024; end <= kBytes; end += 64 * 1024) {
      const bool is_resident = i % 2 == 0 ? file->IsResident(end - 64 * 1024, 64 * 1024)
                                          : file->ResidentBytes(end - 1, 1, 1) > 0;
      if (!is_resident) continue;
      ASSERT_EQ(file->ReadResident(end - 1, &byte, 1), IoResult::Bytes(1)) << "a read would wait";
    }
  }
}

// mincore(2) says yes to all pages of such a file, and cachestat(2) refuses.
TEST_P(PosixFileTest, DroppedPagesOfAFileThatIsNotOursAreNotResident) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can be somebody else";
  constexpr int64_t kBytes = 4 << 20;
  const FileRef own = NewFile(kBytes);
  ASSERT_EQ(posix_fadvise(own->fd(), 0, kBytes, POSIX_FADV_DONTNEED), 0);
  if (own->IsResident(0, kBytes)) GTEST_SKIP() << "this file system keeps its pages";
  ASSERT_EQ(fchmod(own->fd(), 0444), 0);
  ASSERT_EQ(chmod(root_.c_str(), 0755), 0);
  const int fd = open(own->path().c_str(), O_RDONLY | O_CLOEXEC);
  ASSERT_GE(fd, 0);
  const pid_t child = fork();
  if (child == 0) {
    constexpr uid_t kNobody = 65534;
    AskOften(*own);
    if (setresgid(kNobody, kNobody, kNobody) != 0 || setresuid(kNobody, kNobody, kNobody) != 0) {
      _exit(3);
    }
    ResidencyProbe probe(GetParam());
    const auto* const file = new PosixFile(fd, own->path(), &probe);
    AskOften(*file);
    AskOften(*own);
    // Asked for 50 times: the disk may be faster than the call now and then.
    const auto refuses = [&](const auto& is_resident) {
      for (int i = 0; i < 50; ++i) {
        posix_fadvise(fd, 0, kBytes, POSIX_FADV_DONTNEED);
        if (!is_resident()) return true;
      }
      return false;
    };
    constexpr size_t kPart = ResidencyMap::kMaxBytes;
    const bool all_refuse = refuses([&] { return file->IsResident(0, kBytes); }) &&
                            refuses([&] { return file->ResidentBytes(0, kPart, kPart) > 0; }) &&
                            refuses([&] { return own->ResidentBytes(0, kPart, kPart) > 0; });
    if (!all_refuse) _exit(1);
    _exit(CountMappings(root_) == 1 ? 0 : 2);  // Only `own` got a mapping while it was ours.
  }
  close(fd);
  int status = -1;
  waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
}

TEST_P(PosixFileTest, SyncedPagesCanBeDroppedFromTheCacheAndUnsyncedOnesStay) {
  constexpr int64_t kFileBytes = 9 << 20;
  const FileRef file = NewFile(kFileBytes);
  if (!file->DropCached(5 << 20)) GTEST_SKIP() << "this file system keeps its pages";
  EXPECT_FALSE(file->IsResident(5 << 20, 1));
  EXPECT_FALSE(file->IsResident(kFileBytes - 1, 1));
  ASSERT_TRUE(file->WriteAll(kFileBytes - 3, "new", 3).ok());
  // False, unless the kernel wrote the page on its own.
  file->DropCached(0);
  char back[4];
  ASSERT_TRUE(file->ReadExactly(kFileBytes - 4, back, sizeof back).ok());
  EXPECT_EQ(std::string(back, sizeof back), "xnew");
}

TEST_P(PosixFileTest, ASyncHearsOfTheErrorThatWasToldToARing) {
  const FileRef file = NewFile(1);
  ASSERT_TRUE(file->TryBeginSync());
  EXPECT_FALSE(file->TryBeginSync());
  EXPECT_EQ(file->EndSync(EIO), EIO);
  EXPECT_FALSE(file->Sync().ok());
}

TEST_P(PosixFileTest, DescriptorsAreClosedWithTheLastReferenceAndOnExec) {
  FileRef file = NewFile(1);
  const int fd = file->fd();
  EXPECT_NE(fcntl(fd, F_GETFD) & FD_CLOEXEC, 0);
  FileRef second = file;
  file = FileRef();
  EXPECT_NE(fcntl(fd, F_GETFD), -1);
  second = FileRef();
  EXPECT_EQ(fcntl(fd, F_GETFD), -1);
}

TEST_P(PosixFileTest, TheLockKeepsOtherProcessesOutAlsoThoseWithPosixLocks) {
  const std::string path = absl::StrCat(root_, "/.lock");
  const auto lock = fs_->Lock(path);
  ASSERT_TRUE(lock.ok()) << lock.status();
  const pid_t child = fork();
  if (child == 0) {
    // As Java's FileChannel.tryLock does.
    const int fd = open(path.c_str(), O_RDWR);
    struct flock posix_lock = {};
    posix_lock.l_type = F_WRLCK;
    _exit(fcntl(fd, F_SETLK, &posix_lock) == -1 ? 0 : 1);
  }
  int status = -1;
  waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
}

TEST_P(PosixFileTest, RemovingALinkLeavesWhatItPointsTo) {
  NewFile(1);
  ASSERT_TRUE(fs_->CreateDirectory(absl::StrCat(root_, "/target")).ok());
  ASSERT_TRUE(fs_->WriteFileAtomically(absl::StrCat(root_, "/target/kept"), "x").ok());
  ASSERT_TRUE(fs_->CreateDirectory(absl::StrCat(root_, "/dir")).ok());
  ASSERT_EQ(symlink("../target", absl::StrCat(root_, "/dir/link").c_str()), 0);
  ASSERT_TRUE(fs_->RemoveRecursively(absl::StrCat(root_, "/dir")).ok());
  EXPECT_TRUE(*fs_->Exists(absl::StrCat(root_, "/target/kept")));
}

TEST_P(PosixFileTest, ReadsFilesThatHaveNoSize) {
  const absl::StatusOr<std::string> content = fs_->ReadFile("/proc/self/status");
  ASSERT_TRUE(content.ok()) << content.status();
  EXPECT_TRUE(absl::StrContains(*content, "VmPeak"));
}

}  // namespace
}  // namespace gyre
