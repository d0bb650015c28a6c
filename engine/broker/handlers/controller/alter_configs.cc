#include "engine/broker/handlers/controller/alter_configs.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/config/broker_config.h"
#include "engine/broker/config/config_resource.h"
#include "engine/broker/config/server_flags.h"
#include "engine/broker/controller/config_planner.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/handlers/controller/certificate_reloads.h"
#include "engine/broker/handlers/controller/config_rights.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/stored_configs.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/alter_configs.h"
#include "proto/incremental_alter_configs.h"

namespace gyre {

namespace {

using Results = std::vector<ConfigChangeResult>;
using Done = absl::AnyInvocable<void(const Results&)>;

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

// Gives `done` one result per change, in order.
void Alter(const BrokerServices& services, const Rights& rights, std::vector<ConfigChange> changes,
           bool validate_only, Done done) {
  std::map<ConfigResource, int> occurrences;
  for (const ConfigChange& change : changes) ++occurrences[change.resource];
  Results results;
  std::vector<ConfigChange> passed;
  for (ConfigChange& change : changes) {
    if (const auto refusal =
            CheckConfigRight(rights, AclOperation::kAlterConfigs, change.resource)) {
      results.push_back({change.resource, refusal->error, refusal->message});
      continue;
    }
    if (occurrences[change.resource] > 1) {
      results.push_back({change.resource, ErrorCode::kInvalidRequest, "Duplicate resource."});
      continue;
    }
    const std::vector<ConfigEdit> tls_edits = TakeTlsEdits(change);
    results.push_back(CheckFlags(services, change));
    if (results.back().error == ErrorCode::kNone && !tls_edits.empty()) {
      results.back() = ReloadCertificates(services.config, change, tls_edits, validate_only);
    }
    if (results.back().error == ErrorCode::kNone) passed.push_back(std::move(change));
  }
  auto on_stored = [results = std::move(results),
                    done = std::move(done)](Results of_passed) mutable {
    auto next = of_passed.begin();
    for (ConfigChangeResult& result : results) {
      if (result.error == ErrorCode::kNone) result = std::move(*next++);
    }
    done(results);
  };
  services.controller->AlterConfigs(std::move(passed), validate_only, std::move(on_stored));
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
  context.ReleaseFrame();
  const Rights rights(services, context);
  Alter(services, rights, std::move(changes), request.validate_only,
        [context = std::move(context)](const Results& results) mutable {
          Reply<typename Message::Response>(context, results);
        });
}

}  // namespace

void HandleAlterConfigs(const BrokerServices& services, RequestContext context) {
  Handle<proto::AlterConfigsRequest>(services, std::move(context));
}

void HandleIncrementalAlterConfigs(const BrokerServices& services, RequestContext context) {
  Handle<proto::IncrementalAlterConfigsRequest>(services, std::move(context));
}

}  // namespace gyre
