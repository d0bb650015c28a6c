#include "tests/simulation/sim_platform.h"

#include <utility>
#include <vector>

#include "tests/simulation/sim_server.h"

namespace gyre::sim {
namespace {

// So few that file operations queue up.
constexpr size_t kFileOperationsInFlight = 4;

class ActorThread final : public RunningThread {
 public:
  ActorThread(ThreadBody& body, SimScheduler& scheduler) : body_(body), scheduler_(scheduler) {
    body_.OnThreadStart();
  }
  ~ActorThread() override {
    scheduler_.RemoveThread(body_);
    body_.OnThreadStop();
  }

 private:
  ThreadBody& body_;
  SimScheduler& scheduler_;
};

class SimBrokerNetwork final : public BrokerNetwork {
 public:
  SimBrokerNetwork(uint64_t seed, const SimServerOptions& options, const Endpoint& endpoint,
                   RequestHandler& handler, const Clock& clock, SimNetwork& network,
                   SimScheduler& scheduler)
      : host_(options.actors.host),
        endpoints_{endpoint},
        handler_(handler),
        network_(network),
        scheduler_(scheduler),
        server_(seed, options, clock, network) {}

  const std::vector<Endpoint>& bound_endpoints() const override { return endpoints_; }
  ContinuationLane& continuations() override { return server_.continuations(); }
  BufferAllocator& response_buffers() override { return server_.response_buffers(); }
  ConnectionQuotas& connection_quotas() override { return server_.quotas(); }
  absl::Status Start() override {
    server_.Start(handler_, scheduler_);
    return absl::OkStatus();
  }
  void BeginDrain() override { server_.BeginStop(/*drain=*/true); }
  bool AwaitDrained(int64_t) override { return is_drained_ = server_.stopped(); }
  void Stop() override {
    // The processors cannot run during this call, so they cannot close the connections left.
    if (!is_drained_) network_.DropHost(host_);
    server_.Halt();
  }

 private:
  const Host host_;
  const std::vector<Endpoint> endpoints_;
  RequestHandler& handler_;
  SimNetwork& network_;
  SimScheduler& scheduler_;
  SimServer server_;
  bool is_drained_ = false;
};

}  // namespace

SimPlatform::SimPlatform(uint64_t seed, ActorOptions actors, const SimRing::Options& rings,
                         const Clock& clock, SimNetwork& network, SimScheduler& scheduler)
    : random_(seed),
      actors_(std::move(actors)),
      rings_(rings),
      clock_(clock),
      network_(network),
      scheduler_(scheduler) {}

absl::StatusOr<std::unique_ptr<uring::FileRing>> SimPlatform::MakeLogIo() {
  auto log_io = std::make_unique<uring::FileRing>(
      std::make_unique<SimRing>(random_.Next(), SimRing::Options{}, network_, actors_.host),
      kFileOperationsInFlight);
  log_io_ = log_io.get();
  return log_io;
}

absl::StatusOr<std::unique_ptr<uring::Ring>> SimPlatform::MakeRing() {
  return std::make_unique<SimRing>(random_.Next(), rings_, network_, actors_.host);
}

absl::StatusOr<std::unique_ptr<BrokerNetwork>> SimPlatform::OpenNetwork(
    const SocketServerOptions& options, RequestHandler& handler) {
  const Endpoint& endpoint = options.listeners.front().endpoint;
  SimServerOptions server;
  server.port = endpoint.port;
  server.processors = options.num_network_threads;
  server.handlers = options.num_io_threads;
  server.queued_max_requests = static_cast<uint32_t>(options.queued_max_requests);
  server.lanes = options.lanes;
  server.processor = options.processor;
  server.ring = rings_;
  server.login = options.listeners.front().login;
  server.actors = actors_;
  return std::unique_ptr<BrokerNetwork>(std::make_unique<SimBrokerNetwork>(
      random_.Next(), server, endpoint, handler, clock_, network_, scheduler_));
}

ThreadFactory::Started SimPlatform::Start(std::string name, ThreadBody& body, EventCount&) {
  return StartActor(std::move(name), body, nullptr);
}

ThreadFactory::Started SimPlatform::Start(std::string name, ThreadBody& body,
                                          ThreadWaiter& waiter) {
  return StartActor(std::move(name), body, &waiter);
}

ThreadFactory::Started SimPlatform::StartActor(std::string name, ThreadBody& body,
                                               ThreadWaiter* waiter) {
  scheduler_.AddThread(std::move(name), body, waiter, actors_);
  return std::unique_ptr<RunningThread>(std::make_unique<ActorThread>(body, scheduler_));
}

void SimPlatform::Submit(FileOperation* operation) {
  if (!waits_for_disk_) return log_io_->Submit(operation);
  operation->result = CarryOut(*operation);
  operation->on_done(operation);
}

void SimPlatform::RunWaitingForDisk(absl::FunctionRef<void()> work) {
  // This call only finishes the ring's operations; the ring can go on afterwards.
  log_io_->OnThreadStop();
  waits_for_disk_ = true;
  work();
  waits_for_disk_ = false;
}

}  // namespace gyre::sim
