// Everything at once, under many seeds: clients that pipeline, read slowly, half-close and
// go on sending after the request that ends their connection; answers from memory and from
// files, hot and cold, at once and later; throttlings; processors that come and go; memory
// that is short in some worlds; and a drain or a stop in the middle of it.
//
// Checked: the requests of a connection start in order; whatever was answered on a connection
// that ended in good order arrives, whole and in order; nothing hangs, and at the end
// everything that was lent or counted is back.
#include <cstdlib>
#include <map>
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
#include "tests/integration/clear_stream.h"
#include "tests/simulation/sim_file.h"
#include "tests/simulation/sim_pipeline.h"
#include "tests/simulation/sim_run.h"
#include "tests/simulation/sim_seeds.h"
#include "tests/simulation/sim_server.h"

namespace gyre::sim {
namespace {

constexpr uint16_t kPort = 9092;
constexpr int32_t kFileBytes = 30'000;
constexpr int kPipeliningClientCount = 4;
constexpr int kRequestsPerClient = 25;

// The fixed front of a request; an answer is the whole frame and then the file's bytes.
enum Manner : char { kEcho = 'e', kDelayed = 'd', kSilent = 's', kLast = 'l' };
enum Throttling : char { kNoThrottle = '-', kTimed = 't', kToken = 'k' };
struct Head {
  Manner manner = kEcho;
  Throttling throttling = kNoThrottle;
  bool alone = false;
  int32_t client = 0;
  int32_t connection = 0;  // of this client, counted
  int32_t sequence = 0;    // on this connection
  int32_t position = 0;    // of the file
  int32_t size = 0;
};
constexpr size_t kHeadBytes = 24;

std::string Encode(const Head& head, size_t body_bytes) {
  std::string frame(kHeadBytes + body_bytes, 'x');
  frame[0] = head.manner;
  frame[1] = head.throttling;
  frame[2] = head.alone ? 'a' : '-';
  int at = 4;
  for (const int32_t value :
       {head.client, head.connection, head.sequence, head.position, head.size}) {
    StoreBigEndian<int32_t>(frame.data() + at, value);
    at += 4;
  }
  return frame;
}

Head Decode(absl::string_view frame) {
  CHECK_GE(frame.size(), kHeadBytes);
  const auto number = [&frame](int at) { return LoadBigEndian<int32_t>(frame.data() + at); };
  return Head{static_cast<Manner>(frame[0]),
              static_cast<Throttling>(frame[1]),
              frame[2] == 'a',
              number(4),
              number(8),
              number(12),
              number(16),
              number(20)};
}

using ConnectionId = std::pair<int32_t, int32_t>;

// The protocol's side.
class Handler final : public RequestHandler {
 public:
  Handler(uint64_t seed, FileRef file) : random_(seed), file_(std::move(file)) {}

  void Start(RequestPtr request) override {
    std::string frame(request->frame());
    const Head head = Decode(frame);
    State& state = states_[{head.client, head.connection}];
    EXPECT_EQ(head.sequence, state.next_sequence++) << "started out of order";
    if (head.throttling == kTimed) {
      request->Throttle(static_cast<int64_t>(random_.Below(3'000'000)));
    } else if (head.throttling == kToken) {
      tokens_.push_back(request->StartThrottling(1));
    }
    if (head.manner == kDelayed) {
      if (random_.OneIn(2)) request->ReleaseFrame();
      waiting_.emplace_back(std::move(request), std::move(frame));
      return;
    }
    Answer(std::move(request), frame);
  }
  bool RunsInline(const Request& request) const override {
    const Head head = Decode(request.frame());
    return head.size == 0 && head.sequence % 3 != 0;
  }
  bool RunsAlone(const Request& request) const override { return Decode(request.frame()).alone; }

  // Another thread's part.
  bool AnswerOne() {
    if (waiting_.empty()) return false;
    const size_t index = random_.Below(waiting_.size());
    auto [request, frame] = std::move(waiting_[index]);
    waiting_.erase(waiting_.begin() + static_cast<ptrdiff_t>(index));
    Answer(std::move(request), frame);
    return true;
  }
  bool EndOne() {
    if (tokens_.empty()) return false;
    tokens_.erase(tokens_.begin() + static_cast<ptrdiff_t>(random_.Below(tokens_.size())));
    return true;
  }
  // How many answers with bytes were given on the connection.
  int Answered(const ConnectionId& connection) { return states_[connection].answered; }

 private:
  struct State {
    int32_t next_sequence = 0;
    int answered = 0;
  };

  void Answer(RequestPtr request, const std::string& frame) {
    const Head head = Decode(frame);
    if (head.manner == kSilent) return request.ReplyNothing();
    ++states_[{head.client, head.connection}].answered;
    std::string front(4, '\0');
    StoreBigEndian<int32_t>(front.data(), static_cast<int32_t>(frame.size()) + head.size);
    NetworkSend send(Buffer::CopyOf(front + frame));
    // In pieces, as a broker's partitions are.
    for (int32_t done = 0; done < head.size;) {
      const auto piece = static_cast<int32_t>(
          random_.OneIn(2) ? head.size - done
                           : 1 + random_.Below(static_cast<uint64_t>(head.size - done)));
      send.Append(FileSlice{file_, head.position + done, piece});
      done += piece;
    }
    if (head.manner == kLast) return request.ReplyThenClose(std::move(send));
    request.Reply(std::move(send));
  }

  Random random_;
  const FileRef file_;
  std::map<ConnectionId, State> states_;
  std::vector<std::pair<RequestPtr, std::string>> waiting_;
  std::vector<ThrottleToken> tokens_;
};

// Sends as fast as the socket takes it, reads at its own pace, and connects again with the
// rest when its connection has ended.
class Client {
 public:
  // `orderly`: nobody but the handler ends a connection, so all that was answered arrives.
  Client(int32_t id, uint64_t seed, bool orderly, SimNetwork& network, Handler& handler)
      : id_(id), random_(seed), orderly_(orderly), pipeline_(network, kPort), handler_(handler) {
    slow_ = random_.OneIn(3);
  }

  bool done() const { return !pipeline_.connected() && requests_left_ == 0; }
  int answered() const { return answered_; }
  int ended() const { return ended_; }
  void ExpectGoodbye() { goodbye_ = "?"; }
  // The server ends now: by a drain, in good order, or at once.
  void OnServerEnds(bool orderly) {
    requests_left_ = !pipeline_.connected() ? 0 : requests_left_;
    server_ends_ = true;
    orderly_ = orderly_ && orderly;
  }
  std::string State() const {
    return absl::StrCat(requests_left_, " requests left, ", pipeline_.State());
  }

  bool Step() {
    if (!pipeline_.connected()) return Connect();
    if (stalled_steps_ > 0) {
      --stalled_steps_;
      return true;
    }
    if (slow_ && random_.OneIn(20)) stalled_steps_ = static_cast<int>(random_.Below(100));
    const bool wrote = Write();
    const bool read = Read();
    if (pipeline_.connected() && Finished()) FinishOrLeave();
    return wrote || read;
  }

 private:
  using Event = SimPipeline::Event;

  bool Connect() {
    if (requests_left_ == 0 || server_ends_) {
      requests_left_ = 0;
      return false;
    }
    pipeline_.Connect();
    ++connection_;
    sequence_ = 0;
    half_closes_ = random_.OneIn(2);
    half_closed_ = last_sent_ = false;
    answered_before_ = pipeline_.answers().answered();
    return true;
  }
  bool Finished() const {
    return requests_left_ == 0 && pipeline_.unsent_bytes() == 0 && !half_closed_;
  }
  void FinishOrLeave() {
    if (half_closes_) {
      pipeline_.FinishSending();
      half_closed_ = true;
    } else if (pipeline_.answers().done() && !last_sent_) {
      Leave();
    }
  }
  void Leave() {
    answered_ += pipeline_.answers().answered() - answered_before_;
    pipeline_.Close();
  }

  void AddRequest() {
    --requests_left_;
    Head head;
    const uint64_t roll = random_.Below(40);
    if (roll < 12) head.manner = kDelayed;
    if (roll >= 12 && roll < 16) head.manner = kSilent;
    if (roll == 39) head.manner = kLast;
    if (random_.OneIn(8)) head.throttling = random_.OneIn(2) ? kTimed : kToken;
    head.alone = random_.OneIn(6);
    head.client = id_;
    head.connection = connection_;
    head.sequence = sequence_++;
    if (head.manner != kSilent && random_.OneIn(3)) {
      head.size = static_cast<int32_t>(1 + random_.Below(random_.OneIn(4) ? 12'000 : 600));
      head.position =
          static_cast<int32_t>(random_.Below(static_cast<uint64_t>(kFileBytes - head.size)));
    }
    const std::string frame = Encode(head, random_.Below(random_.OneIn(6) ? 1'500 : 60));
    if (head.manner == kLast) last_sent_ = true;
    if (head.manner != kSilent) {
      std::string answer = frame;
      for (int32_t i = 0; i < head.size; ++i) answer.push_back(FileByte(head.position + i));
      pipeline_.answers().Expect(std::move(answer));
    }
    pipeline_.Queue(frame);
  }

  bool Write() {
    if (half_closed_) return false;
    while (requests_left_ > 0 &&
           (pipelines_ ? pipeline_.unsent_bytes() < 2'000 : pipeline_.done())) {
      AddRequest();
    }
    const Event sent = pipeline_.Write();
    if (sent == Event::kReset && server_ends_) requests_left_ = 0;
    return sent != Event::kIdle;
  }

  bool Read() {
    const Event event = pipeline_.Read(random_, slow_ ? 40 : SimPipeline::kChunkBytes);
    if (event == Event::kIdle) return false;
    if (event == Event::kProgress) return true;
    ++ended_;
    if (orderly_) {
      EXPECT_TRUE(last_sent_ || half_closed_ || server_ends_) << "closed without a reason";
      EXPECT_EQ(pipeline_.answers().answered() - answered_before_,
                handler_.Answered({id_, connection_}))
          << "an answer was lost";
      if (half_closed_ && !last_sent_ && !server_ends_) {
        EXPECT_EQ(pipeline_.answers().due(), 0u);
        EXPECT_EQ(pipeline_.answers().rest(), goodbye_);
      }
    }
    Leave();
    return true;
  }

  const int32_t id_;
  Random random_;
  bool orderly_;
  SimPipeline pipeline_;
  Handler& handler_;
  std::string goodbye_;
  // Otherwise the connection is often idle, and a request may cross the connection's end.
  const bool pipelines_ = id_ < kPipeliningClientCount;
  bool slow_ = false;
  int requests_left_ = kRequestsPerClient;
  int32_t connection_ = 0;
  int32_t sequence_ = 0;
  int answered_before_ = 0;  // on earlier connections
  bool half_closes_ = false;
  bool half_closed_ = false;
  bool last_sent_ = false;
  bool server_ends_ = false;
  int stalled_steps_ = 0;
  int answered_ = 0;
  int ended_ = 0;
};

struct World {
  bool faults = false;
  bool short_memory = false;
  bool streams = false;
};

void RunSeed(uint64_t seed, const World& world, Outcome& total) {
  const bool orderly = !world.faults && !world.short_memory;
  SimRun run(seed);
  Random& random = run.random;
  FaultInjectingFileSystem disk(random.Next());
  const FileRef file = MakeFile(disk, kFileBytes);
  if (random.OneIn(4)) disk.SetShortIoOneIn(4);

  SimServerOptions options = SimServerOptions::Tight(random.Next());
  options.port = kPort;
  if (world.streams) {
    options.streams = testing::ClearStreams</*kOffloads=*/false>();
    options.login.timeout_ms = INT32_MAX;
  }
  ConnectionOptions& connection = options.processor.connection;
  connection.max_in_flight_requests_per_connection = static_cast<int32_t>(random.Between(1, 6));
  connection.max_in_flight_bytes_per_connection = random.Between(100, 20'000);
  connection.dispatch_quantum_bytes = random.Between(256, 4'096);
  connection.pipeline_inline_requests = seed % 2 == 1;
  if (connection.pipeline_inline_requests) connection.dispatch = Dispatch::kInline;
  connection.pipeline_pool_requests = seed % 4 >= 2;
  if (connection.pipeline_pool_requests) connection.max_in_flight_requests_per_connection = 1;
  if (world.short_memory) {
    connection.socket_request_max_bytes = 2'000;
    options.queued_max_request_bytes = random.Between(2'100, 4'000);
    connection.response_budget_bytes = random.Between(4'000, 40'000);
    options.processor.response_budget_processors = options.processors;
    options.processor.response_stall_ms = random.Between(10, 1'000);
  }
  Handler handler(random.Next(), file);
  SimServer server(random.Next(), options, run.clock, run.network);
  server.Start(handler, run.scheduler);
  // A run that fails leaves some waiting.
  const absl::Cleanup answered = [&handler] {
    while (handler.AnswerOne()) {
    }
    while (handler.EndOne()) {
    }
  };
  run.AddNetwork(2);
  run.scheduler.Add("completer", [&] { return handler.AnswerOne(); });
  run.scheduler.Add("quota", [&] { return random.OneIn(4) && handler.EndOne(); });
  run.scheduler.Add("cache", [&] {
    disk.SetResident(!random.OneIn(2));
    return false;
  });
  run.scheduler.Add("resizer", [&] { return server.ResizeStep(); });
  if (world.faults) run.AddResets(500);
  std::vector<std::unique_ptr<Client>> clients;
  for (int32_t i = 0; i < (world.streams ? 2 : 1) * kPipeliningClientCount; ++i) {
    clients.push_back(std::make_unique<Client>(i, random.Next(), orderly, run.network, handler));
    if (world.streams) clients.back()->ExpectGoodbye();
    run.AddClient(clients.back().get());
  }
  const auto states = [&] {
    std::string text = absl::StrCat("held: ", server.Leaks());
    for (const auto& client : clients) absl::StrAppend(&text, "\n", client->State());
    return text;
  };
  // Half of the runs end in the middle of everything.
  const bool ends_early = random.OneIn(2);
  EXPECT_TRUE(run.Serve(clients, ends_early ? random.Below(20'000) : 4'000'000) || ends_early)
      << "clients hang; " << states();
  const bool drain = !random.OneIn(4);
  for (const auto& client : clients) client->OnServerEnds(drain);
  run.Stop(server, drain);
  while (handler.EndOne()) {
  }
  run.GoOn(1'000);
  EXPECT_EQ(server.Leaks(), "");
  server.Halt();
  EXPECT_TRUE(run.Serve(clients, 1'000'000)) << "clients hang after the end; " << states();
  EXPECT_EQ(run.network.open_sockets(), 0u);
  EXPECT_EQ(run.network.open_pipes(), 0u);
  for (const auto& client : clients) {
    total["answered"] += client->answered();
    total["ended"] += client->ended();
  }
  total["closed for memory"] += server.closed_for_memory();
  total["resizes"] += server.resizes();
}

TEST(MixedSimulationTest, WhateverWasAnsweredArrivesThoughEverythingChanges) {
  RunSeeds(RunSeed, 0, 200, {});
}

TEST(MixedSimulationTest, WhateverWasAnsweredArrivesBeforeTheStreamsGoodbye) {
  RunSeeds(RunSeed, 4'000, 200, {.streams = true});
}

TEST(MixedSimulationTest, StreamsLeakNothingThroughResetsWithTooLittleMemory) {
  RunSeeds(RunSeed, 5'000, 100, {.faults = true, .short_memory = true, .streams = true});
}

TEST(MixedSimulationTest, ThroughResetsNothingHangsAndNothingLeaks) {
  RunSeeds(RunSeed, 1'000, 150, {.faults = true});
}

TEST(MixedSimulationTest, WithTooLittleMemoryNothingHangsAndNothingLeaks) {
  const Outcome outcome = RunSeeds(RunSeed, 2'000, 150, {.short_memory = true});
  if (std::getenv("SIMULATION_SEED") == nullptr) EXPECT_GT(outcome.at("closed for memory"), 0);
}

TEST(MixedSimulationTest, ThroughResetsWithTooLittleMemoryNothingHangsAndNothingLeaks) {
  RunSeeds(RunSeed, 3'000, 100, {.faults = true, .short_memory = true});
}

}  // namespace
}  // namespace gyre::sim
