#include "engine/storage/open_files/open_file_cache.h"

#include <cerrno>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/concurrent/blocking.h"
#include "engine/fs/fault_injecting_file_system.h"
#include "engine/storage/parallel_for.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr int kCapacity = 8;

std::string ContentOf(const FileRef& file) {
  std::string bytes(static_cast<size_t>(file->SizeBytes().value_or(0)), '\0');
  EXPECT_TRUE(file->ReadExactly(0, bytes.data(), bytes.size()).ok());
  return bytes;
}

class OpenFileCacheTest : public testing::Test {
 protected:
  // The content of the file is its first path.
  FileRef Make(const std::string& path) {
    FileRef file = cache_.Open(path, OpenMode::kCreate).value();
    EXPECT_TRUE(file->WriteAll(0, path.data(), path.size()).ok());
    return file;
  }
  std::vector<FileRef> MakeMany(const std::string& prefix) {
    std::vector<FileRef> files(size_t{4} * kCapacity);
    for (size_t i = 0; i < files.size(); ++i) files[i] = Make(absl::StrCat(prefix, i));
    return files;
  }
  void CloseIdleFiles() { MakeMany("/filler"); }

  FaultInjectingFileSystem disk_{1};
  OpenFileCache cache_{disk_, kCapacity};
};

TEST_F(OpenFileCacheTest, AThreadThatMustNotBlockExceedsTheCapacityInsteadOfSyncing) {
  const std::vector<FileRef> files = MakeMany("/f");
  ASSERT_EQ(cache_.stats().open_count, kCapacity);
  {
    const BlockingScope scope(Blocking::kForbidden);
    EXPECT_TRUE(files[0]->WriteAll(0, "x", 1).ok());
  }
  EXPECT_EQ(cache_.stats().open_count, kCapacity + 1);
  EXPECT_TRUE(files[1]->WriteAll(0, "x", 1).ok());
  EXPECT_EQ(cache_.stats().open_count, kCapacity);
}

TEST_F(OpenFileCacheTest, RandomRenamesRemovalsAndWritesKeepEachFileItsContent) {
  Random random(7);
  std::vector<FileRef> files = MakeMany("/f");
  std::vector<std::string> names(files.size());
  for (size_t i = 0; i < files.size(); ++i) names[i] = files[i]->path();
  std::vector<std::string> contents = names;
  for (int step = 0; step < 3000; ++step) {
    const auto i = static_cast<size_t>(random.Between(0, std::ssize(files) - 1));
    const std::string fresh = absl::StrCat("/n", step);
    if (const int64_t action = random.Between(0, 2); action == 0) {
      ASSERT_TRUE(cache_.Rename(names[i], fresh).ok());
      names[i] = fresh;
    } else if (action == 1) {
      ASSERT_TRUE(files[i]->WriteAll(std::ssize(contents[i]), "x", 1).ok());
      contents[i] += 'x';
    } else {
      ASSERT_TRUE(cache_.Remove(names[i]).ok());
      ASSERT_EQ(ContentOf(files[i]), contents[i]) << step;
      files[i] = Make(names[i]);
      contents[i] = names[i];
    }
    ASSERT_EQ(ContentOf(files[i]), contents[i]) << step;
    ASSERT_LE(cache_.stats().open_count, kCapacity);
  }
}

TEST_F(OpenFileCacheTest, ASyncSucceedsForRemovedFilesButNotForALostFile) {
  const FileRef lost = Make("/lost");
  const std::vector<FileRef> files = MakeMany("/f");
  CloseIdleFiles();
  for (const FileRef& file : files) {
    ASSERT_TRUE(cache_.Remove(file->path()).ok());
    EXPECT_TRUE(file->Sync().ok());
  }
  ASSERT_TRUE(disk_.Remove("/lost").ok());
  EXPECT_FALSE(lost->Sync().ok());
}

TEST_F(OpenFileCacheTest, AClosedFileFollowsItsDirectory) {
  ASSERT_TRUE(cache_.CreateDirectory("/t-1").ok());
  const std::vector<FileRef> files = {Make("/t-1/a"), Make("/t-10"), Make("/t-1.x")};
  CloseIdleFiles();
  ASSERT_TRUE(cache_.Rename("/t-1", "/moved").ok());
  for (const FileRef& file : files) EXPECT_EQ(ContentOf(file), file->path());
}

TEST_F(OpenFileCacheTest, AClosedFileSurvivesARenameOverIt) {
  const FileRef old = Make("/a");
  const FileRef swap = Make("/a.swap");
  CloseIdleFiles();
  ASSERT_TRUE(cache_.Rename("/a.swap", "/a").ok());
  CloseIdleFiles();
  EXPECT_EQ(ContentOf(old), "/a");
  EXPECT_EQ(ContentOf(swap), "/a.swap");
}

TEST_F(OpenFileCacheTest, AMassDeletionKeepsFewFilesButEveryFileOfAReader) {
  std::vector<FileRef> files = MakeMany("/f");
  const FileRef reader = files[20];
  for (const FileRef& file : files) ASSERT_TRUE(cache_.Remove(file->path()).ok());
  MakeMany("/f");
  EXPECT_LE(cache_.stats().open_count, kCapacity / 4 + 1);
  EXPECT_FALSE(files[19]->SizeBytes().ok()) << "a new file of the same name is another file";
  files.clear();
  EXPECT_EQ(ContentOf(reader), "/f20");
}

TEST_F(OpenFileCacheTest, ReopeningNeverCreatesALostFile) {
  const FileRef file = Make("/a");
  CloseIdleFiles();
  ASSERT_TRUE(disk_.Remove("/a").ok());
  EXPECT_TRUE(absl::IsNotFound(file->WriteAll(2, "x", 1)));
}

TEST_F(OpenFileCacheTest, AWriteBackErrorOutlastsTheDescriptor) {
  const FileRef file = Make("/a");
  disk_.InjectFault({Fault::Operation::kSync, 1, EIO, false, "/a"});
  CloseIdleFiles();
  disk_.ClearFaults();
  EXPECT_FALSE(file->Sync().ok());
  CloseIdleFiles();
  ASSERT_TRUE(file->TryBeginSync());
  EXPECT_EQ(file->EndSync(0), EIO);
}

TEST_F(OpenFileCacheTest, AFileIsSyncedWholeAtItsCloseAfterTheSyncOfAPrefix) {
  const FileRef called = Make("/called");
  ASSERT_TRUE(called->SyncPrefix(1).ok());
  const FileRef by_ring = Make("/by_ring");
  ASSERT_TRUE(by_ring->TryBeginPrefixSync());
  ASSERT_EQ(by_ring->EndSync(0), 0);
  CloseIdleFiles();
  ASSERT_TRUE(disk_.SyncDirectory("/").ok());
  disk_.PowerLoss(PowerLossMode::kDropUnsynced);
  for (const char* path : {"/called", "/by_ring"}) EXPECT_EQ(*disk_.ReadFile(path), path);
}

TEST_F(OpenFileCacheTest, PinsTakeAtMostHalfOfTheCacheAndAreGivenBack) {
  const std::vector<FileRef> files = MakeMany("/f");
  std::vector<FileRef> pins;
  for (const FileRef& file : files) {
    if (const FileRef pin = file->Pin()) pins.push_back(pin);
  }
  ASSERT_EQ(std::ssize(pins), kCapacity / 2);
  EXPECT_EQ(files.front()->Pin().get(), pins.front().get());
  pins.clear();
  for (const FileRef& file : files) EXPECT_TRUE(file->Pin());
}

TEST_F(OpenFileCacheTest, SyncsOfARingWaitForADescriptor) {
  const std::vector<FileRef> files = MakeMany("/f");
  for (size_t i = 0; i < kCapacity; ++i) ASSERT_TRUE(files[i]->TryBeginSync());
  EXPECT_FALSE(files.back()->TryBeginSync());
  EXPECT_EQ(files.front()->EndSync(0), 0);
  EXPECT_TRUE(files.back()->TryBeginSync());
}

TEST_F(OpenFileCacheTest, ThreadsUseFilesWhileTheirDirectoryIsRenamed) {
  ASSERT_TRUE(cache_.CreateDirectory("/d0").ok());
  const std::vector<FileRef> files = MakeMany("/d0/f");
  ParallelFor(4, 4, [&](size_t thread) {
    for (size_t step = 0; step < 500; ++step) {
      if (thread == 0) {
        EXPECT_TRUE(cache_.Rename(absl::StrCat("/d", step), absl::StrCat("/d", step + 1)).ok());
      }
      const FileRef& file = files[step * (thread + 1) % files.size()];
      EXPECT_TRUE(file->WriteAll(0, "/", 1).ok());
      const FileRef pin = file->Pin();
      EXPECT_EQ(ContentOf(pin ? pin : file), file->path());
    }
  });
}

}  // namespace
}  // namespace gyre
