// A decoder that keeps state and hands its parse to the handler, through sockets.
#include "engine/network/stateful_decoder.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/network/frame_parse.h"
#include "gtest/gtest.h"
#include "tests/fuzz/command_decoder.h"
#include "tests/integration/network_harness.h"
#include "tests/integration/network_modes.h"
#include "tests/integration/tls_stream/tls_harness.h"
#include "tests/integration/tls_stream/tls_peer.h"

namespace gyre::testing {
namespace {

using Arguments = std::vector<std::string>;
constexpr int64_t kLargestBytes = 1 << 20;  // with the four bytes of a length

std::string Command(const Arguments& arguments) {
  std::string bytes = absl::StrCat("*", arguments.size(), "\r\n");
  for (const std::string& argument : arguments) {
    absl::StrAppend(&bytes, "$", argument.size(), "\r\n", argument, "\r\n");
  }
  return bytes;
}

// The frame's number on its connection and its fields, the long ones as a hash.
template <typename Range>
std::string Summary(int32_t frame_number, const Range& fields) {
  std::string text = absl::StrCat(frame_number);
  for (const absl::string_view field : fields) {
    const std::string copy(field);
    absl::StrAppend(&text, "|",
                    copy.size() < 20 ? copy : absl::StrCat(std::hash<std::string>()(copy)));
  }
  return text;
}

void Summarize(RequestPtr request) {
  const std::string summary =
      Summary(request->decoder_state<CommandState>().frame_number, request->fields());
  request.Reply(Framed(summary));
}

Arguments LargeSet() { return {"SET", "k", Pattern(300'000, 1), "PX", "10000"}; }

class StatefulDecoderTest : public NetworkModeTest {
 protected:
  void Start(const std::function<void(SocketServerOptions&)>& change = {}) {
    const auto start = [this](RequestPtr request) {
      if (request->fields()[0] == "hold") return held_.Add(std::move(request));
      Summarize(std::move(request));
    };
    server_ = Serve(start, [&](SocketServerOptions& options) {
      options.listeners[0].frame_decoder = &decoder_;
      options.queued_max_request_bytes = kLargestBytes;
      options.processor.connection.socket_request_max_bytes = kLargestBytes - kLengthBytes;
      options.processor.connection.max_in_flight_requests_per_connection = is_inline() ? 1 : 8;
      options.processor.connection.pipeline_inline_requests = true;
      if (change) change(options);
    });
  }
  void TearDown() override {
    EXPECT_TRUE(AwaitTrue([&] { return ChargedBytes() == 0; }));
  }

  int64_t ChargedBytes() const {
    return server_->Metric("kafka_network_socketserver_memorypoolused");
  }

  const CommandDecoder decoder_;
  Held held_;
  std::unique_ptr<TlsListener> tls_;
  std::unique_ptr<TestServer> server_;
};

INSTANTIATE_TEST_SUITE_P(Modes, StatefulDecoderTest, AllNetworkModes(), NameOfMode);

TEST_P(StatefulDecoderTest, PipelinedRequestsOfAnySizeHaveTheirOwnFieldsAndState) {
  Start();
  std::vector<Arguments> commands;
  std::string bytes;
  for (int i = 0; i < 2000; ++i) {
    commands.push_back(i % 700 == 5 ? LargeSet() : Arguments(i % 40, absl::StrCat(i)));
    bytes += Command(commands.back());
  }
  Client client(server_->port());
  client.SendInBackground(bytes);
  for (int i = 0; i < 2000; ++i) ASSERT_EQ(client.ReadFrame(), Summary(i + 1, commands[i]));

  Client other(server_->port());
  other.Send("GET k\r\n");
  EXPECT_EQ(other.ReadFrame(), "1|GET|k");
}

TEST_P(StatefulDecoderTest, ALargeRequestArrivesOverTls) {
  tls_ = std::make_unique<TlsListener>();
  Start([&](SocketServerOptions& options) { options.listeners[0].streams = tls_->factory.get(); });
  TlsClient client(server_->port());
  ASSERT_TRUE(client.Handshake());
  client.socket.Send(client.Seal(absl::StrCat("a\n", Command(LargeSet()), "b\n")));
  EXPECT_EQ(client.ReadFrame(), "1|a");
  EXPECT_EQ(client.ReadFrame(), Summary(2, LargeSet()));
  EXPECT_EQ(client.ReadFrame(), "3|b");
}

TEST_P(StatefulDecoderTest, TheLargestRequestIsServedAndOneMoreByteClosesTheConnection) {
  Start();
  Arguments largest = {"SET", std::string(1'000'000, 'v'), "NX"};
  largest[1].append(kLargestBytes - Command(largest).size(), 'v');
  Client client(server_->port());
  client.Send(Command(largest));
  EXPECT_EQ(client.ReadFrame(), Summary(1, largest));

  largest[1] += 'v';
  client.SendInBackground(Command(largest));
  EXPECT_TRUE(client.AtEnd());
  EXPECT_EQ(server_->Metric("network_frames_invalid_total"), 1);
}

TEST_P(StatefulDecoderTest, AnAnnouncedSizeOrFieldsBeyondTheLimitCloseTheConnection) {
  Start();
  const std::string many_fields(kLargestBytes / FrameParse::kFieldBytes, ' ');
  for (const std::string& bytes : {std::string("*1\r\n$2000000\r\n"), many_fields + "\n"}) {
    Client client(server_->port());
    client.Send("a\n" + bytes);
    EXPECT_EQ(client.ReadFrame(), "1|a");
    EXPECT_TRUE(client.AtEnd());
  }
}

TEST_P(StatefulDecoderTest, AHalfSentRequestIsChargedWithItsFields) {
  Start();
  const Arguments empty_fields(20'000);
  const std::string bytes = Command(empty_fields);
  Client client(server_->port());
  client.Send(absl::string_view(bytes).substr(0, bytes.size() - 1));
  EXPECT_TRUE(AwaitTrue(
      [&] { return ChargedBytes() >= std::ssize(bytes) + 19'999 * FrameParse::kFieldBytes - 1; }));
  client.Send("\n");
  EXPECT_EQ(client.ReadFrame(), Summary(1, empty_fields));
}

// The requests together far exceed both budgets, and no argument is large enough to tell that
// early.
TEST_P(StatefulDecoderTest, HalfSentRequestsNeitherBlockEachOtherNorAreClosed) {
  Start([](SocketServerOptions& options) {
    options.num_network_threads = 1;
    options.processor.connection.response_budget_bytes = 2 << 20;
  });
  const Arguments arguments(12, Pattern(10'000, 2));
  const std::string bytes = Command(arguments);
  constexpr size_t kFirstBytes = 2000;
  std::vector<Client> clients;
  while (clients.size() < 64) clients.emplace_back(server_->port());
  for (Client& client : clients) client.Send(bytes.substr(0, kFirstBytes));
  ASSERT_TRUE(server_->AwaitMetric("network_memory_waits_total", 1));
  for (Client& client : clients) client.SendInBackground(bytes.substr(kFirstBytes));
  for (Client& client : clients) EXPECT_EQ(client.ReadFrame(), Summary(1, arguments));
}

TEST_P(StatefulDecoderTest, AConnectionMovesWithItsStateAndHalfARequest) {
  Start([](SocketServerOptions& options) {
    options.num_network_threads = 2;
    options.queued_max_request_bytes = 4 * kLargestBytes;
  });
  const std::string bytes = Command(LargeSet());
  std::vector<Client> clients;
  for (int i = 0; i < 4; ++i) {
    server_->SendApart(clients.emplace_back(server_->port()), "a\n" + bytes.substr(0, 200'000));
    ASSERT_EQ(clients.back().ReadFrame(), "1|a");
  }
  ASSERT_TRUE(server_->server().ResizeNetworkThreads(1).ok());
  ASSERT_TRUE(server_->AwaitMetric("network_connections_migrated_total", 1));
  for (Client& client : clients) {
    client.Send(bytes.substr(200'000));
    EXPECT_EQ(client.ReadFrame(), Summary(2, LargeSet()));
  }
}

TEST_P(StatefulDecoderTest, ARequestThatWaitsToRunAloneMovesWithItsParse) {
  Start([](SocketServerOptions& options) {
    options.num_network_threads = 2;
    options.processor.connection.max_in_flight_requests_per_connection = 8;
  });
  server_->handler().runs_alone = [](const Request& request) {
    return request.fields()[0] == "alone";
  };
  std::vector<Client> clients;
  for (int i = 0; i < 4; ++i) clients.emplace_back(server_->port()).Send("hold\nalone k\nb\n");
  ASSERT_TRUE(held_.Await(clients.size()));
  // An idle connection that has moved shows that the held connections are about to move.
  const Client idle[] = {Client(server_->port()), Client(server_->port())};
  // A retiring processor passes on a socket that it has not opened yet, which is no migration.
  ASSERT_TRUE(server_->AwaitMetric("network_connections_accepted_total", 6));
  const std::jthread resize([&] { EXPECT_TRUE(server_->server().ResizeNetworkThreads(1).ok()); });
  EXPECT_TRUE(server_->AwaitMetric("network_connections_migrated_total", 1));
  for (RequestPtr& request : held_.TakeAll()) Summarize(std::move(request));
  for (Client& client : clients) {
    for (const char* answer : {"1|hold", "2|alone|k", "3|b"}) EXPECT_EQ(client.ReadFrame(), answer);
  }
}

}  // namespace
}  // namespace gyre::testing
