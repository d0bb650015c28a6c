// Request::DelayNextRequest over real rings. The server's clock stands still, so a delay ends only
// by what a test does.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "engine/base/manual_clock.h"
#include "engine/base/ref_ptr.h"
#include "engine/network/processor/quick_acks.h"
#include "engine/network/request/receive_delay.h"
#include "engine/network/socket_server.h"
#include "gtest/gtest.h"
#include "tests/integration/network_harness.h"
#include "tests/integration/network_modes.h"
#include "tests/integration/push/push_harness.h"

namespace gyre::testing {
namespace {

constexpr char kDelays[] = "network_receive_delays_total";
constexpr char kExpired[] = "network_receive_delays_expired_total";

class ReceiveDelayTest : public NetworkModeTest {
 protected:
  // Holds the frame "poll", and echoes the others; "delay" also delays the next request.
  void Start(RequestPtr request) {
    if (request->frame() == "delay") request->DelayNextRequest();
    if (request->frame() == "poll") return held_.Add(std::move(request));
    Echo(std::move(request));
  }
  RequestPtr Poll(Client& client) {
    client.SendFrame("poll");
    return held_.TakeOne();
  }
  RefPtr<ReceiveDelay> BeginDelay(Client& client) {
    const int64_t delay_count = server_->Metric(kDelays);
    RequestPtr request = Poll(client);
    RefPtr<ReceiveDelay> delay = request->DelayNextRequest();
    Echo(std::move(request));
    EXPECT_EQ(client.ReadFrame(), "poll");
    EXPECT_TRUE(server_->AwaitMetric(kDelays, delay_count + 1));
    return delay;
  }
  static std::string Call(Client& client, const std::string& frame) {
    client.SendFrame(frame);
    return client.ReadFrame();
  }

  ManualClock clock_{1'000'000'000};
  Held held_;
  std::unique_ptr<TestServer> server_ =
      Serve([this](RequestPtr request) { Start(std::move(request)); },
            [this](SocketServerOptions& options) {
              options.clock = &clock_;
              options.processor.connection.pipeline_inline_requests = true;
              options.processor.connection.max_in_flight_requests_per_connection = 2;
            });
  Client client_{server_->port()};
};

class ReceiveDelayAndPushTest : public PushTest {
 protected:
  ~ReceiveDelayAndPushTest() override { server_.reset(); }  // The server reads the clock.

  ManualClock clock_{1'000'000'000};
};

auto InlineModes() {
  return ::testing::Values(NetworkMode{"", Dispatch::kInline},
                           NetworkMode{"all", Dispatch::kInline},
                           NetworkMode{"epoll", Dispatch::kInline});
}

INSTANTIATE_TEST_SUITE_P(Modes, ReceiveDelayTest, InlineModes(), NameOfMode);
INSTANTIATE_TEST_SUITE_P(Modes, ReceiveDelayAndPushTest, InlineModes(), NameOfMode);

TEST_P(ReceiveDelayTest, TheNextRequestLiesInTheSocketUntilTheEnd) {
  const RefPtr<ReceiveDelay> delay = BeginDelay(client_);
  client_.SendFrame("next");
  Client other(server_->port());
  Client another(server_->port());  // One of the two shares the first client's processor.
  EXPECT_EQ(Call(other, "a") + Call(another, "b"), "ab");
  EXPECT_FALSE(client_.Readable(30));
  delay->End();
  EXPECT_EQ(client_.ReadFrame(), "next");
  EXPECT_EQ(Call(client_, "later"), "later");
  EXPECT_EQ(server_->Metric(kExpired), 0);
}

TEST_P(ReceiveDelayTest, TheTimeoutEndsADelayThatNobodyEnds) {
  BeginDelay(client_);
  client_.SendFrame("next");
  clock_.AdvanceNs(ReceiveDelay::kMaxNs - 1);
  EXPECT_FALSE(client_.Readable(30));
  clock_.AdvanceNs(1);
  EXPECT_EQ(client_.ReadFrame(), "next");
  EXPECT_EQ(server_->Metric(kExpired), 1);
}

TEST_P(ReceiveDelayTest, AnEndBeforeTheAnswerLetsNoDelayBegin) {
  RequestPtr request = Poll(client_);
  request->DelayNextRequest()->End();
  Echo(std::move(request));
  EXPECT_EQ(client_.ReadFrame(), "poll");
  EXPECT_EQ(Call(client_, "next"), "next");
  EXPECT_EQ(server_->Metric(kDelays), 0);
}

TEST_P(ReceiveDelayTest, NoDelayBeginsWithinTheNextRequest) {
  RequestPtr request = Poll(client_);
  const std::string next = Framed("next");
  server_->SendApart(client_, next.substr(0, 5));
  request->DelayNextRequest();
  Echo(std::move(request));
  EXPECT_EQ(client_.ReadFrame(), "poll");
  client_.Send(next.substr(5));
  EXPECT_EQ(client_.ReadFrame(), "next");
  EXPECT_EQ(server_->Metric(kDelays), 0);
}

TEST_P(ReceiveDelayTest, NoDelayBeginsWhileAnotherRequestIsInFlight) {
  RequestPtr first = Poll(client_);
  const RequestPtr second = Poll(client_);
  first->DelayNextRequest();
  Echo(std::move(first));
  EXPECT_EQ(client_.ReadFrame(), "poll");
  client_.SendFrame("next");
  EXPECT_TRUE(server_->AwaitMetric("network_frames_received_total", 3));
  EXPECT_EQ(server_->Metric(kDelays), 0);
}

TEST_P(ReceiveDelayTest, NoDelayBeginsOnAThrottledConnection) {
  RequestPtr request = Poll(client_);
  request->Throttle(1);
  request->DelayNextRequest();
  Echo(std::move(request));
  EXPECT_EQ(client_.ReadFrame(), "poll");
  client_.SendFrame("next");
  clock_.AdvanceNs(1'000'000'000);
  EXPECT_EQ(client_.ReadFrame(), "next");
  EXPECT_EQ(server_->Metric(kDelays), 0);
}

TEST_P(ReceiveDelayTest, NoDelayBeginsForAPeerThatHasPausedWithinAFrame) {
  const std::string frame = Framed("delay");
  server_->SendApart(client_, frame.substr(0, 6));
  clock_.AdvanceNs(QuickAcks::kPauseNs);
  client_.Send(frame.substr(6));
  EXPECT_EQ(client_.ReadFrame(), "delay");
  EXPECT_EQ(Call(client_, "next"), "next");
  EXPECT_EQ(server_->Metric(kDelays), 0);
}

TEST_P(ReceiveDelayTest, ADelayedConnectionIsNotShedAsAnIdleOne) {
  ASSERT_TRUE(server_->server().ResizeNetworkThreads(1).ok());
  Client waiting(server_->port());
  const RequestPtr poll = Poll(waiting);
  clock_.AdvanceNs(1);
  const RefPtr<ReceiveDelay> delay = BeginDelay(client_);
  ASSERT_TRUE(server_->server().connection_quotas().SetMaxConnections(1).ok());
  ASSERT_TRUE(server_->AwaitMetric("network_connections_shed_total", 1));
  delay->End();
  EXPECT_EQ(Call(client_, "next"), "next");
}

TEST_P(ReceiveDelayTest, ALargeRequestEndsTheDelay) {
  for (const size_t size_bytes : {40'000, 1'000'001}) {
    BeginDelay(client_);
    const std::string large = Pattern(size_bytes, 1);
    EXPECT_TRUE(Call(client_, large) == large);
    EXPECT_EQ(Call(client_, "later"), "later");
  }
}

TEST_P(ReceiveDelayTest, ThePeersEndEndsTheDelayAndItsLastRequestIsAnswered) {
  BeginDelay(client_);
  client_.SendFrame("last");
  client_.FinishSending();
  EXPECT_EQ(client_.ReadFrame(), "last");
  EXPECT_TRUE(client_.AtEnd());
}

TEST_P(ReceiveDelayTest, TheEndOfAClosedConnectionsDelayEndsNoOtherDelay) {
  std::vector<RefPtr<ReceiveDelay>> stale;
  stale.push_back(BeginDelay(client_));
  Client second(server_->port());
  stale.push_back(BeginDelay(second));
  client_.Reset();
  second.Close();
  ASSERT_TRUE(server_->AwaitConnections(0));

  Client heir(server_->port());  // takes the slot of one of them
  const RefPtr<ReceiveDelay> delay = BeginDelay(heir);
  heir.SendFrame("next");
  for (const RefPtr<ReceiveDelay>& each : stale) each->End();
  EXPECT_FALSE(heir.Readable(30));
  delay->End();
  EXPECT_EQ(heir.ReadFrame(), "next");
}

TEST_P(ReceiveDelayTest, AMoveToAnotherProcessorEndsTheDelay) {
  Client second(server_->port());
  const RefPtr<ReceiveDelay> delays[] = {BeginDelay(client_), BeginDelay(second)};
  client_.SendFrame("a");
  second.SendFrame("b");
  ASSERT_TRUE(server_->server().ResizeNetworkThreads(1).ok());
  ASSERT_TRUE(server_->AwaitMetric("network_connections_migrated_total", 1));
  EXPECT_TRUE(AwaitTrue([&] { return client_.Readable(0) || second.Readable(0); }));
  for (const RefPtr<ReceiveDelay>& delay : delays) delay->End();
  EXPECT_EQ(client_.ReadFrame() + second.ReadFrame(), "ab");
}

TEST_P(ReceiveDelayTest, NoEndIsLostThatRacesWithTheAnswer) {
  for (int round = 0; round < 300; ++round) {
    RequestPtr request = Poll(client_);
    const std::jthread ender([delay = request->DelayNextRequest(), round] {
      for (int i = 0; i < round % 20; ++i) std::this_thread::yield();
      delay->End();
    });
    Echo(std::move(request));
    ASSERT_EQ(client_.ReadFrame(), "poll");
  }
  EXPECT_EQ(Call(client_, "next"), "next");
}

TEST_P(ReceiveDelayTest, ASmallAnswerWithinStartHasItsDelayToo) {
  EXPECT_EQ(Call(client_, "delay"), "delay");
  EXPECT_TRUE(server_->AwaitMetric(kDelays, 1));
}

TEST_P(ReceiveDelayTest, ADrainAnswersTheRequestThatLiesInTheSocket) {
  Client witness(server_->port());
  Client another(server_->port());  // One of the two shares the first client's processor.
  EXPECT_EQ(Call(witness, "a") + Call(another, "b"), "ab");
  const RefPtr<ReceiveDelay> delay = BeginDelay(client_);
  client_.SendFrame("next");
  const std::jthread peers([&] {
    EXPECT_TRUE(witness.AtEnd() && another.AtEnd());
    delay->End();
    EXPECT_EQ(client_.ReadFrame(), "next");
    EXPECT_TRUE(client_.AtEnd());
    for (Client* each : {&witness, &another, &client_}) each->Close();
  });
  server_->server().Drain(20'000);
}

TEST_P(ReceiveDelayTest, ADrainThatRacesWithAMoveAnswersTheRequestsInTheSockets) {
  Client second(server_->port());
  const RefPtr<ReceiveDelay> delays[] = {BeginDelay(client_), BeginDelay(second)};
  client_.SendFrame("a");
  second.SendFrame("b");
  SocketServer& server = server_->server();
  const std::jthread resizer([&] { EXPECT_TRUE(server.ResizeNetworkThreads(1).ok()); });
  // A pause of a millisecond would let the move end first.
  for (int i = 0; i < 20'000'000 && server.network_threads() > 1; ++i) std::this_thread::yield();
  server.BeginDrain();
  for (const RefPtr<ReceiveDelay>& delay : delays) delay->End();
  EXPECT_EQ(client_.ReadFrame() + second.ReadFrame(), "ab");
  for (Client* client : {&client_, &second}) {
    EXPECT_TRUE(client->AtEnd());
    client->Close();  // The resize waits for a connection that lingers.
  }
}

TEST_P(ReceiveDelayTest, ADrainAnswersMoreDelayedRequestsThanATurnTakesCompletions) {
  ASSERT_TRUE(server_->server().ResizeNetworkThreads(1).ok());
  std::vector<Client> clients;
  std::vector<RefPtr<ReceiveDelay>> delays(300);
  for (RefPtr<ReceiveDelay>& delay : delays) {
    delay = BeginDelay(clients.emplace_back(server_->port()));
  }
  for (Client& client : clients) client.SendFrame("next");
  server_->server().BeginDrain();
  for (const RefPtr<ReceiveDelay>& delay : delays) delay->End();
  for (Client& client : clients) ASSERT_EQ(client.ReadFrame(), "next");
}

TEST_P(ReceiveDelayTest, ADrainDoesNotWaitForAPeerThatHasSentNoNextRequest) {
  Client second(server_->port());
  BeginDelay(client_);
  BeginDelay(second)->End();
  server_->server().BeginDrain();
  EXPECT_TRUE(client_.AtEnd());
  EXPECT_TRUE(second.AtEnd());
}

TEST_P(ReceiveDelayTest, AnEndAfterTheServersEndDoesNothing) {
  const RefPtr<ReceiveDelay> delay = BeginDelay(client_);
  server_.reset();
  delay->End();
  EXPECT_TRUE(client_.AtEnd());
}

TEST_P(ReceiveDelayAndPushTest, ADrainAnswersTheRequestThatLiesBehindAStalledPush) {
  HoldRequests();
  Start([this](SocketServerOptions& options) {
    options.clock = &clock_;
    options.num_network_threads = 1;
  });
  Peer witness = Connect();
  witness.client.SendFrame("a");
  Echo(held_.TakeOne());
  EXPECT_EQ(witness.client.ReadFrame(), "a");

  Peer peer = Connect();
  peer.client.SendFrame("poll");
  RequestPtr poll = held_.TakeOne();
  const RefPtr<ReceiveDelay> delay = poll->DelayNextRequest();
  Echo(std::move(poll));
  EXPECT_EQ(peer.client.ReadFrame(), "poll");
  ASSERT_TRUE(server_->AwaitMetric(kDelays, 1));
  peer.handle.Send(Framed(Pattern(kStallBytes, 1)));
  ASSERT_TRUE(peer.client.Readable(20'000));
  peer.client.SendFrame("next");

  server_->server().BeginDrain();
  EXPECT_EQ(witness.client.ReadFrame(), "goodbye");
  delay->End();
  Echo(held_.TakeOne());
  EXPECT_TRUE(peer.client.ReadFrame() == Pattern(kStallBytes, 1));
  EXPECT_EQ(peer.client.Read(100), Framed("next") + Framed("goodbye"));
}

}  // namespace
}  // namespace gyre::testing
