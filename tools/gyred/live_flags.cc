#include "tools/gyred/live_flags.h"

#include <map>
#include <utility>

#include "absl/status/statusor.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/broker/broker.h"
#include "engine/broker/config/broker_settings.h"
#include "engine/broker/metadata/stored_configs.h"
#include "engine/network/memory_plan.h"
#include "engine/network/socket_server.h"
#include "glog/logging.h"
#include "tools/gyred/config_check.h"
#include "tools/gyred/thread_counts.h"

namespace gyre {

namespace {

constexpr auto kStored = FlagRegistry::Lifetime::kStored;

FlagValues ValuesOf(const FlagRegistry& registry) {
  FlagValues values;
  for (FlagRegistry::Entry& entry : registry.List()) {
    // The list also has the settings of single listeners, whose names have dots and are no flags.
    if (entry.name.find('.') == std::string::npos) values[entry.name] = std::move(entry.value);
  }
  return values;
}

int64_t MemoryLimitOf(const BrokerServerOptions& options) {
  SocketServerOptions network = options.network;
  // The server reports the same error when it starts.
  SetDefaultMemoryLimit(options, &network).IgnoreError();
  return network.memory_limit_bytes;
}

absl::StatusOr<SocketServerOptions> NetworkWith(const FlagValues& values) {
  BrokerServerOptions options;
  GYRE_RETURN_IF_ERROR(ApplyFlagsWith(values, options));
  return std::move(options.network);
}

}  // namespace

LiveFlags::LiveFlags(FlagRegistry& registry, const BrokerServerOptions& options)
    : registry_(registry),
      writes_(options.admin.writes),
      memory_limit_bytes_(MemoryLimitOf(options)),
      start_values_(ValuesOf(registry)),
      thread_("live-flags", *this, wakeup_, Clock::Real()) {}

LiveFlags::~LiveFlags() { thread_.Stop(); }

// --- The life of the server.

void LiveFlags::OnRecovered(BrokerServer& server) {
  server_ = &server;
  const FlagTargets stored =
      StoredFlags(server.broker().config(), *server.broker().metadata().Current());
  for (const auto& [flag, value] : stored) {
    if (writes_ == AdminWrites::kNone) {
      LOG(WARNING) << "the stored broker config " << ConfigNameOfFlag(flag)
                   << " is ignored because of --admin_writes=none";
      continue;
    }
    LOG(INFO) << "the stored broker config " << ConfigNameOfFlag(flag) << " replaces --" << flag;
    const bool is_set = registry_.Set(flag, value.value_or(""), server, kStored).ok();
    MutexLock lock(mutex_);
    // In a cluster, a later image may have changed the flag meanwhile.
    if (queued_.values.contains(flag)) continue;
    Queue({{flag, value}});
    if (is_set) queued_.values.erase(flag);
  }
}

void LiveFlags::OnServing() {
  MutexLock lock(mutex_);
  phase_ = Phase::kServing;
  if (queued_.values.empty() || !WakeThread().ok()) return;
  while ((is_busy_ || !queued_.values.empty()) && !answers_early_) progress_.Wait(mutex_);
}

void LiveFlags::Stop() {
  Work dropped;
  {
    MutexLock lock(mutex_);
    phase_ = Phase::kStopped;
    while (is_busy_) progress_.Wait(mutex_);
    std::swap(dropped, queued_);
  }
  for (Done& done : dropped.waiters) done(absl::OkStatus());
}

// --- Reading and checking.

FlagValues LiveFlags::HiddenStartValues() const {
  MutexLock lock(mutex_);
  return hidden_;
}

std::string LiveFlags::StartValue(const std::string& flag) const { return start_values_.at(flag); }

std::string LiveFlags::CurrentValue(const std::string& flag) const {
  MutexLock lock(mutex_);
  if (queued_.values.contains(flag)) return queued_.values.at(flag);
  if (active_.values.contains(flag)) return active_.values.at(flag);
  return CurrentFlagValue(flag.c_str());
}

FlagValues LiveFlags::ExpectedValues() const {
  FlagValues values = start_values_;
  for (auto& [flag, value] : values) value = CurrentValue(flag);
  return values;
}

absl::Status LiveFlags::Permission(absl::string_view peer) const {
  if (writes_ == AdminWrites::kNone) {
    return absl::PermissionDeniedError("no client may change flags (--admin_writes=none)");
  }
  if (writes_ == AdminWrites::kAny || IsLoopbackPeer(peer)) return absl::OkStatus();
  return absl::PermissionDeniedError(
      "only clients that connect over loopback may change flags (--admin_writes=any allows more)");
}

absl::Status LiveFlags::Check(const std::vector<FlagChange>& changes) const {
  FlagValues values = ExpectedValues();
  GYRE_ASSIGN_OR_RETURN(const SocketServerOptions from, NetworkWith(values));
  // The limit of one step binds only the counts that the client chose.
  FlagValues direct = values;
  for (const FlagChange& change : changes) {
    values[change.flag] = change.value.value_or(StartValue(change.flag));
    if (change.is_direct) direct[change.flag] = values[change.flag];
  }
  GYRE_ASSIGN_OR_RETURN(SocketServerOptions to, NetworkWith(values));
  GYRE_RETURN_IF_ERROR(CheckOneStep(from, NetworkWith(direct).value_or(to)));
  return CheckFits(from, std::move(to));
}

absl::Status LiveFlags::CheckFits(const SocketServerOptions& from, SocketServerOptions to) const {
  GYRE_RETURN_IF_ERROR(server_->network().CheckConnectionOptions(to.processor.connection));
  to.memory_limit_bytes = memory_limit_bytes_;
  GYRE_RETURN_IF_ERROR(PlanMemory(to).status());
  GYRE_RETURN_IF_ERROR(server_->network().CheckRoomForNetworkThreads(ProcessorCount(to)));
  // A host name that no longer resolves must not block changes of other flags.
  for (const auto hosts : {&SocketServerOptions::max_connections_per_ip_overrides,
                           &SocketServerOptions::max_connection_creation_rate_per_ip_overrides}) {
    if (to.*hosts == from.*hosts) (to.*hosts).clear();
  }
  return CheckAddressLimits(to);
}

// --- Changing.

void LiveFlags::EnqueueChange(const FlagTargets& targets, Done done) {
  absl::Status status;
  {
    MutexLock lock(mutex_);
    Queue(targets);
    if (phase_ != Phase::kStopped) status = WakeThread();
    if (phase_ == Phase::kServing && status.ok() && !answers_early_) {
      queued_.waiters.push_back(std::move(done));
      return;
    }
  }
  done(status);
}

void LiveFlags::Queue(const FlagTargets& targets) {
  for (const auto& [flag, value] : targets) {
    queued_.values[flag] = value.value_or(StartValue(flag));
    // After Stop, a deleted value stays in its flag.
    if (value.has_value() || phase_ == Phase::kStopped) {
      hidden_[flag] = StartValue(flag);
    } else {
      hidden_.erase(flag);
    }
  }
}

absl::Status LiveFlags::WakeThread() {
  absl::Status status = thread_.running() ? absl::OkStatus() : thread_.Start();
  if (!status.ok()) {
    LOG(WARNING) << "stored broker configs are not applied: " << status.message();
    queued_.values.clear();
  }
  wakeup_.NotifyOne();
  return status;
}

bool LiveFlags::RunOnce(int64_t now_ns) {
  FlagValues values;
  {
    MutexLock lock(mutex_);
    if (phase_ != Phase::kServing || queued_.values.empty()) return false;
    std::swap(active_, queued_);
    values = active_.values;
    is_busy_ = true;
  }
  const absl::Status status = SetAll(std::move(values));
  Work finished;
  {
    MutexLock lock(mutex_);
    std::swap(finished, active_);
    answers_early_ = false;
  }
  for (Done& done : finished.waiters) done(status);
  finished.waiters.clear();
  MutexLock lock(mutex_);
  is_busy_ = false;
  progress_.NotifyAll();
  return true;
}

absl::Status LiveFlags::SetAll(FlagValues values) {
  // A value may need another value first: max_connections_per_ip=0 needs its overrides.
  std::map<std::string, absl::Status> outcomes;
  const auto try_set = [&](const FlagValues::value_type& wanted) {
    outcomes[wanted.first] = SetInSteps(wanted.first, wanted.second);
    return outcomes[wanted.first].ok();
  };
  while (std::erase_if(values, try_set) > 0) {
  }
  for (const auto& [flag, value] : values) {
    LOG(WARNING) << "the broker config " << ConfigNameOfFlag(flag) << " is not applied, and --"
                 << flag << " stays " << CurrentFlagValue(flag.c_str()) << ": "
                 << outcomes[flag].message();
  }
  return values.empty() ? absl::OkStatus() : outcomes[values.begin()->first];
}

absl::Status LiveFlags::SetInSteps(const std::string& flag, const std::string& value) {
  for (;;) {
    FlagValues values = ValuesOf(registry_);
    GYRE_ASSIGN_OR_RETURN(const SocketServerOptions from, NetworkWith(values));
    values[flag] = value;
    GYRE_ASSIGN_OR_RETURN(const SocketServerOptions to, NetworkWith(values));
    // A network thread ends only after its requests are answered, and the waiters are requests.
    if (EndsNetworkThreads(from, to)) AnswerEarly();
    if (CheckOneStep(from, to).ok()) return registry_.Set(flag, value, *server_, kStored);
    GYRE_RETURN_IF_ERROR(registry_.Set(flag, NextStep(flag, from, to), *server_, kStored));
  }
}

void LiveFlags::AnswerEarly() {
  std::vector<Done> waiters;
  {
    MutexLock lock(mutex_);
    answers_early_ = true;
    waiters.swap(active_.waiters);
    for (Done& done : std::exchange(queued_.waiters, {})) waiters.push_back(std::move(done));
    progress_.NotifyAll();
  }
  for (Done& done : waiters) done(absl::OkStatus());
}

}  // namespace gyre
