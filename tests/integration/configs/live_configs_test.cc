// Kafka clients change the live flags of a server with real threads, wired as in gyred.
#include <cstdint>
#include <memory>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "engine/concurrent/poll_until.h"
#include "engine/network/socket_server.h"
#include "gflags/gflags.h"
#include "gtest/gtest.h"
#include "tests/integration/broker_harness.h"
#include "tests/unit/broker/controller/config_calls.h"
#include "tools/gyred/gyred_flags.h"
#include "tools/gyred/live_flags.h"

namespace gyre {
namespace {

constexpr ErrorCode kOk = ErrorCode::kNone;
constexpr ErrorCode kRefused = ErrorCode::kInvalidRequest;

class LiveConfigsTest : public ::testing::Test, public ConfigCalls<LiveConfigsTest> {
 public:
  LiveConfigsTest() : ConfigCalls(this) {}

  template <typename Message>
  typename Message::Response Call(const Message& message, int16_t version) {
    return client_->Call(message, version);
  }

 protected:
  void SetUp() override { Restart(); }
  void TearDown() override { Stop(); }

  // Starts on the same data with fresh flags, as a new process would.
  void Restart(FlagValues flags = {}) {
    Stop();
    saver_ = std::make_unique<gflags::FlagSaver>();
    flags.insert({{"log_dirs", harness_.options.broker.log_dir},
                  {"listeners", "PLAINTEXT://127.0.0.1:0"},
                  {"num_io_threads", "1"},
                  {"num_network_threads", "1"}});
    for (const auto& [name, value] : flags) ASSERT_TRUE(registry_.SetBeforeStart(name, value).ok());
    auto options = OptionsFromFlags(registry_);
    ASSERT_TRUE(options.ok()) << options.status();
    live_ = std::make_unique<LiveFlags>(registry_, *options);
    options->broker.config.server_flags = live_.get();
    harness_.server = std::make_unique<BrokerServer>(*options);
    ASSERT_TRUE(server().Recover().ok());
    live_->OnRecovered(server());
    idle_ms_before_serving_ = network().connection_options().connections_max_idle_ms;
    ASSERT_TRUE(server().Start().ok());
    live_->OnServing();
    client_ = std::make_unique<Client>(harness_.port());
  }
  void Stop() {
    client_.reset();
    if (harness_.server == nullptr) return;
    network().BeginDrain();
    live_->Stop();
    EXPECT_TRUE(harness_.Stop().ok());
    saver_.reset();
  }
  BrokerServer& server() const { return *harness_.server; }
  SocketServer& network() const { return server().network(); }
  bool ReachesNetworkThreads(int count) const {
    return PollUntil([&] { return network().network_threads() == count; }, 60'000);
  }

  std::unique_ptr<gflags::FlagSaver> saver_;
  FlagRegistry registry_{AllFlagGroups()};
  std::unique_ptr<LiveFlags> live_;
  BrokerHarness harness_;
  std::unique_ptr<Client> client_;
  int64_t idle_ms_before_serving_ = 0;
};

TEST_F(LiveConfigsTest, DeletingUncoversTheValueOfAllBrokersAndThenTheFlag) {
  Restart({{"drain_timeout_ms", "4000"}});
  ASSERT_EQ(Alter(kThisBroker, {Set("drain.timeout.ms", "2000")}), kOk);
  ASSERT_EQ(Alter(kAllBrokers, {Set("drain.timeout.ms", "3000")}), kOk);
  EXPECT_EQ(server().drain_timeout_ms(), 2000);
  EXPECT_EQ(Synonyms(kThisBroker, "drain.timeout.ms"),
            "drain.timeout.ms=2000 (2), drain.timeout.ms=3000 (3), drain.timeout.ms=4000 (4), "
            "drain.timeout.ms=30000 (5)");
  ASSERT_EQ(Alter(kThisBroker, {Unset("drain.timeout.ms")}), kOk);
  EXPECT_EQ(server().drain_timeout_ms(), 3000);
  ASSERT_EQ(Replace(kAllBrokers, {}), kOk);
  EXPECT_EQ(server().drain_timeout_ms(), 4000);
}

TEST_F(LiveConfigsTest, AStoredLimitHoldsBeforeTheFirstClient) {
  ASSERT_EQ(Alter(kThisBroker, {Set("connections.max.idle.ms", "777000")}), kOk);
  Restart();
  EXPECT_EQ(idle_ms_before_serving_, 777000);
}

TEST_F(LiveConfigsTest, ARestartAndADeletionReachDistantThreadCounts) {
  for (const char* count : {"2", "4", "5"}) {
    ASSERT_EQ(Alter(kThisBroker, {Set("num.io.threads", count), Set("num.network.threads", count)}),
              kOk);
  }
  EXPECT_EQ(network().handler_threads(), 5);
  Restart();
  EXPECT_EQ(network().handler_threads(), 5);
  EXPECT_EQ(network().network_threads(), 5);
  ASSERT_EQ(Replace(kThisBroker, {}), kOk);
  EXPECT_TRUE(ReachesNetworkThreads(1));
  EXPECT_EQ(network().handler_threads(), 1);
}

TEST_F(LiveConfigsTest, ARestartReachesADistantCountOfOneListener) {
  for (const char* value : {"PLAINTEXT.num_network_threads=2", "PLAINTEXT.num_network_threads=4"}) {
    ASSERT_EQ(Alter(kThisBroker, {Set("listener.overrides", value)}), kOk);
  }
  Restart();
  EXPECT_EQ(network().network_threads(), 4);
}

TEST_F(LiveConfigsTest, AClientCanEndItsOwnNetworkThread) {
  Restart({{"num_network_threads", "4"}});
  // Each thread gets a connection, and the last connection asks.
  std::unique_ptr<Client> others[3];
  for (std::unique_ptr<Client>& other : others) {
    ASSERT_EQ(Alter(kThisBroker, {}), kOk);
    other = std::make_unique<Client>(harness_.port());
    other.swap(client_);
  }
  ASSERT_EQ(Alter(kThisBroker, {Set("num.network.threads", "2")}), kOk);
  ASSERT_EQ(Alter(kThisBroker, {Set("num.network.threads", "1")}), kOk);
  EXPECT_EQ(Value(kThisBroker, "num.network.threads"), "1 (2)");
  EXPECT_TRUE(ReachesNetworkThreads(1));
}

TEST_F(LiveConfigsTest, ValuesThatTheFlagsPageRefusesAreRefusedAndNotStored) {
  Restart({{"memory_limit_bytes", "400000000"}});
  for (const Edit& edit :
       {Set("num.io.threads", "many"), Set("num.io.threads", "3"), Set("num.network.threads", "7"),
        Set("max.connections", "0"), Set("max.connections.per.ip", "0"),
        Set("max.connections.per.ip.overrides", "127.0.0.1:x"),
        Set("socket.request.max.bytes", "300000000"), Set("file.transfer", "pigeon"),
        Set("request.lane.weights", "fetch:0"),
        Set("listener.overrides", "ADMIN.max_connections=1")}) {
    ExpectRefused(kAllBrokers, edit, kRefused);
  }
  EXPECT_EQ(Alter(kAllBrokers, {Set("num.io.threads", "2"), Set("minloglevel", "9")}), kRefused);
  EXPECT_EQ(Alter(kAllBrokers, {Set("num.io.threads", "2")}, /*validate_only=*/true), kOk);
  EXPECT_TRUE(Describe(kAllBrokers).configs.empty());
  EXPECT_EQ(network().handler_threads(), 1);
}

TEST_F(LiveConfigsTest, ValuesThatNeedEachOtherAreSetRestoredAndDeletedTogether) {
  ASSERT_EQ(Replace(kThisBroker, {{"max.connections.per.ip", "0"},
                                  {"max.connections.per.ip.overrides", "127.0.0.1:9"}}),
            kOk);
  Restart();
  EXPECT_EQ(CurrentFlagValue("max_connections_per_ip"), "0");
  ExpectRefused(kThisBroker, Unset("max.connections.per.ip.overrides"), kRefused);
  EXPECT_EQ(Replace(kThisBroker, {}), kOk);
}

TEST_F(LiveConfigsTest, AnIpv6AddressIsStoredOnlyAsKafkaSpellsIt) {
  ExpectRefused(kThisBroker, Set("max.connections.per.ip.overrides", "[::1]:5"), kRefused);
  EXPECT_EQ(Alter(kThisBroker, {Set("max.connections.per.ip.overrides", "::1:5")}), kOk);
}

TEST_F(LiveConfigsTest, FlagsOfAStartAndOfTheAdminListenerAreReadOnly) {
  ExpectRefused(kThisBroker, Set("num.partitions", "3"), kRefused);
  ExpectRefused(kThisBroker, Set("log.flush.interval.ms", "5"), kRefused);
  ExpectRefused(kThisBroker, Set("admin.writes", "any"), kRefused);
  for (const auto& config : Describe(kThisBroker).configs) {
    EXPECT_TRUE(config.read_only || !absl::StartsWith(config.name, "admin.")) << config.name;
  }
  EXPECT_FALSE(Entry(kThisBroker, "num.io.threads").read_only);
}

TEST_F(LiveConfigsTest, AStoredValueThatNoLongerFitsIsSkippedAndCanBeDeleted) {
  ASSERT_EQ(Replace(kThisBroker, {{"listener.overrides", "PLAINTEXT.max_connections=9"},
                                  {"num.io.threads", "2"}}),
            kOk);
  Restart({{"listeners", "RENAMED://127.0.0.1:0"}});
  EXPECT_EQ(network().handler_threads(), 2);
  EXPECT_EQ(Value(kThisBroker, "listener.overrides"), " (4)");
  EXPECT_EQ(Alter(kThisBroker, {Unset("listener.overrides")}), kOk);
  EXPECT_EQ(Value(kThisBroker, "listener.overrides"), " (5)");
}

TEST_F(LiveConfigsTest, TheLaterOfAChangeOverHttpAndAStoredValueWins) {
  ASSERT_EQ(Alter(kThisBroker, {Set("drain.timeout.ms", "2000")}), kOk);
  ASSERT_TRUE(registry_.Set("drain_timeout_ms", "5000", server()).ok());
  ASSERT_EQ(Alter(kThisBroker, {Set("max.connections", "50")}), kOk);
  EXPECT_EQ(Value(kThisBroker, "drain.timeout.ms"), "5000 (4)");
  ASSERT_EQ(Alter(kThisBroker, {Set("drain.timeout.ms", "2000")}), kOk);
  EXPECT_EQ(server().drain_timeout_ms(), 2000);
}

TEST_F(LiveConfigsTest, AdminWritesNoneKeepsTheFlagsOfTheCommandLine) {
  ASSERT_EQ(Alter(kThisBroker, {Set("num.io.threads", "2")}), kOk);
  Restart({{"admin_writes", "none"}});
  EXPECT_EQ(network().handler_threads(), 1);
  ExpectRefused(kAllBrokers, Set("max.connections", "5"), ErrorCode::kClusterAuthorizationFailed);
  EXPECT_EQ(Replace(kThisBroker, {}), ErrorCode::kClusterAuthorizationFailed);
  EXPECT_EQ(Alter(kAllBrokers, {Set("message.max.bytes", "5000")}), kOk);
}

TEST_F(LiveConfigsTest, OnlyAdminWritesAnyAdmitsOtherHosts) {
  EXPECT_TRUE(absl::IsPermissionDenied(live_->Permission("192.0.2.1:5000")));
  Restart({{"admin_writes", "any"}});
  EXPECT_TRUE(live_->Permission("192.0.2.1:5000").ok());
}

TEST_F(LiveConfigsTest, AChangeWhileStoppingActsAtTheNextStart) {
  live_->Stop();
  ASSERT_EQ(Alter(kThisBroker, {Set("num.io.threads", "2")}), kOk);
  EXPECT_EQ(network().handler_threads(), 1);
  Restart();
  EXPECT_EQ(network().handler_threads(), 2);
}

TEST_F(LiveConfigsTest, AProcessThatServesAgainDoesNotTakeStoredValuesForFlags) {
  ASSERT_EQ(Alter(kThisBroker, {Set("num.io.threads", "2")}), kOk);
  EXPECT_TRUE(absl::c_linear_search(FlagsAsArguments(registry_, live_->HiddenStartValues()),
                                    "--num_io_threads=1"));
}

}  // namespace
}  // namespace gyre
