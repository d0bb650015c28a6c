// A service on the engine's network layer under many seeds: clients that
// pipeline, stall, half-close, vanish and come back; responses from memory and
// from files, at once and later; resets; bounds that are reached all the time.
//
// Checked: each connection's responses are those of its requests, complete and in
// order; nothing hangs; at the end everything that was lent is back.
#include <cstdlib>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "engine/base/endian.h"
#include "engine/fs/fault_injecting_file_system.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "tests/simulation/sim_answers.h"
#include "tests/simulation/sim_file.h"
#include "tests/simulation/sim_pipeline.h"
#include "tests/simulation/sim_run.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/simulation/sim_server.h"

namespace gyre::sim {
namespace {

constexpr uint16_t kPort = 9092;
constexpr size_t kFileBytes = 20'000;

// A request's first byte says how it is answered; an answer repeats the frame.
enum Manner : char {
  kEcho = 'e',     // at once
  kDelayed = 'd',  // later, from another thread
  kFile = 'f',     // the frame, then a range of the file: offset and size, int32 each
  kSilent = 's',   // by nothing
  kClose = 'c',    // by closing
};

class EchoHandler final : public RequestHandler {
 public:
  EchoHandler(uint64_t seed, FileRef file) : random_(seed), file_(std::move(file)) {}

  void Start(RequestPtr request) override {
    const absl::string_view frame = request->frame();
    switch (frame.empty() ? static_cast<char>(kEcho) : frame[0]) {
      case kDelayed: {
        // As delayed operations do: what is needed is copied, the frame goes.
        std::string kept(frame);
        if (random_.OneIn(2)) request->ReleaseFrame();
        waiting_.emplace_back(std::move(request), std::move(kept));
        return;
      }
      case kFile:
        return ReplyWithFile(std::move(request));
      case kSilent:
        return request.ReplyNothing();
      case kClose:
        return request.CloseConnection("asked for it");
      default:
        return request.Reply(Echo(*request));
    }
  }
  bool RunsInline(const Request& request) const override {
    return request.frame().empty() || request.frame()[0] != kFile;
  }

  // Another thread's part: answers one of those that wait.
  bool AnswerOne() {
    if (waiting_.empty()) return false;
    const size_t index = random_.Below(waiting_.size());
    auto [request, frame] = std::move(waiting_[index]);
    waiting_.erase(waiting_.begin() + static_cast<ptrdiff_t>(index));
    request.Reply(NetworkSend(Buffer::CopyOf(Framed(frame))));
    return true;
  }

 private:
  NetworkSend Echo(const Request& request) {
    const absl::string_view frame = request.frame();
    if (random_.OneIn(2)) return NetworkSend(Buffer::CopyOf(Framed(frame)));
    // From where it was received.
    NetworkSend send(Buffer::CopyOf(Framed(frame).substr(0, 4)));
    send.Append(request.frame_buffer());
    return send;
  }
  void ReplyWithFile(RequestPtr request) {
    const absl::string_view frame = request->frame();
    if (frame.size() < 9) return request.CloseConnection("a short file request");
    const auto position = LoadBigEndian<int32_t>(frame.data() + 1);
    const auto size = LoadBigEndian<int32_t>(frame.data() + 5);
    std::string head(4, '\0');
    StoreBigEndian<int32_t>(head.data(), static_cast<int32_t>(frame.size()) + size);
    NetworkSend send(Buffer::CopyOf(absl::StrCat(head, frame)));
    send.Append(FileSlice{file_, position, size});
    request.Reply(std::move(send));
  }

  Random random_;
  const FileRef file_;
  std::vector<std::pair<RequestPtr, std::string>> waiting_;
};

// One client: sends its requests, checks the answers, and connects again with
// the rest when its connection is lost.
class Client {
 public:
  Client(uint64_t seed, int request_count, bool may_misbehave, bool large_frames,
         SimNetwork& network)
      : random_(seed),
        requests_left_(request_count),
        may_misbehave_(may_misbehave),
        large_frames_(large_frames),
        pipeline_(network, kPort) {}

  bool done() const { return !pipeline_.connected() && requests_left_ == 0; }
  int answered() const { return pipeline_.answers().answered(); }
  int lost_connections() const { return lost_connections_; }

  std::string State() const {
    return absl::StrCat(requests_left_, " requests left, ", pipeline_.State());
  }

  bool Step() {
    if (!pipeline_.connected()) return Connect();
    if (stalled_steps_ > 0) {
      --stalled_steps_;
      return true;
    }
    if (may_misbehave_ && random_.OneIn(300)) {
      stalled_steps_ = static_cast<int>(random_.Below(200));
    }
    if (may_misbehave_ && random_.OneIn(500)) {
      Disconnect(/*reset=*/random_.OneIn(2));
      return true;
    }
    const bool wrote = Write();
    const bool read = pipeline_.connected() && Read();
    if (pipeline_.connected() && requests_left_ == 0 && pipeline_.done()) Disconnect();
    return wrote || read;
  }

 private:
  using Event = SimPipeline::Event;

  bool Connect() {
    if (requests_left_ == 0) return false;
    pipeline_.Connect();
    return true;
  }
  void Disconnect(bool reset = false) {
    pipeline_.Close(reset);
    closing_ = false;
  }
  void Lose() {
    ++lost_connections_;
    Disconnect();
  }

  void AddRequest() {
    --requests_left_;
    const uint64_t roll = random_.Below(100);
    std::string payload(1, kEcho);
    if (roll < 25) payload[0] = kDelayed;
    if (roll >= 25 && roll < 50) payload[0] = kFile;
    if (roll >= 50 && roll < 55) payload[0] = kSilent;
    if (roll == 55 && may_misbehave_) payload[0] = kClose;
    if (payload[0] == kFile) {
      const auto size = static_cast<int32_t>(random_.Below(random_.OneIn(4) ? 9'000 : 500));
      const auto position =
          static_cast<int32_t>(random_.Below(kFileBytes - static_cast<size_t>(size)));
      payload.resize(9);
      StoreBigEndian<int32_t>(payload.data() + 1, position);
      StoreBigEndian<int32_t>(payload.data() + 5, size);
      std::string answer = payload;
      for (int32_t i = 0; i < size; ++i) {
        answer.push_back(FileByte(position + i));
      }
      pipeline_.answers().Expect(std::move(answer));
    } else {
      size_t size = random_.Below(random_.OneIn(8) ? 4'000 : 200);
      if (large_frames_ && random_.OneIn(8)) size = 270'000 + random_.Below(50'000);
      // Behind a large frame, smaller frames get ranges too.
      if (was_large_ && random_.OneIn(2)) size = 60'000 + random_.Below(50'000);
      was_large_ = size >= 60'000;
      std::string body(size, '\0');
      random_.Fill(body.data(), body.size());
      payload += body;
      if (payload[0] == kClose) closing_ = true;
      if (payload[0] == kEcho || payload[0] == kDelayed) pipeline_.answers().Expect(payload);
    }
    pipeline_.Queue(payload);
  }

  bool Write() {
    const size_t window = 1 + random_.Below(8);
    while (requests_left_ > 0 && !closing_ && pipeline_.answers().due() < window &&
           pipeline_.unsent_bytes() < 4'096) {
      AddRequest();
    }
    const Event sent = pipeline_.Write();
    if (sent == Event::kReset) closing_ = true;
    return sent != Event::kIdle;
  }

  bool Read() {
    const Event event = pipeline_.Read(random_);
    if (event == Event::kIdle) return false;
    if (event == Event::kProgress) return true;
    // The server closes only when it was asked to, or after a reset.
    EXPECT_TRUE(event == Event::kReset || closing_ || may_misbehave_) << "closed without a reason";
    Lose();
    return true;
  }

  Random random_;
  int requests_left_;
  const bool may_misbehave_;
  const bool large_frames_;
  bool was_large_ = false;
  SimPipeline pipeline_;
  bool closing_ = false;
  int stalled_steps_ = 0;
  int lost_connections_ = 0;
};

struct World {
  bool faults = false;
  bool resizes = false;
  // Both kinds of memory are short, so that connections are closed for it.
  bool short_memory = false;
};

void RunSeed(uint64_t seed, const World& world, Outcome& total) {
  const bool faults = world.faults;
  SimRun run(seed);
  Random& random = run.random;
  FaultInjectingFileSystem disk(random.Next());
  const FileRef file = MakeFile(disk, kFileBytes);
  if (random.OneIn(4)) disk.SetShortIoOneIn(4);

  SimServerOptions options = SimServerOptions::Tight(random.Next());
  options.port = kPort;
  options.processor.connection.pipeline_inline_requests = seed % 2 == 1;
  options.processor.connection.pipeline_pool_requests = seed % 2 == 1;
  const bool large_frames = random.OneIn(16);
  if (random.OneIn(2)) {
    // Partial frames of all clients fit, unless one may be closed to let the others go.
    options.queued_max_request_bytes = large_frames ? 1'500'000 : faults ? 10'000 : 17'000;
    if (!large_frames) options.processor.connection.socket_request_max_bytes = 5'000;
  }
  if (world.short_memory) {
    // A file's piece and a frame are up to 13,000 bytes together, more than the least share.
    options.queued_max_request_bytes = large_frames ? 400'000 : random.Between(5'100, 8'000);
    options.processor.connection.response_budget_bytes = random.Between(8'000, 40'000);
    options.processor.response_budget_processors = options.processors;
    options.processor.response_stall_ms = random.Between(10, 1'000);
  }
  if (random.OneIn(4)) options.quotas.max_connections = 2;
  EchoHandler handler(random.Next(), file);
  SimServer server(random.Next(), options, run.clock, run.network);
  server.Start(handler, run.scheduler);
  // A run that fails leaves some waiting.
  const absl::Cleanup answered = [&handler] {
    while (handler.AnswerOne()) {
    }
  };
  run.AddNetwork(2);
  run.scheduler.Add("completer", [&] { return handler.AnswerOne(); });
  run.scheduler.Add("cache", [&] {
    disk.SetResident(!random.OneIn(2));
    return false;
  });
  if (world.resizes) run.scheduler.Add("resizer", [&] { return server.ResizeStep(); });
  if (faults) run.AddResets(400);
  std::vector<std::unique_ptr<Client>> clients;
  for (int i = 0; i < 4; ++i) {
    clients.push_back(
        std::make_unique<Client>(random.Next(), 20, faults, large_frames, run.network));
    run.AddClient(clients.back().get());
  }
  EXPECT_TRUE(run.Serve(clients, 4'000'000)) << "clients hang; held: " << server.Leaks() << "\n"
                                             << [&] {
                                                  std::string states;
                                                  for (const auto& client : clients)
                                                    absl::StrAppend(&states, client->State(), "\n");
                                                  return states;
                                                }();
  for (const auto& client : clients) {
    if (!faults) EXPECT_EQ(client->lost_connections(), 0);
    total["answered"] += client->answered();
    total["lost connections"] += client->lost_connections();
  }
  // The clients are gone: their connections go by themselves, long before they are idle
  // for too long.
  EXPECT_TRUE(run.scheduler.RunUntil([&] { return server.connections() == 0; }, 200'000))
      << "a connection is left behind; held: " << server.Leaks();
  run.Stop(server, /*drain=*/random.OneIn(2));
  EXPECT_EQ(server.Leaks(), "");
  EXPECT_EQ(run.network.open_sockets(), 1u) << "the listener alone";
  total["closed for memory"] += server.closed_for_memory();
  total["steps"] += static_cast<int64_t>(run.scheduler.steps());
  total["resizes"] += server.resizes();
}

TEST(EchoSimulationTest, WithoutFaultsEveryRequestIsAnsweredOnItsOneConnection) {
  RunSeeds(RunSeed, 0, 300, {});
}

TEST(EchoSimulationTest, ThroughResetsAndRudeClientsAnswersAreRightAndNothingLeaks) {
  RunSeeds(RunSeed, 0, 300, {.faults = true});
}

TEST(EchoSimulationTest, WhileProcessorsComeAndGoNoConnectionIsLostAndNoAnswer) {
  RunSeeds(RunSeed, 1'000, 120, {.resizes = true});
}

TEST(EchoSimulationTest, ResetsWhileProcessorsComeAndGoLeaveNothing) {
  RunSeeds(RunSeed, 1'000, 120, {.faults = true, .resizes = true});
}

TEST(EchoSimulationTest, WithTooLittleMemorySomeAreClosedNothingHangsAndNothingLeaks) {
  const Outcome outcome = RunSeeds(RunSeed, 2'000, 150, {.faults = true, .short_memory = true});
  if (std::getenv("SIMULATION_SEED") == nullptr) EXPECT_GT(outcome.at("closed for memory"), 0);
}

TEST(EchoSimulationTest, TooLittleMemoryWhileProcessorsComeAndGoLeavesNothing) {
  RunSeeds(RunSeed, 3'000, 100, {.faults = true, .resizes = true, .short_memory = true});
}

}  // namespace
}  // namespace gyre::sim
