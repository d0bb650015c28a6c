#include "engine/broker/handlers/controller/alter_configs.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/config/server_flags.h"
#include "engine/broker/controller/config_planner.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/controller/requester.h"
#include "engine/broker/forwarding/envelope.h"
#include "engine/broker/handlers/controller/certificate_reloads.h"
#include "engine/broker/handlers/controller/cluster_configs.h"
#include "engine/broker/handlers/controller/config_rights.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/stored_configs.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/alter_configs.h"
#include "proto/incremental_alter_configs.h"

namespace gyre {

namespace {

using Results = std::vector<ConfigChangeResult>;

// The server's check may block, so the check cannot be part of the controller's plan. A plan of the
// handler's own finds the flags that `change` sets.
ConfigChangeResult CheckFlags(const BrokerServices& services, const ConfigChange& change) {
  if (change.resource != AllBrokersResource() &&
      change.resource != ThisBrokerResource(services.config)) {
    return {change.resource};
  }
  const std::shared_ptr<const MetadataImage> image = services.metadata.Current();
  ConfigChangeResult result = ConfigPlanner(services.config, *image).Alter(change);
  if (result.flags.empty()) return result;
  const absl::Status status = services.config.server_flags->Check(result.flags);
  if (status.ok()) return result;
  return {change.resource, ErrorCode::kInvalidRequest,
          absl::StrCat("Invalid configuration ", DescribeFlagChanges(result.flags), ": ",
                       status.message())};
}

// In a cluster the controller judges these resources, by its own ACLs and its own metadata.
bool IsJudgedByController(const BrokerServices& services, const ConfigResource& resource) {
  return services.forwarder != nullptr && (resource.type == ConfigResourceType::kTopic ||
                                           resource.type == ConfigResourceType::kGroup ||
                                           resource.type == ConfigResourceType::kClientMetrics);
}

std::optional<ConfigRefusal> FindConfigRefusal(const BrokerServices& services, const Rights& rights,
                                               const ConfigChange& change, bool is_repeated) {
  const bool is_judged_here = !IsJudgedByController(services, change.resource);
  if (is_judged_here) {
    if (auto refusal = CheckConfigRight(rights, AclOperation::kAlterConfigs, change.resource)) {
      return refusal;
    }
  }
  if (is_repeated) return ConfigRefusal{ErrorCode::kInvalidRequest, "Duplicate resource."};
  if (services.forwarder == nullptr) return std::nullopt;
  if (auto refusal = CheckConfigsForCluster(change)) return refusal;
  if (!is_judged_here) return std::nullopt;
  return CheckConfigResource(change.resource, services.config, *services.metadata.Current());
}

// Returns one result per change, in order, and leaves the changes without an error in `changes`.
Results CheckConfigChanges(const BrokerServices& services, const Rights& rights,
                           std::vector<ConfigChange>& changes, bool validate_only) {
  std::map<ConfigResource, int> occurrences;
  for (const ConfigChange& change : changes) ++occurrences[change.resource];
  Results results;
  std::vector<ConfigChange> passed;
  for (ConfigChange& change : changes) {
    if (const auto refusal =
            FindConfigRefusal(services, rights, change, occurrences[change.resource] > 1)) {
      results.push_back({change.resource, refusal->error, refusal->message});
      continue;
    }
    const std::vector<ConfigEdit> tls_edits = TakeTlsEdits(change);
    results.push_back(CheckFlags(services, change));
    if (results.back().error == ErrorCode::kNone && !tls_edits.empty()) {
      results.back() = ReloadCertificates(services.config, change, tls_edits, validate_only);
    }
    if (results.back().error == ErrorCode::kNone) passed.push_back(std::move(change));
  }
  changes = std::move(passed);
  return results;
}

// The results of changes that pass are kept twice while the controller is asked.
int64_t BytesOfResults(const Results& results) {
  size_t bytes = 0;
  for (const ConfigChangeResult& result : results) {
    bytes += 2 * (sizeof(result) + result.resource.name.size()) + result.message.size();
  }
  return static_cast<int64_t>(bytes);
}

template <typename Resource>
ConfigChange ToChange(const Resource& resource, const absl::Status& flag_permission) {
  constexpr bool kReplacesAll = std::is_same_v<Resource, proto::AlterConfigsRequest::Resource>;
  ConfigChange change;
  change.resource.type = static_cast<ConfigResourceType>(resource.resource_type);
  change.resource.name = std::string(resource.resource_name);
  change.replaces_all = kReplacesAll;
  change.flag_permission = flag_permission;
  for (const auto& config : resource.configs) {
    ConfigEdit& edit = change.edits.emplace_back();
    edit.key = std::string(config.name);
    if (config.value.has_value()) edit.value = std::string(*config.value);
    if constexpr (!kReplacesAll) {
      edit.operation = static_cast<ConfigEdit::Operation>(config.config_operation);
    }
  }
  return change;
}

template <typename Response>
void Reply(RequestContext& context, const Results& results) {
  Response response;
  for (const ConfigChangeResult& result : results) {
    auto& resource = response.responses.emplace_back();
    resource.resource_type = static_cast<int8_t>(result.resource.type);
    resource.resource_name = result.resource.name;
    resource.error_code = result.error;
    resource.error_message.reset();
    if (result.error != ErrorCode::kNone) resource.error_message = result.message;
  }
  context.Reply(response);
}

template <typename Message>
void Handle(const BrokerServices& services, RequestContext context) {
  Message request;
  if (!context.Decode(request)) return;
  absl::Status permission;
  if (const ServerFlags* flags = services.config.server_flags) {
    permission = flags->Permission(context.session().peer.ToString());
  }
  std::vector<ConfigChange> changes;
  changes.reserve(request.resources.size());
  for (const auto& resource : request.resources) changes.push_back(ToChange(resource, permission));
  ForwardedRequest forwarded{Requester::Of(context.session(), context.client_id()), context.api(),
                             context.version(), context.correlation_id()};
  context.ReleaseFrame();
  Results results =
      CheckConfigChanges(services, Rights(services, context), changes, request.validate_only);
  // The wait for a controller may be long, so the Forwarder takes over the request's charge.
  forwarded.kept_bytes = BytesOfResults(results);
  if (services.forwarder != nullptr) context.ReleaseItems();
  auto finish = [context = std::move(context), results = std::move(results)](
                    Results of_passed, const char* close_reason = nullptr) mutable {
    if (close_reason != nullptr) return context.Close(close_reason);
    auto next = of_passed.begin();
    for (ConfigChangeResult& result : results) {
      if (result.error == ErrorCode::kNone) result = std::move(*next++);
    }
    Reply<typename Message::Response>(context, results);
  };
  if (services.forwarder != nullptr) {
    return ForwardConfigChanges(*services.forwarder, std::move(forwarded), std::move(changes),
                                request.validate_only, std::move(finish));
  }
  services.controller->AlterConfigs(std::move(changes), request.validate_only, std::move(finish));
}

}  // namespace

void HandleAlterConfigs(const BrokerServices& services, RequestContext context) {
  Handle<proto::AlterConfigsRequest>(services, std::move(context));
}

void HandleIncrementalAlterConfigs(const BrokerServices& services, RequestContext context) {
  Handle<proto::IncrementalAlterConfigsRequest>(services, std::move(context));
}

}  // namespace gyre
