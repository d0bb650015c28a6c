#include "engine/broker/forwarding/authorizer_probe.h"

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/broker/security/acl/acl.h"
#include "glog/logging.h"
#include "proto/describe_acls.h"

namespace gyre {
namespace {

constexpr int64_t kAuthorizerWatchIntervalMs = 1000;

// The filter names a topic that clients cannot have, so the answer stays short.
std::string EncodeAuthorizerQuestion(int16_t version) {
  proto::DescribeAclsRequest request;
  request.resource_type_filter = static_cast<int8_t>(AclResourceType::kTopic);
  request.resource_name_filter = "__cluster_metadata";
  request.pattern_type_filter = static_cast<int8_t>(AclPattern::kLiteral);
  request.principal_filter = request.host_filter = std::nullopt;
  request.operation = static_cast<int8_t>(AclOperation::kAny);
  request.permission_type = static_cast<int8_t>(AclPermission::kAny);
  return EncodeBody(request, version);
}

}  // namespace

void AuthorizerProbe::Start() {
  link_ = nodes_.Open(contacts_.ToController("authorizer-probe"));
  nodes_.Post([this] { Watch(); });
}

void AuthorizerProbe::Watch() {
  const std::optional<ClusterContacts::Controller> active = contacts_.controller();
  if (active.has_value() && active->epoch != answered_epoch_ && !is_asking_) Ask(*active);
  nodes_.PostAfter(kAuthorizerWatchIntervalMs, [this] { Watch(); });
}

void AuthorizerProbe::Ask(const ClusterContacts::Controller& controller) {
  is_asking_ = true;
  link_->Ask<proto::DescribeAclsRequest>(
      {.min_version = 1, .max_version = 3}, EncodeAuthorizerQuestion,
      [this, controller](const absl::StatusOr<Answered<proto::DescribeAclsResponse>>& answer) {
        is_asking_ = false;
        if (answer.ok() || absl::IsUnimplemented(answer.status())) {
          answered_epoch_ = controller.epoch;
        }
        if (answer.ok()) OnAnswer(controller, answer->response.error_code);
      });
}

void AuthorizerProbe::OnAnswer(const ClusterContacts::Controller& controller, ErrorCode error) {
  // A refusal of the question also shows an authorizer.
  const bool is_missing = error == ErrorCode::kSecurityDisabled;
  is_authorizer_missing_.store(is_missing, std::memory_order_relaxed);
  LOG_IF(ERROR, is_missing)
      << "controller " << controller.id << " at " << controller.address.ToString()
      << " has no authorizer, so every client may change topics, configs, quotas and users in "
         "spite of this broker's ACLs; give all controllers the brokers' authorizer.class.name "
         "and super.users, and restart them";
}

void AuthorizerProbe::Collect(MetricSink& sink) {
  sink.Gauge("gyre_forwarding_authorizer_missing",
             "1 if this broker has an authorizer and the active controller has none.", "",
             is_authorizer_missing_.load(std::memory_order_relaxed) ? 1 : 0);
}

}  // namespace gyre
