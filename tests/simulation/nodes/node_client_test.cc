// A NodeClient on a simulated ring, against scripted peers on two other hosts.
#include "engine/broker/nodes/node_client.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "proto/api_versions.h"
#include "proto/envelope.h"
#include "proto/frame.h"
#include "tests/simulation/sim_ring.h"
#include "tests/simulation/sim_run.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/simulation/sim_server.h"

namespace gyre::sim {
namespace {

// Answers an Envelope with its content. Some contents ask for a fault.
class EnvelopePeer final : private RequestHandler {
 public:
  EnvelopePeer(SimRun& run, uint8_t number)
      : host(NumberedHost(number)),
        run_(run),
        server_(run.random.Next(), OptionsOf(host), run.clock, run.network) {
    server_.Start(*this, run.scheduler);
  }
  ~EnvelopePeer() override {
    unanswered_.clear();
    run_.network.DropHost(host);
    server_.Halt();
  }

  NodeAddress address() const { return {HostText(host), kPort}; }

  const Host host;
  int connection_count = 0;
  std::vector<std::string> contents;

 private:
  static constexpr uint16_t kPort = 7000;

  static SimServerOptions OptionsOf(Host host) {
    SimServerOptions options;
    options.port = kPort;
    options.actors.host = host;
    return options;
  }

  template <typename Response>
  static void Reply(RequestPtr request, const Response& response, int32_t id, int16_t version) {
    std::string bytes(proto::ResponseSize(response, version), '\0');
    wire::Writer writer(bytes.data(), bytes.size());
    proto::EncodeResponse(writer, response, id, version);
    request.Reply(NetworkSend(Buffer::CopyOf(bytes)));
  }

  void Start(RequestPtr request) override {
    wire::Reader reader(request->frame());
    proto::RequestHeader header;
    ASSERT_TRUE(proto::DecodeRequestHeader(reader, header));
    const int32_t id = header.correlation_id;
    if (header.request_api_key == static_cast<int16_t>(ApiKey::kApiVersions)) {
      ++connection_count;
      proto::ApiVersionsResponse response;
      response.api_keys.emplace_back().api_key = static_cast<int16_t>(ApiKey::kEnvelope);
      return Reply(std::move(request), response, id, header.request_api_version);
    }
    proto::EnvelopeRequest envelope;
    ASSERT_TRUE(envelope.Decode(reader, header.request_api_version));
    const std::string content = contents.emplace_back(envelope.request_data);
    if (content == "silence") return unanswered_.push_back(std::move(request));
    if (content == "close") return request.CloseConnection("asked for");
    if (content == "garbage") {
      // Read as an EnvelopeResponse, this error code announces bytes that never come.
      const proto::ApiVersionsResponse garbage{.error_code = static_cast<ErrorCode>(100)};
      return Reply(std::move(request), garbage, id, 0);
    }
    proto::EnvelopeResponse response;
    const std::string large(content == "large" ? 6000 : 0, 'x');
    response.response_data = large.empty() ? content : large;
    Reply(std::move(request), response, content == "other id" ? id + 1 : id, 0);
  }

  SimRun& run_;
  SimServer server_;
  std::vector<RequestPtr> unanswered_;
};

class NodesWorld final : public SimRun {
 public:
  using Result = absl::StatusOr<Answered<proto::EnvelopeResponse>>;
  static constexpr Host kOwnHost = NumberedHost(1);

  explicit NodesWorld(uint64_t seed) : SimRun(seed) {
    AddNetwork(2);
    client.OnThreadStart();
    scheduler.AddThread("nodes", client, &client, {.host = kOwnHost});
  }
  ~NodesWorld() { Stop(); }

  void Stop() {
    scheduler.RemoveThread(client);
    client.OnThreadStop();
  }
  void Call(const std::string& content, const CallOptions& options = {}) {
    const auto encode = [content](int16_t version) {
      proto::EnvelopeRequest request;
      request.request_data = content;
      return EncodeBody(request, version);
    };
    link->Ask<proto::EnvelopeRequest>(
        options, encode, [this](Result result) { results.push_back(std::move(result)); });
  }
  // The contents of the answers, and the codes of the errors.
  std::vector<std::string> Await(size_t count) {
    scheduler.RunUntil([&] { return results.size() >= count; }, 3'000'000);
    std::vector<std::string> texts;
    texts.reserve(results.size());
    for (const Result& result : results) {
      texts.push_back(result.ok() ? std::string(result->response.response_data.value_or(""))
                                  : absl::StatusCodeToString(result.status().code()));
    }
    return texts;
  }
  std::optional<double> Counted(absl::string_view result) {
    MetricSink sink;
    metrics.Collect(sink);
    return sink.Value("gyre_node_calls_total",
                      MetricLabels(MetricLabel("purpose", "test"), MetricLabel("result", result)));
  }

  EnvelopePeer first{*this, 2};
  EnvelopePeer second{*this, 3};
  std::optional<NodeAddress> address = first.address();
  NodeMetrics metrics;
  NodeClient client{{
      .ring = std::make_unique<SimRing>(random.Next(), SimRing::Options{}, network, kOwnHost),
      .clock = &clock,
      .metrics = &metrics,
      .connector = {.receive_buffer_bytes = 256, .receive_buffer_count = 4},
  }};
  std::shared_ptr<NodeLink> link =
      client.Open({"test", NodeKind::kBroker, [this] { return address; }, 5000});
  std::vector<Result> results;
};

using Texts = std::vector<std::string>;

TEST(NodeClientTest, AnswersComeInOrderAndOutliveLaterAnswers) {
  ForEachSeed(0, 20, [](uint64_t seed) {
    NodesWorld world(seed);
    Texts sent;
    for (char letter = 'a'; letter < 'k'; ++letter) {
      world.Call(sent.emplace_back(world.random.Below(1500), letter));
    }
    EXPECT_EQ(world.Await(sent.size()), sent);
    EXPECT_EQ(world.first.connection_count, 1);
    EXPECT_EQ(world.Counted("answered"), 10);
  });
}

TEST(NodeClientTest, AFaultFailsOneCallAndTheNextCallGetsANewConnection) {
  const std::pair<const char*, const char*> faults[] = {{"silence", "DEADLINE_EXCEEDED"},
                                                        {"close", "UNAVAILABLE"},
                                                        {"garbage", "DATA_LOSS"},
                                                        {"other id", "DATA_LOSS"},
                                                        {"large", "DATA_LOSS"}};
  for (const auto& [fault, code] : faults) {
    NodesWorld world(1);
    world.Call(fault, {.timeout_ms = 500});
    world.Call("next");
    EXPECT_EQ(world.Await(2), (Texts{code, "next"})) << fault;
    EXPECT_EQ(world.first.contents, (Texts{fault, "next"}));
    EXPECT_EQ(world.first.connection_count, 2);
    EXPECT_EQ(world.Counted("answered"), 1);
  }
}

TEST(NodeClientTest, AVersionThatThePeerLacksIsNotSent) {
  NodesWorld world(2);
  world.Call("newer", {.min_version = 1, .max_version = 2});
  world.Call("either", {.min_version = 0, .max_version = 2});
  EXPECT_EQ(world.Await(2), (Texts{"UNIMPLEMENTED", "either"}));
  EXPECT_EQ(world.first.contents, Texts{"either"});
  EXPECT_EQ(world.Counted("unsupported"), 1);
}

TEST(NodeClientTest, CallsWaitForAnAddressUntilTheirOwnDeadlines) {
  NodesWorld world(3);
  world.address.reset();
  world.Call("patient");
  world.Call("hasty", {.timeout_ms = 50});
  ASSERT_EQ(world.Await(1), Texts{"DEADLINE_EXCEEDED"});
  EXPECT_TRUE(absl::StrContains(world.results[0].status().message(), "not registered"));
  world.address = world.second.address();
  EXPECT_EQ(world.Await(2), (Texts{"DEADLINE_EXCEEDED", "patient"}));
}

TEST(NodeClientTest, ANewAddressEndsTheWaitForTheOldPeer) {
  NodesWorld world(4);
  world.Call("silence");
  world.Call("next");
  ASSERT_TRUE(world.scheduler.RunUntil([&] { return !world.first.contents.empty(); }, 1'000'000));
  world.address = world.second.address();
  EXPECT_EQ(world.Await(2), (Texts{"UNAVAILABLE", "next"}));
  EXPECT_EQ(world.second.contents, Texts{"next"});
}

TEST(NodeClientTest, ARefusedConnectionFailsEveryWaitingCall) {
  NodesWorld world(5);
  world.address = NodeAddress{HostText(world.first.host), 1};
  world.Call("a");
  world.Call("b");
  EXPECT_EQ(world.Await(2), (Texts{"UNAVAILABLE", "UNAVAILABLE"}));
  EXPECT_EQ(world.Counted("unreachable"), 2);
}

TEST(NodeClientTest, TasksRunInTheOrderOfTheirTimes) {
  NodesWorld world(6);
  std::string order;
  world.client.PostAfter(200, [&] { order += "d"; });
  world.client.PostAfter(100, [&] { order += "c"; });
  world.client.Post([&] { order += "a"; });
  world.client.Post([&] { order += "b"; });
  world.scheduler.RunUntil([&] { return order.size() == 4; }, 1'000'000);
  EXPECT_EQ(order, "abcd");
}

TEST(NodeClientTest, ACloseAndAStopDestroyCallbacksWithoutRunningThem) {
  NodesWorld world(7);
  const auto held = std::make_shared<int>();
  world.Call("answered too late");
  ASSERT_TRUE(world.scheduler.RunUntil([&] { return !world.first.contents.empty(); }, 1'000'000));
  world.link->Close();
  world.Call("after the close");
  world.client.PostAfter(3'600'000, [held] { ADD_FAILURE(); });
  world.GoOn(20'000);
  world.Stop();
  world.client.Post([held] { ADD_FAILURE(); });
  EXPECT_TRUE(world.results.empty());
  EXPECT_EQ(world.first.contents.size(), 1);
  EXPECT_EQ(held.use_count(), 1);
}

}  // namespace
}  // namespace gyre::sim
