// The promises that only the ring on epoll makes: its system calls and its threads.
#include "engine/uring/epoll_ring.h"

#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <string>
#include <thread>

#include "engine/uring/ring_metrics.h"
#include "gtest/gtest.h"
#include "tests/unit/uring/ring_fixture.h"
#include "tests/unit/uring/uring_test_util.h"

namespace gyre::uring {
namespace {

class EpollRingTest : public UringRingTest {
 protected:
  // Runs `body` with a new ring on a thread of its own, so that a seccomp filter ends with it.
  template <typename Body>
  void OnNewThread(Body body) {
    std::thread([&] {
      ring_ = MakeRing(GetParam());
      ASSERT_TRUE(ring_->Attach().ok());
      body();
    }).join();
  }
};

INSTANTIATE_TEST_SUITE_P(Rungs, EpollRingTest,
                         ::testing::Values(Rung{"Epoll", "", IoBackend::kEpoll}), RungName);

TEST_P(EpollRingTest, AnEchoTakesOneWaitAndNoChangeOfTheSet) {
  OnNewThread([this] {
    const TcpPair pair;
    Provide(4);
    ring_->RecvProvided(kRecv, pair.server.get());
    EXPECT_EQ(CountWithin(0), 0u);
    for (const unsigned call : {SYS_epoll_ctl, SYS_io_uring_enter}) RefuseSystemCall(call, EPERM);
    const uint64_t waits_before = ring_->stats().enters;
    for (int round = 0; round < 20; ++round) {
      pair.ClientSends("ping");
      const Completion received = Next();
      ASSERT_TRUE(received.more);
      ring_->ReturnBuffer(received.buffer_id);
      ring_->Send(kSend, pair.server.get(), "pong", 4, false);
      ASSERT_EQ(Next().token, kSend);
      ASSERT_EQ(pair.ClientReads(4), "pong");
    }
    EXPECT_EQ(ring_->stats().enters - waits_before, 20u);
  });
}

TEST_P(EpollRingTest, AShortReadIsNotFollowedByAnother) {
  // Unlike a stream, a socket of packets keeps the second packet, which shows a second read.
  int fds[2];
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds), 0);
  const UniqueFd reader(fds[0]);
  const UniqueFd writer(fds[1]);
  for (int i = 0; i < 2; ++i) ASSERT_EQ(send(writer.get(), "x", 1, 0), 1);
  Provide(4);
  ring_->RecvProvided(kRecv, reader.get());
  EXPECT_EQ(BytesOf(Next()), "x");
  char byte = 0;
  EXPECT_EQ(recv(reader.get(), &byte, 1, MSG_DONTWAIT), 1);
}

TEST_P(EpollRingTest, WaitsWhereAFilterRefusesEpollPwait2) {
  OnNewThread([this] {
    RefuseSystemCall(SYS_epoll_pwait2, EPERM);
    for (const int64_t wait_ns : {kMs / 2, 2 * kMs}) {
      const auto start = std::chrono::steady_clock::now();
      EXPECT_EQ(CountWithin(wait_ns), 0u);
      EXPECT_GE(std::chrono::steady_clock::now() - start, std::chrono::nanoseconds(wait_ns));
    }
    const TcpPair pair;
    char byte = 0;
    pair.ClientSends("x");
    ring_->RecvInto(kRecv, pair.server.get(), &byte, 1);
    for (int i = 0; i < 10'000 && CountWithin(kMs / 2) == 0; ++i) {
    }
    EXPECT_EQ(byte, 'x');
  });
}

TEST_P(EpollRingTest, ASocketThatCannotBeWatchedFailsItsOperation) {
  OnNewThread([this] {
    const TcpPair pair;
    RefuseSystemCall(SYS_epoll_ctl, ENOSPC);
    ring_->Poll(kPoll, pair.server.get(), POLLIN);
    EXPECT_EQ(Next().result, IoResult::Error(ENOSPC));
  });
}

TEST_P(EpollRingTest, CloseEndsTheOperationsOfItsSocket) {
  TcpPair pair;
  Provide(4);
  ring_->RecvProvided(kRecv, pair.server.get());
  EXPECT_EQ(CountWithin(0), 0u);
  ring_->Send(kSend, pair.server.get(), "late", 4, false);
  ring_->Close(pair.server.Release());
  EXPECT_TRUE(Next().result.cancelled());
  EXPECT_TRUE(Next().result.cancelled());
}

TEST_P(EpollRingTest, WorkersStartWhenNeededAndAreBounded) {
  const TemporaryDirectory directory;
  const FileRef file = NewFile(directory, "content");
  const int before = WorkerThreadCount();
  ring_ = MakeRing(GetParam(), {.bounded_workers = 2});
  ASSERT_TRUE(ring_->Attach().ok());
  EXPECT_LE(WorkerThreadCount(), before);
  for (uint32_t i = 0; i < 20; ++i) ring_->SyncFile({OpKind::kFile, i, 0}, *file);
  for (int i = 0; i < 20; ++i) EXPECT_EQ(Next().result, IoResult::Bytes(0));
  EXPECT_GE(WorkerThreadCount(), 1);
  EXPECT_LE(WorkerThreadCount(), before + 2);
}

TEST_P(EpollRingTest, AWorkerLeavesTheMemoryOfAnAbandonedReadAlone) {
  OnNewThread([this] {
    RefuseSystemCall(SYS_preadv2, EAGAIN);  // as for pages that are not in the cache
    const TemporaryDirectory directory;
    const FileRef file = NewFile(directory, "content");
    std::string head(3, '.');
    std::string tail(8, '.');
    const iovec parts[] = {{head.data(), head.size()}, {tail.data(), tail.size()}};
    ring_->ReadFile(kFile, *file, 0, parts, 2);
    EXPECT_EQ(Next().result, IoResult::Bytes(7));
    EXPECT_EQ(head + tail, "content....");

    ring_->ReadFile(kFile, *file, 1, parts, 2);
    ring_.reset();
    EXPECT_EQ(head + tail, "content....");
  });
}

// Else the worker would write the file's bytes to whatever gets the pipe's number next.
TEST_P(EpollRingTest, ClosingAPipeWaitsForTheSpliceIntoIt) {
  const TemporaryDirectory directory;
  const FileRef file = NewFile(directory, "content");
  const absl::StatusOr<PipeFds> pipe = ring_->OpenPipe(4096);
  ASSERT_TRUE(pipe.ok()) << pipe.status();
  const UniqueFd reader(dup(pipe->read_fd));
  // The syncs keep the workers busy.
  for (uint32_t i = 0; i < 8; ++i) ring_->SyncFile({OpKind::kFile, i, 0}, *file);
  constexpr Token kSplice = {OpKind::kSplice, 1, 1};
  ring_->SpliceFileToPipe(kSplice, *file, 0, *pipe, 7);
  ring_->ClosePipe(*pipe);
  std::string bytes(7, '.');
  EXPECT_EQ(read(reader.get(), bytes.data(), bytes.size()), 7);
  EXPECT_EQ(bytes, "content");
  Completion spliced = Next();
  while (spliced.token.kind == OpKind::kFile) spliced = Next();
  EXPECT_EQ(spliced.token, kSplice);
  EXPECT_EQ(spliced.result, IoResult::Bytes(7));
}

TEST_P(EpollRingTest, RefusesBusyPolling) {
  EXPECT_TRUE(absl::IsUnimplemented(CreateEpollRing({.busy_poll_us = 50}).status()));
}

}  // namespace
}  // namespace gyre::uring
