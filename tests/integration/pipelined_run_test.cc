// Requests that are pipelined while their handler answers before it returns, with the limit of one
// request in flight that a Service has. Random orders of events are the simulations' subject.
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/clock.h"
#include "engine/network/frame_decoder.h"
#include "engine/network/socket_server.h"
#include "gtest/gtest.h"
#include "tests/integration/network_harness.h"
#include "tests/integration/network_modes.h"

namespace gyre::testing {
namespace {

// Counts its readings on one thread. Only the test moves it, so that no run ends for its time.
class CountingClock final : public Clock {
 public:
  int64_t NowNs() const override {
    ++readings;
    return now_ns;
  }
  int64_t WallTimeMs() const override { return 0; }
  static inline thread_local int64_t readings = 0;
  std::atomic<int64_t> now_ns{1'000'000'000};
};

class PipelinedRunTest : public NetworkModeTest {
 protected:
  std::unique_ptr<TestServer> ServeLines(
      std::function<void(RequestPtr)> start,
      const std::function<void(SocketServerOptions&)>& change = {}) {
    return Serve(
        [this, start = std::move(start)](RequestPtr request) {
          ++started_;
          start(std::move(request));
        },
        [&](SocketServerOptions& options) {
          options.listeners[0].frame_decoder = &lines_;
          options.processor.connection.pipeline_inline_requests = true;
          options.processor.connection.pipeline_pool_requests = true;
          if (change) change(options);
        });
  }
  static void EchoLine(RequestPtr request) { request.Reply(request->frame(), "\n"); }
  static std::string Lines(int count, absl::string_view text = "line ") {
    std::string lines;
    for (int i = 0; i < count; ++i) absl::StrAppend(&lines, text, i, "\n");
    return lines;
  }

  const LineDelimited lines_;
  CountingClock clock_;
  std::atomic<int> started_{0};
  Held held_;
};

INSTANTIATE_TEST_SUITE_P(Modes, PipelinedRunTest, AllNetworkModes(), NameOfMode);

TEST_P(PipelinedRunTest, AnswersOfEveryKindAndSizeKeepTheirOrder) {
  const std::string text = Pattern(300'000, 1);
  const std::vector<size_t> sizes = {0, 1, 100, 4'095, 4'097, 16'384, 16'385, 70'000, 300'000};
  const auto piece = [&](size_t i) {
    return absl::string_view(text).substr(0, i % 4 == 0 ? sizes[i / 4 % sizes.size()] : i % 50);
  };
  size_t next = 0;
  auto server = ServeLines([&](RequestPtr request) {
    const size_t i = next++;
    if (i % 7 == 0) return request.ReplyNothing();
    if (i % 7 == 1) return request.Reply(NetworkSend(Buffer::CopyOf(piece(i))));
    const auto reply = [&] { request.Reply(request->frame(), ":", i, piece(i)); };
    i % 31 == 2 ? std::thread(reply).join() : reply();
  });
  std::string expected;
  for (size_t i = 0; i < 400; ++i) {
    if (i % 7 > 1) absl::StrAppend(&expected, "line ", i, ":", i);
    if (i % 7 > 0) absl::StrAppend(&expected, piece(i));
  }
  Client client(server->port());
  client.Send(Lines(400));
  client.FinishSending();
  EXPECT_TRUE(client.Read(expected.size()) == expected);
  EXPECT_TRUE(client.AtEnd());
}

TEST_P(PipelinedRunTest, RequestsStartWithoutWaitingForTheSendOfEarlierAnswers) {
  std::atomic<TestServer*> running{nullptr};
  std::atomic<int64_t> sent_bytes_at_second{-1};
  auto server = ServeLines(
      [&](RequestPtr request) {
        // An answer that its client never reads would keep the next request back.
        if (started_ == 1) return request.Reply(std::string(40'000, 'x'));
        sent_bytes_at_second = running.load()->Metric("network_sent_bytes_total");
        EchoLine(std::move(request));
      },
      [&](SocketServerOptions& options) {
        options.clock = &clock_;
        options.sockets.send_buffer_bytes = 4096;
        options.processor.connection.zero_copy_min_bytes = -1;
      });
  running = server.get();
  Client client(server->port(), 4096);
  client.Send(Lines(2));
  ASSERT_TRUE(AwaitTrue([&] { return sent_bytes_at_second >= 0; }));
  EXPECT_LT(sent_bytes_at_second, 40'000);
  client.Reset();
}

TEST_P(PipelinedRunTest, AnUnansweredRequestHoldsTheNextOnesBackButNotTheEarlierAnswers) {
  auto server = ServeLines([&](RequestPtr request) {
    if (request->frame() == "hold") return held_.Add(std::move(request));
    EchoLine(std::move(request));
  });
  Client client(server->port());
  client.Send("a\nb\nhold\nc\nhold\nd\n");
  EXPECT_EQ(client.Read(4), "a\nb\n");
  for (const auto& [started, answers] : {std::pair(3, "hold\nc\n"), std::pair(5, "hold\nd\n")}) {
    ASSERT_TRUE(held_.Await(1));
    EXPECT_FALSE(client.Readable(30));
    EXPECT_EQ(started_, started);
    EchoLine(std::move(held_.TakeAll().front()));
    EXPECT_EQ(client.Read(7), answers);
  }
  EXPECT_TRUE(server->AwaitMetric("network_frames_received_total", 6));
  EXPECT_EQ(server->Metric("network_frames_received_total"), 6);
}

TEST_P(PipelinedRunTest, NoRequestStartsBehindAClose) {
  auto server = ServeLines([&](RequestPtr request) {
    if (request->frame() == "quit") return request.ReplyThenClose("bye ", 2, "\n");
    if (request->frame() == "drop") return request.CloseConnection("told to");
    EchoLine(std::move(request));
  });
  for (const auto& [last, answer] : {std::pair("quit", "bye 2\n"), std::pair("drop", "")}) {
    started_ = 0;
    Client client(server->port());
    client.Send(absl::StrCat("a\nb\n", last, "\nc\n"));
    EXPECT_EQ(client.Read(100), absl::StrCat("a\nb\n", answer));
    EXPECT_EQ(started_, 3);
  }
}

TEST_P(PipelinedRunTest, RequestsBeforeAnInvalidFrameAreAnswered) {
  auto server = ServeLines(EchoLine);
  Client client(server->port());
  client.Send(Lines(5) + std::string(5'000, 'x') + "\nlate\n");
  EXPECT_EQ(client.Read(100), Lines(5));
}

TEST_P(PipelinedRunTest, AThrottlingHoldsTheNextRequestBack) {
  std::promise<ThrottleToken> token;
  auto server = ServeLines([&](RequestPtr request) {
    if (request->frame() == "slow") token.set_value(request->StartThrottling(1));
    EchoLine(std::move(request));
  });
  Client client(server->port());
  client.Send("a\nslow\nb\n");
  EXPECT_EQ(client.Read(7), "a\nslow\n");
  EXPECT_FALSE(client.Readable(30));
  ASSERT_EQ(started_, 2);
  token.get_future().get().End();
  EXPECT_EQ(client.Read(2), "b\n");
}

TEST_P(PipelinedRunTest, AClientThatDoesNotReadGetsFewAnswersMade) {
  const std::string value(10'000, 'v');
  auto server = ServeLines([&](RequestPtr request) { request.Reply(value); },
                           [](SocketServerOptions& options) {
                             options.sockets.send_buffer_bytes = kSmallWindowBytes;
                             options.processor.connection.zero_copy_min_bytes = -1;
                           });
  Client client(server->port(), kSmallWindowBytes);
  client.Send(Lines(500));
  ASSERT_TRUE(client.Readable(20'000));
  Client other(server->port());
  for (int i = 0; i < 50; ++i) {
    other.Send("\n");
    ASSERT_EQ(other.Read(value.size()), value);
  }
  // The sockets hold about 13 answers, and a run has 5.
  EXPECT_LT(started_ - 50, 30);
  EXPECT_EQ(client.Read(500 * value.size()).size(), 500 * value.size());
}

TEST_P(PipelinedRunTest, ATypeThatConvertsToANetworkSendIsNoPiece) {
  struct Answer {
    operator NetworkSend() const { return NetworkSend(Buffer::CopyOf("send\n")); }
    operator absl::string_view() const { return "text\n"; }
  };
  auto server = ServeLines([](RequestPtr request) {
    if (request->frame() == "empty") return request.Reply({});
    request->frame() == "quit" ? request.ReplyThenClose(Answer()) : request.Reply(Answer());
  });
  Client client(server->port());
  client.Send("a\nempty\nquit\n");
  EXPECT_EQ(client.Read(100), "send\nsend\n");
}

TEST_P(PipelinedRunTest, TheNextRequestFindsTheClientsSoftwareInTheSession) {
  auto server = ServeLines(
      [](RequestPtr request) {
        const std::string known(request->session().software_name());
        request->SetClientSoftware({std::string(request->frame()), "1"});
        request.Reply(known, "\n");
      },
      [&](SocketServerOptions& options) { options.clock = &clock_; });
  Client client(server->port());
  client.Send(Lines(50));
  const std::string expected = "unknown\n" + Lines(49);
  client.FinishSending();
  EXPECT_EQ(client.Read(expected.size()), expected);
}

TEST_P(PipelinedRunTest, TheMetricsCountEveryRequestUnderItsApi) {
  auto server = ServeLines(
      [&](RequestPtr request) {
        request->api = absl::EndsWith(request->frame(), "0") ? 1 : 0;
        EchoLine(std::move(request));
      },
      [](SocketServerOptions& options) {
        options.metric_names = MetricNames::kPlain;
        options.api_names = {"Other", "Tenth"};
      });
  Client client(server->port());
  client.Send(Lines(100));
  ASSERT_EQ(client.Read(Lines(100).size()), Lines(100));
  for (const auto& [api, count] : {std::pair("Other", 90), std::pair("Tenth", 10)}) {
    const std::string label = absl::StrCat("{request=\"", api, "\"");
    for (const std::string& line :
         {absl::StrCat("network_requests_total", label, "} ", count, "\n"),
          absl::StrCat("gyre_request_duration_seconds_count", label, ",phase=\"local\"} ", count,
                       "\n")}) {
      EXPECT_TRUE(AwaitTrue([&] { return absl::StrContains(server->Exposition(), line); })) << line;
    }
  }
}

using PoolRunTest = PipelinedRunTest;
INSTANTIATE_TEST_SUITE_P(Pool, PoolRunTest, ::testing::Values(NetworkMode{"", Dispatch::kPool}),
                         NameOfMode);

TEST_P(PoolRunTest, TheObjectsOfPeekedRequestsCountTowardsTheMemoryLimit) {
  constexpr char kUsed[] = "kafka_network_socketserver_memorypoolused";
  std::promise<void> measured;
  auto server = ServeLines(
      [&](RequestPtr request) {
        if (started_ == 1) measured.get_future().wait();
        EchoLine(std::move(request));
      },
      [](SocketServerOptions& options) { options.queued_max_request_bytes = 1 << 30; });
  Client client(server->port());
  client.Send(Lines(16, ""));
  EXPECT_TRUE(AwaitTrue([&] { return started_ == 1; }));
  EXPECT_GE(server->Metric(kUsed), 15 * sizeof(Request));
  measured.set_value();
  EXPECT_EQ(client.Read(Lines(16, "").size()), Lines(16, ""));
  EXPECT_TRUE(AwaitTrue([&] { return server->Metric(kUsed) == 0; }));
}

using InlineRunTest = PipelinedRunTest;
INSTANTIATE_TEST_SUITE_P(Inline, InlineRunTest,
                         ::testing::Values(NetworkMode{"", Dispatch::kInline}), NameOfMode);

TEST_P(InlineRunTest, ARunOfSmallAnswersTakesOneBufferAndFewReadingsOfTheClock) {
  std::atomic<int64_t> first_readings{0};
  std::atomic<int64_t> readings{0};
  std::atomic<const Request*> first{nullptr};
  std::atomic<int> other_objects{0};
  auto server = ServeLines(
      [&](RequestPtr request) {
        if (started_ == 1) {
          first_readings = CountingClock::readings;
          first = &*request;
        }
        readings = CountingClock::readings - first_readings;
        // A request whose answer has a buffer of its own keeps its object until the send.
        if (&*request != first) ++other_objects;
        if (started_ % 2 == 0) return EchoLine(std::move(request));
        request.Reply(NetworkSend(Buffer::CopyOf(absl::StrCat(request->frame(), "\n"))));
      },
      [&](SocketServerOptions& options) { options.clock = &clock_; });
  Client client(server->port());
  client.Send(Lines(100));
  ASSERT_EQ(client.Read(Lines(100).size()), Lines(100));
  EXPECT_EQ(other_objects, 0);
  EXPECT_LE(readings, 4);
}

TEST_P(InlineRunTest, NoRequestStartsBehindACloseUnderAHigherLimit) {
  auto server = ServeLines(
      [](RequestPtr request) {
        if (request->frame() == "quit") return request.ReplyThenClose("bye\n");
        EchoLine(std::move(request));
      },
      [&](SocketServerOptions& options) {
        options.clock = &clock_;
        options.processor.connection.max_in_flight_requests_per_connection = 8;
      });
  Client client(server->port());
  client.Send("a\nquit\n" + Lines(100));
  client.FinishSending();
  EXPECT_EQ(client.Read(10'000), "a\nbye\n");
}

TEST_P(InlineRunTest, ShortRunsAddUpToTheConnectionsShareOfATurn) {
  constexpr int64_t kRequestNs = 15'000;
  // Three such answers end a run before its time is over.
  const std::string value(20'000, 'v');
  std::atomic<int64_t> longest_turn_ns{0};
  auto server = ServeLines(
      [&](RequestPtr request) {
        const int64_t turn_ns = (clock_.now_ns += kRequestNs) - request->times().received_ns;
        longest_turn_ns = std::max(longest_turn_ns.load(), turn_ns);
        request.Reply(value);
      },
      [&](SocketServerOptions& options) {
        options.clock = &clock_;
        options.processor.connection.max_in_flight_requests_per_connection = 64;
      });
  Client client(server->port());
  client.Send(Lines(30));
  ASSERT_EQ(client.Read(30 * value.size()).size(), 30 * value.size());
  EXPECT_LE(longest_turn_ns, 6 * kRequestNs);
}

}  // namespace
}  // namespace gyre::testing
