// Large frames are received where they stay.
#include <cstdint>
#include <deque>
#include <iterator>
#include <string>
#include <utility>

#include "engine/concurrent/poll_until.h"
#include "gtest/gtest.h"
#include "tests/integration/network_harness.h"

namespace gyre::testing {
namespace {

TEST(LargeFrameTest, OnlyTheFirstReceiveBufferOfEachFrameIsCopied) {
  constexpr int64_t kFrames = 20;
  constexpr char kCopied[] = "network_receive_assembled_bytes_total";
  const std::string payload = Pattern(1'000'000, 1);
  // The slab could hold this frame.
  const std::string smaller = Pattern(100'000, 2);
  for (const char* disabled : {"", "all", "epoll"}) {
    TestServer server(disabled, [&](RequestPtr request) {
      const bool is_whole = request->frame() == payload || request->frame() == smaller;
      ReplyFramed(std::move(request), is_whole ? "whole" : "other");
    });
    Client client(server.port());
    // The first large frame comes as a surprise to the connection's receive.
    client.SendFrame(payload);
    ASSERT_EQ(client.ReadFrame(), "whole");
    const int64_t copied_before = server.Metric(kCopied);
    EXPECT_GT(copied_before, 0);

    for (int i = 0; i < kFrames; ++i) client.SendFrame(i % 3 == 0 ? payload : smaller);
    for (int i = 0; i < kFrames; ++i) ASSERT_EQ(client.ReadFrame(), "whole");
    EXPECT_LE(server.Metric(kCopied) - copied_before, kFrames * 16 * 1024);

    client.Send(Framed("small") + Framed("small"));
    for (int i = 0; i < 2; ++i) EXPECT_EQ(client.ReadFrame(), "other");
  }
}

TEST(LargeFrameTest, ASmallerFrameTakesNoRangeWhileManyBytesOfRangesAreLent) {
  constexpr char kLent[] = "gyre_large_ranges_lent_bytes";
  Held held;
  TestServer server("", [&](RequestPtr request) { held.Add(std::move(request)); });
  Client client(server.port());
  client.SendFrame(Pattern(1'000'000, 1));
  ASSERT_TRUE(held.Await(1));
  for (RequestPtr& request : held.TakeAll()) ReplyFramed(std::move(request), "done");
  ASSERT_EQ(client.ReadFrame(), "done");

  // Above a sixteenth of the cache.
  Client other(server.port());
  other.SendFrame(Pattern(20'000'000, 2));
  EXPECT_TRUE(held.Await(1));
  const int64_t lent_before = server.Metric(kLent);
  client.SendFrame(Pattern(100'000, 3));
  EXPECT_TRUE(held.Await(2));
  EXPECT_LE(server.Metric(kLent), lent_before);
  for (RequestPtr& request : held.TakeAll()) ReplyFramed(std::move(request), "done");
}

TEST(LargeFrameTest, ASmallerFrameBehindALargeOneDoesNotWaitForStalledPeers) {
  TestServer server("", Echo, [](SocketServerOptions& options) {
    options.processor.connection.socket_request_max_bytes = 2'000'000;
    options.processor.connection.receive_ahead_bytes = 256 << 10;
    options.queued_max_request_bytes = 2'500'000;
  });
  const std::string large = Pattern(300'000, 1);
  Client client(server.port());
  client.SendFrame(large);
  ASSERT_TRUE(client.ReadFrame() == large);

  // These frames fill the share of partial requests.
  const std::string unfinished = Framed(Pattern(1'090'000, 2)).substr(0, 1'085'000);
  std::deque<Client> stalled;
  for (int i = 0; i < 2; ++i) stalled.emplace_back(server.port()).Send(unfinished);
  ASSERT_TRUE(server.AwaitMetric("network_received_bytes_total",
                                 std::ssize(Framed(large)) + 2 * std::ssize(unfinished)));
  const std::string smaller = Pattern(100'000, 3);
  client.SendFrame(smaller);
  EXPECT_TRUE(client.ReadFrame() == smaller);
  // A wait would have ended with the close of a stalled peer.
  for (Client& peer : stalled) {
    peer.Send(std::string(5'004, 'x'));
    EXPECT_EQ(peer.ReadFrame().size(), 1'090'000U);
  }
}

TEST(LargeFrameTest, ThePagesOfManyFramesAreKeptUntilTheServerIsIdle) {
  constexpr int64_t kFrames = 12;
  constexpr char kCached[] = "gyre_large_ranges_cached_bytes";
  const std::string payload = Pattern(1'000'000, 1);
  Held held;
  TestServer server("", [&](RequestPtr request) { held.Add(std::move(request)); });
  std::deque<Client> clients;
  for (int i = 0; i < kFrames; ++i) clients.emplace_back(server.port()).SendFrame(payload);
  EXPECT_TRUE(held.Await(kFrames));
  for (RequestPtr& request : held.TakeAll()) ReplyFramed(std::move(request), "done");

  EXPECT_TRUE(server.AwaitMetric(kCached, kFrames * std::ssize(payload)));
  for (Client& client : clients) EXPECT_EQ(client.ReadFrame(), "done");
  EXPECT_TRUE(PollUntil([&] { return server.Metric(kCached) == 0; }, 40'000));
}

}  // namespace
}  // namespace gyre::testing
