// What the ring does where the kernel lacks memory or threads. Each case changes its process for
// good, so it runs in a child.
#include <grp.h>
#include <linux/io_uring.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <atomic>
#include <cerrno>
#include <cstdio>
#include <fstream>
#include <string>

#include "engine/uring/file_ring.h"
#include "gtest/gtest.h"
#include "tests/unit/uring/uring_test_util.h"

namespace gyre::uring {
namespace {

std::unique_ptr<Ring> AttachedRing() {
  std::unique_ptr<Ring> ring = MakeRing(kRungs[0]);
  if (!ring->Attach().ok()) _exit(4);
  return ring;
}

// Lets the only ring of the process look as if the kernel had dropped a completion.
void CountADroppedCompletion() {
  io_uring_params layout = {};
  const int other = static_cast<int>(syscall(__NR_io_uring_setup, 8, &layout));
  if (other < 0) _exit(5);
  close(other);
  std::ifstream maps("/proc/self/maps");
  std::string line;
  while (std::getline(maps, line)) {
    void* from = nullptr;
    unsigned long offset = 1;
    if (line.find("[io_uring]") == std::string::npos) continue;
    if (std::sscanf(line.c_str(), "%p-%*x %*s %lx", &from, &offset) != 2) continue;
    if (offset == IORING_OFF_SQ_RING) {
      ++*reinterpret_cast<uint32_t*>(static_cast<char*>(from) + layout.cq_off.overflow);
    }
  }
}

size_t ReapOnce(Ring& ring) {
  Completion completion;
  return ring.SubmitAndReap(absl::MakeSpan(&completion, 1), /*wait_ns=*/1'000'000);
}

TEST(KernelShortageTest, ADroppedCompletionEndsTheProcess) {
  EXPECT_DEATH(
      {
        const std::unique_ptr<Ring> ring = AttachedRing();
        RefuseSystemCall(__NR_io_uring_enter, EBADR);
        ReapOnce(*ring);
      },
      "dropped it");
}

TEST(KernelShortageTest, ADroppedCompletionIsNoticedWhileOperationsAreSubmitted) {
  EXPECT_DEATH(
      {
        const std::unique_ptr<Ring> ring = AttachedRing();
        CountADroppedCompletion();
        const FileRef file = NewFile(TemporaryDirectory(), "x");
        ring->SyncFile(Token{OpKind::kFile, 1, 1}, *file);
        ReapOnce(*ring);
      },
      "dropped it");
}

TEST(KernelShortageTest, AnEnterWithoutMemoryOrRoomIsMadeAgain) {
  for (const unsigned error : {EAGAIN, ENOMEM, EBUSY, EINTR}) {
    EXPECT_EXIT(
        {
          const std::unique_ptr<Ring> ring = AttachedRing();
          RefuseSystemCall(__NR_io_uring_enter, error);
          _exit(ReapOnce(*ring) + ReapOnce(*ring) == 0 ? 0 : 1);
        },
        ::testing::ExitedWithCode(0), "")
        << error;
  }
}

// As under `ulimit -u` or systemd's TasksMax. Root has no such limit.
void ForbidThreads() {
  constexpr uid_t kNobody = 65534;
  if (geteuid() == 0 && (setgroups(0, nullptr) != 0 || setresgid(kNobody, kNobody, kNobody) != 0 ||
                         setresuid(kNobody, kNobody, kNobody) != 0)) {
    _exit(6);
  }
  const rlimit none = {0, 0};
  if (setrlimit(RLIMIT_NPROC, &none) != 0) _exit(7);
}

// How many of the three, written bytes, a sync and read bytes, are as they should be.
int FileOperationsDone(FileRing& ring, const FileRef& file) {
  std::atomic<bool> done{false};
  std::string text = "durable";
  const iovec part = {text.data(), text.size()};
  FileOperation operation;
  operation.file = file;
  operation.parts = &part;
  operation.part_count = 1;
  operation.context = &done;
  operation.on_done = [](FileOperation* answered) {
    *static_cast<std::atomic<bool>*>(answered->context) = true;
  };
  int right = 0;
  for (const auto kind :
       {FileOperation::Kind::kWrite, FileOperation::Kind::kSync, FileOperation::Kind::kRead}) {
    operation.kind = kind;
    done = false;
    ring.Submit(&operation);
    while (!done) {
      if (!ring.RunOnce(0)) ring.Wait(0, ThreadBody::kNever);
    }
    const int32_t bytes = kind == FileOperation::Kind::kSync ? 0 : 7;
    if (operation.result == IoResult::Bytes(bytes)) ++right;
  }
  return right;
}

void ExpectSyncWithoutWorkerThread(const Rung& rung) {
  EXPECT_EXIT(
      {
        const TemporaryDirectory directory;
        const FileRef file = NewFile(directory, "");
        FileRing ring(MakeRing(rung), 4);
        ForbidThreads();
        ring.OnThreadStart();
        const int right = FileOperationsDone(ring, file);
        ring.OnThreadStop();
        std::fprintf(stderr, "%d right, %d given back\n", right,
                     static_cast<int>(ring.ring_stats().unstarted_operations));
        _exit(right == 3 && ring.ring_stats().unstarted_operations > 0 ? 0 : 1);
      },
      ::testing::ExitedWithCode(0), "");
}

TEST(KernelShortageTest, AFileIsSyncedWithoutAWorkerThread) {
  ExpectSyncWithoutWorkerThread(kRungs[0]);
  ExpectSyncWithoutWorkerThread({"Epoll", "", IoBackend::kEpoll});
}

}  // namespace
}  // namespace gyre::uring
