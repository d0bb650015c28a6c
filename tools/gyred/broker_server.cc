#include "tools/gyred/broker_server.h"

#include <malloc.h>
#include <sys/sysinfo.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/broker/assembly/broker_assembly.h"
#include "engine/broker/assembly/kernel_platform.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/sources/cluster_member.h"
#include "engine/broker/sources/member_health.h"
#include "engine/fs/file_system.h"
#include "engine/memory/memory_limit.h"
#include "engine/network/memory_plan.h"
#include "engine/network/socket_server.h"
#include "engine/storage/directory/directory_set.h"
#include "glog/logging.h"
#include "tools/gyred/listener_security.h"
#include "tools/gyred/memory_fit.h"

namespace gyre {

namespace {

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
  // glibc makes up to eight heaps for each CPU, and each keeps its own free memory.
  if (std::getenv("MALLOC_ARENA_MAX") != nullptr) return;
  const int64_t heap_count = std::max<int64_t>(limit_bytes / (32 << 20), 8);
  mallopt(M_ARENA_MAX, static_cast<int>(std::min(heap_count, int64_t{8} * get_nprocs())));
}

}  // namespace

absl::Status SetDefaultMemoryLimit(const BrokerServerOptions& options,
                                   SocketServerOptions* network) {
  const int64_t largest_bytes = network->processor.connection.socket_request_max_bytes;
  const int64_t produce_bytes =
      int64_t{options.broker.config.topic_defaults.max_message_bytes} + kBesideRecordsBytes;
  return FitMemoryLimit(DefaultMemoryLimit(),
                        options.keeps_largest_request ? largest_bytes : produce_bytes, network);
}

std::string MetadataDirectoryOf(const BrokerServerOptions& options) {
  const std::vector<std::string> paths = DirectorySet::SplitPaths(options.broker.log_dir);
  for (const std::string& path : paths) {
    if (FileSystem::Real()
            .Exists(absl::StrCat(path, "/", kMetadataTopicName, "-0"))
            .value_or(false))
      return path;
  }
  return paths.front();
}

int64_t RingCountOf(const BrokerServerOptions& options) {
  int64_t count = RingCount(options.network) + 1;  // and log-io
  if (options.admin.enabled) count += 2;
  if (const ClusterConfig& cluster = options.broker.config.cluster; cluster.is_member()) {
    count += cluster.replication.num_replica_fetchers + 1;  // and the calls to other nodes
  }
  return count;
}

struct BrokerServer::State {
  BrokerServerOptions options;
  MetricRegistry own_metrics;
  std::vector<ListenSocket> adopted;
  std::function<bool()> gives_up;
  absl::Status assembled;
  bool has_tried_assembling = false;

  // A part may borrow the parts above it.
  uring::Features features;
  std::unique_ptr<FileSystem> own_file_system;
  std::unique_ptr<ListenerSecurity> security;
  std::unique_ptr<KernelPlatform> platform;
  std::unique_ptr<BrokerAssembly> assembly;
};

BrokerServer::BrokerServer(BrokerServerOptions options) : state_(std::make_unique<State>()) {
  state_->options = std::move(options);
}

BrokerServer::~BrokerServer() = default;

MetricRegistry& BrokerServer::metrics() {
  return state_->options.metrics != nullptr ? *state_->options.metrics : state_->own_metrics;
}

Broker& BrokerServer::broker() { return state_->assembly->broker(); }
const uring::Features& BrokerServer::features() const { return state_->features; }
SocketServer& BrokerServer::network() { return state_->platform->server(); }

absl::Status BrokerServer::ResizeHandlerThreads(int32_t count) {
  GYRE_RETURN_IF_ERROR(network().ResizeHandlerThreads(count));
  state_->assembly->OnHandlersResized(count);
  return absl::OkStatus();
}

void BrokerServer::SetDrainTimeout(int64_t drain_timeout_ms) {
  state_->assembly->SetDrainTimeout(drain_timeout_ms);
}

int64_t BrokerServer::drain_timeout_ms() const { return state_->assembly->drain_timeout_ms(); }

absl::Status BrokerServer::Health() {
  // A disk that hangs explains the threads that are stuck.
  GYRE_RETURN_IF_ERROR(broker().logs().CheckForHangs());
  GYRE_RETURN_IF_ERROR(network().Health());
  GYRE_RETURN_IF_ERROR(broker().Health());
  return state_->security->Health();
}

absl::Status BrokerServer::Readiness() {
  ClusterMember* const member = broker().member();
  return member == nullptr ? absl::OkStatus() : MemberReadiness(member->membership().status());
}

const std::vector<Endpoint>& BrokerServer::bound_endpoints() const {
  return state_->platform->server().bound_endpoints();
}

void BrokerServer::AdoptListenSockets(std::vector<ListenSocket> sockets) {
  state_->adopted = std::move(sockets);
}

absl::Status BrokerServer::Assemble() {
  State& state = *state_;
  BrokerAssemblyOptions options = static_cast<const BrokerAssemblyOptions&>(state.options);
  SocketServerOptions& network = options.network;
  BrokerOptions& broker = options.broker;
  const uring::ProbeOptions probe = {.backend = state.options.io_backend,
                                     .ring_count = RingCountOf(state.options),
                                     .logs_fallback = !network.require_registered_buffers};
  GYRE_ASSIGN_OR_RETURN(state.features, uring::ProbeFeatures(state.options.uring_hidden, probe));
  if (network.require_registered_buffers && !state.features.refusal.ok()) {
    return Annotate(state.features.refusal, "--require_registered_buffers needs io_uring");
  }
  if (network.require_registered_buffers &&
      !state.features.Has(uring::Feature::kRegisteredBuffers)) {
    return absl::FailedPreconditionError(
        "--require_registered_buffers: the kernel refuses registered buffers; raise the memlock "
        "limit (ulimit -l) or leave the flag out");
  }
  if (broker.file_system == nullptr) {
    state.own_file_system =
        FileSystem::NewReal({.use_cachestat = state.features.Has(uring::Feature::kCachestat)});
    broker.file_system = state.own_file_system.get();
  }
  broker.directory.max_open_files = MaxOpenFiles(static_cast<size_t>(state.options.max_open_files));
  state.security = std::make_unique<ListenerSecurity>(broker.config.security, metrics());
  broker.config.certificates = state.security.get();
  for (ListenerOptions& listener : network.listeners) {
    GYRE_RETURN_IF_ERROR(state.security->Secure(listener));
  }
  GYRE_ASSIGN_OR_RETURN(const NodeSecurity calls, state.security->SecureCalls(broker.config));
  options.controller_security = calls.to_controllers;
  options.broker_security = calls.to_brokers;
  GYRE_RETURN_IF_ERROR(SetMemoryLimit(state.options, &network));
  if (network.memory_limit_bytes > 0) {
    LimitIdleHeap(network.memory_limit_bytes);
    options.spare_memory_bytes = DefaultMemoryLimit().total_bytes - network.memory_limit_bytes;
  }
  state.platform = std::make_unique<KernelPlatform>(state.features, state.options.busy_poll_us,
                                                    std::move(state.adopted));
  state.assembly = std::make_unique<BrokerAssembly>(std::move(options), *state.platform, metrics());
  return absl::OkStatus();
}

absl::Status BrokerServer::RunTo(BrokerState goal) {
  State& state = *state_;
  if (!std::exchange(state.has_tried_assembling, true)) state.assembled = Assemble();
  if (!state.assembled.ok()) {
    Abandon();
    return state.assembled;
  }
  const BrokerLifecycle& lifecycle = state.assembly->lifecycle();
  state.assembly->SetGoal(goal);
  // A member's failure raises the goal, but the caller may use the broker until it calls Stop.
  const auto is_beyond_goal = [&] {
    return goal > BrokerState::kServing && lifecycle.next() > goal;
  };
  while (!lifecycle.done()) {
    state.assembly->CheckMembership().IgnoreError();
    if (is_beyond_goal()) break;
    // The kernel's platform waits within each step of a drain.
    if (state.assembly->Step() || lifecycle.next() == BrokerState::kDrained) continue;
    if (lifecycle.next() <= BrokerState::kServing && state.gives_up && state.gives_up()) {
      GYRE_RETURN_IF_ERROR(RunTo(BrokerState::kStopped));
      return absl::CancelledError("the start was interrupted");
    }
    absl::SleepFor(absl::Nanoseconds(state.assembly->NextDeadlineNs() - Clock::Real().NowNs()));
  }
  if (lifecycle.state() == BrokerState::kStopped) state.security.reset();
  return lifecycle.status();
}

absl::Status BrokerServer::Prepare() { return RunTo(BrokerState::kPrepared); }

// The broker registers before a client can ask which brokers there are.
absl::Status BrokerServer::Recover() { return RunTo(BrokerState::kRegistered); }

absl::Status BrokerServer::CatchUp() { return RunTo(BrokerState::kPublished); }

void BrokerServer::SetStartInterruption(std::function<bool()> gives_up) {
  state_->gives_up = std::move(gives_up);
}

absl::Status BrokerServer::Start() {
  GYRE_RETURN_IF_ERROR(RunTo(BrokerState::kServing));
  if (state_->assembly->lifecycle().state() != BrokerState::kServing) {
    return absl::FailedPreconditionError("a broker that was drained or stopped starts no more");
  }
  const BrokerOptions& options = state_->options.broker;
  LOG(INFO) << state_->features.Describe();
  LOG(INFO) << "cluster " << broker().config().cluster_id << ", node " << broker().config().node_id
            << ", data in " << options.log_dir
            << ", log_flush=" << FlushModeName(options.flush_mode)
            << ", num_network_threads=" << state_->options.network.num_network_threads;
  return absl::OkStatus();
}

absl::Status BrokerServer::CheckMembership() { return state_->assembly->CheckMembership(); }

void BrokerServer::Leave() {
  if (state_->assembly != nullptr) RunTo(BrokerState::kLeft).IgnoreError();
}

void BrokerServer::Drain() {
  if (state_->assembly != nullptr) RunTo(BrokerState::kDrained).IgnoreError();
}

absl::Status BrokerServer::Stop() {
  const BrokerAssembly* const assembly = state_->assembly.get();
  if (assembly == nullptr || assembly->lifecycle().state() == BrokerState::kStopped) {
    return absl::OkStatus();
  }
  return RunTo(BrokerState::kStopped);
}

void BrokerServer::Abandon() {
  if (state_->assembly != nullptr) state_->assembly->Abandon();
  state_->security.reset();
}

}  // namespace gyre
