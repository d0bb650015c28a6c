#include "engine/broker/assembly/cluster_id_probe.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/storage/directory/data_directory.h"
#include "proto/describe_cluster.h"
#include "proto/wire/endpoint_type.h"

namespace gyre {
namespace {

constexpr int64_t kProbePauseMs = 100;
constexpr char kGiveClusterId[] =
    "; give the cluster.id of a controller's meta.properties as --cluster_id";

// FAILED_PRECONDITION: no other controller would answer better.
absl::StatusOr<std::string> ClusterIdIn(const proto::DescribeClusterResponse& response,
                                        int32_t node_id) {
  switch (response.error_code) {
    case ErrorCode::kNone:
      break;
    case ErrorCode::kMismatchedEndpointType:
      return absl::FailedPreconditionError(
          "a node in --controller_quorum_bootstrap_servers or --controller_quorum_voters is a "
          "broker; name the controllers' own listener there");
    case ErrorCode::kClusterAuthorizationFailed:
      return absl::FailedPreconditionError(absl::StrCat(
          "the controller tells the cluster's id only to users with Alter on the cluster",
          kGiveClusterId));
    case ErrorCode::kUnsupportedVersion:
      return absl::FailedPreconditionError(absl::StrCat(
          "the controller tells the cluster's id only from metadata.version 3.7", kGiveClusterId));
    default:
      return absl::UnavailableError(
          absl::StrCat("DescribeCluster fails with ", ErrorCodeName(response.error_code)));
  }
  // The list of controllers also has the nodes that were controllers once. The observer checks the
  // present voters.
  if (response.controller_id == node_id) {
    return absl::FailedPreconditionError(absl::StrCat(
        "--node_id=", node_id, " is the id of a controller; give the broker an id that no other ",
        "node has"));
  }
  if (IsClusterId(response.cluster_id)) return std::string(response.cluster_id);
  return absl::FailedPreconditionError(
      "the cluster's id is not 22 characters of base64; format --log_dirs with kafka-storage.sh");
}

}  // namespace

ClusterIdProbe::ClusterIdProbe(const BrokerConfig& config, const Clock& clock, NodeThread& thread)
    : config_(config),
      clock_(clock),
      thread_(thread),
      deadline_ms_(clock.NowMs() + config.cluster.quorum.initial_registration_timeout_ms) {
  link_ = thread.Open({.purpose = "cluster-id", .kind = NodeKind::kController, .address = [this] {
                         const ControllerEndpoint& controller =
                             config_.cluster.quorum.controllers[controller_index_];
                         return std::optional(NodeAddress{controller.host, controller.port});
                       }});
  thread.Post([this] { Ask(); });
}

void ClusterIdProbe::Ask() {
  const auto encode = [](int16_t version) {
    return EncodeBody(proto::DescribeClusterRequest{.endpoint_type = kControllerEndpoints},
                      version);
  };
  const auto done = [this](absl::StatusOr<Answered<proto::DescribeClusterResponse>> answer) {
    if (absl::IsUnimplemented(answer.status())) {
      return Finish(
          absl::UnimplementedError(absl::StrCat(answer.status().message(), kGiveClusterId)));
    }
    if (!answer.ok()) return AskNext(answer.status());
    absl::StatusOr<std::string> id = ClusterIdIn(answer->response, config_.node_id);
    if (absl::IsUnavailable(id.status())) return AskNext(id.status());
    Finish(std::move(id));
  };
  link_->Ask<proto::DescribeClusterRequest>(
      {.min_version = 1, .max_version = 2, .timeout_ms = config_.cluster.quorum.request_timeout_ms},
      encode, done);
}

void ClusterIdProbe::AskNext(const absl::Status& failure) {
  const QuorumConfig& quorum = config_.cluster.quorum;
  if (clock_.NowMs() >= deadline_ms_) {
    return Finish(absl::DeadlineExceededError(absl::StrCat(
        "no controller has told the cluster's id within initial_broker_registration_timeout_ms=",
        quorum.initial_registration_timeout_ms, " (", failure.message(),
        "); start the controllers, or check --controller_quorum_bootstrap_servers")));
  }
  controller_index_ = (controller_index_ + 1) % quorum.controllers.size();
  thread_.PostAfter(kProbePauseMs, [this] { Ask(); });
}

void ClusterIdProbe::Finish(absl::StatusOr<std::string> result) {
  MutexLock lock(mutex_);
  result_ = std::move(result);
}

std::optional<absl::StatusOr<std::string>> ClusterIdProbe::result() const {
  MutexLock lock(mutex_);
  return result_;
}

}  // namespace gyre
