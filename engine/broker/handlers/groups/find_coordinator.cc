#include "engine/broker/handlers/groups/find_coordinator.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/controller/internal_topics.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/handlers/groups/group_call.h"
#include "engine/broker/metadata/listener_brokers.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/security/acl/acl.h"
#include "glog/logging.h"
#include "proto/find_coordinator.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr int16_t kFirstVersionWithKeyList = 4;
constexpr int16_t kFirstVersionWithShareGroups = 6;
constexpr int8_t kGroupKey = 0;
constexpr int8_t kTransactionKey = 1;
constexpr int8_t kShareGroupKey = 2;

struct Search {
  const BrokerServices* services = nullptr;
  absl::flat_hash_set<absl::string_view> allowed_groups;
  std::unique_ptr<const ListenerBrokers> brokers;  // null without allowed groups
  // Still true at the answer: the broker is being destroyed, and its coordinator may be gone.
  bool awaits_topic = false;
  std::string why_unavailable =
      "The group's partition of __consumer_offsets is not available; see the broker's /health.";
};
using FindCall = GroupCall<proto::FindCoordinatorRequest, Search>;
using Coordinator = proto::FindCoordinatorResponse::Coordinator;

Coordinator Locate(const FindCall& call, absl::string_view key) {
  const auto refuse = [&](ErrorCode error, absl::string_view message) {
    return Coordinator{
        .key = key, .node_id = -1, .port = -1, .error_code = error, .error_message = message};
  };
  const BrokerServices& services = *call.result.services;
  const int8_t type = call.request.key_type;
  if (type == kTransactionKey) {
    // Clients give up on this code at once; on "not available" they retry until their timeout.
    return refuse(ErrorCode::kTransactionalIdAuthorizationFailed,
                  "This broker has no transactions; leave transactional.id unset.");
  }
  if (type == kShareGroupKey && call.version() >= kFirstVersionWithShareGroups) {
    if (!Rights(services, call.context()).Allows(AclOperation::kClusterAction, kClusterResource)) {
      return refuse(ErrorCode::kClusterAuthorizationFailed, kClusterRefusal);
    }
    return refuse(ErrorCode::kCoordinatorNotAvailable, "This broker has no share groups.");
  }
  if (type != kGroupKey) return refuse(ErrorCode::kInvalidRequest, "Unknown coordinator key type.");
  if (!call.result.allowed_groups.contains(key)) {
    return refuse(ErrorCode::kGroupAuthorizationFailed, kGroupRefusal);
  }
  if (call.result.awaits_topic) {
    return refuse(ErrorCode::kCoordinatorNotAvailable, call.result.why_unavailable);
  }
  const int32_t leader = services.groups->runtime().LeaderOf(key);
  const BrokerAddress* const broker = call.result.brokers->FindLive(leader);
  if (broker == nullptr ||
      (leader == services.config.node_id && !services.groups->Coordinates(key))) {
    return refuse(ErrorCode::kCoordinatorNotAvailable, call.result.why_unavailable);
  }
  return {.key = key, .node_id = broker->id, .host = broker->host, .port = broker->port};
}

proto::FindCoordinatorResponse MakeResponse(const FindCall& call) {
  if (call.version() < kFirstVersionWithKeyList) {
    const Coordinator found = Locate(call, call.request.key);
    return {.error_code = found.error_code,
            .error_message = found.error_code == ErrorCode::kNone ? "NONE" : found.error_message,
            .node_id = found.node_id,
            .host = found.host,
            .port = found.port};
  }
  proto::FindCoordinatorResponse response;
  for (absl::string_view key : call.request.coordinator_keys) {
    response.coordinators.push_back(Locate(call, key));
  }
  return response;
}

void FindAllowedGroups(const Rights& rights, FindCall& call) {
  const auto ask = [&](absl::string_view key) {
    if (rights.Allows(AclOperation::kDescribe, GroupResource(key))) {
      call.result.allowed_groups.insert(key);
    }
  };
  if (call.version() < kFirstVersionWithKeyList) ask(call.request.key);
  for (const absl::string_view key : call.request.coordinator_keys) ask(key);
}

}  // namespace

void HandleFindCoordinator(const BrokerServices& services, RequestContext context) {
  const auto call = FindCall::Decode(std::move(context), MakeResponse);
  if (call == nullptr || !call->CheckItemCount(call->request.coordinator_keys.size())) return;
  call->result.services = &services;
  if (call->request.key_type == kTransactionKey) {
    LOG_EVERY_N(WARNING, 100) << "a producer with a transactional.id is refused: this broker has "
                                 "no transactions";
  }
  if (call->request.key_type != kGroupKey) return;
  FindAllowedGroups(Rights(services, call->context()), *call);
  // A client without any right must not cause the creation of a topic.
  if (call->result.allowed_groups.empty()) return;
  call->result.brokers = std::make_unique<const ListenerBrokers>(
      services.metadata.Current(), call->context().session().listener->bound.listener_name);
  if (call->result.brokers->image().FindTopic(kOffsetsTopicName) != nullptr) return;

  call->result.awaits_topic = true;
  services.controller->CreateTopics(
      {AutoCreatedTopic(kOffsetsTopicName, services.config)}, false, /*gate=*/nullptr,
      [call](const std::vector<NewTopicResult>& results) {
        call->result.awaits_topic = false;
        const NewTopicResult& made = results.front();
        if (made.error == ErrorCode::kNone || made.error == ErrorCode::kTopicAlreadyExists) return;
        call->result.why_unavailable = absl::StrCat(made.name, " cannot be made: ", made.message);
        LOG_EVERY_N(ERROR, 100) << call->result.why_unavailable;
      });
}

}  // namespace gyre
