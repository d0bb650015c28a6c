#include "engine/broker/quorum/metadata_fetcher.h"

#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "glog/logging.h"

namespace gyre {
namespace {

// In the order of QuorumFault.
constexpr absl::string_view kQuorumFaultNames[] = {"unreachable",         "no_leader",
                                                   "other_cluster",       "unauthorized",
                                                   "unsupported_version", "bad_answer"};

// An answer holds at least one batch, and Kafka's batches of metadata have up to 8 MiB.
constexpr int64_t kMaxMetadataAnswerBytes = 16 << 20;
constexpr int8_t kEndpointsOfControllers = 2;

}  // namespace

MetadataFetcher::MetadataFetcher(ObserverState state, const QuorumConfig& config,
                                 const Clock& clock, NodeThread& nodes, ClusterContacts& contacts,
                                 EventCount& wakeup)
    : state_(std::move(state)),
      config_(config),
      clock_(clock),
      nodes_(nodes),
      contacts_(contacts),
      wakeup_(wakeup) {
  static_assert(std::size(kQuorumFaultNames) == kFaultCount);
  status_.log_end_offset = state_.log().end().end_offset.value();
}

void MetadataFetcher::Start() {
  link_ = nodes_.Open({"metadata", NodeKind::kController,
                       [this] { return std::optional(state_.finder().target()); },
                       kMaxMetadataAnswerBytes});
  nodes_.Post([this] { SendNext(); });
}

void MetadataFetcher::Stop() { link_->Close(); }

void MetadataFetcher::SetVoters(std::vector<ControllerEndpoint> voters) {
  nodes_.Post([this, voters = std::move(voters)] {
    state_.finder().ForgetLearntAddresses();
    for (const auto& voter : voters) state_.finder().Learn(voter.node_id, voter.host, voter.port);
  });
}

void MetadataFetcher::RevealNodeId() {
  nodes_.Post([this] { state_.RevealNodeId(); });
}

template <typename Request, typename Make, typename Take>
void MetadataFetcher::Send(const CallOptions& options, Make make, Take take) {
  link_->Ask<Request>(
      options, [make](int16_t version) { return EncodeBody(make(version), version); },
      [this, take](const absl::StatusOr<Answered<typename Request::Response>>& answer) {
        OnOutcome(answer.ok() ? take(answer->response)
                              : state_.OnCallFailed(answer.status(), clock_.NowMs()));
      });
}

void MetadataFetcher::SendNext() {
  const int64_t timeout_ms = config_.request_timeout_ms;
  switch (state_.next_request()) {
    case ObserverState::Request::kFetch:
      return Send<proto::FetchRequest>(
          {13, 18, timeout_ms + ObserverState::kFetchWaitMs},
          [this](int16_t version) { return state_.MakeFetch(version); },
          [this](const auto& answer) {
            return state_.OnFetched(answer, has_room(), clock_.NowMs());
          });
    case ObserverState::Request::kFetchSnapshot:
      return Send<proto::FetchSnapshotRequest>(
          {0, 1, timeout_ms}, [this](int16_t) { return state_.MakeFetchSnapshot(); },
          [this](const auto& answer) { return state_.OnSnapshotFetched(answer, clock_.NowMs()); });
    case ObserverState::Request::kDescribeCluster:
      return Send<proto::DescribeClusterRequest>(
          {1, 2, timeout_ms},
          [](int16_t) {
            return proto::DescribeClusterRequest{.endpoint_type = kEndpointsOfControllers};
          },
          [this](const auto& answer) { return state_.OnDescribed(answer, clock_.NowMs()); });
  }
}

void MetadataFetcher::OnOutcome(ObserverState::Outcome outcome) {
  AnnounceController();
  Record(outcome);
  if (outcome.is_fatal || !outcome.edits.empty()) wakeup_.NotifyOne();
  if (outcome.is_fatal) return Stop();
  Log(outcome);
  if (outcome.pause_ms == 0) return SendNext();
  nodes_.PostAfter(outcome.pause_ms, [this] { SendNext(); });
}

void MetadataFetcher::Log(const ObserverState::Outcome& outcome) {
  uint64_t suppressed = 0;
  if (outcome.is_served && std::exchange(is_fault_logged_, {}) != decltype(is_fault_logged_){} &&
      new_fault_log_.TryTake(clock_.NowNs(), &suppressed)) {
    LOG(INFO) << "the metadata is fetched again";
  }
  if (!outcome.fault.has_value()) return;
  // A frequent fault must not hide the first line about another.
  const bool is_repeated =
      std::exchange(is_fault_logged_[static_cast<size_t>(*outcome.fault)], true);
  if (*outcome.fault == QuorumFault::kUnreachable) return;  // The link logs its failures.
  if (!(is_repeated ? repeated_fault_log_ : new_fault_log_).TryTake(clock_.NowNs(), &suppressed))
    return;
  LOG(WARNING) << "the metadata cannot be fetched: " << outcome.message
               << HeldBackSuffix(suppressed);
}

void MetadataFetcher::AnnounceController() {
  const ControllerFinder& finder = state_.finder();
  const std::optional<NodeAddress>& address = finder.leader_address();
  if (address == announced_address_ && finder.leader_id() == announced_id_ &&
      finder.epoch() == announced_epoch_) {
    return;
  }
  announced_address_ = address;
  announced_id_ = finder.leader_id();
  announced_epoch_ = finder.epoch();
  if (!address.has_value()) return contacts_.SetController(std::nullopt);
  LOG(INFO) << "the active controller is node " << finder.leader_id() << " at "
            << address->ToString() << ", in epoch " << finder.epoch();
  contacts_.SetController(
      ClusterContacts::Controller{finder.leader_id(), *address, finder.epoch()});
}

void MetadataFetcher::Record(ObserverState::Outcome& outcome) {
  const std::optional<NodeAddress>& address = state_.finder().leader_address();
  MutexLock lock(mutex_);
  for (LogEdit& edit : outcome.edits) {
    queued_bytes_ += static_cast<int64_t>(sizeof(edit) + edit.bytes.size());
    edits_.push_back(std::move(edit));
  }
  status_.controller_id = state_.finder().leader_id();
  status_.controller_epoch = state_.finder().epoch();
  status_.controller_address = address.has_value() ? address->ToString() : "";
  status_.high_watermark = state_.leaders_high_watermark();
  status_.log_end_offset = state_.log().end().end_offset.value();
  log_end_epoch_ = state_.log().end().epoch;
  if (outcome.is_served) {
    status_.last_contact_ms = clock_.NowMs();
    status_.last_error.clear();
  }
  if (!outcome.fault.has_value()) return;
  ++fault_counts_[static_cast<size_t>(*outcome.fault)];
  status_.last_error = outcome.message;
  if (outcome.is_fatal) status_.fatal = absl::FailedPreconditionError(outcome.message);
}

bool MetadataFetcher::has_room() const {
  MutexLock lock(mutex_);
  return queued_bytes_ <= kMaxQueuedBytes;
}

std::optional<LogEdit> MetadataFetcher::TakeEdit() {
  MutexLock lock(mutex_);
  if (edits_.empty()) return std::nullopt;
  LogEdit edit = std::move(edits_.front());
  edits_.pop_front();
  queued_bytes_ -= static_cast<int64_t>(sizeof(edit) + edit.bytes.size());
  return edit;
}

ObserverStatus MetadataFetcher::status() const {
  MutexLock lock(mutex_);
  return status_;
}

void MetadataFetcher::Collect(MetricSink& sink) const {
  const auto gauge = [&sink](absl::string_view name, absl::string_view help, int64_t value) {
    sink.Gauge(name, help, "", static_cast<double>(value));
  };
  MutexLock lock(mutex_);
  gauge("kafka_server_raft_metrics_current_leader", "The active controller's id; -1: unknown.",
        status_.controller_id);
  gauge("kafka_server_raft_metrics_current_epoch", "The epoch of the controllers' quorum.",
        status_.controller_epoch);
  gauge("kafka_server_raft_metrics_high_watermark",
        "The end of the committed metadata, as the controller last named it.",
        status_.high_watermark);
  gauge("kafka_server_raft_metrics_log_end_offset", "The end of the fetched metadata.",
        status_.log_end_offset);
  gauge("kafka_server_raft_metrics_log_end_epoch", "The epoch of the last fetched metadata.",
        log_end_epoch_);
  gauge("gyre_quorum_last_contact_age_ms",
        "The time since an active controller last served the metadata; -1: never.",
        status_.last_contact_ms < 0 ? -1 : clock_.NowMs() - status_.last_contact_ms);
  for (size_t i = 0; i < kFaultCount; ++i) {
    sink.Counter("gyre_quorum_fetch_faults_total", "Fetches of the metadata that failed.",
                 MetricLabel("fault", kQuorumFaultNames[i]), static_cast<double>(fault_counts_[i]));
  }
}

}  // namespace gyre
