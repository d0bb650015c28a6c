#include "tools/gyred/broker_server.h"

#include <malloc.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/broker/api/broker_lanes.h"
#include "engine/broker/broker.h"
#include "engine/broker/config/security_protocol.h"
#include "engine/broker/handlers/apis.h"
#include "engine/broker/handlers/served_apis.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/quotas/quota_rules.h"
#include "engine/broker/security/sasl/sasl_settings.h"
#include "engine/concurrent/continuation.h"
#include "engine/concurrent/poll_until.h"
#include "engine/concurrent/thread_runner.h"
#include "engine/memory/memory_limit.h"
#include "engine/network/accept/listen_socket.h"
#include "engine/network/memory_plan.h"
#include "engine/network/socket_server.h"
#include "engine/storage/cleaning/cleaner_threads.h"
#include "engine/storage/directory/directory_set.h"
#include "engine/storage/log/write_path.h"
#include "engine/timer/timer.h"
#include "engine/uring/file_ring.h"
#include "engine/uring/ring_metrics.h"
#include "engine/uring/uring_ring.h"
#include "glog/logging.h"
#include "tools/gyred/listener_security.h"
#include "tools/gyred/memory_fit.h"

namespace gyre {

namespace {

constexpr size_t kLogIoMaxInFlight = 256;
// The kernel's workers that sync files: as many partitions as are synced at the same time. With
// 16 the syncs of 64 partitions take less than half as long as with 4 on a disk of 1 ms a sync,
// with 64 hardly less again (benchmarks/micro/file_sync_benchmark). An idle worker ends.
constexpr uint32_t kLogIoWorkers = 16;
constexpr int64_t kDrainSliceMs = 100;
// The cleaner's map may take half of the eighth that the memory plan leaves to the program.
constexpr int64_t kCleanerMemoryShare = 16;
// The buffers of the write-ahead logs may take a quarter of that eighth.
constexpr int64_t kWalMemoryShare = 32;
// The broker's items, codecs and state get half of the answers' part, since records stay in their
// files, and this much of the fixed part that the memory plan leaves to the program.
constexpr int64_t kBrokerFixedBytes = 16 << 20;
// The room that a produce request needs beside the largest batch.
constexpr int64_t kBesideRecordsBytes = 64 * 1024;

// Connections may take three quarters of the descriptors; rings and pipes need some too.
size_t MaxOpenFiles(size_t wanted) {
  const size_t limit = RaiseDescriptorLimit();
  if (wanted == 0) return limit / 6;
  LOG_IF(WARNING, wanted > limit / 2)
      << "--log_max_open_files is lowered to " << limit / 2
      << ", half of ulimit -n; raise that limit to keep more files open";
  return std::min(wanted, limit / 2);
}

// The ring of the log-io thread, and the workers of every ring.
class LogIoCollector final : public MetricCollector {
 public:
  explicit LogIoCollector(const uring::FileRing& ring) : ring_(ring) {}
  void Collect(MetricSink& sink) override {
    uring::CollectRingStats(ring_.ring_stats(), "log-io", sink);
    uring::CollectWorkers(sink);
  }

 private:
  const uring::FileRing& ring_;
};

// Work that comes back every so often: the timer posts it to the lane, a handler
// runs it and starts the timer again.
struct PeriodicWork : Continuation, TimerEntry {
  Timer* timer = nullptr;
  ContinuationLane* lane = nullptr;
  const Clock* clock = nullptr;
  int64_t interval_ms = 0;
  Broker* broker = nullptr;
  void (*work)(Broker& broker) = nullptr;

  void Schedule() { timer->Add(this, clock->NowNs() + interval_ms * 1'000'000); }
};

void StartPeriodicWork(PeriodicWork* work) {
  work->on_expire = [](TimerEntry* entry) {
    PeriodicWork* self = static_cast<PeriodicWork*>(entry);
    self->lane->Post(self);
  };
  work->run = [](Continuation* continuation) {
    PeriodicWork* self = static_cast<PeriodicWork*>(continuation);
    self->work(*self->broker);
    self->Schedule();
  };
  work->Schedule();
}

// Runs on the timer's thread, because a disk that hangs may hold up every handler.
void StartHangWatch(PeriodicWork* watch) {
  watch->interval_ms = 1000;
  watch->on_expire = [](TimerEntry* entry) {
    PeriodicWork* self = static_cast<PeriodicWork*>(entry);
    self->broker->logs().CheckForHangs().IgnoreError();
    self->Schedule();
  };
  watch->Schedule();
}

// Tells the network the names of the APIs, for metrics and log lines, and their newest versions.
void NameApis(SocketServerOptions& options) {
  options.api_names.resize(kApiKeyCount);
  options.api_max_versions.resize(kApiKeyCount, -1);
  for (const ServedApi& api : ServedApis()) {
    options.api_names[static_cast<size_t>(api.key)] = std::string(ApiKeyName(api.key));
    options.api_max_versions[static_cast<size_t>(api.key)] = api.max_version;
  }
}

absl::Status SetMemoryLimit(const BrokerServerOptions& options, SocketServerOptions* network) {
  if (network->memory_limit_bytes < 0) {
    LOG(INFO) << "memory_limit_bytes: none";
    return absl::OkStatus();
  }
  std::string source = "as asked for";
  if (network->memory_limit_bytes == 0) {
    GYRE_RETURN_IF_ERROR(SetDefaultMemoryLimit(options, network));
    const MemoryLimit limit = DefaultMemoryLimit();
    source = network->memory_limit_bytes == limit.bytes
                 ? limit.source
                 : absl::StrCat("the least that works, of ", limit.total_bytes);
  }
  LOG(INFO) << "memory_limit_bytes: " << network->memory_limit_bytes << ", " << source
            << "; the largest request is socket_request_max_bytes="
            << network->processor.connection.socket_request_max_bytes;
  return absl::OkStatus();
}

// By default glibc raises both thresholds to the largest block that was freed, after which the
// heap of every thread keeps up to 64 MiB.
void LimitIdleHeap(int64_t limit_bytes) {
  const auto block_bytes =
      static_cast<int>(std::clamp<int64_t>(limit_bytes / 128, 1 << 20, 4 << 20));
  mallopt(M_MMAP_THRESHOLD, block_bytes);
  mallopt(M_TRIM_THRESHOLD, 2 * block_bytes);
}

BrokerMemory MemoryOfBroker(const MemoryPlan& plan, int64_t limit_bytes) {
  const BrokerMemory memory = PlanBrokerMemory(kBrokerFixedBytes + plan.application_bytes,
                                               DefaultMemoryLimit().total_bytes - limit_bytes);
  LOG(INFO) << "the memory limit has room for " << memory.groups.share_bytes
            << " bytes of groups, fetch_session_cache_bytes up to "
            << memory.fetch_session_cache_bytes << " and max_producer_states up to "
            << memory.max_producer_states;
  return memory;
}

}  // namespace

absl::Status SetDefaultMemoryLimit(const BrokerServerOptions& options,
                                   SocketServerOptions* network) {
  const int64_t largest_bytes = network->processor.connection.socket_request_max_bytes;
  const int64_t produce_bytes =
      int64_t{options.broker.topic_defaults.max_message_bytes} + kBesideRecordsBytes;
  return FitMemoryLimit(DefaultMemoryLimit(),
                        options.keeps_largest_request ? largest_bytes : produce_bytes, network);
}

std::string MetadataDirectoryOf(const BrokerServerOptions& options) {
  const std::vector<std::string> paths = DirectorySet::SplitPaths(options.log_dir);
  for (const std::string& path : paths) {
    if (FileSystem::Real()
            .Exists(absl::StrCat(path, "/", kMetadataTopicName, "-0"))
            .value_or(false))
      return path;
  }
  return paths.front();
}

struct BrokerServer::State {
  BrokerServerOptions options;
  MetricRegistry own_metrics;
  MetricRegistry* metrics = nullptr;
  const Clock& clock = Clock::Real();
  uring::Features features;
  BrokerMemory broker_memory;
  std::unique_ptr<FileSystem> own_file_system;
  ApiRequestHandler handler;  // attached once the broker is open

  // These parts are made in this order and taken down in the reverse.
  std::unique_ptr<Timer> timer;
  std::unique_ptr<uring::FileRing> file_ring;
  std::unique_ptr<LogIoCollector> log_io_collector;
  std::unique_ptr<ListenerSecurity> security;
  std::unique_ptr<SocketServer> server;
  std::unique_ptr<WritePath> write_path;
  std::unique_ptr<Broker> broker;
  PeriodicWork flush;
  PeriodicWork checkpoint;
  PeriodicWork upkeep;
  PeriodicWork hang_watch;
  std::unique_ptr<ThreadRunner> timer_thread;
  std::unique_ptr<ThreadRunner> log_io_thread;
  std::unique_ptr<CleanerThreads> cleaner_threads;
  std::vector<ListenSocket> adopted;
  std::atomic<int64_t> drain_timeout_ms{0};
  bool prepared = false;
  bool recovered = false;
  bool drained = false;
  bool stopped = false;
};

BrokerServer::BrokerServer(BrokerServerOptions options) : state_(std::make_unique<State>()) {
  state_->options = std::move(options);
  State& state = *state_;
  state.drain_timeout_ms = state.options.drain_timeout_ms;
  state.metrics = state.options.metrics != nullptr ? state.options.metrics : &state.own_metrics;
}

BrokerServer::~BrokerServer() { Abandon(); }

MetricRegistry& BrokerServer::metrics() { return *state_->metrics; }
Broker& BrokerServer::broker() { return *state_->broker; }
SocketServer& BrokerServer::network() { return *state_->server; }

absl::Status BrokerServer::ResizeHandlerThreads(int32_t count) {
  GYRE_RETURN_IF_ERROR(state_->server->ResizeHandlerThreads(count));
  state_->write_path->direct_io().gate.SetHandlerCount(count);
  return absl::OkStatus();
}

void BrokerServer::SetDrainTimeout(int64_t drain_timeout_ms) {
  state_->drain_timeout_ms.store(drain_timeout_ms, std::memory_order_relaxed);
}

int64_t BrokerServer::drain_timeout_ms() const {
  return state_->drain_timeout_ms.load(std::memory_order_relaxed);
}

absl::Status BrokerServer::Health() {
  // A disk that hangs explains the threads that are stuck.
  GYRE_RETURN_IF_ERROR(state_->broker->logs().CheckForHangs());
  GYRE_RETURN_IF_ERROR(state_->server->Health());
  GYRE_RETURN_IF_ERROR(state_->broker->Health());
  return state_->security->Health();
}

const std::vector<Endpoint>& BrokerServer::bound_endpoints() const {
  return state_->server->bound_endpoints();
}

absl::Status BrokerServer::StartThreads() {
  State& state = *state_;
  GYRE_ASSIGN_OR_RETURN(state.features, uring::ProbeFeatures(state.options.uring_hidden));
  if (state.options.require_registered_buffers &&
      !state.features.Has(uring::Feature::kRegisteredBuffers)) {
    return absl::FailedPreconditionError(
        "--require_registered_buffers: the kernel refuses registered buffers; raise the memlock "
        "limit (ulimit -l) or leave the flag out");
  }
  if (state.options.file_system == nullptr) {
    state.own_file_system =
        FileSystem::NewReal({.use_cachestat = state.features.Has(uring::Feature::kCachestat)});
    state.options.file_system = state.own_file_system.get();
  }
  state.timer = std::make_unique<Timer>(state.clock);
  state.timer_thread =
      std::make_unique<ThreadRunner>("timer", *state.timer, state.timer->wakeup(), state.clock);
  GYRE_RETURN_IF_ERROR(state.timer_thread->Start());
  GYRE_ASSIGN_OR_RETURN(std::unique_ptr<uring::Ring> ring,
                        uring::CreateUringRing(state.features, {.bounded_workers = kLogIoWorkers}),
                        "log-io");
  state.file_ring = std::make_unique<uring::FileRing>(std::move(ring), kLogIoMaxInFlight);
  state.log_io_collector = std::make_unique<LogIoCollector>(*state.file_ring);
  state.metrics->AddCollector(state.log_io_collector.get());
  state.log_io_thread = std::make_unique<ThreadRunner>(
      "log-io", *state.file_ring, static_cast<ThreadWaiter&>(*state.file_ring), state.clock);
  GYRE_RETURN_IF_ERROR(state.log_io_thread->Start());
  return absl::OkStatus();
}

absl::Status BrokerServer::OpenNetwork() {
  State& state = *state_;
  SocketServerOptions network = state.options.network;
  network.clock = &state.clock;
  network.metrics = state.metrics;
  NameApis(network);
  state.security =
      std::make_unique<ListenerSecurity>(state.options.broker.security, *state.metrics);
  for (ListenerOptions& listener : network.listeners) {
    GYRE_RETURN_IF_ERROR(state.security->Secure(listener));
  }
  if (network.lanes.empty()) network.lanes = DefaultLanes();
  network.require_registered_buffers = state.options.require_registered_buffers;
  network.ring_factory = [&state](absl::string_view thread_name) {
    uring::RingOptions ring;
    if (absl::StrContains(thread_name, "processor-"))
      ring.busy_poll_us = state.options.busy_poll_us;
    return uring::CreateUringRing(state.features, ring);
  };
  GYRE_RETURN_IF_ERROR(SetMemoryLimit(state.options, &network));
  if (network.memory_limit_bytes > 0) {
    int64_t& map_bytes = state.options.broker.cleaner.dedupe_buffer_bytes;
    map_bytes = std::min(map_bytes, network.memory_limit_bytes / kCleanerMemoryShare);
    int32_t& buffer_bytes = state.options.wal.buffer_bytes;
    const int64_t buffer_count =
        WalConfig::kBufferCount * std::ssize(DirectorySet::SplitPaths(state.options.log_dir));
    buffer_bytes = static_cast<int32_t>(std::min<int64_t>(
        buffer_bytes,
        wal::RoundUpToBlock(network.memory_limit_bytes / kWalMemoryShare / buffer_count)));
  }
  network.has_application_part = true;
  WriteConfig writes = state.options.writes;
  if (writes.io != LogIo::kBuffered) network.cache_bytes = writes.window_bytes;
  state.server = std::make_unique<SocketServer>(network, state.handler);
  state.server->AdoptListenSockets(std::move(state.adopted));
  GYRE_RETURN_IF_ERROR(state.server->Open());
  GYRE_ASSIGN_OR_RETURN(const MemoryPlan plan, PlanMemory(network));
  writes.window_bytes = plan.cache_bytes;
  if (network.memory_limit_bytes > 0) {
    LimitIdleHeap(network.memory_limit_bytes);
    state.broker_memory = MemoryOfBroker(plan, network.memory_limit_bytes);
  }
  state.write_path = std::make_unique<WritePath>(writes, *state.timer, state.clock);
  state.write_path->direct_io().gate.SetHandlerCount(network.num_io_threads);
  state.metrics->AddCollector(state.write_path.get());
  return absl::OkStatus();
}

absl::Status BrokerServer::OpenBroker() {
  State& state = *state_;
  BrokerOptions broker;
  broker.config = state.options.broker;
  GYRE_ASSIGN_OR_RETURN(SaslSettings sasl,
                        ReadSaslSettings(broker.config.security, state.options.network.listeners));
  broker.sasl = std::make_shared<const SaslSettings>(std::move(sasl));
  broker.config.certificates = state.security.get();
  broker.memory = state.broker_memory;
  broker.log_dir = state.options.log_dir;
  broker.lost_directory_ids = state.options.lost_directory_ids;
  broker.min_free_bytes = state.options.min_free_bytes;
  broker.max_open_files = MaxOpenFiles(static_cast<size_t>(state.options.max_open_files));
  broker.recovery_thread_count = state.options.recovery_thread_count;
  broker.cluster_id = state.options.cluster_id;
  broker.flush_mode = state.options.flush_mode;
  broker.wal = state.options.wal;
  broker.wal_seed = state.options.wal_seed;
  broker.seed = state.options.seed;
  broker.cleaner_seed = state.options.cleaner_seed;
  broker.file_system = state.options.file_system;
  broker.file_io = state.file_ring.get();
  broker.write_path = state.write_path.get();
  broker.clock = &state.clock;
  broker.timer = state.timer.get();
  broker.lane = &state.server->continuations();
  broker.response_allocator = &state.server->response_buffers();
  broker.config.quota_windows = {state.options.network.quota_window_num,
                                 state.options.network.quota_window_size_seconds};
  broker.assign_address_rates = [&quotas = state.server->connection_quotas()](AddressRates rates) {
    const absl::Status assigned =
        quotas.AssignCreationRates(std::move(rates.by_address), rates.for_others);
    CHECK(assigned.ok()) << "the broker hands over only valid rates: " << assigned;
  };
  GYRE_ASSIGN_OR_RETURN(state.broker, Broker::Open(broker));
  state.handler.Attach(state.broker->services(), *broker.response_allocator);
  state.broker->AddMetrics(*state.metrics);
  return absl::OkStatus();
}

absl::Status BrokerServer::StartNetwork() {
  State& state = *state_;
  state.cleaner_threads = std::make_unique<CleanerThreads>(state.broker->cleaner(), state.clock);
  GYRE_RETURN_IF_ERROR(state.cleaner_threads->Start());
  GYRE_RETURN_IF_ERROR(state.server->Start());
  for (PeriodicWork* work : {&state.flush, &state.checkpoint, &state.upkeep, &state.hang_watch}) {
    work->timer = state.timer.get();
    work->lane = &state.server->continuations();
    work->clock = &state.clock;
    work->broker = state.broker.get();
  }
  state.checkpoint.interval_ms = state.options.checkpoint_interval_ms;
  state.checkpoint.work = [](Broker& broker) { broker.WriteCheckpoints(); };
  StartPeriodicWork(&state.checkpoint);
  state.upkeep.interval_ms = state.options.upkeep_interval_ms;
  state.upkeep.work = [](Broker& broker) {
    broker.CheckDisks();
    broker.MaintainWals();
    broker.RetryUnmadePartitions();
    broker.CheckDelayedFetches();
    broker.write_path()->direct_io().window.MaybeRelease();
  };
  StartPeriodicWork(&state.upkeep);
  StartHangWatch(&state.hang_watch);
  if (state.options.flush_mode == FlushMode::kInterval) {
    state.flush.interval_ms = state.options.flush_interval_ms;
    state.flush.work = [](Broker& broker) { broker.RequestFlushAll(); };
    StartPeriodicWork(&state.flush);
  }
  return absl::OkStatus();
}

absl::Status BrokerServer::Register() {
  State& state = *state_;
  std::vector<BrokerEndpointImage> endpoints;
  const std::vector<Endpoint>& bound = state.server->bound_endpoints();
  for (size_t i = 0; i < bound.size(); ++i) {
    const ListenerOptions& listener = state.options.network.listeners[i];
    BrokerEndpointImage& endpoint = endpoints.emplace_back();
    endpoint.name = bound[i].listener_name;
    endpoint.host = listener.advertised_host.empty() ? DefaultAdvertisedHost(bound[i])
                                                     : listener.advertised_host;
    endpoint.port = listener.advertised_port == 0 ? bound[i].port : listener.advertised_port;
    endpoint.security_protocol =
        static_cast<int16_t>(ProtocolOf(state.options.broker.security, endpoint.name));
  }
  return state.broker->Register(std::move(endpoints));
}

void BrokerServer::AdoptListenSockets(std::vector<ListenSocket> sockets) {
  state_->adopted = std::move(sockets);
}

absl::Status BrokerServer::Prepare() {
  if (std::exchange(state_->prepared, true)) return absl::OkStatus();
  absl::Status status = StartThreads();
  if (status.ok()) status = OpenNetwork();
  if (!status.ok()) Abandon();
  return status;
}

absl::Status BrokerServer::Recover() {
  if (std::exchange(state_->recovered, true)) return absl::OkStatus();
  absl::Status status = Prepare();
  if (status.ok()) status = OpenBroker();
  // The broker registers before a client can ask which brokers there are.
  if (status.ok()) status = Register();
  if (!status.ok()) Abandon();
  return status;
}

absl::Status BrokerServer::Start() {
  absl::Status status = Recover();
  if (status.ok()) status = StartNetwork();
  if (!status.ok()) {
    Abandon();
    return status;
  }
  LOG(INFO) << state_->features.Describe();
  LOG(INFO) << "cluster " << state_->broker->config().cluster_id << ", node "
            << state_->broker->config().node_id << ", data in " << state_->options.log_dir
            << ", log_flush=" << FlushModeName(state_->options.flush_mode);
  return absl::OkStatus();
}

void BrokerServer::Drain() {
  State& state = *state_;
  if (std::exchange(state.drained, true)) return;
  state.server->BeginDrain();
  const int64_t timeout_ms = drain_timeout_ms();
  const auto drained = [&state, slice_ms = std::min(timeout_ms, kDrainSliceMs)] {
    // Each round ends the waits anew, since more requests may have come in since the last round.
    state.broker->CompleteDelayedFetches();
    state.broker->DismissWaitingMembers();
    return state.server->Drain(slice_ms);
  };
  if (timeout_ms <= 0 || !PollUntil(drained, timeout_ms)) {
    LOG(WARNING) << "connections that did not end in time are cut";
  }
}

// Stops cleaner, network, handlers and timer. The log-io thread stays for the last syncs.
void BrokerServer::StopThreads() {
  State& state = *state_;
  state.cleaner_threads.reset();
  if (state.server != nullptr) state.server->Stop();
  if (state.timer_thread != nullptr) state.timer_thread->Stop();
  if (state.timer != nullptr) {
    state.timer->Cancel(&state.flush);
    state.timer->Cancel(&state.checkpoint);
    state.timer->Cancel(&state.upkeep);
    state.timer->Cancel(&state.hang_watch);
  }
}

absl::Status BrokerServer::Stop() {
  State& state = *state_;
  if (state.stopped || state.broker == nullptr) return absl::OkStatus();
  Drain();
  StopThreads();
  const absl::Status closed = state.broker->Close();
  Abandon();
  return closed;
}

void BrokerServer::Abandon() {
  State& state = *state_;
  if (std::exchange(state.stopped, true)) return;
  StopThreads();
  if (state.broker != nullptr) state.broker->DropDelayed();
  if (state.log_io_thread != nullptr) state.log_io_thread->Stop();
  if (state.log_io_collector != nullptr)
    state.metrics->RemoveCollector(state.log_io_collector.get());
  state.broker.reset();
  if (state.write_path != nullptr) state.metrics->RemoveCollector(state.write_path.get());
  state.server.reset();
  state.security.reset();
}

}  // namespace gyre
