#include "tools/gyred/gyred_admin.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/broker/broker.h"
#include "engine/broker/sources/cluster_member.h"
#include "engine/uring/features.h"

namespace gyre {

namespace {

constexpr int64_t kListTimeoutMs = 2'000;

// Kafka's numbers for what a broker does.
constexpr int64_t kRecovery = 2;
constexpr int64_t kRunning = 3;
constexpr int64_t kControlledShutdown = 6;

std::optional<ClusterStanding> StandingOf(ClusterMember* member) {
  if (member == nullptr) return std::nullopt;
  const auto fetch_error_of = [member](const Uuid& topic_id, int32_t partition) {
    return member->fetchers().StatusOf(topic_id, partition).value_or(FollowerStatus()).problem;
  };
  return ClusterStanding{member->membership().status(), member->observer().status(),
                         fetch_error_of};
}

}  // namespace

GyredAdmin::GyredAdmin(FlagRegistry& flags, MetricRegistry& metrics, std::string version)
    : flags_(flags),
      metrics_(metrics),
      broker_state_(kRecovery),
      process_(Clock::Real().WallTimeMs()) {
  metrics_.AddCollector(&process_);
  metrics_.AddCallbackGauge(
      "kafka_server_kafkaserver_brokerstate",
      "Kafka's numbers: 2 while it recovers, 3 while it serves, 6 while it drains.", "",
      [](const void* admin) {
        return static_cast<const GyredAdmin*>(admin)->broker_state_.load(std::memory_order_relaxed);
      },
      this);
  version_.program = "gyred";
  version_.version = std::move(version);
  version_.start_time_unix_ms = Clock::Real().WallTimeMs();
}

GyredAdmin::~GyredAdmin() {
  Stop();
  metrics_.RemoveCollector(&process_);
  metrics_.RemoveCallbackGauges(this);
}

absl::Status GyredAdmin::Start(const AdminListenerOptions& options, const uring::Features& features,
                               std::vector<ListenSocket> adopted, const SecuritySettings& security,
                               const std::vector<ListenerOptions>& listeners) {
  if (!options.enabled) return absl::OkStatus();
  version_.kernel = features.kernel_release;
  version_.io_uring = features.Describe();
  AdminServerOptions server;
  server.endpoint = options.endpoint;
  server.writes = options.writes;
  server.metrics = &metrics_;
  server.hidden_features = features.hidden;
  server.io_backend = features.backend;
  server.max_connections = options.max_connections;
  server.connections_max_idle_ms = options.connections_max_idle_ms;
  security_ = std::make_unique<ListenerSecurity>(security, metrics_);
  GYRE_ASSIGN_OR_RETURN(server.access, security_->SecureAdminPages(options.endpoint, listeners));
  if (server.access.streams != nullptr) scheme_ = "https";
  server_ = std::make_unique<AdminServer>(std::move(server), *this);
  server_->AdoptListenSockets(std::move(adopted));
  absl::Status status = server_->Start();
  if (!status.ok()) server_.reset();
  return status;
}

absl::StatusOr<std::vector<ListenSocket>> GyredAdmin::DuplicateListenSockets() {
  if (server_ == nullptr) return std::vector<ListenSocket>();
  return server_->DuplicateListenSockets();
}

std::string GyredAdmin::Address() const {
  Endpoint endpoint = server_->endpoint();
  const std::string bound = endpoint.host;
  endpoint.host = DefaultAdvertisedHost(endpoint);
  const std::string reached(absl::StripPrefix(endpoint.ToString(), "ADMIN://"));
  if (endpoint.host == bound) return reached;
  return absl::StrCat(reached, bound == "::" ? " (every IPv6 address)" : " (every IPv4 address)");
}

void GyredAdmin::OnServing(BrokerServer& server) {
  MutexLock lock(mutex_);
  serving_ = &server;
  phase_ = "serving";
  broker_state_.store(kRunning, std::memory_order_relaxed);
}

void GyredAdmin::OnLeaving() {
  broker_state_.store(kControlledShutdown, std::memory_order_relaxed);
}

void GyredAdmin::OnDraining() {
  MutexLock lock(mutex_);
  phase_ = "draining";
  broker_state_.store(kControlledShutdown, std::memory_order_relaxed);
  if (serving_ == nullptr) return;
  // Ends a change of the number of threads that would take its time.
  serving_->network().BeginDrain();
  serving_ = nullptr;
  while (users_ > 0) unused_.Wait(mutex_);
}

GyredAdmin::InUse::InUse(GyredAdmin& admin) : admin_(admin) {
  MutexLock lock(admin_.mutex_);
  server_ = admin_.serving_;
  if (server_ != nullptr) ++admin_.users_;
}

GyredAdmin::InUse::~InUse() {
  if (server_ == nullptr) return;
  MutexLock lock(admin_.mutex_);
  if (--admin_.users_ == 0) admin_.unused_.NotifyAll();
}

void GyredAdmin::Stop() {
  if (server_ != nullptr) server_->Stop();
}

std::string GyredAdmin::Metrics() {
  // The lag is no collector of the registry, whose lock must not be held while shards answer.
  MetricSink lag;
  if (const InUse server(*this); server) pages_.CollectLag(server->broker().services(), lag);
  return metrics_.Exposition() + lag.Text();
}

absl::Status GyredAdmin::Health() {
  const InUse server(*this);
  if (server) GYRE_RETURN_IF_ERROR(server->Health());
  return security_ != nullptr ? security_->Health() : absl::OkStatus();
}

absl::Status GyredAdmin::Ready() {
  if (const InUse server(*this); server) return server->Readiness();
  MutexLock lock(mutex_);
  return absl::UnavailableError(phase_);
}

AdminVersion GyredAdmin::Version() { return version_; }

std::vector<AdminFlag> GyredAdmin::Flags() {
  std::vector<AdminFlag> flags;
  for (FlagRegistry::Entry& entry : flags_.List()) {
    flags.push_back(AdminFlag{.name = std::move(entry.name),
                              .group = std::move(entry.group),
                              .type = std::move(entry.type),
                              .value = std::move(entry.value),
                              .default_value = std::move(entry.default_value),
                              .help = std::move(entry.help),
                              .unit = std::move(entry.unit),
                              .good_values = std::move(entry.good_values),
                              .live = entry.live});
  }
  return flags;
}

absl::Status GyredAdmin::SetFlag(absl::string_view name, absl::string_view value) {
  const InUse server(*this);
  if (!server) {
    return absl::UnavailableError("flags are set while clients are served, not now");
  }
  const std::vector<AdminFlag> before = Flags();
  absl::Status status = flags_.Set(name, value, *server);
  if (status.ok()) pages_.live_changes().Record(name, before, Flags());
  return status;
}

std::vector<ConnectionInfo> GyredAdmin::Connections(size_t max_count, int64_t* open_count) {
  const InUse server(*this);
  *open_count = server ? server->network().connection_count() : 0;
  if (!server) return {};
  return server->network().ListConnections(max_count, kListTimeoutMs);
}

std::optional<HttpResponse> GyredAdmin::OwnPage(const HttpRequest& request) {
  const InUse server(*this);
  if (!server) return pages_.Answer(request, nullptr, std::nullopt);
  return pages_.Answer(request, &server->broker().services(),
                       StandingOf(server->broker().member()));
}

}  // namespace gyre
