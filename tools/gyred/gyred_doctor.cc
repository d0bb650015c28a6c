#include "tools/gyred/gyred_doctor.h"

#include <signal.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/client/host_names.h"
#include "engine/client/security/client_config.h"
#include "engine/client/sync_client.h"
#include "engine/network/endpoint.h"
#include "engine/network/memory_plan.h"
#include "engine/storage/directory/directory_set.h"
#include "engine/uring/features.h"
#include "engine/uring/io_backend.h"
#include "engine/uring/locked_memory.h"
#include "engine/uring/uring_ring.h"
#include "gflags/gflags.h"
#include "tools/gyred/broker_server.h"
#include "tools/gyred/config_check.h"
#include "tools/gyred/directory_lock.h"
#include "tools/gyred/doctor/controllers.h"
#include "tools/gyred/doctor/facts.h"
#include "tools/gyred/doctor/finding.h"
#include "tools/gyred/doctor/gathering.h"
#include "tools/gyred/doctor/judgement.h"
#include "tools/gyred/doctor/round_trip.h"
#include "tools/gyred/exposure.h"
#include "tools/gyred/gyred_flags.h"
#include "tools/gyred/node_security.h"

namespace gyre::doctor {
namespace {

constexpr int kNoProblem = 0;
constexpr int kProblem = 2;
constexpr int64_t kStepTimeoutNs = 10'000'000'000;

std::atomic<bool> interrupted{false};

std::string Flag(const char* name) {
  return gflags::GetCommandLineFlagInfoOrDie(name).current_value;
}

void Print(const Finding& finding) {
  std::fputs(TextOf(finding).c_str(), stdout);
  std::fflush(stdout);
}

Needs NeedsOf(const BrokerServerOptions& options) {
  SocketServerOptions network = options.network;
  Needs needs;
  needs.memory_bytes = std::max<int64_t>(network.memory_limit_bytes, 0);
  // CheckConfig reports the failures of these two calls.
  SetDefaultMemoryLimit(options, &network).IgnoreError();
  const MemoryPlan plan = PlanMemory(network).value_or(MemoryPlan());
  const int64_t ring_count = RingCountOf(options);
  needs.io_backend = options.io_backend;
  needs.locked_ring_bytes = uring::LockedBytesForRings(ring_count);
  if (!options.uring_hidden.Has(uring::Feature::kRegisteredBuffers)) {
    needs.locked_buffer_bytes = ProcessorCount(network) * plan.slab_bytes;
  }
  needs.requires_registered_buffers = options.network.require_registered_buffers;
  needs.thread_count = ring_count + network.num_io_threads;
  if (network.max_connections != INT32_MAX) needs.connection_count = network.max_connections;
  needs.listen_backlog_size = network.sockets.listen_backlog_size;
  needs.send_buffer_bytes = network.sockets.send_buffer_bytes;
  needs.receive_buffer_bytes = network.sockets.receive_buffer_bytes;
  needs.congestion_control = network.sockets.congestion_control;
  return needs;
}

Facts Gather(const BrokerServerOptions& options) {
  Facts facts;
  facts.config = CheckConfig(options);
  facts.exposures = ExposureWarnings(options);
  facts.kernel = GatherKernel(options.uring_hidden, options.io_backend, RingCountOf(options));
  for (const std::string& path : DirectorySet::SplitPaths(options.broker.log_dir)) {
    facts.disks.push_back(GatherDisk(path, options.broker.directory.min_free_bytes));
  }
  facts.is_directory_locked = IsDirectoryLocked(MetadataDirectoryOf(options));
  HostNames hosts;
  int broker_pid = 0;
  for (const ListenerOptions& listener : options.network.listeners) {
    const ListenerFacts& found = facts.listeners.emplace_back(
        GatherListener(listener.endpoint, listener.advertised_host, hosts));
    if (facts.IsServedByThisBroker(found)) broker_pid = found.holder.pid;
  }
  if (options.admin.enabled) facts.listeners.push_back(GatherListener(options.admin.endpoint));
  facts.process = GatherProcess(broker_pid);
  return facts;
}

absl::StatusOr<std::unique_ptr<SyncClient>> MakeDoctorsClient(
    std::shared_ptr<const LayerFactory> security) {
  // Epoll works wherever the doctor runs, and a few requests need no more.
  GYRE_ASSIGN_OR_RETURN(const uring::Features features,
                        uring::ProbeFeatures({}, {.backend = uring::IoBackend::kEpoll}));
  GYRE_ASSIGN_OR_RETURN(auto ring, uring::CreateUringRing(features, uring::RingOptions()));
  return SyncClient::Make(std::move(ring), {"gyre-doctor", kStepTimeoutNs, std::move(security)},
                          Clock::Real(), interrupted);
}

// The findings about the flags name the reason for which no client can be made.
Findings ExamineCluster(const BrokerOptions& broker) {
  if (!broker.config.cluster.is_member()) return {};
  const absl::StatusOr<NodeSecurity> security = ReadNodeSecurity(broker.config);
  if (!security.ok()) return {};
  const auto client = MakeDoctorsClient(security->to_controllers);
  return client.ok() ? ExamineControllers(broker, **client) : Findings();
}

absl::StatusOr<Findings> ExamineMachine(const FlagRegistry& flags) {
  if (!Flag("client_config").empty()) {
    return absl::InvalidArgumentError("--client_config needs --bootstrap=HOST:PORT");
  }
  GYRE_ASSIGN_OR_RETURN(const BrokerServerOptions options, OptionsFromFlags(flags),
                        "--doctor needs the broker's flags");
  Findings findings = Judge(Gather(options), NeedsOf(options));
  for (const Finding& finding : findings) Print(finding);
  for (const Finding& finding : ExamineCluster(options.broker))
    Print(findings.emplace_back(finding));
  return findings;
}

// The topic is still removed after a first signal, or when the reader of the output has gone.
void OutliveFirstSignal() {
  struct sigaction action = {};
  action.sa_handler = [](int) { interrupted.store(true, std::memory_order_relaxed); };
  action.sa_flags = static_cast<int>(SA_RESETHAND);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) sigaction(number, &action, nullptr);
  signal(SIGPIPE, SIG_IGN);
}

absl::StatusOr<Findings> ExamineAsClient(const std::string& bootstrap) {
  const absl::StatusOr<Endpoint> endpoint = ParseAdvertisedEndpoint("PLAINTEXT://" + bootstrap);
  if (!endpoint.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--bootstrap=", bootstrap,
                     ": expected one HOST:PORT, such as localhost:9092 or [::1]:9092"));
  }
  std::shared_ptr<const LayerFactory> security;
  if (const std::string path = Flag("client_config"); !path.empty()) {
    GYRE_ASSIGN_OR_RETURN(const ClientConfig config, ReadClientConfig(path), "--client_config");
    security = config.security;
    Print({.subject = "settings", .fact = config.summary});
  }
  GYRE_ASSIGN_OR_RETURN(const auto client, MakeDoctorsClient(std::move(security)));
  OutliveFirstSignal();
  Findings findings;
  const auto report = [&findings](const Finding& finding) {
    Print(findings.emplace_back(finding));
  };
  MakeRoundTrip({endpoint->host, endpoint->port}, *client, interrupted, report);
  return findings;
}

}  // namespace

bool Wanted() {
  return Flag("doctor") == "true" || !Flag("bootstrap").empty() || !Flag("client_config").empty();
}

absl::StatusOr<int> Run(const FlagRegistry& flags) {
  if (Flag("doctor") != "true") {
    return absl::InvalidArgumentError("--bootstrap and --client_config need --doctor");
  }
  const std::string bootstrap = Flag("bootstrap");
  GYRE_ASSIGN_OR_RETURN(const Findings findings,
                        bootstrap.empty() ? ExamineMachine(flags) : ExamineAsClient(bootstrap));
  std::printf("\n%s\n", SummaryOf(findings).c_str());
  return CountOf(findings, Severity::kProblem) > 0 ? kProblem : kNoProblem;
}

}  // namespace gyre::doctor
