// Pushes, broadcasts, held requests and closes, while processors come and go and peers stall,
// half-close or vanish. A sequential model writes down each connection's stream as the calls are
// made. Every peer must read a prefix of that stream, and all of it after an orderly close.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/network/push/connection_handler.h"
#include "engine/network/push/connection_set.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "tests/simulation/sim_run.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/simulation/sim_server.h"

namespace gyre::sim {
namespace {

struct Model {
  struct Pending {
    RequestPtr request;  // null: answered
    std::string answer;
  };
  uint16_t port = 0;
  std::string stream;
  std::deque<Pending> pending;
  int awaited_notices = 0;
  bool half_closed = false;
  bool closed = false;
  CloseReason reason = CloseReason::kStopped;
};

class ModelHandler final : public ConnectionHandler<Model> {
 public:
  ModelHandler(Random& random, int64_t max_unsent_bytes)
      : ConnectionHandler(max_unsent_bytes), random_(random) {}

  void SetBuffers(BufferAllocator* buffers) { buffers_ = buffers; }
  const std::vector<Handle>& connections() const { return connections_; }

  bool has_answered_all() const {
    return std::ranges::all_of(
        connections_, [](const Handle& connection) { return connection->pending.empty(); });
  }

  // Acts as a thread of the application, also on connections that are gone.
  bool Step() {
    if (connections_.empty()) return false;
    const Handle& connection = connections_[random_.Below(connections_.size())];
    if (!connection->pending.empty())
      Answer(*connection, random_.Below(connection->pending.size()));
    if (random_.OneIn(10)) Push(connection);
    if (random_.OneIn(30)) Broadcast();
    if (random_.OneIn(20)) AwaitNotice(connection);
    if (random_.OneIn(50)) PushBatches(connection);
    if (random_.OneIn(500)) connection.Close();
    return false;
  }

 private:
  bool RunsInline(const Request&) const override { return true; }
  void OnOpen(const Handle& connection, const Session& session) override {
    connection->port = session.peer.port;
    connections_.push_back(connection);
    everyone_.Add(connection);
    Push(connection);
  }
  void OnRequest(const Handle& connection, RequestPtr request) override {
    EXPECT_EQ(connection->port, request->session().peer.port);
    EXPECT_FALSE(connection->closed || connection->half_closed);
    connection->pending.push_back({std::move(request), ""});
    if (random_.OneIn(3)) Push(connection);
    if (random_.OneIn(2)) Answer(*connection, connection->pending.size() - 1);
    if (random_.OneIn(4)) Broadcast();
  }
  void OnSent(const Handle& connection) override {
    EXPECT_FALSE(connection->closed);
    EXPECT_GE(--connection->awaited_notices, 0);
  }
  AfterHalfClose OnHalfClose(const Handle& connection) override {
    EXPECT_FALSE(std::exchange(connection->half_closed, true));
    Push(connection);
    return random_.OneIn(2) ? AfterHalfClose::kClose : AfterHalfClose::kKeepSending;
  }
  void OnDrain(const Handle& connection) override { Push(connection); }
  void OnClose(const Handle& connection, CloseReason reason) override {
    EXPECT_FALSE(std::exchange(connection->closed, true));
    EXPECT_FALSE(connection.is_open());
    connection->reason = reason;
    Broadcast();
  }

  // Slab memory, so that the server reports a message that is never released.
  Buffer NextMessage() {
    std::string text = absl::StrCat("[", ++messages_, "]");
    text.append(random_.Below(random_.OneIn(10) ? 1500 : 30), '.');
    Buffer message = buffers_->Allocate(static_cast<uint32_t>(text.size()));
    text.copy(message.data(), text.size());
    return message;
  }
  void Push(const Handle& connection) {
    const Buffer message = NextMessage();
    if (connection.Send(message)) absl::StrAppend(&connection->stream, message.view());
  }
  static void AwaitNotice(const Handle& connection) {
    if (connection.NotifyWhenSent()) ++connection->awaited_notices;
  }
  // A notice ends a batch, so one send takes several batches and may end inside any of them.
  void PushBatches(const Handle& connection) {
    for (int i = 0; i < 8; ++i) {
      Push(connection);
      AwaitNotice(connection);
    }
  }
  void Broadcast() {
    const Buffer message = NextMessage();
    const size_t accepted = everyone_.Broadcast(message);
    EXPECT_EQ(accepted, everyone_.size());
    for (const Handle& connection : connections_) {
      if (connection.is_open()) absl::StrAppend(&connection->stream, message.view());
    }
  }
  void Answer(Model& model, size_t index) {
    Model::Pending& pending = model.pending[index];
    if (!pending.request) return;
    // ReplyNothing has no place among the pushes, so the model could not place the answers behind
    // it.
    if (index + 1 == model.pending.size() && random_.OneIn(2)) {
      pending.request.ReplyNothing();
    } else {
      Buffer message = NextMessage();
      pending.answer = std::string(message.view());
      pending.request.Reply(NetworkSend(std::move(message)));
    }
    for (; !model.pending.empty() && !model.pending.front().request; model.pending.pop_front()) {
      model.stream += model.pending.front().answer;
    }
  }

  Random& random_;
  BufferAllocator* buffers_ = nullptr;
  int messages_ = 0;
  std::vector<Handle> connections_;
  ConnectionSet everyone_;
};

class Peer {
 public:
  Peer(SimRun& run, uint16_t server_port)
      : random_(run.random),
        network_(run.network),
        fd_(network_.Connect(server_port)),
        port_(network_.LocalPort(fd_)),
        reads_one_in_(random_.OneIn(3) ? 30 : 1),
        // Four zeros are an empty frame.
        unsent_(4 * random_.Between(1, 30), '\0') {}

  uint16_t port() const { return port_; }
  bool done() const { return fd_ < 0; }
  bool vanished() const { return vanished_; }
  const std::string& received() const { return received_; }

  bool Step() {
    if (done()) return false;
    if (random_.OneIn(4000)) {
      vanished_ = true;
      network_.SetResetOnClose(fd_);
      network_.Close(std::exchange(fd_, -1));
      return true;
    }
    if (!unsent_.empty() && random_.OneIn(10)) {
      unsent_.erase(0, network_.Send(fd_, unsent_.substr(0, random_.Between(1, 20))).bytes());
      if (unsent_.empty() && random_.OneIn(3)) network_.Shutdown(fd_, /*write_side_only=*/true);
    }
    return random_.OneIn(reads_one_in_) && Read();
  }

 private:
  bool Read() {
    char chunk[900];
    const IoResult result = network_.Receive(fd_, chunk, sizeof(chunk));
    if (result.would_block()) return false;
    received_.append(chunk, result.bytes());
    if (result.bytes() == 0) network_.Close(std::exchange(fd_, -1));
    return true;
  }

  Random& random_;
  SimNetwork& network_;
  int fd_;
  const uint16_t port_;
  const uint64_t reads_one_in_;
  std::string unsent_;
  std::string received_;
  bool vanished_ = false;
};

void ExpectAgreement(const Model& model, const Peer& peer) {
  SCOPED_TRACE(ToString(model.reason));
  EXPECT_TRUE(model.closed);
  EXPECT_TRUE(absl::StartsWith(model.stream, peer.received()));
  if (peer.vanished() || model.reason == CloseReason::kTooSlow) return;
  EXPECT_EQ(peer.received().size(), model.stream.size());
  EXPECT_EQ(model.awaited_notices, 0);
}

struct Totals {
  std::map<CloseReason, int> closes;
  int64_t migrations = 0;
};

void RunSeed(uint64_t seed, Totals* totals) {
  SimRun run(seed);
  SimServerOptions options = SimServerOptions::Tight(run.random.Next());
  options.processor.zero_copy_close_timeout_ms = 3'600'000;
  options.processor.connection.response_budget_bytes = int64_t{64'000} << run.random.Below(6);
  options.processor.connection.pipeline_inline_requests = seed % 2 == 1;
  options.processor.connection.pipeline_pool_requests = seed % 2 == 1;
  ModelHandler handler(run.random, int64_t{8000} << run.random.Below(6));
  SimServer server(run.random.Next(), options, run.clock, run.network);
  handler.SetBuffers(&server.response_buffers());
  server.Start(handler, run.scheduler);
  run.AddNetwork(4);
  run.AddClient(&handler);
  run.scheduler.Add("resizes", [&server] { return server.ResizeStep(); });
  std::vector<std::unique_ptr<Peer>> peers;
  for (int i = 0; i < 8; ++i) {
    peers.push_back(std::make_unique<Peer>(run, options.port));
    run.AddClient(peers.back().get());
    run.GoOn(1000);
  }
  run.GoOn(3000);
  run.Stop(server, /*drain=*/true);
  EXPECT_TRUE(run.Serve(peers, 1'000'000));
  // The handler picks its answers at random, and may still hold a request of a closed connection.
  EXPECT_TRUE(run.scheduler.RunUntil([&handler] { return handler.has_answered_all(); }, 1'000'000));
  run.GoOn(1000);
  EXPECT_EQ(server.Leaks(), "");
  for (const auto& connection : handler.connections()) {
    ++totals->closes[connection->reason];
    for (const auto& peer : peers) {
      if (peer->port() == connection->port) ExpectAgreement(*connection, *peer);
    }
  }
  totals->migrations += server.Metric("network_connections_migrated_total");
}

TEST(PushSimulationTest, EveryPeerReadsItsStreamInOrderOrIsClosed) {
  FLAGS_minloglevel = google::GLOG_ERROR;
  Totals totals;
  // Few seeds begin a migration between a short send and its completion.
  if (ForEachSeed(0, 1000, [&](uint64_t seed) { RunSeed(seed, &totals); }) < 1000) return;
  EXPECT_GT(totals.migrations, 2500);
  for (const CloseReason reason :
       {CloseReason::kPeerClosed, CloseReason::kClosedByHandler, CloseReason::kDrained,
        CloseReason::kReset, CloseReason::kTooSlow}) {
    EXPECT_GT(totals.closes[reason], 0) << ToString(reason);
  }
}

}  // namespace
}  // namespace gyre::sim
