#include "engine/broker/quorum/membership.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/broker/config/topic_config.h"
#include "engine/broker/directories/directory_rules.h"
#include "engine/broker/metadata/features.h"
#include "engine/broker/metadata/stored_configs.h"
#include "engine/broker/quorum/membership_state.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Older controllers fail on a range that begins with 0, and assume such a range anyway.
constexpr int16_t kRegistrationWithLevelZero = 4;
constexpr int64_t kCatchUpPollMs = 20;
constexpr int64_t kWaitLogIntervalMs = 5000;

// Empty for a registration that is safe to send. An empty host makes Kafka's active controller
// resign.
std::string WhyRegistrationIsUnsafe(const BrokerRegistration& registration) {
  constexpr int16_t kLastSecurityProtocol = 3;
  constexpr uint64_t kReservedIdCount = 100;
  if (registration.endpoints.empty()) return "it has no listener; give --listeners";
  std::set<absl::string_view> names;
  for (const BrokerEndpointImage& endpoint : registration.endpoints) {
    if (endpoint.name.empty() || endpoint.host.empty() || endpoint.port == 0 ||
        endpoint.security_protocol < 0 || endpoint.security_protocol > kLastSecurityProtocol ||
        !names.insert(endpoint.name).second) {
      return absl::StrCat(
          "its listener ", endpoint.name, "://", endpoint.host, ":", endpoint.port,
          " needs a name of its own, a host and a port; see --advertised_listeners");
    }
  }
  if (registration.directories.empty()) return "no data directory is online; mend the disks";
  std::set<Uuid> ids;
  for (const auto& [id, path] : registration.directories) {
    if ((id.hi == 0 && id.lo < kReservedIdCount) || !ids.insert(id).second) {
      return absl::StrCat("data directory ", path,
                          " has no id of its own; remove directory.id "
                          "from its meta.properties");
    }
  }
  return "";
}

std::set<Uuid> CordonedAmong(const std::vector<BrokerRegistration::Directory>& directories,
                             const TopicConfigOverrides& configs) {
  std::set<Uuid> ids;
  for (const BrokerRegistration::Directory& directory : directories) {
    if (IsCordoned(configs, directory.path)) ids.insert(directory.id);
  }
  return ids;
}

}  // namespace

Membership::Membership(const MembershipOptions& options)
    : options_(options),
      link_(options.nodes->Open(options.contacts->ToController("heartbeat"))),
      state_(std::make_unique<MembershipState>(options.config->cluster.quorum,
                                               options.config->node_id)) {}

Membership::~Membership() = default;

// --- Calls from other threads.

template <typename Event>
void Membership::Post(Event event) {
  options_.nodes->Post([this, event = std::move(event)]() mutable {
    event(options_.clock->NowMs());
    Step();
  });
}

void Membership::Register(BrokerRegistration registration) {
  {
    MutexLock lock(mutex_);
    status_.broker_epoch = registration.previous_broker_epoch;
  }
  Post([this, registration = std::move(registration)](int64_t now_ms) mutable {
    registration_ = std::move(registration);
    std::set<Uuid> ids;
    for (const auto& directory : registration_.directories) ids.insert(directory.id);
    state_->Start(std::move(ids), registration_.previous_broker_epoch, now_ms);
    const std::string why = WhyRegistrationIsUnsafe(registration_);
    if (!why.empty())
      state_->Fail(absl::InvalidArgumentError("the broker cannot register: " + why));
  });
}

void Membership::SetReady() {
  Post([this](int64_t now_ms) { state_->SetReady(now_ms); });
}

void Membership::OnDirectoriesFailed(std::vector<Uuid> directory_ids) {
  if (directory_ids.empty()) return;
  Post([this, ids = std::move(directory_ids)](int64_t now_ms) {
    state_->OnDirectoriesFailed(ids, now_ms);
  });
}

void Membership::BeginControlledShutdown() {
  Post([this](int64_t now_ms) { state_->BeginShutdown(now_ms); });
}

void Membership::OnMetadataPublished(const MetadataChanges& changes,
                                     const std::shared_ptr<const MetadataImage>& image) {
  Post([this, image](int64_t now_ms) { Follow(*image, now_ms); });
}

MembershipStatus Membership::status() const {
  const absl::Status observer_fatal = options_.observer->status().fatal;
  MutexLock lock(mutex_);
  MembershipStatus status = status_;
  // The NodeThread looks at the observer only when a heartbeat is due.
  if (!observer_fatal.ok() && status.phase < MembershipPhase::kStopped) {
    status.phase = MembershipPhase::kFailed;
    status.is_unfenced = false;
    status.fatal = observer_fatal;
  }
  return status;
}

// --- The NodeThread.

void Membership::Follow(const MetadataImage& image, int64_t now_ms) {
  published_offset_ = image.offset();
  unfenced_epoch_ = -1;
  for (const auto& [id, broker] : image.brokers()) {
    if (id == options_.config->node_id) state_->SetDirectoriesKnown(!broker.directories.empty());
    if (broker.fenced) continue;
    if (id == options_.config->node_id) {
      unfenced_epoch_ = broker.epoch;
    } else if (broker.in_controlled_shutdown) {
      // That broker waits until all others have reported the records that moved its leaderships.
      state_->Hurry(now_ms);
    }
  }
  if (image.FeatureLevel(kMetadataVersionFeature) < kMetadataVersionWithCordons) return;
  const TopicConfigOverrides& configs = image.ConfigsOf(ThisBrokerResource(*options_.config));
  state_->SetCordoned(CordonedAmong(registration_.directories, configs), now_ms);
}

void Membership::Step() {
  const int64_t now_ms = options_.clock->NowMs();
  const ObserverStatus observer = options_.observer->status();
  state_->OnObserver(observer);
  switch (state_->TakeDueCall(now_ms)) {
    case MembershipState::Call::kRegistration:
      SendRegistration();
      break;
    case MembershipState::Call::kHeartbeat:
      SendHeartbeat();
      break;
    case MembershipState::Call::kNone:
      break;
  }
  // A call that still waits for a controller must not be sent.
  if (state_->is_over() && !is_call_sent_) link_->Close();
  options_.contacts->set_broker_epoch(state_->registered_epoch());
  Report(observer, now_ms);

  int64_t deadline_ms = state_->NextDeadlineMs();
  if (state_->status().phase == MembershipPhase::kRegistering && !observer.has_caught_up) {
    deadline_ms = std::min(deadline_ms, now_ms + kCatchUpPollMs);
  }
  if (deadline_ms >= wake_at_ms_) return;
  wake_at_ms_ = deadline_ms;
  options_.nodes->PostAfter(std::max<int64_t>(deadline_ms - now_ms, 0), [this, deadline_ms] {
    if (wake_at_ms_ != deadline_ms) return;  // An earlier task has taken this task's place.
    wake_at_ms_ = MembershipState::kNeverMs;
    Step();
  });
}

template <typename Request, typename Make, typename Take>
void Membership::Send(Make make, Take take) {
  const QuorumConfig& config = options_.config->cluster.quorum;
  link_->Ask<Request>(
      {Request::kMinVersion, Request::kMaxVersion,
       std::max(config.heartbeat_interval_ms, config.request_timeout_ms)},
      [this, make](int16_t version) {
        is_call_sent_ = true;
        return EncodeBody(make(version), version);
      },
      [this, take](const absl::StatusOr<Answered<typename Request::Response>>& answer) {
        is_call_sent_ = false;
        has_link_failed_ = !answer.ok();
        if (answer.ok()) {
          take(answer->response, options_.clock->NowMs());
        } else {
          state_->OnCallFailed(answer.status(), options_.clock->NowMs());
        }
        {
          MutexLock lock(mutex_);
          if (!answer.ok() || answer->response.error_code != ErrorCode::kNone) {
            ++(Request::kApiKey == ApiKey::kBrokerHeartbeat ? failed_heartbeat_count_
                                                            : failed_registration_count_);
          }
        }
        Step();
      });
}

void Membership::SendRegistration() {
  const auto make = [this](int16_t version) {
    const ClusterConfig& cluster = options_.config->cluster;
    proto::BrokerRegistrationRequest request;
    state_->FillRegistration(request);
    request.cluster_id = options_.config->cluster_id;
    request.incarnation_id = registration_.incarnation_id;
    request.rack.reset();
    if (!cluster.rack.empty()) request.rack = cluster.rack;
    for (const BrokerEndpointImage& each : registration_.endpoints) {
      request.listeners.push_back({each.name, each.host, each.port, each.security_protocol});
    }
    for (const SupportedFeature& each : FeaturesOfMember()) {
      if (each.min_level == 0 && version < kRegistrationWithLevelZero) continue;
      request.features.push_back({each.name, each.min_level, each.max_level});
    }
    return request;
  };
  Send<proto::BrokerRegistrationRequest>(make, [this](const auto& answer, int64_t now_ms) {
    state_->OnRegistered(answer, options_.observer->DescribeLackingFeatures(), now_ms);
  });
}

void Membership::SendHeartbeat() {
  const auto make = [this](int16_t) {
    // The observer counts an image as applied only after its last listener.
    return state_->MakeHeartbeat(
        std::max(options_.observer->status().applied_offset, published_offset_));
  };
  Send<proto::BrokerHeartbeatRequest>(
      make, [this](const auto& answer, int64_t now_ms) { state_->OnHeartbeat(answer, now_ms); });
}

void Membership::Report(const ObserverStatus& observer, int64_t now_ms) {
  MembershipStatus status = state_->status();
  status.is_unfenced =
      status.phase == MembershipPhase::kRunning && unfenced_epoch_ == status.broker_epoch;
  MembershipPhase before = MembershipPhase::kNew;
  {
    MutexLock lock(mutex_);
    before = std::exchange(status_, status).phase;
  }
  if (status.phase != before) {
    LogPhase(before, status);
    log_wait_at_ms_ = now_ms + kWaitLogIntervalMs;
  }
  if (state_->is_over()) return;
  if (status.last_error != logged_error_ || now_ms >= log_wait_at_ms_) {
    uint64_t suppressed = 0;
    if (!status.last_error.empty() && !has_link_failed_ &&
        error_log_.TryTake(options_.clock->NowNs(), &suppressed)) {
      LOG(WARNING) << (status.phase == MembershipPhase::kRegistering
                           ? "the broker is not registered: "
                           : "a heartbeat has failed: ")
                   << status.last_error << HeldBackSuffix(suppressed);
    }
    logged_error_ = status.last_error;
  }
  if (now_ms < log_wait_at_ms_) return;
  log_wait_at_ms_ = now_ms + kWaitLogIntervalMs;
  if (status.phase == MembershipPhase::kRunning || !status.last_error.empty()) return;
  LOG(INFO) << "this broker is still " << MembershipPhaseName(status.phase)
            << "; it has applied the metadata up to offset " << observer.applied_offset << ", and "
            << observer.lag() << " known records are left";
}

void Membership::LogPhase(MembershipPhase before, const MembershipStatus& status) const {
  using enum MembershipPhase;
  if (status.phase == kCatchingUp) {
    LOG(INFO) << "registered as broker " << options_.config->node_id << " with epoch "
              << status.broker_epoch;
  } else if (status.phase == kUnfencing && before == kRunning) {
    LOG(WARNING) << "the controller has fenced this broker, whose heartbeats were late; the broker "
                    "rejoins by itself. Look for pauses of this machine or of the network";
  } else if (status.phase == kRunning) {
    LOG(INFO) << "the controller has unfenced this broker";
  } else if (status.phase == kShuttingDown) {
    LOG(INFO) << "asking the controller to move this broker's leaderships";
  } else if (status.phase == kStopped && before == kShuttingDown) {
    LOG(INFO) << "the controller lets this broker stop";
  }
}

// --- Checks and metrics.

void Membership::CheckInvariants() const { state_->CheckInvariants(); }

void Membership::Collect(MetricSink& sink) {
  const MembershipStatus now = status();
  for (uint8_t i = 0; i <= static_cast<uint8_t>(MembershipPhase::kFailed); ++i) {
    const auto phase = static_cast<MembershipPhase>(i);
    sink.Gauge("gyre_quorum_membership_phase", "1 for the phase of this broker's registration.",
               MetricLabel("phase", MembershipPhaseName(phase)), phase == now.phase ? 1 : 0);
  }
  sink.Gauge("gyre_quorum_broker_epoch", "The epoch of this broker's latest registration.", "",
             static_cast<double>(now.broker_epoch));
  const int64_t age_ms =
      now.last_heartbeat_ms < 0 ? -1 : options_.clock->NowMs() - now.last_heartbeat_ms;
  sink.Gauge("gyre_quorum_last_heartbeat_age_ms",
             "The time since the controller last accepted a heartbeat; -1: never.", "",
             static_cast<double>(age_ms));
  const auto add_failures = [&sink](absl::string_view call, int64_t count) {
    sink.Counter("gyre_quorum_failed_calls_total",
                 "Registrations and heartbeats that were refused or got no answer.",
                 MetricLabel("call", call), static_cast<double>(count));
  };
  MutexLock lock(mutex_);
  add_failures("registration", failed_registration_count_);
  add_failures("heartbeat", failed_heartbeat_count_);
}

}  // namespace gyre
