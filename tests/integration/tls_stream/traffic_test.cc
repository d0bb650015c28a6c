// Requests, files and pushes over TLS, through resizes and drains.
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "engine/base/manual_clock.h"
#include "engine/base/random.h"
#include "engine/network/processor/quick_acks.h"
#include "engine/tls/stream/kernel_tls.h"
#include "gtest/gtest.h"
#include "tests/integration/push/push_harness.h"
#include "tests/integration/tls_stream/tls_harness.h"

namespace gyre::testing {
namespace {

constexpr int kMegabyte = 1'000'000;

const std::string& Content() {
  static const std::string kContent = Pattern(kMegabyte, 1);
  return kContent;
}

// The server runs in this process.
int ServerSocketOf(const TlsClient& client) {
  sockaddr_in own = {};
  socklen_t size = sizeof(own);
  getsockname(client.socket.fd(), reinterpret_cast<sockaddr*>(&own), &size);
  for (int fd = 0; fd < 1024; ++fd) {
    sockaddr_in peer = {};
    size = sizeof(peer);
    if (getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) != 0) continue;
    if (peer.sin_family == AF_INET && peer.sin_port == own.sin_port) return fd;
  }
  return -1;
}

int LowWaterMark(int fd) {
  int bytes = 0;
  socklen_t size = sizeof(bytes);
  getsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &bytes, &size);
  return bytes;
}

class TlsTrafficTest : public TlsServerTest {
 protected:
  void StartPushing() {
    Start(nullptr, [&](SocketServerOptions& options) { options.listeners[0].handler = &pusher_; });
  }
  // Answers with the request's payload and the file, `copies` times.
  void ServeFile(const TempFile& file, int copies) {
    Start([file = file.file(), copies](RequestPtr request) {
      NetworkSend send;
      for (int i = 0; i < copies; ++i) {
        send.Append(Buffer::CopyOf(request->frame()));
        send.Append(FileSlice{file, 0, 100});
        send.Append(FileSlice{file, 100, kMegabyte - 100});
      }
      request.Reply(std::move(send));
    });
  }
  static void ExpectFile(TlsClient& client, const std::string& head) {
    client.SendFrame(head);
    EXPECT_TRUE(client.Read(head.size() + kMegabyte) == head + Content()) << client.ending;
  }
  void Resize(int threads) { ASSERT_TRUE(server_->server().ResizeNetworkThreads(threads).ok()); }

  DiaryHandler pusher_;
  ManualClock clock_{1'000'000'000};
};
INSTANTIATE_TEST_SUITE_P(Modes, TlsTrafficTest, AllNetworkModes(), NameOfMode);

TEST_P(TlsTrafficTest, FramesNeedNotMatchRecordsOrReceives) {
  Start();
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    TlsClient client = Connect(version);
    client.socket.Send(client.Seal(Framed("two in") + Framed("a record")));
    EXPECT_EQ(client.ReadFrame(), "two in");
    EXPECT_EQ(client.ReadFrame(), "a record");
    for (const char byte : Framed("a record a byte")) client.socket.Send(client.Seal({&byte, 1}));
    EXPECT_EQ(client.ReadFrame(), "a record a byte");
    for (const char byte : client.Seal(Framed("split")))
      server_->SendApart(client.socket, {&byte, 1});
    EXPECT_EQ(client.ReadFrame(), "split");
    const std::string three_records = Content().substr(0, 40'000);
    EXPECT_TRUE(client.Ask(three_records) == three_records);
  }
}

TEST_P(TlsTrafficTest, LargeFrameIsDecryptedIntoPlace) {
  Start();
  TlsClient client = Connect();
  ASSERT_TRUE(client.Ask(Content()) == Content());
  const int64_t copied_bytes = server_->Metric("network_receive_assembled_bytes_total");
  ASSERT_TRUE(client.Ask(Content()) == Content());
  EXPECT_LT(server_->Metric("network_receive_assembled_bytes_total") - copied_bytes, kMegabyte / 8);
}

TEST_P(TlsTrafficTest, SmallRecordsOfALargeFrameGatherInTheSocket) {
  Start();
  TlsClient client = Connect();
  const int server_fd = ServerSocketOf(client);
  const std::string frame = Framed(Content());
  // A server that lags behind the client needs no mark, so a frame may pass without one.
  EXPECT_TRUE(AwaitTrue([&] {
    bool was_marked = false;
    for (size_t at = 0; at < frame.size(); at += 1000) {
      client.socket.Send(client.Seal(frame.substr(at, 1000)));
      if (at < 100'000 && !was_marked) std::this_thread::sleep_for(std::chrono::microseconds(100));
      was_marked |= LowWaterMark(server_fd) > 1;
    }
    EXPECT_TRUE(client.ReadFrame() == Content());
    return was_marked;
  }));
  EXPECT_EQ(LowWaterMark(server_fd), 1);
}

TEST_P(TlsTrafficTest, APeerThatHasPausedGetsAcknowledgementsAndNoMarkForAFramesEnd) {
  Start(Echo, [this](SocketServerOptions& options) { options.clock = &clock_; });
  TlsClient client = Connect();
  ASSERT_EQ(client.Ask("first"), "first");
  const std::string record = client.Seal(Framed("paused"));
  server_->SendApart(client.socket, record.substr(0, 10));
  clock_.AdvanceNs(QuickAcks::kPauseNs);
  client.socket.Send(record.substr(10));
  ASSERT_EQ(client.ReadFrame(), "paused");

  const std::string frame = Framed(Content());
  size_t at = frame.size() - 60'000;
  server_->SendApart(client.socket, client.Seal(frame.substr(0, at)));
  for (int i = 0; i < 4; ++i, at += 1000) {
    const int64_t ack_count = server_->Metric("network_quick_acks_total");
    server_->SendApart(client.socket, client.Seal(frame.substr(at, 1000)));
    EXPECT_TRUE(AwaitTrue([&] { return server_->Metric("network_quick_acks_total") > ack_count; }));
    EXPECT_EQ(LowWaterMark(ServerSocketOf(client)), 1);
  }
}

TEST_P(TlsTrafficTest, ADelayOfTheNextRequestLeavesNoMarkBehind) {
  Start([](RequestPtr request) {
    request->DelayNextRequest();
    Echo(std::move(request));
  });
  TlsClient client = Connect();
  const int server_fd = ServerSocketOf(client);
  for (const size_t size_bytes : {10, 10, 40'000, 10, 900'000, 900'000, 10}) {
    const std::string frame = Content().substr(0, size_bytes);
    EXPECT_TRUE(client.Ask(frame) == frame) << size_bytes;
  }
  // A next request that overtakes the delay's beginning prevents the delay.
  EXPECT_TRUE(!is_inline() || server_->AwaitMetric("network_receive_delays_total", 1));
  EXPECT_TRUE(AwaitTrue([&] { return LowWaterMark(server_fd) == 1; }));
}

TEST_P(TlsTrafficTest, SlowPeersBytesAreReceivedBelowTheMarkAndAfterAMove) {
  Start();
  TlsClient client = Connect();
  ASSERT_EQ(client.Ask("first"), "first");
  const std::string frame = Framed(Content());
  size_t at = 0;
  for (const int threads : {3, 1}) {
    for (int i = 0; i < 4; ++i, at += 1000)
      server_->SendApart(client.socket, client.Seal(frame.substr(at, 1000)));
    Resize(threads);
  }
  client.socket.Send(client.Seal(frame.substr(at)));
  EXPECT_TRUE(client.ReadFrame() == Content());
  EXPECT_EQ(client.Ask("small"), "small");
}

TEST_P(TlsTrafficTest, PeersEndAndServersStopMayComeUnderAMark) {
  Start();
  const std::string frame = Framed(Content());
  const auto connect_marked = [&] {
    TlsClient client = Connect();
    EXPECT_EQ(client.Ask("first"), "first");
    // The second part is a direct receive, which leaves a mark.
    for (const size_t at : {0, 1000})
      server_->SendApart(client.socket, client.Seal(frame.substr(at, 1000)));
    return client;
  };
  connect_marked().socket.Reset();
  TlsClient finishing = connect_marked();
  finishing.socket.FinishSending();
  EXPECT_TRUE(server_->AwaitConnections(0));

  const TlsClient staying = connect_marked();
  server_.reset();
}

TEST_P(TlsTrafficTest, ReadyAnswersShareOneRecord) {
  Held held;
  Start([&](RequestPtr request) { held.Add(std::move(request)); });
  TlsClient client = Connect(TLS1_2_VERSION);
  client.socket.Send(client.Seal(Framed("a") + Framed("b")));
  ASSERT_TRUE(held.Await(2));
  std::vector<RequestPtr> requests = held.TakeAll();
  // A later request starts only after both handlers have returned.
  client.SendFrame("c");
  ASSERT_TRUE(held.Await(1));
  Echo(std::move(requests[1]));
  Echo(std::move(requests[0]));
  const std::string header = client.socket.Read(5);
  client.Feed(header + client.socket.Read(static_cast<size_t>(header.at(4))));
  EXPECT_EQ(client.received, Framed("a") + Framed("b"));
  held.TakeAll()[0].ReplyNothing();
}

TEST_P(TlsTrafficTest, PipelinedFramesOfAnySizeSurviveResizes) {
  // Short answers never fill the socket, which a resize would wait for.
  const auto digest = [](absl::string_view bytes) {
    return absl::StrCat(std::hash<std::string>()(std::string(bytes)));
  };
  Start([digest](RequestPtr request) {
    const std::string answer = digest(request->frame());
    ReplyFramed(std::move(request), answer);
  });
  Random random(17);
  std::vector<std::string> answers;
  std::string frames;
  for (size_t i = 0; i < 60; ++i) {
    const std::string payload = Content().substr(i, random.Below(random.OneIn(6) ? 700'000 : 9000));
    answers.push_back(digest(payload));
    frames += Framed(payload);
  }
  TlsClient clients[] = {Connect(), Connect(TLS1_2_VERSION), Connect()};
  const std::string wires[] = {clients[0].Seal(frames), clients[1].Seal(frames),
                               clients[2].Seal(frames)};
  constexpr size_t kRounds = 8;
  for (size_t round = 0; round < kRounds; ++round) {
    // The first resize finds two handshakes unfinished, and the others find half a record.
    Resize(round % 2 == 0 ? 1 : 2);
    for (size_t i = 0; i < 3; ++i) {
      const size_t share = wires[i].size() / kRounds + 1;
      clients[i].socket.Send(wires[i].substr(round * share, share));
    }
  }
  for (TlsClient& client : clients) {
    for (const std::string& answer : answers) ASSERT_EQ(client.ReadFrame(), answer);
  }
  EXPECT_GT(server_->Metric("network_connections_migrated_total"), 0);
}

TEST_P(TlsTrafficTest, HotAndColdFilesArrive) {
  TempFile file(Content());
  ServeFile(file, 1);
  TlsClient client = Connect();
  ExpectFile(client, "hot");
  if (!file.MakeCold()) GTEST_SKIP() << "the file stays in the page cache";
  ExpectFile(client, "");
}

TEST_P(TlsTrafficTest, FileThatEndsEarlyClosesWithoutAGoodbye) {
  const TempFile file(Content().substr(0, 5000));
  ServeFile(file, 1);
  TlsClient client = Connect();
  client.SendFrame("");
  EXPECT_LE(client.Read(kMegabyte).size(), 5000u);
  EXPECT_EQ(client.ending, "cut off");
}

TEST_P(TlsTrafficTest, SlowReaderOfAHundredMegabytesHoldsOnePiece) {
  const TempFile file(Content());
  ServeFile(file, 100);
  TlsClient client = Connect();
  client.SendFrame("");
  // An uncached page ends a piece early, so the socket may first fill at a short piece.
  bool has_held_large_piece = false;
  const auto holds_piece = [&] {
    const int64_t held_bytes = HeldBytes();
    has_held_large_piece |= held_bytes > 100'000;
    return held_bytes > 0;
  };
  for (int i = 0; i < 100; ++i) {
    if (!has_held_large_piece) ASSERT_TRUE(AwaitTrue(holds_piece)) << i;
    ASSERT_LE(HeldBytes(), 256 * 1024);
    ASSERT_TRUE(client.Read(kMegabyte) == Content()) << i;
  }
  EXPECT_TRUE(has_held_large_piece);
}

TEST_P(TlsTrafficTest, ManySlowReadersFitASmallBudget) {
  const TempFile file(Content());
  ServeFile(file, 1);
  ConnectionOptions options = server_->server().connection_options();
  options.response_budget_bytes = int64_t{2} << 20;
  ASSERT_TRUE(server_->server().SetConnectionOptions(options).ok());
  std::deque<TlsClient> clients;
  for (int i = 0; i < 24; ++i) clients.emplace_back(Connect()).SendFrame("");
  for (TlsClient& client : clients) ASSERT_TRUE(client.Read(kMegabyte) == Content());
}

TEST_P(TlsTrafficTest, CloseNotifyGetsTheAnswersAndACloseNotify) {
  Start();
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    TlsClient client = Connect(version);
    const std::string request = client.Seal(Framed(Content()));
    client.socket.Send(request + client.CloseNotify());
    EXPECT_TRUE(client.ReadFrame() == Content());
    EXPECT_EQ(client.ReadFrame(), "close_notify");
    EXPECT_TRUE(client.socket.AtEnd());
  }
}

TEST_P(TlsTrafficTest, HalfARecordAtTheEndIsDropped) {
  Start();
  TlsClient client = Connect();
  client.SendFrame("whole");
  client.socket.Send(client.Seal(Framed("half")).substr(0, 15));
  client.socket.FinishSending();
  EXPECT_EQ(client.ReadFrame(), "whole");
  EXPECT_EQ(client.ReadFrame(), "close_notify");
}

TEST_P(TlsTrafficTest, HandlersCloseSendsCloseNotify) {
  Start([](RequestPtr request) { request.CloseConnection("the test wants it"); });
  EXPECT_EQ(Connect().Ask("close"), "close_notify");
}

TEST_P(TlsTrafficTest, IdleExpirySendsCloseNotify) {
  Start();
  TlsClient client = Connect();
  ASSERT_EQ(client.Ask("last"), "last");
  ConnectionOptions options = server_->server().connection_options();
  options.connections_max_idle_ms = 100;
  ASSERT_TRUE(server_->server().SetConnectionOptions(options).ok());
  EXPECT_EQ(client.ReadFrame(), "close_notify");
}

TEST_P(TlsTrafficTest, DrainWaitsForTheRestOfARecord) {
  Start(Echo, [](SocketServerOptions& options) { options.num_network_threads = 1; });
  TlsClient idle = Connect();
  TlsClient busy = Connect();
  ASSERT_EQ(idle.Ask("first"), busy.Ask("first"));
  const std::string wire = busy.Seal(Framed("last"));
  server_->SendApart(busy.socket, wire.substr(0, 10));
  server_->server().BeginDrain();
  EXPECT_EQ(idle.ReadFrame(), "close_notify");
  busy.socket.Send(wire.substr(10));
  EXPECT_EQ(busy.ReadFrame(), "last");
  EXPECT_EQ(busy.ReadFrame(), "close_notify");
}

TEST_P(TlsTrafficTest, DrainStartsNoRequestThatCrossesTheGoodbye) {
  absl::Notification held;
  absl::Notification released;
  std::atomic<int> started_count{0};
  const auto handle = [&](RequestPtr request) {
    if (request->frame() == "late") ++started_count;
    if (request->frame() == "hold") {
      held.Notify();
      released.WaitForNotification();
    }
    Echo(std::move(request));
  };
  Start(handle, [](SocketServerOptions& options) {
    options.num_network_threads = 1;
    options.processor.connection.dispatch = Dispatch::kInline;
  });
  TlsClient holder = Connect();
  TlsClient late = Connect();
  ASSERT_EQ(late.Ask("first"), holder.Ask("first"));
  // The held turn ends the stream, and only the next turn finds the request.
  holder.SendFrame("hold");
  held.WaitForNotification();
  late.SendFrame("late");
  server_->server().BeginDrain();
  released.Notify();
  EXPECT_TRUE(server_->AwaitConnections(0));
  EXPECT_EQ(late.ReadFrame(), started_count == 0 ? "close_notify" : "late");
}

TEST_P(TlsTrafficTest, HandlerLearnsOfAConnectionAfterItsHandshake) {
  pusher_.on_open = [](const Handle& connection) { connection.Send(Framed("welcome")); };
  StartPushing();
  TlsClient client = Connect();
  EXPECT_TRUE(pusher_.everyone.empty());
  client.Flush();
  EXPECT_EQ(client.ReadFrame(), "welcome");
  client.socket.Close();
  EXPECT_EQ(LifeOf(pusher_.TakeOpened()),
            absl::StrCat("open, half-close, ", ToString(CloseReason::kPeerClosed)));
}

TEST_P(TlsTrafficTest, BroadcastsStayInOrderThroughAResizeAndADrain) {
  StartPushing();
  TlsClient clients[] = {Connect(), Connect(TLS1_2_VERSION)};
  for (TlsClient& client : clients) ASSERT_EQ(client.Ask("here"), "here");
  const auto message = [](size_t i) { return Content().substr(i, i * 100); };
  for (size_t i = 0; i < 200; ++i) ASSERT_EQ(pusher_.everyone.Broadcast(Framed(message(i))), 2u);
  // Older kernels move a connection only between two sends, so the clients must read meanwhile.
  std::jthread resize([&] { Resize(1); });
  for (TlsClient& client : clients) {
    for (size_t i = 0; i < 200; ++i) ASSERT_TRUE(client.ReadFrame() == message(i)) << i;
  }
  resize.join();
  server_->server().BeginDrain();
  for (TlsClient& client : clients) {
    EXPECT_EQ(client.ReadFrame(), "goodbye");
    EXPECT_EQ(client.ReadFrame(), "close_notify");
  }
}

// Without kernel TLS this test covers the fallback, and then reports itself as skipped.
TEST_P(TlsTrafficTest, KernelEncryptsFiles) {
  stream_options_.kernel_offload = true;
  TempFile file(Content());
  ServeFile(file, 1);
  for (const char* suite :
       {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"}) {
    SCOPED_TRACE(suite);
    TlsClient client(server_->port());
    SSL_set_ciphersuites(client.ssl(), suite);
    ASSERT_TRUE(client.Handshake());
    ExpectFile(client, "first");
    file.MakeCold();
    ExpectFile(client, Content());
    client.socket.Send(client.CloseNotify());
    EXPECT_EQ(client.ReadFrame(), "close_notify");
  }
  if (const absl::Status probe = tls::ProbeKernelTls(); !probe.ok()) GTEST_SKIP() << probe;
  // ChaCha20 is a module of its own.
  EXPECT_GE(metrics_.Value("tls_kernel_offloads_total", R"(listener="T")").value_or(0), 2);
  EXPECT_GT(server_->Metric("network_file_sendfile_bytes_total"), 0);
}

}  // namespace
}  // namespace gyre::testing
