#include "engine/storage/open_files/block_reclaimer.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/statfs.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/manual_clock.h"
#include "engine/base/unique_fd.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

constexpr int64_t kMiB = 1 << 20;

// The real file system, with as much free space as the test says.
class DiskWithSpace final : public FileSystem {
 public:
  absl::StatusOr<FileRef> Open(const std::string& path, OpenMode mode) override {
    return Real().Open(path, mode);
  }
  absl::StatusOr<FileStamp> Stamp(const std::string& path) override { return Real().Stamp(path); }
  absl::StatusOr<DiskSpace> Space(const std::string&) override { return space; }

  absl::Status CreateDirectory(const std::string&) override { return unused_; }
  absl::StatusOr<std::vector<std::string>> List(const std::string&) override { return unused_; }
  absl::StatusOr<bool> Exists(const std::string&) override { return unused_; }
  absl::Status Rename(const std::string&, const std::string&) override { return unused_; }
  absl::Status Remove(const std::string&) override { return unused_; }
  absl::Status SyncDirectory(const std::string&) override { return unused_; }
  absl::StatusOr<std::unique_ptr<FileLock>> Lock(const std::string&) override { return unused_; }

  DiskSpace space = {.total_bytes = 1000 * kMiB, .usable_bytes = 500 * kMiB};

 private:
  const absl::Status unused_ = absl::UnimplementedError("the reclaimer makes no such call");
};

class BlockReclaimerTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (sysconf(_SC_PAGESIZE) != 4096) GTEST_SKIP() << "the steps differ with larger pages";
    ASSERT_NE(mkdtemp(root_.data()), nullptr);
    Start(/*discards=*/true);
  }
  ~BlockReclaimerTest() override { EXPECT_TRUE(FileSystem::Real().RemoveRecursively(root_).ok()); }

  void Start(bool discards) {
    reclaimer_ = std::make_unique<BlockReclaimer>(
        disk_,
        BlockReclaimerOptions{
            .directory = root_, .max_files = 2, .reserved_bytes = 50 * kMiB, .discards = discards});
  }

  std::string NewFile(int64_t size_bytes) {
    std::string path = absl::StrCat(root_, "/", file_count_++);
    const std::string content(static_cast<size_t>(size_bytes), 'x');
    const FileRef file = FileSystem::Real().Open(path, OpenMode::kCreate).value();
    EXPECT_TRUE(file->WriteAll(0, content.data(), content.size()).ok());
    return path;
  }

  void Remove(const std::string& path) {
    EXPECT_TRUE(reclaimer_->Remove(path, [&] { return FileSystem::Real().Remove(path); }).ok());
    EXPECT_FALSE(FileSystem::Real().Exists(path).value());
  }

  // The held MiB after each turn that is due.
  std::vector<int64_t> RunTurns() {
    std::vector<int64_t> held;
    while (reclaimer_->RunOnce(clock_.NowNs())) held.push_back(reclaimer_->held_bytes() / kMiB);
    return held;
  }

  void AwaitNextTurn() { clock_.AdvanceNs(reclaimer_->NextDeadlineNs() - clock_.NowNs()); }

  using Turns = std::vector<int64_t>;

  std::string root_ = ::testing::TempDir() + "reclaim.XXXXXX";
  int file_count_ = 0;
  DiskWithSpace disk_;
  ManualClock clock_;
  std::unique_ptr<BlockReclaimer> reclaimer_;
};

TEST_F(BlockReclaimerTest, FilesShrinkInAlignedStepsOneAfterTheOther) {
  Remove(NewFile(9 * kMiB + 5));
  Remove(NewFile(1 * kMiB));
  EXPECT_EQ(reclaimer_->held_bytes(), 10 * kMiB + 5);
  EXPECT_EQ(RunTurns(), (Turns{9, 5, 1, 0}));
  EXPECT_EQ(reclaimer_->held_bytes(), 0);
  EXPECT_EQ(reclaimer_->NextDeadlineNs(), ThreadBody::kNever);
}

TEST_F(BlockReclaimerTest, WithoutDiscardsAFileGoesInOneTurn) {
  Start(/*discards=*/false);
  Remove(NewFile(9 * kMiB));
  EXPECT_EQ(RunTurns(), Turns{0});
}

TEST_F(BlockReclaimerTest, TheStepsGrowUntilTheThreadRests) {
  Remove(NewFile(17 * kMiB));
  ASSERT_TRUE(reclaimer_->RunOnce(clock_.NowNs()));
  clock_.AdvanceMs(60'000);
  EXPECT_EQ(RunTurns(), (Turns{8, 0}));
  Remove(NewFile(8 * kMiB));
  EXPECT_EQ(RunTurns(), (Turns{4, 0}));
}

TEST_F(BlockReclaimerTest, AReaderKeepsItsFileWholeAndHoldsUpNoOtherFile) {
  const std::string path = NewFile(5 * kMiB);
  FileRef reader = FileSystem::Real().Open(path, OpenMode::kRead).value();
  Remove(path);
  Remove(NewFile(2 * kMiB));
  EXPECT_EQ(RunTurns(), (Turns{7, 5}));
  int turn_count = 0;
  for (; clock_.NowMs() < 120'000; ++turn_count) {
    AwaitNextTurn();
    ASSERT_EQ(RunTurns(), Turns{5});
  }
  EXPECT_LT(turn_count, 40);
  EXPECT_EQ(reader->SizeBytes().value(), 5 * kMiB);
  reader = FileRef();
  AwaitNextTurn();
  EXPECT_EQ(RunTurns(), (Turns{4, 0}));
}

TEST_F(BlockReclaimerTest, AMappingKeepsItsFileWhole) {
  struct statfs volume = {};
  ASSERT_EQ(statfs(root_.c_str(), &volume), 0);
  if (volume.f_type == OVERLAYFS_SUPER_MAGIC) GTEST_SKIP() << "no file of an overlay shrinks";
  const std::string path = NewFile(5 * kMiB);
  void* const mapping = mmap(nullptr, 5 * kMiB, PROT_READ, MAP_SHARED,
                             UniqueFd(open(path.c_str(), O_RDONLY | O_CLOEXEC)).get(), 0);
  ASSERT_NE(mapping, MAP_FAILED);
  Remove(path);
  ASSERT_EQ(RunTurns(), Turns{5});
  EXPECT_EQ(static_cast<const char*>(mapping)[5 * kMiB - 1], 'x');
  munmap(mapping, 5 * kMiB);
}

TEST_F(BlockReclaimerTest, SplicedPagesOutlastTheirFile) {
  const std::string path = NewFile(9 * kMiB);
  std::array<int, 2> ends = {};
  ASSERT_EQ(pipe2(ends.data(), O_CLOEXEC), 0);
  const UniqueFd read_end(ends[0]);
  const UniqueFd write_end(ends[1]);
  constexpr ssize_t kPieceBytes = 4096;
  for (int64_t mib = 1; mib < 9; ++mib) {
    loff_t position = mib * kMiB;
    ASSERT_EQ(splice(UniqueFd(open(path.c_str(), O_RDONLY | O_CLOEXEC)).get(), &position,
                     write_end.get(), nullptr, kPieceBytes, 0),
              kPieceBytes);
  }
  Remove(path);
  EXPECT_EQ(RunTurns(), (Turns{8, 4, 0}));
  std::string pieces(8 * kPieceBytes, '?');
  ASSERT_EQ(read(read_end.get(), pieces.data(), pieces.size()), std::ssize(pieces));
  EXPECT_EQ(pieces.find_first_not_of('x'), std::string::npos);
}

TEST_F(BlockReclaimerTest, AFileWithAnotherNameStaysWhole) {
  for (const auto make_link : {link, symlink}) {
    const std::string path = NewFile(5 * kMiB);
    const std::string other_name = path + ".link";
    ASSERT_EQ(make_link(path.c_str(), other_name.c_str()), 0);
    Remove(other_name);
    EXPECT_EQ(RunTurns(), Turns{});
    EXPECT_EQ(FileSystem::Real().Stamp(path).value().size_bytes, 5 * kMiB);
  }
}

TEST_F(BlockReclaimerTest, AFailedRemovalLeavesTheFileWhole) {
  const std::string path = NewFile(5 * kMiB);
  EXPECT_TRUE(absl::IsInternal(reclaimer_->Remove(path, [] { return absl::InternalError("no"); })));
  EXPECT_EQ(RunTurns(), Turns{});
  EXPECT_EQ(FileSystem::Real().Stamp(path).value().size_bytes, 5 * kMiB);
}

TEST_F(BlockReclaimerTest, SmallFilesAndFilesBeyondTheBoundAreNotHeld) {
  Remove(NewFile(BlockReclaimer::kMinFileBytes - 1));
  EXPECT_EQ(reclaimer_->held_bytes(), 0);
  for (int i = 0; i < 3; ++i) Remove(NewFile(1 * kMiB));
  EXPECT_EQ(RunTurns(), (Turns{1, 0}));
}

TEST_F(BlockReclaimerTest, TheOwnerMayTakeTheFilesThatAreLeft) {
  Remove(NewFile(1 * kMiB));
  EXPECT_EQ(reclaimer_->TakeFiles().size(), 1);
  EXPECT_EQ(RunTurns(), Turns{});
  EXPECT_EQ(reclaimer_->held_bytes(), 0);
}

TEST_F(BlockReclaimerTest, AShortageOfSpaceFreesFilesAtOnce) {
  disk_.space.usable_bytes = 150 * kMiB;
  Remove(NewFile(9 * kMiB));
  --disk_.space.usable_bytes;
  Remove(NewFile(2 * kMiB));
  EXPECT_EQ(reclaimer_->held_bytes(), 9 * kMiB);
  EXPECT_EQ(RunTurns(), Turns{0});
}

}  // namespace
}  // namespace gyre
