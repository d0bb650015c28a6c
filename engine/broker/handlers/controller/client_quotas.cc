#include "engine/broker/handlers/controller/client_quotas.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/metadata/quota_record.h"
#include "engine/broker/quotas/quota_rules.h"
#include "engine/broker/security/acl/acl.h"
#include "proto/alter_client_quotas.h"
#include "proto/describe_client_quotas.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

using Filter = proto::DescribeClientQuotasRequest;

constexpr int8_t kMatchName = 0;
constexpr int8_t kMatchDefault = 1;
constexpr int8_t kMatchAny = 2;

// UNIMPLEMENTED for an unknown entity type, which a newer client may know.
absl::Status CheckFilter(const Filter& filter) {
  QuotaEntity types;
  for (const auto& component : filter.components) {
    if (component.match_type < kMatchName || component.match_type > kMatchAny) {
      return absl::InvalidArgumentError("The match type must be 0 (name), 1 (default) or 2 (any).");
    }
    if (component.match.has_value() != (component.match_type == kMatchName)) {
      return absl::InvalidArgumentError(
          "Match type 0 needs a name, and the other types take none.");
    }
    if (const absl::Status known = CheckQuotaEntityType(component.entity_type); !known.ok()) {
      return component.entity_type.empty() ? known : absl::UnimplementedError(known.message());
    }
    if (!types.try_emplace(std::string(component.entity_type)).second) {
      return absl::InvalidArgumentError("The filter names an entity type twice.");
    }
  }
  return types.empty() ? absl::OkStatus() : CheckQuotaEntity(types);
}

bool Matches(const Filter& filter, const QuotaEntity& entity) {
  if (filter.strict && entity.size() != filter.components.size()) return false;
  return std::ranges::all_of(filter.components, [&entity](const auto& component) {
    const auto found = entity.find(component.entity_type);
    if (found == entity.end()) return false;
    if (component.match_type == kMatchDefault) return !found->second.has_value();
    return component.match_type == kMatchAny || found->second == component.match;
  });
}

proto::AlterClientQuotasResponse Refuse(const proto::AlterClientQuotasRequest& request) {
  proto::AlterClientQuotasResponse response;
  for (const auto& entry : request.entries) {
    response.entries.push_back(
        {.error_code = ErrorCode::kClusterAuthorizationFailed, .error_message = kClusterRefusal});
    for (const auto& part : entry.entity) {
      response.entries.back().entity.push_back({part.entity_type, part.entity_name});
    }
  }
  return response;
}

}  // namespace

void HandleDescribeClientQuotas(const BrokerServices& services, RequestContext context) {
  Filter filter;
  if (!context.Decode(filter)) return;
  if (!Rights(services, context).Allows(AclOperation::kDescribeConfigs, kClusterResource)) {
    return context.Reply(
        proto::DescribeClientQuotasResponse{.error_code = ErrorCode::kClusterAuthorizationFailed,
                                            .error_message = kClusterRefusal,
                                            .entries = std::nullopt});
  }
  const absl::Status valid = CheckFilter(filter);
  proto::DescribeClientQuotasResponse response;
  response.error_message = valid.message();
  if (!valid.ok()) {
    response.error_code =
        absl::IsUnimplemented(valid) ? ErrorCode::kUnsupportedVersion : ErrorCode::kInvalidRequest;
    response.entries.reset();
    return context.Reply(response);
  }
  const std::shared_ptr<const QuotaRules> rules = services.metadata.Current()->quotas();
  auto& entries = response.entries.emplace();
  for (const auto& [entity, values] : *rules) {
    if (!Matches(filter, entity)) continue;
    auto& entry = entries.emplace_back();
    WriteQuotaEntity(entity, entry);
    for (const auto& [key, value] : values) entry.values.push_back({.key = key, .value = value});
  }
  context.Reply(response);
}

void HandleAlterClientQuotas(const BrokerServices& services, RequestContext context) {
  proto::AlterClientQuotasRequest request;
  if (!context.Decode(request)) return;
  if (!Rights(services, context).Allows(AclOperation::kAlterConfigs, kClusterResource)) {
    return context.Reply(Refuse(request));
  }
  std::vector<QuotaChange> changes;
  for (const auto& entry : request.entries) {
    QuotaChange& change = changes.emplace_back();
    change.entity = ReadQuotaEntity(entry);
    for (const auto& op : entry.ops) {
      change.edits.push_back(
          {std::string(op.key), op.remove ? std::nullopt : std::optional(op.value)});
    }
  }
  context.ReleaseFrame();
  auto reply = [context =
                    std::move(context)](const std::vector<QuotaChangeResult>& results) mutable {
    proto::AlterClientQuotasResponse response;
    for (const QuotaChangeResult& result : results) {
      auto& entry = response.entries.emplace_back();
      WriteQuotaEntity(result.entity, entry);
      entry.error_code = result.error;
      entry.error_message.reset();
      if (result.error != ErrorCode::kNone) entry.error_message = result.message;
    }
    context.Reply(response);
  };
  services.controller->AlterQuotas(std::move(changes), request.validate_only, std::move(reply));
}

}  // namespace gyre
