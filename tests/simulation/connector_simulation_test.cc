// A Connector on a simulated ring, against an echo server on another host.
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "engine/network/connector.h"
#include "engine/network/endpoint.h"
#include "engine/network/host_addresses.h"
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
  static constexpr Host kSilentHost = NumberedHost(3);
  static constexpr Host kRefusingHost = NumberedHost(4);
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
    network.Cut(kSilentHost, kClientHost);
    AddNetwork(2);
    scheduler.Add(
        "connector", [this] { return connector_.RunOnce(0) > 0; },
        {.host = kClientHost, .check_invariants = [this] { connector_.CheckInvariants(); }});
  }
  ~ConnectorWorld() override { KillServer(); }

  void Connect(uint16_t port = kServer.port) {
    connection_ = *connector_.Connect(*ToSocketAddress({"", HostText(kServer.host), port}));
  }
  void ConnectToOneOf(const std::shared_ptr<HostAddresses>& host) {
    connection_ = *connector_.ConnectToOneOf(host, nullptr);
  }
  std::string peer_host() const { return connector_.peer(connection_).host(); }
  void Close() { connector_.Close(connection_); }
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

std::shared_ptr<HostAddresses> AddressesOf(const std::vector<Host>& hosts) {
  std::vector<SocketAddress> addresses;
  addresses.reserve(hosts.size());
  for (const Host host : hosts) {
    addresses.push_back(*ToSocketAddress({"", HostText(host), ConnectorWorld::kServer.port}));
  }
  return std::make_shared<HostAddresses>(std::move(addresses));
}

std::vector<Host> FailingHosts(ConnectorWorld& world) {
  std::vector<Host> hosts(1 + world.random.Below(4));
  for (Host& each : hosts) {
    each = world.random.Below(2) == 0 ? ConnectorWorld::kRefusingHost : ConnectorWorld::kSilentHost;
  }
  return hosts;
}

TEST(ConnectorSimulationTest, AddressesThatFailDelayOnlyTheFirstConnection) {
  ForEachSeed(0, 60, [](uint64_t seed) {
    ConnectorWorld world(seed);
    std::vector<Host> hosts = FailingHosts(world);
    hosts.push_back(ConnectorWorld::kServer.host);
    const std::shared_ptr<HostAddresses> host = AddressesOf(hosts);
    world.ConnectToOneOf(host);
    world.Send("hello");
    ASSERT_TRUE(world.AwaitFrames(1));
    world.Close();
    world.ConnectToOneOf(host);
    EXPECT_EQ(world.peer_host(), HostText(ConnectorWorld::kServer.host));
  });
}

TEST(ConnectorSimulationTest, ASilentAddressIsTriedAgain) {
  ForEachSeed(0, 30, [](uint64_t seed) {
    ConnectorWorld world(seed);
    world.network.Cut(ConnectorWorld::kServer.host, ConnectorWorld::kClientHost);
    world.ConnectToOneOf(AddressesOf({ConnectorWorld::kServer.host, ConnectorWorld::kSilentHost}));
    const auto has_moved = [&] {
      return world.peer_host() == HostText(ConnectorWorld::kSilentHost);
    };
    ASSERT_TRUE(world.scheduler.RunUntil(has_moved, 1'000'000));
    world.network.Heal(ConnectorWorld::kServer.host, ConnectorWorld::kClientHost);
    world.Send("hello");
    EXPECT_TRUE(world.AwaitFrames(1));
  });
}

TEST(ConnectorSimulationTest, ARefusingAddressIsTriedAgainWhileAnotherIsSilent) {
  ForEachSeed(0, 30, [](uint64_t seed) {
    ConnectorWorld world(seed);
    world.ConnectToOneOf(AddressesOf({ConnectorWorld::kRefusingHost, ConnectorWorld::kSilentHost}));
    const auto has_moved = [&] {
      return world.peer_host() == HostText(ConnectorWorld::kSilentHost);
    };
    ASSERT_TRUE(world.scheduler.RunUntil(has_moved, 1'000'000));
    world.network.Listen(ConnectorWorld::kServer.port, ConnectorWorld::kRefusingHost);
    EXPECT_TRUE(world.scheduler.RunUntil([&] { return world.connected; }, 1'000'000));
  });
}

TEST(ConnectorSimulationTest, AnAddressThatAcceptsIsLeftIfItOwesAnAnswer) {
  for (const bool sends : {false, true}) {
    ConnectorWorld world(4);
    const std::shared_ptr<HostAddresses> host =
        AddressesOf({ConnectorWorld::kServer.host, ConnectorWorld::kSilentHost});
    world.scheduler.Pause(ConnectorWorld::kServer.host);
    world.ConnectToOneOf(host);
    ASSERT_TRUE(world.scheduler.RunUntil([&] { return world.connected; }, 1'000'000));
    if (sends) world.Send("hello");
    world.Close();
    EXPECT_EQ(host->first_index(), sends ? 1u : 0u);
  }
}

TEST(ConnectorSimulationTest, AllAddressesShareTheDeadlineAndRefusalsAreNamed) {
  ConnectorWorld world(5);
  world.ConnectToOneOf(AddressesOf({ConnectorWorld::kSilentHost, ConnectorWorld::kRefusingHost}));
  EXPECT_EQ(world.AwaitClosed().message(),
            HostText(ConnectorWorld::kRefusingHost) + ":7000: connect: Connection refused, then " +
                HostText(ConnectorWorld::kSilentHost) + ":7000: connect: no answer within 200 ms");
}

TEST(ConnectorSimulationTest, ACloseAmongTheAddressesLeavesNoSocket) {
  ForEachSeed(0, 60, [](uint64_t seed) {
    ConnectorWorld world(seed);
    world.ConnectToOneOf(AddressesOf(FailingHosts(world)));
    world.GoOn(world.random.Below(100));
    world.Close();
    world.AwaitClosed().IgnoreError();
    EXPECT_EQ(world.network.open_sockets(), 1u) << "the listener alone";
  });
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
