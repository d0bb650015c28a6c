#include "tests/simulation/sim_broker.h"

#include <utility>

#include "engine/broker/assembly/broker_assembly.h"
#include "engine/metrics/metric_registry.h"
#include "glog/logging.h"
#include "tests/simulation/sim_platform.h"
#include "tests/simulation/sim_server.h"

namespace gyre::sim {

struct SimBroker::Process {
  MetricRegistry metrics;
  std::unique_ptr<SimPlatform> platform;
  std::unique_ptr<BrokerAssembly> assembly;
};

SimBroker::SimBroker(uint64_t seed, Address address, Configure configure, ManualClock& clock,
                     SimNetwork& network, FaultInjectingFileSystem& disk, SimScheduler& scheduler)
    : random_(seed),
      address_(address),
      configure_(std::move(configure)),
      clock_(clock),
      network_(network),
      disk_(disk),
      scheduler_(scheduler) {
  CHECK_NE(address.host, kLoopback);
}

SimBroker::~SimBroker() {
  if (has_process()) Crash(PowerLossMode::kKeepEverything);
}

BrokerAssemblyOptions SimBroker::DrawOptions(const ProcessorOptions& processor) {
  BrokerAssemblyOptions options;
  SocketServerOptions& network = options.network;
  network.listeners.emplace_back().endpoint = {"PLAINTEXT", HostText(address_.host), address_.port};
  network.processor = processor;
  // `processor` mostly has the engine's default, but most starts should take gyred's.
  network.processor.connection.dispatch = random_.OneIn(4) ? Dispatch::kPool : Dispatch::kInline;
  network.num_network_threads = static_cast<int32_t>(random_.Between(1, 3));
  network.num_io_threads = static_cast<int32_t>(random_.Between(1, 3));
  network.queued_max_requests = static_cast<int32_t>(random_.Between(1, 4));
  // Only a window of 16 blocks or more keeps small runs.
  const bool has_large_window = random_.OneIn(2);
  const int32_t block_bytes = File::kPageBytes * (has_large_window ? 4 : 1);
  options.writes = {.io = random_.OneIn(3) ? LogIo::kBuffered : LogIo::kDirect,
                    .direct_min_bytes = static_cast<int32_t>(random_.Between(1, 200)),
                    .window_bytes = (has_large_window ? 16 : random_.Between(2, 15)) * block_bytes,
                    .window_block_bytes = block_bytes,
                    .prepared_segment_min_bytes = 0,
                    .folio_bytes = 2 * File::kPageBytes,
                    .growth_sample_bytes = 100};
  BrokerOptions& broker = options.broker;
  broker.log_dir = kLogDir;
  broker.wal = {.is_enabled = !random_.OneIn(4),
                .max_bytes = random_.Between(8, 64) * wal::kBlockBytes,
                .buffer_bytes = 2 * wal::kBlockBytes,
                .bypass_bytes = static_cast<int32_t>(random_.Between(100, 4000)),
                .writeback = {.step_bytes = 2000, .max_total_bytes = 4000, .min_bytes = 100}};
  broker.recovery_thread_count = 0;
  broker.cpu_count = 1;  // A check of the invariants visits each shard of a purgatory.
  broker.seed = random_.Next();
  broker.cleaner_seed = random_.Next();
  broker.wal_seed = random_.Next();
  broker.wal.always_prefers_separate_sync = broker.wal_seed % 3 == 0;
  if (broker.seed % 2 == 0) broker.config.implicit_session_min_partitions = 1;
  broker.file_system = &disk_;
  configure_(options);
  return options;
}

void SimBroker::BeginStart() {
  CHECK(!has_process());
  SimServerOptions tight = SimServerOptions::Tight(random_.Next());
  const uint64_t platform_seed = random_.Next();
  BrokerAssemblyOptions options = DrawOptions(tight.processor);
  // A member has many idle connections, whose receives would be given back all the time.
  if (options.broker.config.cluster.is_member()) tight.ring.unstarted_one_in = 0;
  // The ring of log-io has options of its own, so only the processors count.
  tight.ring.durable_write_count = &inline_write_count_;
  ActorOptions actors = {.host = address_.host, .check_invariants = [this] {
                           process_->assembly->CheckInvariants();
                           ++check_count_;
                         }};
  process_ = std::make_unique<Process>();
  process_->platform = std::make_unique<SimPlatform>(platform_seed, actors, tight.ring, clock_,
                                                     network_, scheduler_);
  process_->assembly =
      std::make_unique<BrokerAssembly>(std::move(options), *process_->platform, process_->metrics);
  process_->assembly->SetGoal(BrokerState::kServing);
  actors.next_deadline_ns = [this] { return process_->assembly->NextDeadlineNs(); };
  scheduler_.Add("main", [this] { return StepMainThread(); }, std::move(actors));
}

bool SimBroker::StepMainThread() {
  BrokerAssembly& assembly = *process_->assembly;
  const BrokerLifecycle& lifecycle = assembly.lifecycle();
  if (lifecycle.done() || !WaitsForDisk(lifecycle.next())) return assembly.Step();
  process_->platform->RunWaitingForDisk([&assembly] { assembly.Step(); });
  return true;
}

absl::Status SimBroker::AwaitMainThread() {
  const BrokerLifecycle& lifecycle = process_->assembly->lifecycle();
  if (scheduler_.RunUntil([&lifecycle] { return lifecycle.done(); }, 1'000'000)) {
    return lifecycle.status();
  }
  return absl::DeadlineExceededError("the broker's main thread hangs");
}

BrokerState SimBroker::state() const { return process_->assembly->lifecycle().state(); }

std::optional<int32_t> SimBroker::LeaderEpochOf(absl::string_view topic) const {
  if (!has_process() || state() != BrokerState::kServing) return std::nullopt;
  const PartitionRef partition = process_->assembly->broker().replicas().Find(topic, 0);
  return partition ? std::optional(partition->leader_epoch()) : std::nullopt;
}

absl::Status SimBroker::Start() {
  BeginStart();
  return AwaitMainThread();
}

void SimBroker::BeginStop() { process_->assembly->SetGoal(BrokerState::kStopped); }

absl::Status SimBroker::Stop() {
  BeginStop();
  absl::Status stopped = AwaitMainThread();
  EndProcess();
  return stopped;
}

void SimBroker::Crash(PowerLossMode mode) {
  // Nothing that the teardown does may reach the disk or a peer.
  disk_.PowerOffAt(1);
  network_.DropHost(address_.host);
  EndProcess();
  disk_.PowerLoss(mode);
}

void SimBroker::EndProcess() {
  process_.reset();
  scheduler_.RemoveHost(address_.host);
}

}  // namespace gyre::sim
