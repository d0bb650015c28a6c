// The engine's limits on connections that have not logged in, on a clock that the tests move.
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/limits.h"
#include "engine/base/manual_clock.h"
#include "engine/network/request/login.h"
#include "engine/network/request/request_handler.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "tests/simulation/sim_answers.h"
#include "tests/simulation/sim_network.h"
#include "tests/simulation/sim_scheduler.h"
#include "tests/simulation/sim_server.h"

namespace gyre::sim {
namespace {

// Far beyond the time that passes while the scheduler runs.
constexpr int64_t kTimeoutMs = 100'000;

// "name X" and then "confirm" log in as User:X, and "hold" is not answered. The answer to every
// other request is the principal.
class TwoStepLogin final : public RequestHandler {
 public:
  void Start(RequestPtr request) override {
    const absl::string_view frame = request->frame();
    if (frame == "hold") return held.push_back(std::move(request));
    Login* const login = request->session().login();
    if (absl::StartsWith(frame, "name "))
      login->set_state(std::make_unique<Claim>(frame.substr(5)));
    if (frame == "confirm") login->Complete(static_cast<Claim*>(login->state())->principal);
    request.Reply(NetworkSend(Buffer::CopyOf(Framed(request->session().principal()))));
  }

  std::vector<RequestPtr> held;

 private:
  struct Claim final : Login::State {
    explicit Claim(absl::string_view name) : principal(absl::StrCat("User:", name)) {}
    std::string principal;
  };
};

class LoginSimulationTest : public ::testing::Test, private google::LogSink {
 protected:
  LoginSimulationTest() {
    options_.processors = 1;
    options_.login = {.required = true, .timeout_ms = kTimeoutMs};
    options_.processor.receive_buffer_bytes = 1024;
    options_.processor.connection.max_in_flight_requests_per_connection = 4;
    google::AddLogSink(this);
  }

  void TearDown() override {
    google::RemoveLogSink(this);
    server_->BeginStop(/*drain=*/false);
    EXPECT_TRUE(RunUntil([this] { return server_->stopped(); }));
    for (RequestPtr& request : handler_.held) request.ReplyNothing();
    GoOn();
    EXPECT_EQ(server_->Leaks(), "");
  }

  void Start() {
    server_ = std::make_unique<SimServer>(1, options_, clock_, network_);
    server_->Start(handler_, scheduler_);
    scheduler_.Add("wire", [this] { return network_.RunOnce(); });
  }
  bool RunUntil(const std::function<bool()>& done) { return scheduler_.RunUntil(done, 200'000); }
  void GoOn() {
    scheduler_.RunUntil([] { return false; }, 1'000);
  }
  void PassMs(int64_t duration_ms) {
    clock_.AdvanceMs(duration_ms);
    GoOn();
  }

  int Connect() { return network_.Connect(options_.port); }
  void Send(int fd, absl::string_view bytes) {
    ASSERT_EQ(network_.Send(fd, bytes).bytes(), bytes.size());
  }
  void ExpectAnswers(int fd, const std::vector<std::string>& payloads) {
    ExpectedAnswers answers;
    for (const std::string& payload : payloads) answers.Expect(payload);
    EXPECT_TRUE(RunUntil([&] {
      std::array<char, 256> chunk = {};
      const IoResult received = network_.Receive(fd, chunk.data(), chunk.size());
      answers.Receive({chunk.data(), static_cast<size_t>(received.bytes())});
      return answers.done();
    })) << answers.State();
  }
  void Ask(int fd, absl::string_view request, const std::string& answer) {
    Send(fd, Framed(request));
    ExpectAnswers(fd, {answer});
  }
  int ConnectAsAlice() {
    const int fd = Connect();
    Ask(fd, "name alice", "User:ANONYMOUS");
    Ask(fd, "confirm", "User:alice");
    return fd;
  }
  void Migrate(int64_t count) {
    const auto moves = [this] { return server_->Metric("network_connections_migrated_total"); };
    const int64_t wanted = moves() + count;
    ASSERT_TRUE(RunUntil([&] {
      server_->ResizeStep();
      return moves() >= wanted;
    }));
  }

  int64_t received_bytes() const { return server_->Metric("network_received_bytes_total"); }
  int LinesWith(absl::string_view text) const {
    int count = 0;
    for (const std::string& line : lines_) count += absl::StrContains(line, text) ? 1 : 0;
    return count;
  }

  ManualClock clock_;
  SimNetwork network_{1, {.socket_buffer_bytes = 65'536, .short_transfer_one_in = 0}};
  SimScheduler scheduler_{1, clock_};
  SimServerOptions options_;
  TwoStepLogin handler_;
  std::unique_ptr<SimServer> server_;

 private:
  using google::LogSink::send;
  void send(google::LogSeverity, const char*, const char*, int, const google::LogMessageTime&,
            const char* message, size_t size_bytes) override {
    lines_.emplace_back(message, size_bytes);
  }

  std::vector<std::string> lines_;
};

TEST_F(LoginSimulationTest, PlainListenerHasNoLoginAndNoLimits) {
  options_.login = {.required = false, .max_frame_bytes = 1, .timeout_ms = 1};
  Start();
  Send(Connect(), Framed("hold"));
  GoOn();
  PassMs(kTimeoutMs);
  ASSERT_EQ(handler_.held.size(), 1);
  EXPECT_EQ(handler_.held[0]->session().login(), nullptr);
  EXPECT_EQ(server_->connections(), 1);
}

TEST_F(LoginSimulationTest, OnlyACompleteLoginLiftsTheDeadline) {
  Start();
  const int alice = ConnectAsAlice();
  const int talkative = Connect();
  Connect();  // silent
  Send(Connect(), Framed("hold"));
  GoOn();
  PassMs(kTimeoutMs * 9 / 10);
  Ask(talkative, "hello", "User:ANONYMOUS");
  EXPECT_EQ(server_->connections(), 4);
  PassMs(kTimeoutMs / 10);
  EXPECT_EQ(server_->connections(), 1);
  EXPECT_EQ(LinesWith("the login was not complete after 100000 ms"), 3);
  Ask(alice, "hello", "User:alice");
}

TEST_F(LoginSimulationTest, LengthAboveTheLimitClosesBeforeThePayloadComes) {
  options_.login.max_frame_bytes = 100;
  Start();
  const int fd = Connect();
  Ask(fd, std::string(100, 'x'), "User:ANONYMOUS");
  Send(fd, Framed(std::string(101, 'x')).substr(0, 4));
  GoOn();
  EXPECT_EQ(server_->connections(), 0);
  EXPECT_EQ(LinesWith("before the login a request may have 100 bytes"), 1);
}

TEST_F(LoginSimulationTest, LargeRequestMayFollowTheLoginWithoutAPause) {
  options_.login.max_frame_bytes = 100;
  Start();
  const int fd = Connect();
  Send(fd, Framed("name bob") + Framed("confirm") + Framed(std::string(5'000, 'x')));
  ExpectAnswers(fd, {"User:ANONYMOUS", "User:bob", "User:bob"});
}

TEST_F(LoginSimulationTest, PipeliningAndReceivingAheadBeginWithTheLogin) {
  Start();
  std::string requests;
  for (int i = 0; i < 2'000; ++i) requests += Framed("hold");
  Send(Connect(), requests);
  GoOn();
  EXPECT_EQ(handler_.held.size(), 1);
  EXPECT_LE(received_bytes(), 2 * options_.processor.receive_buffer_bytes);

  Send(ConnectAsAlice(), requests);
  GoOn();
  EXPECT_EQ(handler_.held.size(), 1 + 4);
  EXPECT_GT(received_bytes(), requests.size());
}

TEST_F(LoginSimulationTest, ThousandAnnouncedFramesTakeAPageEachAndEndAtTheDeadline) {
  constexpr int64_t kCount = 1'000;
  options_.quotas.max_connections = kCount + 1;
  options_.queued_max_request_bytes = int64_t{1} << 30;  // a bounded budget counts
  Start();
  const std::string beginning = Framed(std::string(500'000, 'x')).substr(0, 4 + 10);
  for (int i = 0; i < kCount; ++i) Send(Connect(), beginning);
  while (network_.RunOnce()) {
  }
  ASSERT_TRUE(RunUntil([&] { return received_bytes() == kCount * (4 + 10); }));
  EXPECT_EQ(server_->request_bytes(), kCount * kPageBytes);
  ConnectAsAlice();
  EXPECT_EQ(server_->connections(), kCount + 1);

  clock_.AdvanceMs(kTimeoutMs);
  ASSERT_TRUE(RunUntil([this] { return server_->connections() == 1; }));
  EXPECT_EQ(server_->request_bytes(), 0);
  EXPECT_EQ(LinesWith("the login was not complete"), 5);
}

TEST_F(LoginSimulationTest, StatePrincipalAndDeadlineMoveWithTheConnection) {
  constexpr size_t kPairs = 8;
  Start();
  std::array<int, kPairs> fds = {};
  for (int& fd : fds) {
    Connect();  // never logs in
    fd = Connect();
    Ask(fd, absl::StrCat("name ", fd), "User:ANONYMOUS");
  }
  PassMs(kTimeoutMs / 2);
  Migrate(50);
  for (const int fd : fds) Ask(fd, "confirm", absl::StrCat("User:", fd));
  Migrate(50);
  EXPECT_EQ(server_->connections(), 2 * kPairs);
  PassMs(kTimeoutMs / 2);
  EXPECT_EQ(server_->connections(), kPairs);
  for (const int fd : fds) Ask(fd, "hello", absl::StrCat("User:", fd));
}

TEST_F(LoginSimulationTest, ListOfConnectionsShowsPrincipalsAndPendingLogins) {
  Start();
  ConnectAsAlice();
  Connect();
  GoOn();
  const std::vector<ConnectionInfo> list = server_->ListConnections(2);
  ASSERT_EQ(list.size(), 2);
  EXPECT_EQ(list[0].principal, "User:alice");
  EXPECT_STREQ(list[0].state, "idle");
  EXPECT_EQ(list[1].principal, "User:ANONYMOUS");
  EXPECT_STREQ(list[1].state, "logging in");
}

}  // namespace
}  // namespace gyre::sim
