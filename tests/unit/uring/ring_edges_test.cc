// The parts of Ring's contract that an edge-triggered back end could miss: events that come only
// once, descriptors that change hands, and operations that compete.
#include <fcntl.h>
#include <poll.h>

#include <array>
#include <random>
#include <string>
#include <thread>
#include <utility>

#include "gtest/gtest.h"
#include "tests/unit/uring/ring_fixture.h"
#include "tests/unit/uring/uring_test_util.h"

namespace gyre::uring {
namespace {

constexpr Token kConnect = {OpKind::kConnect, 6, 3};

void ResetFromClient(TcpPair& pair) {
  const linger reset = {1, 0};
  ASSERT_EQ(setsockopt(pair.client.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)), 0);
  pair.client.Reset();
}

TEST_P(UringRingTest, AnEndThatCameWithTheLastBytesIsReported) {
  TcpPair pair;
  Provide(4);
  ring_->RecvProvided(kRecv, pair.server.get());
  EXPECT_EQ(CountWithin(0), 0u);
  pair.ClientSends("last");
  pair.client.Reset();
  const Completion last = Next();
  EXPECT_EQ(BytesOf(last), "last");
  if (!last.more) ring_->RecvProvided(kRecv, pair.server.get());
  EXPECT_EQ(Next().result, IoResult::Bytes(0));
}

TEST_P(UringRingTest, BytesBehindUrgentDataArrive) {
  const TcpPair pair;
  Provide(4);
  pair.ClientSends("before");
  ASSERT_EQ(send(pair.client.get(), "!", 1, MSG_OOB), 1);
  pair.ClientSends("after");
  ring_->RecvProvidedOnce(kRecv, pair.server.get());
  EXPECT_EQ(BytesOf(Next()), "before");
  ring_->RecvProvidedOnce(kRecv, pair.server.get());
  EXPECT_EQ(BytesOf(Next()), "after");
}

TEST_P(UringRingTest, AFullBufferDoesNotClaimFurtherBytes) {
  const TcpPair pair;
  Provide(2);
  pair.ClientSends(std::string(kBufferBytes, 'a'));
  ring_->RecvProvidedOnce(kRecv, pair.server.get());
  EXPECT_FALSE(Next().socket_nonempty);
}

TEST_P(UringRingTest, APollWithoutAMaskIgnoresBytesAndReportsAReset) {
  TcpPair pair;
  ring_->Poll(kPoll, pair.server.get(), 0);
  pair.ClientSends("unread");
  EXPECT_EQ(CountWithin(kMs), 0u);
  ResetFromClient(pair);
  EXPECT_NE(Next().result.bytes() & POLLHUP, 0);
  // The event has passed, but its cause lasts.
  ring_->Poll(kPoll, pair.server.get(), 0);
  EXPECT_NE(Next().result.bytes() & POLLHUP, 0);
}

TEST_P(UringRingTest, ALowerMarkEndsTheWaitForBytesThatAreThere) {
  const TcpPair pair;
  Provide(4);
  const auto set_mark = [&](int bytes) {
    EXPECT_TRUE(
        ring_->SetSocketOption(pair.server.get(), SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof(bytes))
            .ok());
  };
  // As in a processor, a watch for the hang-up keeps the socket registered.
  ring_->Poll({OpKind::kPoll, 9, 0}, pair.server.get(), 0);
  set_mark(8192);
  ring_->Poll(kPoll, pair.server.get(), POLLIN);
  EXPECT_EQ(CountWithin(0), 0u);
  pair.ClientSends("few");
  EXPECT_EQ(CountWithin(kMs), 0u);
  set_mark(1);
  EXPECT_EQ(Next().token, kPoll);
  ring_->RecvProvidedOnce(kRecv, pair.server.get());
  EXPECT_EQ(BytesOf(Next()), "few");
}

// A server may adopt a socket that somebody else has opened.
TEST_P(UringRingTest, AcceptsFromABlockingSocket) {
  const TcpListener listener;
  ASSERT_EQ(fcntl(listener.fd.get(), F_SETFL, 0), 0);
  ring_->AcceptMultishot(kAccept, listener.fd.get());
  for (int i = 0; i < 2; ++i) {
    const UniqueFd client = listener.Connect();
    const Completion accepted = Next();
    ASSERT_TRUE(accepted.result.ok() && accepted.more);
    ring_->Close(accepted.result.bytes());
  }
}

TEST_P(UringRingTest, AConnectReportsARefusal) {
  const TcpListener listener;
  ASSERT_EQ(shutdown(listener.fd.get(), SHUT_RD), 0);  // stops listening
  const UniqueFd client(ring_->OpenSocket(AF_INET).bytes());
  ring_->Connect(kConnect, client.get(), reinterpret_cast<const sockaddr*>(&listener.address),
                 sizeof(listener.address));
  EXPECT_EQ(Next().result, IoResult::Error(ECONNREFUSED));
}

TEST_P(UringRingTest, ASendWaitsForRoomByDefault) {
  const TcpPair pair;
  const std::string bytes(1 << 16, 's');
  size_t sent_bytes = 0;
  for (ssize_t ret = 0; ret >= 0; ret = send(pair.server.get(), bytes.data(), bytes.size(), 0)) {
    sent_bytes += static_cast<size_t>(ret);
  }
  ring_->Send(kSend, pair.server.get(), "z", 1, false);
  Completion sent;
  const bool found_room = ring_->SubmitAndReap(absl::MakeSpan(&sent, 1), 0) == 1;
  std::thread([&] { pair.ClientReads(sent_bytes); }).join();
  EXPECT_EQ((found_room ? sent : Next()).result, IoResult::Bytes(1));
}

TEST_P(UringRingTest, ANumberThatWasClosedBehindTheRingServesItsNextSocket) {
  Provide(4);
  const TcpPair first;
  const TcpPair second;
  const int fd = first.server.get();
  ArmAndCancelReceive(fd);
  first.ClientSends("old");
  ASSERT_EQ(dup2(second.server.get(), fd), fd);
  ring_->RecvProvided(kRecv, fd);
  EXPECT_EQ(CountWithin(0), 0u);
  second.ClientSends("new");
  EXPECT_EQ(BytesOf(Next()), "new");
}

TEST_P(UringRingTest, TheEndOfAnEarlierSocketDoesNotEndAPollOfItsNumber) {
  Provide(4);
  TcpPair first;
  const TcpPair second;
  const int fd = first.server.get();
  ArmAndCancelReceive(fd);
  // As in a child between fork and exec, the socket outlives its number.
  const UniqueFd copy(dup(fd));
  ASSERT_EQ(dup2(second.server.get(), fd), fd);
  ring_->Poll(kPoll, fd, 0);
  EXPECT_EQ(CountWithin(0), 0u);
  ResetFromClient(first);
  EXPECT_EQ(CountWithin(kMs), 0u);
}

TEST_P(UringRingTest, ASocketMovesToAnotherRingAndBack) {
  Provide(4);
  const TcpPair pair;
  const std::unique_ptr<Ring> other = MakeRing(GetParam());
  ArmAndCancelReceive(pair.server.get());
  pair.ClientSends("ab");
  EXPECT_EQ(CountWithin(0), 0u);
  char byte = 0;
  std::thread([&] {
    ASSERT_TRUE(other->Attach().ok());
    other->RecvInto(kRecv, pair.server.get(), &byte, 1);
    Completion completion;
    while (other->SubmitAndReap(absl::MakeSpan(&completion, 1), -1) == 0) {
    }
  }).join();
  EXPECT_EQ(byte, 'a');
  ring_->RecvProvided(kRecv, pair.server.get());
  EXPECT_EQ(BytesOf(Next()), "b");
}

TEST_P(UringRingTest, ABusySocketDoesNotStarveAQuietOne) {
  constexpr uint32_t kBusyBuffers = 256;
  constexpr Token kQuiet = {OpKind::kRecv, 2, 0};
  Provide(2 * kBusyBuffers);
  const TcpPair busy;
  const TcpPair quiet;
  busy.ClientSends(std::string(size_t{kBusyBuffers} * kBufferBytes, 'b'));
  quiet.ClientSends("q");
  ring_->RecvProvided(kRecv, busy.server.get());
  ring_->RecvProvided(kQuiet, quiet.server.get());
  uint32_t before = 0;
  while (before < kBusyBuffers && Next().token != kQuiet) ++before;
  // The turn of a multishot receive on io_uring depends on the kernel.
  if (GetParam().backend == IoBackend::kEpoll) {
    EXPECT_LE(before, 16u);
  }
  EXPECT_TRUE(before < kBusyBuffers || Next().token == kQuiet);
}

TEST_P(UringRingTest, AStreamOfSendsDoesNotStarveAReceive) {
  Provide(4);
  const TcpPair pair;
  ring_->RecvProvided(kRecv, pair.server.get());
  EXPECT_EQ(CountWithin(0), 0u);
  pair.ClientSends("x");
  // More sends are under way than one call hands over.
  for (uint32_t i = 0; i < 40; ++i) {
    ring_->Send({OpKind::kSend, i, 0}, pair.server.get(), "s", 1, false);
  }
  int sends = 0;
  for (Completion completion = Next(); completion.token != kRecv; completion = Next()) {
    ASSERT_LT(++sends, 10'000);
    ring_->Send(completion.token, pair.server.get(), "s", 1, false);
  }
}

TEST_P(UringRingTest, EndsWithOperationsInFlight) {
  Provide(4);
  const TcpPair pair;
  const TcpListener listener;
  const TemporaryDirectory directory;
  FileRef file = NewFile(directory, "content");
  ring_->RecvProvided(kRecv, pair.server.get());
  ring_->AcceptMultishot(kAccept, listener.fd.get());
  for (uint32_t i = 0; i < 20; ++i) ring_->SyncFile({OpKind::kFile, i, 0}, *file);
  CountWithin(0);
  ring_->Poll(kPoll, pair.server.get(), POLLIN);
  ring_.reset();
  EXPECT_EQ(file->reference_count(), 1);
}

// Peers write at random while receives of every kind start, are cancelled and run out of buffers.
TEST_P(UringRingTest, EveryByteArrivesOnceAndInOrder) {
  struct Stream {
    TcpPair pair;
    std::string sent;
    std::string received;
    uint32_t generation = 0;
    bool is_armed = false;
  };
  const auto seed = std::random_device()();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937 random(seed);
  Provide(4);
  std::array<Stream, 6> streams;
  const auto arm = [&](uint32_t index) {
    Stream& stream = streams[index];
    if (std::exchange(stream.is_armed, true)) return;
    const Token token = {OpKind::kRecv, index, ++stream.generation};
    if (random() % 2 == 0) return ring_->RecvProvided(token, stream.pair.server.get());
    ring_->RecvProvidedAtMost(token, stream.pair.server.get(), 1 + random() % kBufferBytes);
  };
  const auto take = [&](const Completion& completion) {
    if (completion.token.kind == OpKind::kCancel) return;
    Stream& stream = streams.at(completion.token.slot);
    ASSERT_TRUE(stream.is_armed && completion.token.generation == stream.generation);
    stream.is_armed = completion.more;
    if (completion.buffer_id == kNoBuffer) return;
    stream.received += BytesOf(completion);
    ring_->ReturnBuffer(completion.buffer_id);
  };
  for (int step = 0; step < 2000; ++step) {
    const auto index = static_cast<uint32_t>(random() % streams.size());
    Stream& stream = streams[index];
    const auto action = random() % 8;
    if (action == 0) {
      const std::string bytes(32 * (1 + random() % 4), static_cast<char>(step));
      stream.pair.ClientSends(bytes);
      stream.sent += bytes;
    } else if (action == 1) {
      ring_->Cancel(kCancel, {OpKind::kRecv, index, stream.generation});
    } else if (action < 5) {
      arm(index);
    } else {
      Completion batch[3];
      const size_t count = ring_->SubmitAndReap(absl::MakeSpan(batch), 0);
      for (size_t i = 0; i < count; ++i) take(batch[i]);
    }
  }
  for (uint32_t index = 0; index < streams.size(); ++index) {
    while (streams[index].received.size() < streams[index].sent.size() && !HasFailure()) {
      arm(index);
      take(Next());
    }
    EXPECT_EQ(streams[index].received, streams[index].sent);
  }
}

}  // namespace
}  // namespace gyre::uring
