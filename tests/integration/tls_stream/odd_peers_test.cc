// Handshakes that succeed in unusual ways, and peers that break the protocol.
#include <openssl/ssl.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/integration/tls_stream/tls_harness.h"

namespace gyre::testing {
namespace {

using TlsPeerTest = TlsServerTest;
INSTANTIATE_TEST_SUITE_P(Modes, TlsPeerTest,
                         ::testing::Values(NetworkMode{"", Dispatch::kPool},
                                           NetworkMode{"all", Dispatch::kInline},
                                           NetworkMode{"epoll", Dispatch::kPool}),
                         NameOfMode);

void TellPrincipal(RequestPtr request) {
  const std::string principal(request->session().principal());
  ReplyFramed(std::move(request), principal);
}

TEST_P(TlsPeerTest, PlaintextClientGetsKafkasAlert) {
  Start();
  Client client(server_->port());
  client.SendFrame("a request");
  EXPECT_EQ(client.Read(100), std::string("\x15\x03\x03\x00\x02\x02\x50", 7));
  EXPECT_TRUE(AwaitHandshakes("plaintext", 1));
}

TEST_P(TlsPeerTest, TlsClientOnAPlainPortReportsAWrongVersion) {
  const auto plain = Serve(Echo);
  TlsClient client(plain->port());
  EXPECT_FALSE(client.Handshake());
  EXPECT_EQ(client.ending, "wrong version number");
}

TEST_P(TlsPeerTest, OldVersionGetsItsAlert) {
  Start();
  TlsClient client(server_->port(), TLS1_1_VERSION);
  SSL_set_cipher_list(client.ssl(), "ALL:@SECLEVEL=0");
  EXPECT_FALSE(client.Handshake());
  EXPECT_EQ(client.ending, "tlsv1 alert protocol version");
  EXPECT_TRUE(AwaitHandshakes("failed", 1));
}

TEST_P(TlsPeerTest, OnlyAValidCertificateNamesThePrincipal) {
  tls_options_.client_auth = ClientAuth::kRequired;
  tls_options_.principal_mapping_rules = "RULE:^CN=(alice)$/$1/";
  Start(TellPrincipal);
  const auto answer_to = [&](const TestCertificate& certificate) {
    TlsClient client(server_->port());
    client.Present(certificate);
    EXPECT_TRUE(client.Handshake());
    return client.Ask("");
  };
  EXPECT_EQ(answer_to(TestAuthority().Issue({.common_name = "alice"})), "User:alice");
  EXPECT_EQ(answer_to(TestAuthority().Issue({.common_name = "unmapped"})), "cut off");
  EXPECT_EQ(answer_to(TestCertificate::Authority("Other").Issue()), "tlsv1 alert unknown ca");
  EXPECT_TRUE(answer_to(TestAuthority().Issue({.first_day = -9, .last_day = -1}))
                  .ends_with("alert certificate expired"));
  EXPECT_EQ(Connect().Ask(""), "tlsv13 alert certificate required");
  EXPECT_TRUE(AwaitHandshakes("failed", 4));
}

TEST_P(TlsPeerTest, ResumedSessionKeepsItsPrincipal) {
  tls_options_.client_auth = ClientAuth::kRequired;
  Start(TellPrincipal);
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    TlsClient first(server_->port(), version);
    first.Present(TestAuthority().Issue({.common_name = "alice"}));
    ASSERT_TRUE(first.Handshake());
    EXPECT_EQ(first.Ask(""), "User:CN=alice");
    TlsClient second(server_->port(), version);
    SSL_set_session(second.ssl(), SSL_get_session(first.ssl()));
    ASSERT_TRUE(second.Handshake());
    EXPECT_EQ(second.Ask(""), "User:CN=alice");
  }
  EXPECT_TRUE(AwaitHandshakes("full", 2));
  EXPECT_TRUE(AwaitHandshakes("resumed", 2));
}

TEST_P(TlsPeerTest, HandshakeDoesNotReplaceARequiredLogin) {
  Start(
      [](RequestPtr request) {
        const bool complete = request->session().login()->complete();
        ReplyFramed(std::move(request), complete ? "known" : "unknown");
      },
      [](SocketServerOptions& options) { options.listeners[0].login.required = true; });
  EXPECT_EQ(Connect().Ask(""), "unknown");
}

TEST_P(TlsPeerTest, DrippingHandshakeEndsAtTheDeadline) {
  Start(Echo, [](SocketServerOptions& options) { options.listeners[0].login.timeout_ms = 50; });
  Client client(server_->port());
  client.Send("\x16\x03\x01\x3f\xff");
  for (int i = 0; i < 2000 && !client.Readable(10); ++i) client.Send("x");
  EXPECT_TRUE(client.AtEnd());
  EXPECT_TRUE(AwaitHandshakes("timeout", 1));
}

TEST_P(TlsPeerTest, UnfinishedHandshakeCountsInTheMemoryBudget) {
  Start();
  TlsClient client = Connect();
  EXPECT_GT(HeldBytes(), 40'000);
  client.socket.Reset();
  EXPECT_TRUE(AwaitHandshakes("abandoned", 1));
}

TEST_P(TlsPeerTest, StalledHandshakesPushOutNeitherAKnownNorANewClient) {
  Held held;
  Start(
      [&](RequestPtr request) {
        if (request->frame() == "hold") return held.Add(std::move(request));
        Echo(std::move(request));
      },
      [](SocketServerOptions& options) {
        options.num_network_threads = 1;
        options.processor.connection.max_in_flight_requests_per_connection = 1;
        options.processor.connection.response_budget_bytes = int64_t{1} << 20;
      });
  // This client holds more than any handshake does.
  const std::string ahead(60'000, 'x');
  TlsClient known = Connect();
  known.SendFrame("hold");
  ASSERT_TRUE(held.Await(1));
  known.SendFrame(ahead);
  EXPECT_TRUE(AwaitTrue([&] { return HeldBytes() == 60'004; }));
  std::deque<TlsClient> stalled;
  for (int i = 0; i < 30; ++i) stalled.push_back(Connect());
  EXPECT_TRUE(stalled.front().socket.AtEnd());
  EXPECT_EQ(Connect().Ask("new"), "new");
  held.TakeAll()[0].ReplyNothing();
  EXPECT_TRUE(known.ReadFrame() == ahead);
}

TEST_P(TlsPeerTest, ReceiveOfALargeFrameCountsAndShrinksWithTheBudget) {
  struct Watch {
    TestServer* server = nullptr;
    std::atomic<int64_t> peak_bytes{0};
  };
  const auto peak_with = [&](int64_t budget_bytes) {
    Start([](RequestPtr request) { ReplyFramed(std::move(request), "taken"); },
          [&](SocketServerOptions& options) {
            options.num_network_threads = 1;
            options.processor.connection.receive_ahead_bytes = 0;
            options.processor.connection.response_budget_bytes = budget_bytes;
          });
    Watch watch = {.server = server_.get()};
    // OpenSSL reports each record while the receive's buffer is held.
    listener_->context->Customize([&](SSL_CTX* context) {
      SSL_CTX_set_msg_callback_arg(context, &watch);
      SSL_CTX_set_msg_callback(context, [](int, int, int, const void*, size_t, SSL*, void* to) {
        Watch& own = *static_cast<Watch*>(to);
        const int64_t bytes = own.server->Metric("network_response_memory_bytes");
        if (bytes > own.peak_bytes) own.peak_bytes = bytes;
      });
    });
    EXPECT_EQ(Connect().Ask(std::string(600'000, 'x')), "taken");
    TearDown();
    return watch.peak_bytes.load();
  };
  EXPECT_GT(peak_with(int64_t{256} << 20), 200'000);
  EXPECT_LT(peak_with(int64_t{512} << 10), 100'000);
}

TEST_P(TlsPeerTest, StalledReadersCountTheirWholePiecesAndShrinkTheNext) {
  constexpr int64_t kLargePieceBytes = 240 << 10;
  constexpr int kReaders = 100;
  const Buffer answer = Buffer::CopyOf(std::string(4 << 20, 'x'));
  Start(
      [answer](RequestPtr request) {
        NetworkSend send;
        send.AppendCached(answer);  // So only the encrypted pieces count.
        request.Reply(std::move(send));
      },
      [](SocketServerOptions& options) { options.num_network_threads = 1; });
  std::deque<TlsClient> readers;
  for (int i = 0; i < kReaders; ++i) {
    readers.push_back(Connect());
    readers.back().SendFrame("all");
    ASSERT_EQ(readers.back().Read(1), "x");
    if (i == 0) EXPECT_TRUE(AwaitTrue([&] { return HeldBytes() >= kLargePieceBytes; }));
  }
  EXPECT_LT(HeldBytes(), kReaders * kLargePieceBytes / 3);
}

TEST_P(TlsPeerTest, OversizedRecordIsRefusedByItsHeader) {
  Start();
  Client early(server_->port());
  early.Send("\x16\x03\x01\xff\xff");
  EXPECT_EQ(early.Read(100), std::string("\x15\x03\x03\x00\x02\x02\x16", 7));
  TlsClient late = Connect(TLS1_2_VERSION);
  late.socket.Send("\x17\x03\x03\xff\xff");
  EXPECT_TRUE(late.socket.AtEnd());
}

TEST_P(TlsPeerTest, DamagedRecordOfALargeFrameReachesNoHandler) {
  Start([](RequestPtr) { ADD_FAILURE(); });
  TlsClient client = Connect();
  std::string wire = client.Seal(Framed(std::string(600'000, 'x')));
  wire.back() ^= 1;
  client.socket.Send(wire);
  EXPECT_TRUE(client.ReadFrame().ends_with("alert bad record mac")) << client.ending;
}

TEST_P(TlsPeerTest, RenegotiationIsRefused) {
  Start();
  TlsClient client = Connect(TLS1_2_VERSION);
  ASSERT_EQ(SSL_renegotiate(client.ssl()), 1);
  SSL_do_handshake(client.ssl());
  client.Flush();
  EXPECT_EQ(client.ReadFrame(), "no renegotiation");
  EXPECT_TRUE(client.socket.AtEnd());
}

TEST_P(TlsPeerTest, KeyUpdatesWithoutDataAreLimited) {
  Start();
  TlsClient client = Connect();
  for (int i = 0; i < 32; ++i) client.socket.Send(client.KeyUpdate());
  EXPECT_EQ(client.Ask("served"), "served");
  for (int i = 0; i < 33; ++i) client.socket.Send(client.KeyUpdate());
  EXPECT_EQ(client.Ask("served"), "cut off");
}

TEST_P(TlsPeerTest, DrainDoesNotWaitForQueuedHellos) {
  stream_options_.handshake_threads = 1;
  Start();
  std::atomic<bool> pool_is_held{false};
  listener_->context->Customize([&](SSL_CTX* context) {
    const auto hold = [](SSL*, int*, void* flag) {
      auto& is_held = *static_cast<std::atomic<bool>*>(flag);
      is_held = true;
      is_held.wait(true);
      return SSL_CLIENT_HELLO_SUCCESS;
    };
    SSL_CTX_set_client_hello_cb(context, hold, &pool_is_held);
  });
  TlsClient first(server_->port());
  first.Feed("");
  const std::string hello = first.TakeWire();
  first.socket.Send(hello);
  EXPECT_TRUE(AwaitTrue([&] { return pool_is_held.load(); }));
  // This record waits for the pool like a hello, but would not reach the callback.
  const std::string beginning = {22, 3, 1, 0, 4, 1, 0, 1, 0};
  Client queued(server_->port());
  queued.Send(beginning);
  EXPECT_TRUE(server_->AwaitMetric("network_received_bytes_total", std::ssize(hello + beginning)));
  server_->server().BeginDrain();
  EXPECT_TRUE(AwaitHandshakes("abandoned", 1));
  pool_is_held = false;
  pool_is_held.notify_one();
  server_.reset();
}

TEST_P(TlsPeerTest, ServerStopsAmidHandshakes) {
  Start();
  TlsPeer peer;
  peer.Feed("");
  const std::string hello = peer.TakeWire();
  constexpr int kClients = 100;
  std::vector<Client> clients;
  clients.reserve(kClients);
  for (int i = 0; i < kClients; ++i) clients.emplace_back(server_->port());
  ASSERT_TRUE(server_->AwaitMetric("network_connections_accepted_total", kClients));
  for (Client& client : clients) client.Send(hello);
  server_.reset();
  EXPECT_TRUE(AwaitHandshakes("abandoned", kClients));
}

}  // namespace
}  // namespace gyre::testing
