#include "engine/broker/forwarding/forwarder.h"

#include <iterator>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "glog/logging.h"
#include "proto/envelope.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr int64_t kForwardingRetryPauseMs = 50;

absl::Status BrokerStopsError() { return absl::CancelledError("The broker stops."); }

}  // namespace

Forwarder::Forwarder(const ForwarderOptions& options)
    : options_(options),
      link_(options.nodes->Open(options.contacts->ToController("forwarding"))),
      versions_(*options.clock, *options.nodes, *options.contacts, *link_) {}

void Forwarder::Shutdown() {
  std::map<uint64_t, WaitingPtr> ended;
  {
    MutexLock lock(mutex_);
    if (std::exchange(is_shut_down_, true)) return;
    ended.swap(waiting_);
    waiting_bytes_ = 0;
  }
  link_->Close();
  for (const auto& [number, waiting] : ended) {
    std::exchange(waiting->done, nullptr)(waiting->request, BrokerStopsError());
  }
}

void Forwarder::Forward(ForwardedRequest request, Done done) {
  const int64_t bytes = kOverheadBytes + request.kept_bytes + std::ssize(request.body) +
                        std::ssize(request.client.principal) + std::ssize(request.client.client_id);
  const auto waiting = std::make_shared<Waiting>(Waiting{
      std::move(request), std::move(done), options_.clock->NowMs() + options_.timeout_ms, bytes});
  absl::Status admitted = Admit(waiting);
  if (admitted.ok()) return Send(waiting);
  if (absl::IsResourceExhausted(admitted)) {
    admitted = Report(waiting->request, admitted, "check that a controller is active");
  }
  waiting->done(waiting->request, admitted);
}

absl::Status Forwarder::Admit(const WaitingPtr& waiting) {
  MutexLock lock(mutex_);
  if (is_shut_down_) return BrokerStopsError();
  if (waiting->charged_bytes > options_.max_waiting_bytes - waiting_bytes_) {
    return absl::ResourceExhaustedError(
        absl::StrCat("The requests that wait for the controller may have ",
                     options_.max_waiting_bytes, " bytes in all. Ask later, or in smaller parts."));
  }
  waiting_bytes_ += waiting->charged_bytes;
  waiting->number = admitted_count_++;
  waiting_.emplace(waiting->number, waiting);
  return absl::OkStatus();
}

void Forwarder::Send(const WaitingPtr& waiting) {
  link_->Ask<proto::EnvelopeRequest>(
      {.timeout_ms = waiting->deadline_ms - options_.clock->NowMs()},
      [waiting](int16_t version) { return EncodeEnvelope(waiting->request, version); },
      [this, waiting](absl::StatusOr<Answered<proto::EnvelopeResponse>> envelope) {
        if (envelope.ok()) return OnEnvelope(waiting, *std::move(envelope));
        if (absl::IsDataLoss(envelope.status()) || absl::IsUnimplemented(envelope.status())) {
          return Finish(waiting, RejectAnswer(waiting->request));
        }
        Retry(waiting);
      });
}

void Forwarder::OnEnvelope(const WaitingPtr& waiting, Answered<proto::EnvelopeResponse> envelope) {
  const ForwardedRequest& request = waiting->request;
  const ErrorCode error = envelope.response.error_code;
  if (error == ErrorCode::kNotController) return Retry(waiting);
  if (error == ErrorCode::kUnsupportedVersion) {
    versions_.Refresh();
    const absl::Status lacks = absl::UnimplementedError(
        absl::StrCat("The controller lacks version ", request.version, " of the request."));
    return Finish(waiting, Report(request, lacks, "upgrade the controllers"));
  }
  if (error != ErrorCode::kNone) {
    const absl::Status refused = absl::InternalError(absl::StrCat(
        "The controller refused the broker's Envelope with ", ErrorCodeName(error), "."));
    return Finish(waiting, Report(request, refused,
                                  error == ErrorCode::kClusterAuthorizationFailed
                                      ? "allow this broker's principal ClusterAction on the cluster"
                                      : "see the controller's log; it must use Kafka's default "
                                        "principal.builder.class"));
  }
  const std::optional<absl::string_view> body =
      UnwrapAnswer(request, envelope.response.response_data.value_or(""));
  if (!body.has_value()) return Finish(waiting, RejectAnswer(request));
  Finish(waiting, NodeAnswer{request.version, *body, std::move(envelope.owner)});
}

void Forwarder::Retry(const WaitingPtr& waiting) {
  if (options_.clock->NowMs() + kForwardingRetryPauseMs < waiting->deadline_ms) {
    return options_.nodes->PostAfter(kForwardingRetryPauseMs, [this, waiting] { Send(waiting); });
  }
  const absl::Status late = absl::DeadlineExceededError(
      absl::StrCat("No active controller has answered the broker within ", options_.timeout_ms,
                   " ms. The request may still take effect."));
  Finish(waiting, Report(waiting->request, late,
                         "check that most controllers run and that this broker reaches them"));
}

void Forwarder::Finish(const WaitingPtr& waiting, absl::StatusOr<NodeAnswer> answer) {
  {
    MutexLock lock(mutex_);
    if (waiting_.erase(waiting->number) == 0) return;
    waiting_bytes_ -= waiting->charged_bytes;
  }
  std::exchange(waiting->done, nullptr)(waiting->request, std::move(answer));
}

absl::Status Forwarder::RejectAnswer(const ForwardedRequest& request) {
  return Report(request, absl::InternalError("The controller gave the broker no usable answer."),
                "check that the controllers' addresses lead to controllers of Apache Kafka");
}

absl::Status Forwarder::Report(const ForwardedRequest& request, absl::Status error,
                               absl::string_view remedy) {
  if (uint64_t suppressed; failure_log_.TryTake(options_.clock->NowNs(), &suppressed)) {
    LOG(WARNING) << "cannot forward " << ApiKeyName(request.api) << ": " << error.message()
                 << " Remedy: " << remedy << HeldBackSuffix(suppressed);
  }
  MutexLock lock(mutex_);
  ++failure_counts_[error.code()];
  return error;
}

void Forwarder::Collect(MetricSink& sink) {
  constexpr std::pair<absl::StatusCode, const char*> kReasons[] = {
      {absl::StatusCode::kDeadlineExceeded, "timeout"},
      {absl::StatusCode::kResourceExhausted, "full"},
      {absl::StatusCode::kUnimplemented, "version"},
      {absl::StatusCode::kInternal, "refused"}};
  MutexLock lock(mutex_);
  sink.Gauge("kafka_server_forwardingmanager_queuelength",
             "Requests that wait for the active controller's answer.", "",
             static_cast<double>(waiting_.size()));
  sink.Gauge("gyre_forwarding_waiting_bytes",
             "Memory of the requests that wait for the controller.", "",
             static_cast<double>(waiting_bytes_));
  sink.Counter("gyre_forwarding_requests_total", "Requests that were forwarded to the controller.",
               "", static_cast<double>(admitted_count_));
  for (const auto& [code, reason] : kReasons) {
    sink.Counter("gyre_forwarding_failures_total",
                 "Requests for the controller that ended without its answer.",
                 MetricLabel("reason", reason), static_cast<double>(failure_counts_[code]));
  }
}

}  // namespace gyre
