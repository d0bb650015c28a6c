#include "engine/broker/handlers/forwarded/forwarded_apis.h"

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/broker/api/broker_services.h"
#include "engine/broker/api/request_context.h"
#include "engine/broker/controller/requester.h"
#include "engine/broker/forwarding/envelope.h"
#include "engine/broker/forwarding/forwarder.h"
#include "engine/broker/handlers/controller/alter_configs.h"
#include "engine/broker/handlers/forwarded/failure_answers.h"
#include "engine/broker/handlers/forwarded/forwarding_failure.h"
#include "engine/broker/handlers/sasl/token_requests.h"
#include "proto/add_raft_voter.h"
#include "proto/alter_configs.h"
#include "proto/alter_partition_reassignments.h"
#include "proto/create_delegation_token.h"
#include "proto/describe_quorum.h"
#include "proto/expire_delegation_token.h"
#include "proto/incremental_alter_configs.h"
#include "proto/list_partition_reassignments.h"
#include "proto/remove_raft_voter.h"
#include "proto/renew_delegation_token.h"
#include "proto/unregister_broker.h"
#include "proto/unregister_controller.h"
#include "proto/update_features.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

// The controller sees only the broker's connection, so the broker judges the client's.
template <typename Request>
ErrorCode AdmitToForwarding([[maybe_unused]] const BrokerServices& services,
                            [[maybe_unused]] const RequestContext& context,
                            [[maybe_unused]] const Request& request) {
  if constexpr (Request::kApiKey == ApiKey::kCreateDelegationToken) {
    return AdmitTokenCreation(services, context, request);
  } else if constexpr (Request::kApiKey == ApiKey::kRenewDelegationToken ||
                       Request::kApiKey == ApiKey::kExpireDelegationToken) {
    return AdmitTokenRequest(context.session());
  } else {
    return ErrorCode::kNone;
  }
}

template <typename Request>
void RelayAnswer(Forwarder& forwarder, RequestContext& context, const ForwardedRequest& forwarded,
                 const absl::StatusOr<NodeAnswer>& answer) {
  typename Request::Response response;
  if (answer.ok() && TryDecodeForwarded(answer->body, answer->version, response)) {
    // The controller's quotas throttle the client, but only the broker can hold its connection.
    if constexpr (requires { response.throttle_time_ms; }) {
      if (response.throttle_time_ms > 0) context.Pause(response.throttle_time_ms);
    }
    return context.Reply(response);
  }
  const absl::Status status = answer.ok() ? forwarder.RejectAnswer(forwarded) : answer.status();
  if (const char* reason = ForwardingFailure::ReasonToClose(status)) return context.Close(reason);
  Request request;
  if (!TryDecodeForwarded(forwarded.body, forwarded.version, request)) {
    return context.Close("a request that could not be forwarded");
  }
  context.Reply(FailureAnswer(request, ForwardingFailure::Of(status)));
}

template <typename Request>
void HandleByForwarding(const BrokerServices& services, RequestContext context) {
  // A malformed request never reaches the controller.
  Request request;
  if (!context.Decode(request)) return;
  const ErrorCode error = AdmitToForwarding(services, context, request);
  if (error != ErrorCode::kNone) return context.Reply(FailureAnswer(request, {error, ""}));
  ForwardedRequest forwarded{Requester::Of(context.session(), context.client_id()), context.api(),
                             context.version(), context.correlation_id(),
                             std::string(context.body())};
  // From here on the Forwarder bounds the request's memory.
  context.ReleaseFrame();
  context.ReleaseItems();
  Forwarder& forwarder = *services.forwarder;
  forwarder.Forward(std::move(forwarded), [&forwarder, context = std::move(context)](
                                              const ForwardedRequest& sent,
                                              const absl::StatusOr<NodeAnswer>& answer) mutable {
    RelayAnswer<Request>(forwarder, context, sent, answer);
  });
}

template <typename Request>
constexpr ServedApi ForwardedRow(decltype(ServedApi::handle) handle = HandleByForwarding<Request>) {
  return {.key = Request::kApiKey,
          .handle = handle,
          .advertised_min = Request::kMinVersion,
          .min_version = Request::kMinVersion,
          .max_version = Request::kMaxVersion,
          .forwarded = true};
}

constexpr ServedApi kForwardedApis[] = {
    ForwardedRow<proto::CreateTopicsRequest>(),
    ForwardedRow<proto::DeleteTopicsRequest>(),
    ForwardedRow<proto::CreatePartitionsRequest>(),
    ForwardedRow<proto::CreateAclsRequest>(),
    ForwardedRow<proto::DeleteAclsRequest>(),
    // A broker checks its own configs first.
    ForwardedRow<proto::AlterConfigsRequest>(HandleAlterConfigs),
    ForwardedRow<proto::IncrementalAlterConfigsRequest>(HandleIncrementalAlterConfigs),
    ForwardedRow<proto::AlterClientQuotasRequest>(),
    ForwardedRow<proto::AlterUserScramCredentialsRequest>(),
    ForwardedRow<proto::CreateDelegationTokenRequest>(),
    ForwardedRow<proto::RenewDelegationTokenRequest>(),
    ForwardedRow<proto::ExpireDelegationTokenRequest>(),
    ForwardedRow<proto::ElectLeadersRequest>(),
    ForwardedRow<proto::AlterPartitionReassignmentsRequest>(),
    ForwardedRow<proto::ListPartitionReassignmentsRequest>(),
    ForwardedRow<proto::DescribeQuorumRequest>(),
    ForwardedRow<proto::UpdateFeaturesRequest>(),
    ForwardedRow<proto::UnregisterBrokerRequest>(),
    ForwardedRow<proto::UnregisterControllerRequest>(),
    ForwardedRow<proto::AddRaftVoterRequest>(),
    ForwardedRow<proto::RemoveRaftVoterRequest>(),
};

}  // namespace

absl::Span<const ServedApi> ForwardedApis() { return kForwardedApis; }

}  // namespace gyre
