#include "engine/broker/handlers/share_state/state_calls.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/handlers/share_state/key_count.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/broker/share/state/share_coordinator.h"
#include "engine/broker/share/state/share_state_messages.h"
#include "engine/broker/share/state/state_fields.h"
#include "proto/delete_share_group_state.h"
#include "proto/initialize_share_group_state.h"
#include "proto/read_share_group_state.h"
#include "proto/read_share_group_state_summary.h"
#include "proto/wire/error_code.h"
#include "proto/write_share_group_state.h"

namespace gyre {
namespace {

struct StateExchange {
  ShareStateRequest request;
  ShareStateResult result = {ErrorCode::kNotCoordinator};
};

// The exchanges are in the order of the request's partitions.
template <typename Api>
using StateCall = SharedCall<Api, std::vector<StateExchange>>;

template <typename Api>
Api::Response MakeStateResponse(const StateCall<Api>& call) {
  using Fields = Api::Response::Partition;
  typename Api::Response response;
  for (const auto& [request, result] : call.result) {
    if (response.results.empty() || response.results.back().topic_id != request.key.topic_id) {
      response.results.push_back({.topic_id = request.key.topic_id});
    }
    Fields fields;
    if (result.error == ErrorCode::kNone) fields = FieldsOfShareState<Fields>(result.state);
    fields.partition = request.key.partition;
    fields.error_code = result.error;
    if (!result.message.empty()) fields.error_message = result.message;
    response.results.back().partitions.push_back(std::move(fields));
  }
  return response;
}

// Kafka answers such a request with no results at all.
template <typename Api>
bool LacksGroupOrPartitions(const Api& request) {
  const auto is_empty = [](const auto& topic) { return topic.partitions.empty(); };
  return request.group_id.empty() || (Api::kApiKey != ApiKey::kInitializeShareGroupState &&
                                      std::ranges::any_of(request.topics, is_empty));
}

template <typename Api>
void HandleStateCall(ShareStateRequest::Kind kind, const BrokerServices& services,
                     RequestContext context) {
  const auto call = StateCall<Api>::Decode(std::move(context), MakeStateResponse<Api>);
  if (call == nullptr) return;
  const Api& request = call->request;
  if (!call->CheckItemCount(CountShareKeys(request.group_id, request.topics))) return;
  const bool is_allowed =
      Rights(services, call->context()).Allows(AclOperation::kClusterAction, kClusterResource);
  if (is_allowed && LacksGroupOrPartitions(request)) return;
  for (const auto& topic : request.topics) {
    for (const auto& fields : topic.partitions) {
      call->result.push_back({{kind,
                               {std::string(request.group_id), topic.topic_id, fields.partition},
                               ShareStateOfFields(fields)}});
    }
  }
  for (StateExchange& exchange : call->result) {
    if (!is_allowed) {
      exchange.result = {ErrorCode::kClusterAuthorizationFailed, kClusterRefusal};
    } else if (const auto shard = services.share_coordinator->FindShard(exchange.request.key)) {
      shard->Run(ShareCoordinator::OperationOf(
          exchange.request,
          [call, &exchange](ShareStateResult result) { exchange.result = std::move(result); }));
    }
  }
}

}  // namespace

void HandleInitializeShareGroupState(const BrokerServices& services, RequestContext context) {
  HandleStateCall<proto::InitializeShareGroupStateRequest>(ShareStateRequest::Kind::kInitialize,
                                                           services, std::move(context));
}

void HandleReadShareGroupState(const BrokerServices& services, RequestContext context) {
  HandleStateCall<proto::ReadShareGroupStateRequest>(ShareStateRequest::Kind::kRead, services,
                                                     std::move(context));
}

void HandleWriteShareGroupState(const BrokerServices& services, RequestContext context) {
  HandleStateCall<proto::WriteShareGroupStateRequest>(ShareStateRequest::Kind::kWrite, services,
                                                      std::move(context));
}

void HandleDeleteShareGroupState(const BrokerServices& services, RequestContext context) {
  HandleStateCall<proto::DeleteShareGroupStateRequest>(ShareStateRequest::Kind::kDelete, services,
                                                       std::move(context));
}

void HandleReadShareGroupStateSummary(const BrokerServices& services, RequestContext context) {
  HandleStateCall<proto::ReadShareGroupStateSummaryRequest>(ShareStateRequest::Kind::kSummarize,
                                                            services, std::move(context));
}

}  // namespace gyre
