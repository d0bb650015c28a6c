#include "engine/broker/assembly/member_driver.h"

#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/broker/quorum/quorum_status.h"
#include "engine/broker/sources/member_health.h"
#include "engine/storage/directory/directory_set.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// Peers and clients connect as soon as the broker is unfenced, and wait in the listeners' backlog
// until the next attempt.
constexpr int64_t kAttemptIntervalMs = 5;
constexpr int64_t kMembershipCheckIntervalMs = 250;
constexpr int64_t kLongestAssignmentWaitMs = 5000;
constexpr int64_t kFirstWaitReportMs = 2000;
constexpr int64_t kWaitReportIntervalMs = 10'000;

std::string WithLastError(absl::string_view wait, const std::string& error) {
  return absl::StrCat(wait, error.empty() ? "" : ": ", error);
}

std::string DescribeCatchUp(const MembershipStatus& membership, const ObserverStatus& observer) {
  if (observer.controller_id < 0) return WithLastError("an active controller", observer.last_error);
  if (observer.has_caught_up && membership.phase == MembershipPhase::kRegistering) {
    return WithLastError("the controller to accept this broker", membership.last_error);
  }
  return WithLastError(absl::StrCat("the metadata up to offset ", observer.high_watermark - 1,
                                    ", now at ", observer.applied_offset),
                       observer.last_error);
}

}  // namespace

MemberDriver::MemberDriver(const BrokerAssemblyOptions& options, BrokerPlatform& platform,
                           MetricRegistry& metrics)
    : options_(options), platform_(platform), clock_(platform.clock()), metrics_(metrics) {
  metrics_.AddCollector(&node_metrics_);
}

MemberDriver::~MemberDriver() {
  Stop();
  metrics_.RemoveCollector(&node_metrics_);
}

bool MemberDriver::MayEnter(BrokerState state) {
  const std::string wait = DescribeWait(state);
  if (wait.empty()) return true;
  polled_ms_ = clock_.NowMs();
  if (std::exchange(awaited_, state) != state) {
    awaited_since_ms_ = polled_ms_;
    next_report_ms_ = polled_ms_ + kFirstWaitReportMs;
  }
  if (polled_ms_ >= next_report_ms_) {
    LOG(INFO) << "waiting for " << wait;
    next_report_ms_ = polled_ms_ + kWaitReportIntervalMs;
  }
  return false;
}

std::string MemberDriver::DescribeWait(BrokerState state) {
  if (state == BrokerState::kIdentified) {
    return TryIdentify() ? "" : "a controller to tell the id of the cluster";
  }
  if (member_ == nullptr) return "";
  const MembershipStatus membership = member_->membership().status();
  const ObserverStatus observer = member_->observer().status();
  if (state == BrokerState::kCaughtUp && membership.phase != MembershipPhase::kRecovering) {
    return DescribeCatchUp(membership, observer);
  }
  if (state == BrokerState::kPublished && !observer.has_published) {
    return WithLastError("the partitions to open", observer.last_error);
  }
  // A directory that stays unassigned must not keep the other directories from serving.
  if (state == BrokerState::kReady && !member_->has_assigned_directories() &&
      (awaited_ != state || clock_.NowMs() - awaited_since_ms_ < kLongestAssignmentWaitMs)) {
    return "the controller to record the directories of the replicas";
  }
  if (state == BrokerState::kServing && !membership.is_unfenced) {
    return WithLastError("the controller to unfence this broker", membership.last_error);
  }
  if (state == BrokerState::kLeft && !TryFinishLeaving()) {
    return WithLastError("the controller to move this broker's leaderships", membership.last_error);
  }
  return "";
}

int64_t MemberDriver::NextAttemptNs(BrokerState state) const {
  return state == awaited_ ? (polled_ms_ + kAttemptIntervalMs) * 1'000'000 : 0;
}

absl::Status MemberDriver::Poll() {
  polled_ms_ = clock_.NowMs();
  if (member_ != nullptr) failure_.Update(member_->Failure());
  return failure_;
}

int64_t MemberDriver::NextCheckNs() const {
  return (polled_ms_ + kMembershipCheckIntervalMs) * 1'000'000;
}

// --- the start ---------------------------------------------------------------------

bool MemberDriver::TryIdentify() {
  const BrokerOptions& broker = options_.broker;
  if (probe_ == nullptr) {
    if (broker.directory.cluster_id.has_value() ||
        DirectorySet::IsAnyFormatted(*broker.file_system, DirectorySet::SplitPaths(broker.log_dir)))
      return true;
    auto threads = NodeThreads::Make(options_, 0, platform_, node_metrics_);
    failure_ = threads.status();
    if (!threads.ok()) return false;
    threads_ = *std::move(threads);
    probe_ = std::make_unique<ClusterIdProbe>(broker.config, clock_, threads_->control());
    failure_ = threads_->Start(platform_.threads());
  }
  const std::optional<absl::StatusOr<std::string>> id = probe_->result();
  if (!id.has_value()) return false;
  failure_.Update(id->status());
  if (!id->ok()) return false;
  learned_cluster_id_ = **id;
  threads_->Stop();
  probe_.reset();
  return true;
}

absl::Status MemberDriver::Equip(BrokerOptions& broker) {
  if (learned_cluster_id_.has_value()) broker.directory.cluster_id = learned_cluster_id_;
  const int32_t fetcher_count = broker.config.cluster.replication.num_replica_fetchers;
  GYRE_ASSIGN_OR_RETURN(threads_,
                        NodeThreads::Make(options_, fetcher_count, platform_, node_metrics_));
  broker.nodes = &threads_->control();
  broker.fetcher_threads = threads_->fetchers();
  return absl::OkStatus();
}

absl::Status MemberDriver::Start(ClusterMember& member) {
  member_ = &member;
  MetadataObserver& observer = member.observer();
  GYRE_ASSIGN_OR_RETURN(metadata_thread_,
                        platform_.threads().Start("metadata", observer, observer.wakeup()));
  return threads_->Start(platform_.threads());
}

// --- the stop ----------------------------------------------------------------------

void MemberDriver::BeginLeaving() {
  leaving_since_ms_ = clock_.NowMs();
  member_->membership().BeginControlledShutdown();
}

bool MemberDriver::TryFinishLeaving() {
  constexpr char kConsequence[] =
      "; the partitions that this broker leads are unavailable until a controller fences it";
  const MembershipStatus membership = member_->membership().status();
  if (membership.phase >= MembershipPhase::kStopped) return true;
  const int64_t now_ms = clock_.NowMs();
  if (HasLostController(options_.broker.config.cluster.quorum, membership, now_ms)) {
    LOG(WARNING) << "stopping without a controlled shutdown, because no controller answers"
                 << kConsequence;
    return true;
  }
  if (now_ms - leaving_since_ms_ < options_.controlled_shutdown_timeout_ms) return false;
  LOG(WARNING)
      << "stopping although the controller has not finished the controlled shutdown within "
      << "controlled_shutdown_timeout_ms=" << options_.controlled_shutdown_timeout_ms
      << "; look for a broker that lags behind the metadata log";
  return true;
}

void MemberDriver::Stop() {
  if (member_ != nullptr) member_->EndForwarding();
  metadata_thread_.reset();
  if (threads_ != nullptr) threads_->Stop();
  member_ = nullptr;
}

}  // namespace gyre
