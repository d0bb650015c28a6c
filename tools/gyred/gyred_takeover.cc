#include "tools/gyred/gyred_takeover.h"

#include <stdlib.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/broker/broker.h"
#include "engine/network/socket_server.h"
#include "engine/process/reexecution.h"
#include "engine/storage/directory/directory_set.h"
#include "glog/logging.h"
#include "tools/gyred/directory_lock.h"

namespace gyre {
namespace {

// Until the other process answers; it is idle or has a thread for this.
constexpr int64_t kAnswerTimeoutMs = 10'000;
// One successor that ends before it serves interrupts the service; the next has to wait.
constexpr int64_t kNextSuccessorNs = int64_t{60} * 1'000'000'000;

// Decision 0059 has the reasons.
constexpr char kNoTakeoverInCluster[] =
    "a broker of a cluster cannot be taken over, and serves on; stop it with SIGTERM, whose "
    "controlled shutdown moves its leaderships first, and start it again (systemctl restart gyred)";

// Sockets of one mode are no good in the other, and who waits for another data directory
// to be released would open its own at once.
std::string TermsOf(const BrokerServerOptions& options) {
  const std::string directory = MetadataDirectoryOf(options);
  const std::unique_ptr<char, decltype(&std::free)> path(realpath(directory.c_str(), nullptr),
                                                         &std::free);
  return absl::StrCat(
      "accept_mode=",
      options.network.accept_mode == AcceptMode::kReusePort ? "reuseport" : "acceptor",
      " log_dirs=", path != nullptr ? path.get() : directory);
}

absl::Status NoTaker(const BrokerServerOptions& options, const Endpoint& endpoint, int pid) {
  std::string ours;
  if (endpoint.listener_name == "ADMIN") {
    ours = options.admin.enabled ? absl::StrCat("--admin_listener=", options.admin.endpoint.host,
                                                ":", options.admin.endpoint.port)
                                 : "no --admin_listener";
  } else {
    ours = "--listeners=";
    for (const ListenerOptions& listener : options.network.listeners) {
      absl::StrAppend(&ours, ours.back() == '=' ? "" : ",", listener.endpoint.ToString());
    }
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "--takeover: process ", pid, " listens on ", endpoint.ToString(), ", this one has ", ours,
      ": whoever connects there would be refused. It serves on; start with that listener too, or "
      "stop process ",
      pid, " and start without --takeover"));
}

}  // namespace

absl::Status WithHolder(const BrokerServerOptions& options, absl::Status status) {
  const std::string directory = MetadataDirectoryOf(options);
  if (!absl::IsAlreadyExists(status) || !IsDirectoryLocked(directory)) {
    return status;
  }
  return absl::AlreadyExistsError(absl::StrCat(
      status.message(), ". Another process has the data directory ", directory,
      ": it starts, serves or ends; --takeover takes over from one that serves",
      options.takeover.wanted
          ? absl::StrCat(" and listens at ", TakeoverSocketOf(options), "; see that process's log")
          : ""));
}

std::string TakeoverSocketOf(const BrokerServerOptions& options) {
  return options.takeover.socket.empty()
             ? absl::StrCat(MetadataDirectoryOf(options), "/takeover.sock")
             : options.takeover.socket;
}

absl::StatusOr<std::optional<Takeover>> BeginTakeover(const BrokerServerOptions& options) {
  if (!options.takeover.wanted) return std::nullopt;
  absl::StatusOr<Takeover> takeover =
      Takeover::Begin(TakeoverSocketOf(options), TermsOf(options),
                      std::min(kAnswerTimeoutMs, options.takeover.timeout_ms));
  if (absl::IsNotFound(takeover.status())) {
    LOG(INFO) << "nothing to take over (" << takeover.status().message() << "): starting as ever";
    return std::nullopt;
  }
  GYRE_RETURN_IF_ERROR(takeover.status());
  if (options.broker.config.cluster.is_member()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "--takeover: process ", takeover->pid(),
        " is a single node, which a broker of a cluster cannot take over. It serves on"));
  }
  if (takeover->drain_timeout_ms() >= options.takeover.timeout_ms) {
    return absl::FailedPreconditionError(absl::StrCat(
        "--takeover_timeout_ms=", options.takeover.timeout_ms, ": process ", takeover->pid(),
        " may drain for drain_timeout_ms=", takeover->drain_timeout_ms(),
        ", and nobody would serve if this one gave up meanwhile. It serves on; give a longer "
        "--takeover_timeout_ms, or shorten its drain_timeout_ms (/flags)"));
  }
  for (const std::string& omitted :
       DirectorySet::FindOmitted(FileSystem::Real(), DirectorySetOptionsOf(options.broker))) {
    if (!IsDirectoryLocked(omitted)) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "--takeover: process ", takeover->pid(), " has partitions in ", omitted,
        ", which would go offline. It serves on; name that directory in --log_dirs, or stop "
        "process ",
        takeover->pid(), " and start without --takeover"));
  }
  return std::optional<Takeover>(*std::move(takeover));
}

absl::StatusOr<TakenSockets> SocketsFor(const BrokerServerOptions& options,
                                        std::vector<ListenSocket> sockets, int pid) {
  const std::vector<ListenerOptions>& listeners = options.network.listeners;
  TakenSockets taken;
  for (ListenSocket& socket : sockets) {
    const bool is_admin = options.admin.enabled && IsSocketOf(options.admin.endpoint, socket);
    const bool is_ours =
        is_admin || std::any_of(listeners.begin(), listeners.end(), [&](const auto& listener) {
          return IsSocketOf(listener.endpoint, socket);
        });
    if (!is_ours) return NoTaker(options, socket.bound, pid);
    (is_admin ? taken.admin : taken.listeners).push_back(std::move(socket));
  }
  for (const ListenerOptions& listener : listeners) {
    const bool came = std::any_of(
        taken.listeners.begin(), taken.listeners.end(),
        [&](const ListenSocket& socket) { return IsSocketOf(listener.endpoint, socket); });
    if (came) continue;
    LOG(INFO) << "process " << pid << " has no socket for " << listener.endpoint.ToString()
              << ": it is bound";
  }
  return taken;
}

TakeoverOffer::TakeoverOffer(const BrokerServerOptions& options, BrokerServer& server,
                             GyredAdmin& admin, bool serves_again,
                             std::function<void()> on_commit) {
  options_.path = TakeoverSocketOf(options);
  options_.terms = TermsOf(options);
  options_.drain_timeout_ms = [&server] { return server.drain_timeout_ms(); };
  options_.on_commit = std::move(on_commit);
  if (serves_again) {
    options_.refuse_until_ns = Clock::Real().NowNs() + kNextSuccessorNs;
    options_.refusal =
        "the successor before this one ended before it served; find out why, and try again a "
        "minute after that";
  }
  if (options.broker.config.cluster.is_member()) {
    options_.refuse_until_ns = INT64_MAX;
    options_.refusal = kNoTakeoverInCluster;
  }
  options_.sockets = [&server, &admin]() -> absl::StatusOr<std::vector<ListenSocket>> {
    GYRE_ASSIGN_OR_RETURN(std::vector<ListenSocket> sockets,
                          server.network().DuplicateListenSockets());
    GYRE_ASSIGN_OR_RETURN(std::vector<ListenSocket> pages, admin.DuplicateListenSockets());
    std::move(pages.begin(), pages.end(), std::back_inserter(sockets));
    return sockets;
  };
  point_ = TakeoverPoint::Open(options_, Clock::Real());
  LOG_IF(WARNING, !point_.ok()) << "this process cannot be taken over: "
                                << point_.status().message();
}

bool TakeoverOffer::needs_retry() const {
  // Another process's socket is left to that process.
  return !point_.ok() && !absl::IsAlreadyExists(point_.status());
}

void TakeoverOffer::Retry() {
  point_ = TakeoverPoint::Open(options_, Clock::Real());
  LOG_IF(INFO, point_.ok()) << "this process can be taken over now";
}

void StandBy(const BrokerServerOptions& options, TakeoverPoint& point, const StopSignals& signals,
             const std::vector<std::string>& arguments) {
  signals.Hold();
  LOG(INFO) << "all is released: standing by until the successor serves";
  switch (point.AwaitServing(options.takeover.timeout_ms, [&] { return signals.TryTake(); })) {
    case TakeoverPoint::Successor::kServes:
      return;
    case TakeoverPoint::Successor::kUnasked:
      LOG(INFO) << "ending by a signal, before the successor serves";
      return;
    case TakeoverPoint::Successor::kSilent:
      LOG(WARNING) << "the successor does not serve after takeover_timeout_ms="
                   << options.takeover.timeout_ms << "; it is left to itself";
      return;
    case TakeoverPoint::Successor::kEnded:
      LOG(WARNING) << "the successor ended before it served: serving again";
      LOG(ERROR) << "cannot serve again: " << ExecuteAgain(arguments, point.sockets()).message();
      return;
  }
}

}  // namespace gyre
