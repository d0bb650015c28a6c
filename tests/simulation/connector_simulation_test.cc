// A Connector on a simulated ring, against an echo server on another host.
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/network/connector.h"
#include "engine/network/endpoint.h"
#include "gtest/gtest.h"
#include "tests/simulation/sim_answers.h"
#include "tests/simulation/sim_ring.h"
#include "tests/simulation/sim_run.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/simulation/sim_server.h"

namespace gyre::sim {
namespace {

class ConnectorWorld final : public SimRun, private RequestHandler, private ConnectorEvents {
 public:
  static constexpr Host kClientHost = NumberedHost(1);
  static constexpr Address kServer = {NumberedHost(2), 7000};
  static constexpr int64_t kConnectTimeoutMs = 200;

  explicit ConnectorWorld(uint64_t seed)
      : SimRun(seed),
        server_(random.Next(), ServerOptions(random.Next()), clock, network),
        ring_(random.Next(), {}, network, kClientHost),
        connector_(ring_, clock, decoder_, *this,
                   {.connect_timeout_ns = kConnectTimeoutMs * 1'000'000,
                    .receive_buffer_bytes = 256,
                    .receive_buffer_count = 4}) {
    server_.Start(*this, scheduler);
    EXPECT_TRUE(connector_.Attach().ok());
    AddNetwork(2);
    scheduler.Add(
        "connector", [this] { return connector_.RunOnce(0) > 0; },
        {.host = kClientHost, .check_invariants = [this] { connector_.CheckInvariants(); }});
  }
  ~ConnectorWorld() override { KillServer(); }

  void Connect(uint16_t port = kServer.port) {
    connection_ = *connector_.Connect(*ToSocketAddress({"", HostText(kServer.host), port}));
  }
  void Send(const std::string& payload) {
    EXPECT_TRUE(connector_.Send(connection_, Framed(payload)));
  }
  bool AwaitFrames(size_t count) {
    return scheduler.RunUntil([&] { return frames.size() == count; }, 1'000'000);
  }
  // The reason for which the connection ended; OK if the connection goes on.
  absl::Status AwaitClosed() {
    scheduler.RunUntil([this] { return connector_.connection_count() == 0; }, 1'000'000);
    return closed_;
  }
  void KillServer() {
    network.DropHost(kServer.host);
    server_.Halt();
  }

  std::vector<std::string> frames;
  bool connected = false;

 private:
  static SimServerOptions ServerOptions(uint64_t seed) {
    SimServerOptions options = SimServerOptions::Tight(seed);
    options.port = kServer.port;
    options.actors.host = kServer.host;
    return options;
  }

  void Start(RequestPtr request) override {
    const std::string answer = Framed(request->frame());
    request.Reply(NetworkSend(Buffer::CopyOf(answer)));
  }
  void OnConnected(ConnectionHandle) override { connected = true; }
  void OnFrame(ConnectionHandle, absl::string_view payload) override {
    frames.emplace_back(payload);
  }
  void OnClosed(ConnectionHandle, const absl::Status& why) override { closed_ = why; }

  const Int32LengthPrefixed decoder_{1 << 20};
  absl::Status closed_;
  ConnectionHandle connection_;
  SimServer server_;
  SimRing ring_;
  Connector connector_;
};

TEST(ConnectorSimulationTest, FramesComeBackWholeAndInOrder) {
  ForEachSeed(0, 30, [](uint64_t seed) {
    ConnectorWorld world(seed);
    world.Connect();
    std::vector<std::string> sent;
    for (char letter = 'a'; letter < 'k'; ++letter) {
      world.Send(sent.emplace_back(1 + world.random.Below(3000), letter));
    }
    ASSERT_TRUE(world.AwaitFrames(sent.size()));
    EXPECT_TRUE(world.frames == sent);
  });
}

TEST(ConnectorSimulationTest, APortWithoutAListenerRefuses) {
  ConnectorWorld world(1);
  world.Connect(ConnectorWorld::kServer.port + 1);
  EXPECT_TRUE(absl::IsUnavailable(world.AwaitClosed()));
  EXPECT_FALSE(world.connected);
  EXPECT_EQ(world.network.open_sockets(), 1u) << "the listener alone";
}

TEST(ConnectorSimulationTest, AConnectAcrossACutMeetsItsDeadline) {
  ConnectorWorld world(2);
  world.network.Cut(ConnectorWorld::kServer.host, ConnectorWorld::kClientHost);
  world.Connect();
  EXPECT_TRUE(absl::IsDeadlineExceeded(world.AwaitClosed()));
  EXPECT_GE(world.clock.NowMs(), ConnectorWorld::kConnectTimeoutMs);
  EXPECT_EQ(world.network.open_sockets(), 1u) << "the listener alone";
}

TEST(ConnectorSimulationTest, APausedServerIsConnectedToButAnswersOnlyLater) {
  ConnectorWorld world(3);
  world.scheduler.Pause(ConnectorWorld::kServer.host);
  world.Connect();
  world.Send("hello");
  world.GoOn(3000);
  EXPECT_TRUE(world.connected);
  EXPECT_TRUE(world.frames.empty());
  world.scheduler.Resume(ConnectorWorld::kServer.host);
  EXPECT_TRUE(world.AwaitFrames(1));
}

// In some seeds the multishot receive misses the reset, and only the watch of a quiet connection
// finds it.
TEST(ConnectorSimulationTest, TheDeathOfTheServerIsNoticedOnAQuietConnection) {
  ForEachSeed(0, 8, [](uint64_t seed) {
    ConnectorWorld world(seed);
    world.Connect();
    world.Send("hello");
    ASSERT_TRUE(world.AwaitFrames(1));
    world.KillServer();
    EXPECT_TRUE(absl::IsUnavailable(world.AwaitClosed()));
    EXPECT_EQ(world.network.open_sockets(), 0u);
  });
}

}  // namespace
}  // namespace gyre::sim
