// Which parts of frames a server acknowledges at once. The server's clock moves only by a test.
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "engine/base/manual_clock.h"
#include "engine/network/processor/quick_acks.h"
#include "engine/network/socket_server.h"
#include "gtest/gtest.h"
#include "tests/integration/network_harness.h"
#include "tests/integration/network_modes.h"

namespace gyre::testing {
namespace {

constexpr char kAcks[] = "network_quick_acks_total";

class QuickAckTest : public NetworkModeTest {
 protected:
  // Sends a frame in two parts, between which the server's clock advances.
  void CallWithPause(Client& client, int64_t pause_ns) {
    const std::string frame = Framed("two parts");
    server_->SendApart(client, frame.substr(0, 6));
    clock_.AdvanceNs(pause_ns);
    client.Send(frame.substr(6));
    ASSERT_EQ(client.ReadFrame(), "two parts");
  }

  ManualClock clock_{1'000'000'000};
  Held held_;
  std::unique_ptr<TestServer> server_ = Serve(
      [this](RequestPtr request) {
        if (request->frame() == "poll") return held_.Add(std::move(request));
        Echo(std::move(request));
      },
      [this](SocketServerOptions& options) {
        options.clock = &clock_;
        options.num_network_threads = 1;
      });
  Client client_{server_->port()};
};

INSTANTIATE_TEST_SUITE_P(Modes, QuickAckTest, AllNetworkModes(), NameOfMode);

TEST_P(QuickAckTest, ShortPausesAndPausesBetweenFramesBringNone) {
  for (int i = 0; i < 3; ++i) {
    CallWithPause(client_, QuickAcks::kPauseNs - 1);
    clock_.AdvanceNs(10 * QuickAcks::kPauseNs);
  }
  EXPECT_EQ(server_->Metric(kAcks), 0);
}

TEST_P(QuickAckTest, APauseBetweenFramesThatWaitForTheirTurnBringsNone) {
  client_.SendFrame("poll");
  RequestPtr poll = held_.TakeOne();
  for (const char* const body : {"a", "b"}) {
    server_->SendApart(client_, Framed(body));
    clock_.AdvanceNs(QuickAcks::kPauseNs);
  }
  Echo(std::move(poll));
  for (const char* const body : {"poll", "a", "b"}) EXPECT_EQ(client_.ReadFrame(), body);
  CallWithPause(client_, 0);
  EXPECT_EQ(server_->Metric(kAcks), 0);
}

TEST_P(QuickAckTest, APauseBeforeTheEndOfALargeFrameCounts) {
  const std::string body = Pattern(1'000'000, 1);
  const std::string frame = Framed(body);
  server_->SendApart(client_, frame.substr(0, frame.size() - 1));
  clock_.AdvanceNs(QuickAcks::kPauseNs);
  client_.Send(frame.substr(frame.size() - 1));
  EXPECT_TRUE(client_.ReadFrame() == body);
  CallWithPause(client_, 0);
  EXPECT_EQ(server_->Metric(kAcks), 1);
}

TEST_P(QuickAckTest, AfterALongPauseEachIncompleteFrameGetsOne) {
  CallWithPause(client_, QuickAcks::kPauseNs);
  for (int i = 0; i < 3; ++i) {
    CallWithPause(client_, 0);
    client_.SendFrame("whole");
    EXPECT_EQ(client_.ReadFrame(), "whole");
  }
  EXPECT_EQ(server_->Metric(kAcks), 3);
}

TEST_P(QuickAckTest, ALargeFrameGetsThemToo) {
  CallWithPause(client_, QuickAcks::kPauseNs);
  const std::string frame = Framed(Pattern(1'000'000, 1));
  for (int part = 0; part < 4; ++part) {
    client_.Send(frame.substr(1000 * part, 1000));
    EXPECT_TRUE(server_->AwaitMetric(kAcks, part + 1));
  }
}

TEST_P(QuickAckTest, AConnectionKeepsThemOnAnotherProcessor) {
  Client second(server_->port());
  for (Client* client : {&client_, &second}) CallWithPause(*client, QuickAcks::kPauseNs);
  ASSERT_TRUE(server_->server().ResizeNetworkThreads(2).ok());
  ASSERT_TRUE(server_->AwaitMetric("network_connections_migrated_total", 1));
  for (Client* client : {&client_, &second}) CallWithPause(*client, 0);
  EXPECT_EQ(server_->Metric(kAcks), 2);
}

TEST_P(QuickAckTest, TheNextConnectionInTheSlotGetsNone) {
  CallWithPause(client_, QuickAcks::kPauseNs);
  client_.Close();
  ASSERT_TRUE(server_->AwaitConnections(0));
  Client heir(server_->port());
  CallWithPause(heir, 0);
  EXPECT_EQ(server_->Metric(kAcks), 0);
}

}  // namespace
}  // namespace gyre::testing
