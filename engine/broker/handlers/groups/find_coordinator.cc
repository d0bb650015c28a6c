#include "engine/broker/handlers/groups/find_coordinator.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/api/shared_call.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/controller/internal_topics.h"
#include "engine/broker/controller/provisioner.h"
#include "engine/broker/coordinator/coordinator_runtime.h"
#include "engine/broker/groups/group_coordinator.h"
#include "engine/broker/metadata/listener_brokers.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/topic_name.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/broker/share/state/share_coordinator.h"
#include "engine/broker/transactions/transaction_coordinator.h"
#include "proto/find_coordinator.h"
#include "proto/wire/error_code.h"

namespace gyre {

namespace {

constexpr int16_t kFirstVersionWithKeyList = 4;
constexpr int16_t kFirstVersionWithShareGroups = 6;
constexpr int8_t kGroupKey = 0;
constexpr int8_t kTransactionKey = 1;
constexpr int8_t kShareGroupKey = 2;

using Coordinator = proto::FindCoordinatorResponse::Coordinator;

struct Search {
  std::vector<Coordinator> coordinators;           // in the order of the keys
  std::unique_ptr<const ListenerBrokers> brokers;  // null unless a key is allowed
  std::string why_unavailable;
};
using FindCall = SharedCall<proto::FindCoordinatorRequest, Search>;

proto::FindCoordinatorResponse MakeResponse(const FindCall& call) {
  proto::FindCoordinatorResponse response{.coordinators = call.result.coordinators};
  for (Coordinator& each : response.coordinators) {
    if (each.error_code == ErrorCode::kCoordinatorNotAvailable) {
      each.error_message = call.result.why_unavailable;
    }
  }
  if (call.version() >= kFirstVersionWithKeyList) return response;
  const Coordinator& found = response.coordinators.front();
  return {.error_code = found.error_code,
          .error_message = found.error_code == ErrorCode::kNone ? "NONE" : found.error_message,
          .node_id = found.node_id,
          .host = found.host,
          .port = found.port};
}

// A key of the share coordinator is "group:topic id:partition", and the group may contain colons.
// Returns the spelling that Kafka hashes; none for a malformed key.
std::optional<std::string> NormalizeShareKey(absl::string_view key) {
  const size_t number_at = key.rfind(':') + 1;  // 0 without a colon
  if (number_at < Uuid::kTextSize + 2) return std::nullopt;
  const size_t id_at = number_at - 1 - Uuid::kTextSize;
  int32_t partition = 0;
  if (key[id_at - 1] != ':' || absl::StripAsciiWhitespace(key.substr(0, id_at - 1)).empty() ||
      !Uuid::Parse(key.substr(id_at, Uuid::kTextSize)).has_value() ||
      !absl::SimpleAtoi(key.substr(number_at), &partition)) {
    return std::nullopt;
  }
  return absl::StrCat(key.substr(0, number_at), partition);
}

// The answer for a key until its coordinator is found: a refusal, or COORDINATOR_NOT_AVAILABLE.
Coordinator CheckKey(const FindCall& call, const Rights& rights, absl::string_view key) {
  const auto refuse = [key](ErrorCode error, absl::string_view message) {
    return Coordinator{
        .key = key, .node_id = -1, .port = -1, .error_code = error, .error_message = message};
  };
  const int8_t type = call.request.key_type;
  if (type == kGroupKey) {
    if (!rights.Allows(AclOperation::kDescribe, GroupResource(key))) {
      return refuse(ErrorCode::kGroupAuthorizationFailed, kGroupRefusal);
    }
  } else if (type == kTransactionKey) {
    if (!rights.Allows(AclOperation::kDescribe, {AclResourceType::kTransactionalId, key})) {
      return refuse(ErrorCode::kTransactionalIdAuthorizationFailed, kTransactionalIdRefusal);
    }
  } else if (type != kShareGroupKey || call.version() < kFirstVersionWithShareGroups) {
    return refuse(ErrorCode::kInvalidRequest, "Unknown coordinator key type.");
  } else if (!rights.Allows(AclOperation::kClusterAction, kClusterResource)) {
    return refuse(ErrorCode::kClusterAuthorizationFailed, kClusterRefusal);
  } else if (!NormalizeShareKey(key).has_value()) {
    return refuse(ErrorCode::kInvalidRequest, "A share key has the form group:topicId:partition.");
  }
  return refuse(ErrorCode::kCoordinatorNotAvailable, "");
}

bool AwaitsCoordinator(const Coordinator& answer) {
  return answer.error_code == ErrorCode::kCoordinatorNotAvailable;
}

struct CoordinatorKind {
  absl::string_view owner;  // of a key
  absl::string_view topic;
  const CoordinatorRuntime* runtime;
};

CoordinatorKind KindOfKeys(const BrokerServices& services, int8_t key_type) {
  if (key_type == kGroupKey) return {"group", kOffsetsTopicName, &services.groups->runtime()};
  if (key_type == kShareGroupKey) {
    return {"share key", kShareGroupsTopicName, &services.share_coordinator->runtime()};
  }
  return {"transactional id", kTransactionsTopicName, &services.transactions->runtime()};
}

void LocateCoordinators(const CoordinatorKind& kind, int32_t node_id, Search& search) {
  const bool has_share_keys = kind.topic == kShareGroupsTopicName;
  for (Coordinator& each : search.coordinators) {
    if (!AwaitsCoordinator(each)) continue;
    const std::string share_key = has_share_keys ? NormalizeShareKey(each.key).value_or("") : "";
    const absl::string_view key = has_share_keys ? absl::string_view(share_key) : each.key;
    const int32_t leader = kind.runtime->LeaderOf(key);
    const BrokerAddress* const broker = search.brokers->FindLive(leader);
    if (broker == nullptr || (leader == node_id && !kind.runtime->Coordinates(key))) continue;
    each = {.key = each.key, .node_id = broker->id, .host = broker->host, .port = broker->port};
  }
}

}  // namespace

void HandleFindCoordinator(const BrokerServices& services, RequestContext context) {
  const auto call = FindCall::Decode(std::move(context), MakeResponse);
  if (call == nullptr || !call->CheckItemCount(call->request.coordinator_keys.size())) return;
  proto::FindCoordinatorRequest& request = call->request;
  Search& search = call->result;
  if (call->version() < kFirstVersionWithKeyList) request.coordinator_keys = {request.key};
  const Rights rights(services, call->context());
  const bool is_in_cluster = services.config.cluster.is_member();
  for (const absl::string_view key : request.coordinator_keys) {
    search.coordinators.push_back(CheckKey(*call, rights, key));
  }
  // A client without any right must not cause the creation of a topic.
  if (std::ranges::none_of(search.coordinators, AwaitsCoordinator)) return;

  const CoordinatorKind kind = KindOfKeys(services, request.key_type);
  const int32_t node_id = services.config.node_id;
  search.why_unavailable =
      absl::StrCat("The ", kind.owner, "'s partition of ", kind.topic, " is not available; ",
                   is_in_cluster ? "it may lack a leader." : "see the broker's /health.");
  search.brokers = std::make_unique<const ListenerBrokers>(
      services.metadata.Current(), call->context().session().listener->bound.listener_name);
  if (search.brokers->image().FindTopic(kind.topic) != nullptr) {
    return LocateCoordinators(kind, node_id, search);
  }
  services.provisioner->CreateInternalTopic(
      AutoCreatedTopic(kind.topic, services.config),
      [call, kind, node_id](const absl::Status& created) {
        if (created.ok()) return LocateCoordinators(kind, node_id, call->result);
        call->result.why_unavailable = std::string(created.message());
      });
}

}  // namespace gyre
