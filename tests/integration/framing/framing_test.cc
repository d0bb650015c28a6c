// A protocol that is not Kafka's: lines, streamed bodies and plain metric names.
#include <atomic>
#include <cstdint>
#include <functional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/admin/http_handler.h"
#include "engine/network/connector.h"
#include "engine/network/memory_plan.h"
#include "engine/uring/uring_ring.h"
#include "gtest/gtest.h"
#include "tests/fuzz/command_decoder.h"
#include "tests/fuzz/framing_check.h"
#include "tests/integration/network_harness.h"

namespace gyre::testing {
namespace {

const LinesWithBodies kDecoder;

void UseLines(SocketServerOptions& options) { options.listeners[0].frame_decoder = &kDecoder; }

// Answers a line with the line in brackets, and a piece with the piece.
void Mirror(RequestPtr request) {
  const std::string frame(request->frame());
  NetworkSend send(Buffer::CopyOf(request->is_body_piece() ? frame : "[" + frame + "]"));
  request.Reply(std::move(send));
}

TEST(FramingTest, FramesDoNotDependOnCutsRefusalsOrMoves) {
  const std::vector<std::string> words = {
      "\n", "\n", "\r\n",     "\r\n", "\r",
      "a",  "7",  "\n40\r\n", "-",    "\n" + std::string(LinesWithBodies::kMaxLineBytes - 1, 'x')};
  for (uint32_t seed = 1; seed <= 2000; ++seed) {
    std::minstd_rand random(seed);
    std::string input;
    for (int i = 0; i < 40; ++i) input += words[random() % words.size()];
    CheckFraming(input, seed);
  }
}

TEST(FramingTest, ParsesDoNotDependOnCutsRefusalsOrMoves) {
  const std::string large = absl::StrCat("$", kTildeBytes, "\r\n~\r\n");
  const std::vector<std::string> frames = {
      "GET k\r\n",
      "\n",
      "+3\nabc",
      "*0\r\n",
      "*2\r\n$3\r\nGET\r\n$0\r\n\r\n",
      "<\nEN EEN\nEND",
      std::string(40, ' ') + "\n",
      "*3\r\n$1\r\nk\r\n" + large + "$2\r\nPX\r\n",
      "~ a" + std::string(40, ' ') + "\n",
      "<\n~~~~END",
      "*5\n" + large + large + large + large + large,  // too large
      "*1\n",                                          // takes the next frame for a size
  };
  for (uint32_t seed = 1; seed <= 500; ++seed) {
    std::minstd_rand random(seed);
    // Most inputs are small, and stay valid.
    const size_t kind_count = seed % 5 == 0 ? frames.size() - seed % 3 : 7;
    std::string input;
    for (int i = 0; i < 10; ++i) input += frames[random() % kind_count];
    CheckLargeFrames(input, seed);
  }
}

TEST(FramingTest, LinesLoseTheirEndingsAndALongLineClosesTheConnection) {
  const TestServer server("", Mirror, UseLines);
  Client client(server.port());
  client.Send("a\nb\r\n\nc\rd\n" + std::string(101, 'x') + "\n");
  EXPECT_EQ(client.Read(100), "[a][b][][c\rd]");
  EXPECT_EQ(server.Metric("network_frames_invalid_total"), 1);
}

TEST(FramingTest, ALineMayBeAsLongAsItsDecoderSays) {
  const LineDelimited decoder(1'000'000);
  const TestServer server("", Mirror, [&](SocketServerOptions& options) {
    options.listeners[0].frame_decoder = &decoder;
  });
  Client client(server.port());
  const std::string line(1'000'000, 'x');
  client.SendInBackground(absl::StrCat(line, "\r\nb\n", line, "x\n"));
  EXPECT_TRUE(client.Read(3'000'000) == absl::StrCat("[", line, "][b]"));
  EXPECT_EQ(server.Metric("network_frames_invalid_total"), 1);
}

TEST(FramingTest, AHalfSentLineKeepsNoOtherLineWaiting) {
  const LineDelimited decoder(200'000);
  const TestServer server("", Mirror, [&](SocketServerOptions& options) {
    options.listeners[0].frame_decoder = &decoder;
    options.queued_max_request_bytes = LargestRequest(options);
  });
  const std::string half(2000, 'h');
  Client idle(server.port());
  idle.Send(half);
  ASSERT_TRUE(server.AwaitMetric("kafka_network_socketserver_memorypoolused", 1));

  const std::string line(200'000, 'x');
  Client client(server.port());
  client.SendInBackground(line + "\n");
  EXPECT_TRUE(client.Read(line.size() + 2) == "[" + line + "]");
  EXPECT_EQ(server.Metric("network_memory_waits_total"), 0);
  idle.Send("\n");
  EXPECT_TRUE(idle.Read(half.size() + 2) == "[" + half + "]");
}

TEST(FramingTest, ABodyLargerThanTheMemoryLimitWaitsForItsHandlerAndArrivesWhole) {
  for (const int32_t in_flight : {1, 8}) {
    Held held;
    std::atomic<int32_t> request_count = 0;
    int64_t limit_bytes = 0;
    const TestServer server(
        "",
        [&](RequestPtr request) {
          if (++request_count <= in_flight) return held.Add(std::move(request));
          Mirror(std::move(request));
        },
        [&](SocketServerOptions& options) {
          UseLines(options);
          options.num_network_threads = 1;
          options.slab_bytes = 1 << 20;
          options.processor.receive_buffer_count = 64;
          options.processor.connection.socket_request_max_bytes = 64 << 10;
          options.processor.connection.max_in_flight_requests_per_connection = in_flight;
          options.memory_limit_bytes = limit_bytes = LeastMemoryLimit(options) + (1 << 20);
        });
    const std::string body = Pattern(static_cast<size_t>(2 * limit_bytes), 1);
    Client client(server.port());
    client.SendInBackground(absl::StrCat(body.size(), "\n", body, "next\n"));
    ASSERT_TRUE(held.Await(in_flight));
    EXPECT_FALSE(client.Readable(100));
    EXPECT_EQ(request_count, in_flight);
    EXPECT_LT(server.Metric("network_received_bytes_total"), limit_bytes);

    for (RequestPtr& request : held.TakeAll()) Mirror(std::move(request));
    const std::string expected = absl::StrCat("[", body.size(), "]", body, "[next]");
    EXPECT_TRUE(client.Read(expected.size()) == expected);
  }
}

TEST(FramingTest, ADrainWaitsForTheRestOfABody) {
  TestServer server("", Mirror, [](SocketServerOptions& options) {
    UseLines(options);
    options.num_network_threads = 1;
  });
  Client idle(server.port());
  // The drain would give a connection without a request time, in which the body would stall.
  idle.Send("\n");
  ASSERT_EQ(idle.Read(2), "[]");
  Client client(server.port());
  client.Send("3\n");
  ASSERT_EQ(client.Read(3), "[3]");
  server.server().BeginDrain();
  ASSERT_TRUE(idle.AtEnd());
  for (const char* piece : {"a", "b", "c"}) {
    client.Send(piece);
    ASSERT_EQ(client.Read(1), piece);
  }
  EXPECT_TRUE(client.AtEnd());
}

TEST(FramingTest, ABodyThatStallsEndsAtTheFrameTimeout) {
  const TestServer server("", Mirror, [](SocketServerOptions& options) {
    UseLines(options);
    options.processor.connection.frame_timeout_ms = 50;
  });
  Client client(server.port());
  client.Send("3\na");
  EXPECT_EQ(client.Read(4), "[3]a");
  EXPECT_TRUE(client.AtEnd());
}

struct Transcript final : ConnectorEvents {
  void OnConnected(ConnectionHandle) override {}
  void OnFrame(ConnectionHandle, absl::string_view line) override {
    absl::StrAppend(&text, "[", line, "]");
  }
  void OnBodyPiece(ConnectionHandle, absl::string_view piece, int64_t remaining_bytes) override {
    absl::StrAppend(&text, piece, remaining_bytes == 0 ? "." : "");
  }
  void OnClosed(ConnectionHandle, const absl::Status&) override { is_closed = true; }

  std::string text;
  bool is_closed = false;
};

// The frames that a connector with tiny buffers cuts from `stream`.
std::string ReadByConnector(const FrameDecoder& decoder, absl::string_view stream) {
  const TestServer server("", [stream](RequestPtr request) {
    request.ReplyThenClose(NetworkSend(Buffer::CopyOf(stream)));
  });
  const auto ring = uring::CreateUringRing(uring::ProbeFeatures({}).value(), {}).value();
  Transcript events;
  Connector connector(*ring, Clock::Real(), decoder, events, {.receive_buffer_bytes = 8});
  EXPECT_TRUE(connector.Attach().ok());
  const SocketAddress address = ToSocketAddress({"", "127.0.0.1", server.port()}).value();
  connector.Send(connector.Connect(address).value(), Framed("go"));
  EXPECT_TRUE(AwaitTrue([&] {
    connector.RunOnce(1'000'000);
    return events.is_closed;
  }));
  return events.text;
}

TEST(FramingTest, AConnectorStripsTrailersAndStreamsBodies) {
  EXPECT_EQ(ReadByConnector(kDecoder, "a\r\nstraddling\r\n12\nbody\nof\nsize\nz\n"),
            "[a][straddling][12]body\nof\nsize.[][z]");
}

// A frame ends before the next '>'. Frames that begin with '0' or '-' get impossible sizes.
class UpToTheNextMark final : public FrameDecoder {
 public:
  Verdict Inspect(absl::string_view bytes, size_t) const override {
    if (bytes[0] == '0') return Verdict::Frame(0, 0);
    if (bytes[0] == '-') return Verdict::Frame(2, -1);
    const size_t mark = bytes.find('>', 1);
    if (mark == absl::string_view::npos) return Verdict::NeedMore();
    return Verdict::Frame(1, static_cast<int64_t>(mark) - 1);
  }
  uint32_t max_undecided_bytes() const override { return 100; }
};

TEST(FramingTest, AConnectorKeepsTheBytesThatItsDecoderSawBeyondAFrame) {
  EXPECT_EQ(ReadByConnector(UpToTheNextMark(), ">straddling>a>b>last>"),
            "[straddling][a][b][last]");
}

TEST(FramingTest, AConnectorRunsAStatefulDecoder) {
  EXPECT_EQ(ReadByConnector(CommandDecoder(), "a\n*2\n$1\nb\r\n$9\nstraddles\r\n+2\ncd<\neEND"),
            "[a\n][*2\n$1\nb\r\n$9\nstraddles\r\n][2\n]cd.[<\neEND]");
}

TEST(FramingTest, AConnectorClosesAtAnImpossibleFrame) {
  for (const char* stream : {"0>a>", "->a>"}) {
    EXPECT_EQ(ReadByConnector(UpToTheNextMark(), stream), "");
  }
}

TEST(FramingTest, NoHttpRequestRunsBehindTheRequestThatClosesItsConnection) {
  struct Counting final : HttpHandler {
    HttpResponse Answer(const HttpRequest&) override {
      ++count;
      return {};
    }
    std::atomic<int> count = 0;
  } handler;
  const TestServer server("", Echo, [&](SocketServerOptions& options) {
    options.listeners[0].handler = &handler;
    options.listeners[0].frame_decoder = &handler.decoder();
    options.processor.connection.max_in_flight_requests_per_connection = 8;
  });
  Client client(server.port());
  client.Send("GET / HTTP/1.0\r\n\r\nDELETE / HTTP/1.0\r\n\r\n");
  EXPECT_TRUE(absl::StartsWith(client.Read(1000), "HTTP/1.1 200"));
  EXPECT_EQ(handler.count, 1);
}

TEST(PlainNamesTest, MetricsHaveNoWordOfKafkas) {
  const TestServer server("", Echo, [](SocketServerOptions& options) {
    options.metric_names = MetricNames::kPlain;
    options.queued_max_request_bytes = 1 << 30;
    options.listeners.push_back({.endpoint = {"CONTROL", "127.0.0.1", 0}, .privileged = true});
  });
  Client client(server.port());
  client.SendFrame("a");
  ASSERT_TRUE(
      AwaitTrue([&] { return absl::StrContains(server.Exposition(), "phase=\"total\",le="); }));
  const std::string text = absl::AsciiStrToLower(server.Exposition());
  EXPECT_TRUE(absl::StrContains(text, "network_requests_total{request=\"unknown\"} 1"));
  for (const char* word : {"kafka", "broker", "networkprocessor"}) {
    EXPECT_FALSE(absl::StrContains(text, word)) << word;
  }
}

TEST(PlainNamesTest, AnExemptListenerServesBeyondTheServersMaximum) {
  const TestServer server("", Echo, [](SocketServerOptions& options) {
    options.max_connections = 1;
    options.listeners[0].exempt_from_server_limits = true;
    options.listeners[0].max_connections = 2;
    options.listeners.push_back({.endpoint = {"PUBLIC", "127.0.0.1", 0}});
  });
  const Client first(server.port());
  Client second(server.port());
  second.SendFrame("a");
  EXPECT_EQ(second.ReadFrame(), "a");
}

}  // namespace
}  // namespace gyre::testing
