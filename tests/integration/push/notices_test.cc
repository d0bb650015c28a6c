// A connection's life as its handler sees it.
#include <atomic>
#include <utility>

#include "engine/network/socket_server.h"
#include "gtest/gtest.h"
#include "tests/integration/push/push_harness.h"

namespace gyre::testing {
namespace {

class NoticesTest : public PushTest {};
INSTANTIATE_TEST_SUITE_P(Modes, NoticesTest, AllNetworkModes(), NameOfMode);

TEST_P(NoticesTest, ServerSpeaksFirstAndNoticesSurroundTheRequests) {
  handler_->on_open = [](const Handle& connection) { connection.Send(Framed("hello")); };
  Start();
  Peer peer = Connect();
  EXPECT_EQ(peer.client.ReadFrame(), "hello");
  peer.client.Send(Framed("a") + Framed("b"));
  peer.client.FinishSending();
  EXPECT_EQ(peer.client.Read(100), Framed("a") + Framed("b"));
  EXPECT_EQ(LifeOf(peer.handle), "open, request, request, half-close, peer closed");
  EXPECT_TRUE(handler_->everyone.empty());
}

TEST_P(NoticesTest, HalfClosedConnectionMayKeepSending) {
  handler_->after_half_close = AfterHalfClose::kKeepSending;
  Start();
  Peer peer = Connect();
  peer.client.FinishSending();
  ASSERT_TRUE(AwaitTrue([&] { return peer.handle->half_closed.load(); }));
  for (const char* text : {"one", "two"}) {
    EXPECT_TRUE(peer.handle.Send(text));
    EXPECT_EQ(peer.client.Read(3), text);
  }
  peer.handle.Close();
  EXPECT_EQ(LifeOf(peer.handle), "open, half-close, closed by the handler");
}

TEST_P(NoticesTest, CloseSendsEarlierPushesAndStartsNoFurtherRequest) {
  handler_->on_request = [](const Handle& connection, RequestPtr request) {
    request.ReplyNothing();
    connection.Send("denied");
    connection.Close();
    EXPECT_FALSE(connection.Send("late"));
  };
  Start();
  Peer peer = Connect();
  peer.client.Send(Framed("login") + Framed("delete"));
  EXPECT_EQ(peer.client.Read(100), "denied");
  EXPECT_EQ(LifeOf(peer.handle), "open, request, closed by the handler");
}

TEST_P(NoticesTest, ResetIsToldWhileARequestIsHeld) {
  HoldRequests();
  Start();
  Peer peer = Connect();
  peer.client.SendFrame("wait");
  ASSERT_TRUE(held_.Await(1));
  peer.client.Reset();
  EXPECT_EQ(LifeOf(peer.handle), "open, request, reset");
  held_.TakeAll()[0].ReplyNothing();
}

TEST_P(NoticesTest, SilentPeerIsIdle) {
  Start([](SocketServerOptions& options) {
    options.processor.connection.connections_max_idle_ms = 10;
  });
  EXPECT_EQ(LifeOf(Connect().handle), "open, idle");
}

TEST_P(NoticesTest, InvalidFrameIsRefused) {
  Start();
  Peer peer = Connect();
  peer.client.Send("\xff\xff\xff\xff");
  EXPECT_EQ(LifeOf(peer.handle), "open, refused");
}

TEST_P(NoticesTest, DisplacedConnectionIsShed) {
  Start([](SocketServerOptions& options) {
    options.listeners[0].max_connections = 1;
    options.listeners[0].when_full = ListenerOptions::WhenFull::kShed;
  });
  const Peer first = Connect();
  const Peer second = Connect();
  EXPECT_EQ(LifeOf(first.handle), "open, shed");
}

TEST_P(NoticesTest, TakeoverEndsWithEveryPushAndAGoodbye) {
  Start();
  Peer peer = Connect();
  peer.client.SendFrame("join");
  ASSERT_EQ(peer.client.ReadFrame(), "join");
  peer.handle.Send(Framed(Pattern(kStallBytes, 1)));

  SocketServerOptions options;
  options.listeners.resize(1);
  options.listeners[0].endpoint = server_->server().bound_endpoints()[0];
  options.num_network_threads = 1;
  options.slab_bytes = 0;
  DiaryHandler next_handler;
  SocketServer next(options, next_handler);
  auto sockets = server_->server().DuplicateListenSockets();
  ASSERT_TRUE(sockets.ok());
  next.AdoptListenSockets(*std::move(sockets));
  ASSERT_TRUE(next.Start().ok());
  server_->server().BeginDrain();

  EXPECT_TRUE(peer.client.ReadFrame() == Pattern(kStallBytes, 1));
  EXPECT_EQ(peer.client.Read(100), Framed("goodbye"));
  EXPECT_EQ(LifeOf(peer.handle), "open, request, drained");
  EXPECT_TRUE(server_->server().Drain(20'000));
  server_->server().Stop();
  Client again(server_->port());
  next_handler.TakeOpened().Send("welcome");
  EXPECT_EQ(again.Read(7), "welcome");
}

TEST_P(NoticesTest, HandleOutlivesServerAndHandler) {
  Start();
  const Peer peer = Connect();
  peer.handle.Send(Pattern(kStallBytes, 1));
  server_.reset();
  handler_.reset();
  EXPECT_EQ(peer.handle->events, "open, stopped");
  EXPECT_FALSE(peer.handle.Send("late"));
  EXPECT_FALSE(peer.handle.NotifyWhenSent());
  peer.handle.Close();
}

TEST_P(NoticesTest, ConnectionOutlivesItsHandles) {
  Start();
  Peer peer = Connect();
  EXPECT_TRUE(handler_->everyone.Remove(std::exchange(peer.handle, {})));
  EXPECT_FALSE(peer.handle.Send("nowhere"));
  peer.client.SendFrame("alive");
  EXPECT_EQ(peer.client.ReadFrame(), "alive");
}

TEST_P(NoticesTest, BlockedHandlerDelaysOnlyItsOwnCloseNotice) {
  std::atomic<bool> released{false};
  handler_->on_request = [&](const Handle& connection, RequestPtr request) {
    if (request->frame() == "block") {
      connection.Send("stuck");
      released.wait(false);
    }
    Echo(std::move(request));
  };
  Start();
  Peer stuck = Connect();
  Peer other = Connect();
  stuck.client.SendFrame("block");
  EXPECT_EQ(stuck.client.Read(5), "stuck");
  stuck.client.Reset();
  EXPECT_TRUE(server_->AwaitConnections(1));
  other.client.SendFrame("served");
  EXPECT_EQ(other.client.ReadFrame(), "served");
  EXPECT_FALSE(stuck.handle->closed);
  released = true;
  released.notify_all();
  EXPECT_EQ(LifeOf(stuck.handle), "open, request, reset");
}

}  // namespace
}  // namespace gyre::testing
