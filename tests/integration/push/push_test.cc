// The order of pushes, and pushes under backpressure, memory limits and migration.
#include <sys/socket.h>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/network/memory_plan.h"
#include "gtest/gtest.h"
#include "tests/integration/counting_allocator.h"
#include "tests/integration/push/push_harness.h"

namespace gyre::testing {
namespace {

INSTANTIATE_TEST_SUITE_P(Modes, PushTest, AllNetworkModes(), NameOfMode);

TEST_P(PushTest, PushesAndPipelinedAnswersLeaveInTheOrderOfTheCalls) {
  handler_->on_request = [](const Handle& connection, RequestPtr request) {
    connection.Send("<");
    Echo(std::move(request));
    connection.Send(">");
  };
  Start();
  Peer peer = Connect();
  std::string requests;
  std::string expected;
  for (int i = 0; i < 300; ++i) {
    requests += Framed(absl::StrCat(i));
    absl::StrAppend(&expected, "<", Framed(absl::StrCat(i)), ">");
  }
  peer.client.Send(requests);
  EXPECT_EQ(peer.client.Read(expected.size()), expected);
}

TEST_P(PushTest, PushOvertakesAHeldRequestAndTheAnswerBehindIt) {
  HoldRequests();
  Start();
  Peer peer = Connect();
  peer.client.Send(Framed("first") + Framed("second"));
  ASSERT_TRUE(held_.Await(2));
  std::vector<RequestPtr> requests = held_.TakeAll();
  Echo(std::move(requests[1]));
  peer.handle.Send("news");
  EXPECT_EQ(peer.client.Read(4), "news");
  Echo(std::move(requests[0]));
  EXPECT_EQ(peer.client.ReadFrame(), "first");
  EXPECT_EQ(peer.client.ReadFrame(), "second");
}

TEST_P(PushTest, SentNoticeWaitsForTheReaderButOneWayRequestsDoNot) {
  std::atomic<int> requests{0};
  handler_->on_request = [&](const Handle&, RequestPtr request) {
    request.ReplyNothing();
    ++requests;
  };
  Start();
  Peer peer = Connect();
  peer.handle.Send(Pattern(kStallBytes, 1));
  peer.handle.NotifyWhenSent();
  ASSERT_TRUE(peer.client.Readable(20'000));
  for (int i = 0; i < 100; ++i) peer.client.SendFrame("upload");
  EXPECT_TRUE(AwaitTrue([&] { return requests == 100; }));
  EXPECT_EQ(peer.handle->sent_notices, 0);
  EXPECT_GT(peer.handle.unsent_bytes(), 0);
  EXPECT_TRUE(peer.client.Read(kStallBytes) == Pattern(kStallBytes, 1));
  EXPECT_TRUE(AwaitTrue([&] { return peer.handle->sent_notices == 1; }));
  EXPECT_EQ(peer.handle.unsent_bytes(), 0);
}

constexpr size_t kPushBytes = 4096;

// A notice ends a batch, so one send takes several batches and may end inside any of them.
void PushInBatches(const Handle& connection, const std::string& stream) {
  for (size_t begin = 0; begin < stream.size(); begin += kPushBytes) {
    connection.Send(stream.substr(begin, kPushBytes));
    connection.NotifyWhenSent();
  }
}

TEST_P(PushTest, FullSocketDelaysNoNoticeOfAPushThatHasLeft) {
  const std::string stream = Pattern(kStallBytes, 1);
  // The burst runs on the processor, so that each send takes many pushes.
  handler_->on_request = [&](const Handle& connection, RequestPtr request) {
    PushInBatches(connection, stream);
    request.ReplyNothing();
  };
  Start();
  Peer peer = Connect();
  peer.client.SendFrame("subscribe");
  ASSERT_TRUE(peer.client.Readable(20'000));
  // The counts also agree between two sends, so the agreement must last.
  int agreements = 0;
  int64_t sent_pushes = 0;
  EXPECT_TRUE(AwaitTrue([&] {
    sent_pushes = server_->Metric("network_sent_bytes_total") / int64_t{kPushBytes};
    agreements = sent_pushes > 0 && peer.handle->sent_notices == sent_pushes ? agreements + 1 : 0;
    return agreements == 100;
  }));
  EXPECT_LT(sent_pushes, stream.size() / kPushBytes);
  EXPECT_TRUE(peer.client.Read(stream.size()) == stream);
}

TEST_P(PushTest, SlowSubscriberGetsAPrefixAndACloseWhileOthersGetEverything) {
  handler_ = std::make_unique<DiaryHandler>(kStallBytes / 4);
  Start();
  Peer slow = Connect();
  Peer fast = Connect();
  std::string stream;
  while (stream.size() < kStallBytes) {
    const std::string message = Pattern(10'000, stream.size());
    handler_->everyone.Broadcast(message);
    ASSERT_TRUE(fast.client.Read(message.size()) == message);
    stream += message;
  }
  EXPECT_EQ(LifeOf(slow.handle), "open, too slow");
  EXPECT_TRUE(absl::StartsWith(stream, slow.client.Read(stream.size())));
  EXPECT_TRUE(slow.client.AtEnd());
  EXPECT_EQ(handler_->everyone.size(), 1);
}

bool EndsWithReset(const Client& client) {
  char bytes[4096];
  for (;;) {
    const ssize_t count = recv(client.fd(), bytes, sizeof(bytes), 0);
    if (count == 0) return false;
    if (count < 0 && errno != EINTR) return errno == ECONNRESET;
  }
}

TEST_P(PushTest, BurstBeyondTheLimitResetsEvenAnEmptySocket) {
  handler_ = std::make_unique<DiaryHandler>(1);
  // The burst runs on the processor, so that no push can leave meanwhile.
  handler_->on_request = [](const Handle& connection, RequestPtr request) {
    connection.Send("lone");
    connection.Send("too much");
    request.ReplyNothing();
  };
  Start([](SocketServerOptions& options) {
    options.processor.connection.dispatch = Dispatch::kInline;
  });
  Peer peer = Connect();
  peer.client.SendFrame("burst");
  EXPECT_TRUE(EndsWithReset(peer.client));
}

TEST_P(PushTest, StopResetsOnlyTheStreamsThatItCutsOff) {
  Start();
  const Peer complete = Connect();
  const Peer behind = Connect();
  behind.handle.Send(Pattern(kStallBytes, 1));
  server_->server().Stop();
  EXPECT_FALSE(EndsWithReset(complete.client));
  EXPECT_TRUE(EndsWithReset(behind.client));
}

TEST_P(PushTest, UnreadPushesCountInTheMemoryLimit) {
  handler_ = std::make_unique<DiaryHandler>(INT64_MAX);
  Start([](SocketServerOptions& options) {
    options.num_network_threads = 1;
    options.processor.connection.socket_request_max_bytes = 4 * kStallBytes;
    options.memory_limit_bytes = LeastMemoryLimit(options);
  });
  const Peer peers[] = {Connect(), Connect()};
  const Buffer message = Buffer::CopyOf(Pattern(kStallBytes, 1));
  handler_->everyone.Broadcast(message);
  EXPECT_TRUE(server_->AwaitMetric("network_response_memory_bytes", kStallBytes));
  for (int i = 0; i < 8; ++i) handler_->everyone.Broadcast(Buffer::CopyOf(message.view()));
  ASSERT_TRUE(AwaitTrue([&] { return handler_->everyone.size() < 2; }));
  EXPECT_EQ(LifeOf(peers[peers[0].handle.is_open() ? 1 : 0].handle), "open, too slow");
  server_->server().Stop();
  EXPECT_EQ(server_->Metric("network_response_memory_bytes"), 0);
}

TEST_P(PushTest, ABroadcastCountsOnceForSubscribersThatKeepUp) {
  Start([](SocketServerOptions& options) {
    options.num_network_threads = 1;
    options.processor.response_stall_ms = 600'000;
    options.processor.connection.socket_request_max_bytes = 2 * kStallBytes;
    options.memory_limit_bytes = LeastMemoryLimit(options);
  });
  Peer peers[] = {Connect(), Connect(), Connect(), Connect(), Connect(), Connect()};
  const std::string message = Pattern(kStallBytes, 1);
  handler_->everyone.Broadcast(message);
  EXPECT_TRUE(server_->AwaitMetric("network_response_memory_bytes", 4 * kStallBytes));
  for (Peer& peer : peers) EXPECT_TRUE(peer.client.Read(kStallBytes) == message);
}

TEST_P(PushTest, BroadcastTakesFilesAndZeroCopy) {
  Start([](SocketServerOptions& options) { options.processor.connection.zero_copy_min_bytes = 1; });
  Peer peers[] = {Connect(), Connect()};
  const std::string bytes = Pattern(50'000, 1);
  const TempFile file(bytes);
  NetworkSend message(Buffer::CopyOf(bytes));
  message.Append(FileSlice{file.file(), 0, 50'000});
  EXPECT_EQ(handler_->everyone.Broadcast(message), 2);
  for (Peer& peer : peers) EXPECT_TRUE(peer.client.Read(100'000) == bytes + bytes);
  EXPECT_EQ(server_->Metric("network_zero_copy_sends_total") > 0, has_zero_copy_);
  EXPECT_TRUE(AwaitTrue([&] { return server_->Metric("network_zero_copy_pinned_bytes") == 0; }));
}

TEST_P(PushTest, StalledSubscriberMigratesWithItsBacklog) {
  Start();
  if (!has_zero_copy_) GTEST_SKIP() << "before Linux 6.2 a migration waits for the send in flight";
  Peer peers[] = {Connect(), Connect()};
  handler_->everyone.Broadcast(Pattern(kStallBytes, 1));
  for (Peer& peer : peers) ASSERT_TRUE(peer.client.Readable(20'000));
  ASSERT_TRUE(server_->server().ResizeNetworkThreads(1).ok());
  EXPECT_EQ(server_->Metric("network_connections_migrated_total"), 1);
  for (Peer& peer : peers) EXPECT_TRUE(peer.client.Read(kStallBytes) == Pattern(kStallBytes, 1));
}

TEST_P(PushTest, MigrationsAmidShortSendsRepeatNoByte) {
  Start();
  Peer peers[] = {Connect(), Connect(), Connect(), Connect()};
  std::atomic<bool> is_resizing{true};
  std::thread resizer([&] {
    for (int i = 0; i < 40; ++i) {
      EXPECT_TRUE(server_->server().ResizeNetworkThreads(1 + i % 2).ok());
    }
    is_resizing = false;
  });
  const std::string stream = Pattern(64 * kPushBytes, 1);
  do {
    for (Peer& peer : peers) PushInBatches(peer.handle, stream);
    for (Peer& peer : peers) EXPECT_TRUE(peer.client.Read(stream.size()) == stream);
  } while (is_resizing && !HasFailure());
  resizer.join();
  EXPECT_GT(server_->Metric("network_connections_migrated_total"), 0);
}

TEST_P(PushTest, UnreadPushOfAFrameHoldsNoReceiveBuffer) {
  HoldRequests();
  Start();
  Peer peer = Connect();
  peer.client.SendFrame("news");
  ASSERT_TRUE(held_.Await(1));
  std::vector<RequestPtr> requests = held_.TakeAll();
  const Buffer frame = requests[0]->frame_buffer();
  requests[0].ReplyNothing();
  peer.handle.Send(Pattern(kStallBytes, 1));
  peer.handle.Send(frame);
  EXPECT_TRUE(AwaitTrue([&] { return frame.block()->references == 1; }));
  EXPECT_TRUE(absl::EndsWith(peer.client.Read(kStallBytes + 4), "news"));
}

TEST_P(PushTest, UnreadPushOfASmallSliceHoldsNoHeapBlock) {
  Start();
  Peer peer = Connect();
  const Buffer received = Buffer::CopyOf("news" + std::string(30'000, 'x'));
  peer.handle.Send(Pattern(kStallBytes, 1));
  peer.handle.Send(received.Slice(0, 4));
  EXPECT_EQ(received.block()->references, 1U);
  EXPECT_TRUE(absl::EndsWith(peer.client.Read(kStallBytes + 4), "news"));
}

TEST_P(PushTest, UnreadPushOfACachedSliceSharesItsBlock) {
  Start();
  Peer peer = Connect();
  const Buffer cached = Buffer::CopyOf("news" + std::string(30'000, 'x'));
  peer.handle.Send(Pattern(kStallBytes, 1));
  NetworkSend message;
  message.AppendCached(cached.Slice(0, 4));
  peer.handle.Send(std::exchange(message, {}));
  EXPECT_GT(cached.block()->references, 1U);
  EXPECT_TRUE(absl::EndsWith(peer.client.Read(kStallBytes + 4), "news"));
}

TEST_P(PushTest, BroadcastsStayInOrderThroughResizes) {
  constexpr int kPeers = 200;  // more than a turn serves
  Start();
  std::vector<Peer> peers;
  peers.reserve(kPeers);
  for (int i = 0; i < kPeers; ++i) peers.push_back(Connect());
  std::thread resizer([&] {
    for (const int count : {1, 2, 4, 2, 1})
      EXPECT_TRUE(server_->server().ResizeNetworkThreads(count).ok());
  });
  for (int burst = 0; burst < 10; ++burst) {
    std::string stream;
    for (int i = 0; i < 10 * burst; ++i) {
      const std::string line = absl::StrCat(burst, ".", i, "\n");
      EXPECT_EQ(handler_->everyone.Broadcast(line), kPeers);
      stream += line;
    }
    for (Peer& peer : peers) EXPECT_EQ(peer.client.Read(stream.size()), stream);
  }
  resizer.join();
}

TEST_P(PushTest, WarmProcessorDoesNotAllocateForPushes) {
  if (!CountsAllocations()) GTEST_SKIP() << "the sanitizer has its own allocator";
  Start();
  Peer peer = Connect();
  const auto push = [&] {
    for (int i = 0; i < 20; ++i) {
      handler_->everyone.Broadcast("news");
      EXPECT_EQ(peer.client.Read(4), "news");
      EXPECT_TRUE(AwaitTrue([&] { return peer.handle.unsent_bytes() == 0; }));
    }
  };
  push();
  AllocationCount count;
  push();
  EXPECT_EQ(count.Stop(), 0) << AllocationCount::FirstOnes();
}

}  // namespace
}  // namespace gyre::testing
