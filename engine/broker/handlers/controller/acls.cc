#include "engine/broker/handlers/controller/acls.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/broker/api/rights.h"
#include "engine/broker/controller/metadata_controller.h"
#include "engine/broker/metadata/metadata_cache.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/broker/security/acl/acl_text.h"
#include "glog/logging.h"
#include "proto/create_acls.h"
#include "proto/delete_acls.h"
#include "proto/describe_acls.h"
#include "proto/wire/error_code.h"

namespace gyre {
namespace {

using AclResults = std::vector<AclChangeResult>;

// Null when the request may go on. `Answer` is a response or one of its items.
template <typename Answer>
std::optional<Answer> CheckRight(const BrokerServices& services, const RequestContext& context,
                                 AclOperation operation) {
  if (services.authorizer == nullptr) {
    return Answer{.error_code = ErrorCode::kSecurityDisabled,
                  .error_message = "No Authorizer is configured; set authorizer.class.name."};
  }
  if (Rights(services, context).Allows(operation, kClusterResource)) return std::nullopt;
  return Answer{.error_code = ErrorCode::kClusterAuthorizationFailed,
                .error_message = kClusterRefusal};
}

Acl ToAcl(const proto::CreateAclsRequest::Creation& creation) {
  return {.resource_type = AclResourceType{creation.resource_type},
          .resource_name = std::string(creation.resource_name),
          .pattern = AclPattern{creation.resource_pattern_type},
          .principal = std::string(creation.principal),
          .host = std::string(creation.host),
          .operation = AclOperation{creation.operation},
          .permission = AclPermission{creation.permission_type}};
}

template <typename Message>
AclFilter ToFilter(const Message& message) {
  using Text = std::optional<std::string>;
  return {.resource_type = AclResourceType{message.resource_type_filter},
          .resource_name = Text(message.resource_name_filter),
          .pattern = AclPattern{message.pattern_type_filter},
          .principal = Text(message.principal_filter),
          .host = Text(message.host_filter),
          .operation = AclOperation{message.operation},
          .permission = AclPermission{message.permission_type}};
}

template <typename Answer>
void TellPattern(const Acl& acl, Answer& answer) {
  answer.resource_type = static_cast<int8_t>(acl.resource_type);
  answer.resource_name = acl.resource_name;
  answer.pattern_type = static_cast<int8_t>(acl.pattern);
}

template <typename Answer>
void TellEntry(const Acl& acl, Answer& answer) {
  answer.principal = acl.principal;
  answer.host = acl.host;
  answer.operation = static_cast<int8_t>(acl.operation);
  answer.permission_type = static_cast<int8_t>(acl.permission);
}

template <typename Answer>
void TellError(const AclChangeResult& result, Answer& answer) {
  answer.error_code = result.error;
  answer.error_message.reset();
  if (result.error != ErrorCode::kNone) answer.error_message = result.message;
}

bool SharePattern(const Acl& a, const Acl& b) {
  return a.resource_type == b.resource_type && a.resource_name == b.resource_name &&
         a.pattern == b.pattern;
}

// The response points into `table`.
proto::DescribeAclsResponse Describe(const AclTable& table, const AclFilter& filter) {
  std::vector<const Acl*> found;
  for (const auto& [id, acl] : table) {
    if (filter.Matches(acl)) found.push_back(&acl);
  }
  std::ranges::sort(found, [](const Acl* a, const Acl* b) { return *a < *b; });
  proto::DescribeAclsResponse response;
  const Acl* previous = nullptr;
  for (const Acl* acl : found) {
    if (previous == nullptr || !SharePattern(*previous, *acl)) {
      TellPattern(*acl, response.resources.emplace_back());
    }
    TellEntry(*acl, response.resources.back().acls.emplace_back());
    previous = acl;
  }
  return response;
}

// The metadata log holds every change, but not its author.
void AuditChange(const Session& session, absl::string_view verb, const AclResults& results) {
  constexpr size_t kMaxListed = 10;
  std::string listed;
  size_t count = 0;
  for (const AclChangeResult& result : results) {
    if (result.error != ErrorCode::kNone) continue;
    for (const Acl& acl : result.acls) {
      if (++count <= kMaxListed) absl::StrAppend(&listed, " ", AclText(acl));
    }
  }
  if (count == 0) return;
  if (count > kMaxListed) absl::StrAppend(&listed, " and ", count - kMaxListed, " more");
  LOG(INFO) << "audit: " << AclNameText(session.principal()) << " from " << session.peer.ToString()
            << " " << verb << listed;
}

proto::DeleteAclsResponse MakeDeleteResponse(const AclResults& results) {
  proto::DeleteAclsResponse response;
  for (const AclChangeResult& result : results) {
    auto& of_filter = response.filter_results.emplace_back();
    TellError(result, of_filter);
    if (result.error != ErrorCode::kNone) continue;
    for (const Acl& acl : result.acls) {
      auto& deleted = of_filter.matching_acls.emplace_back();
      TellError(result, deleted);
      TellPattern(acl, deleted);
      TellEntry(acl, deleted);
    }
  }
  return response;
}

}  // namespace

void HandleDescribeAcls(const BrokerServices& services, RequestContext context) {
  using Response = proto::DescribeAclsResponse;
  proto::DescribeAclsRequest request;
  if (!context.Decode(request)) return;
  if (const auto refusal = CheckRight<Response>(services, context, AclOperation::kDescribe)) {
    return context.Reply(*refusal);
  }
  const std::shared_ptr<const AclTable> table = services.metadata.Current()->acls();
  context.Reply(Describe(*table, ToFilter(request)));
}

void HandleCreateAcls(const BrokerServices& services, RequestContext context) {
  using Response = proto::CreateAclsResponse;
  proto::CreateAclsRequest request;
  if (!context.Decode(request)) return;
  if (const auto refusal = CheckRight<Response::Result>(services, context, AclOperation::kAlter)) {
    return context.Reply(Response{.results = std::vector(request.creations.size(), *refusal)});
  }
  std::vector<Acl> acls;
  acls.reserve(request.creations.size());
  for (const auto& creation : request.creations) acls.push_back(ToAcl(creation));
  context.ReleaseFrame();
  auto reply = [context = std::move(context)](const AclResults& results) mutable {
    AuditChange(context.session(), "created", results);
    Response response;
    for (const AclChangeResult& result : results) {
      TellError(result, response.results.emplace_back());
    }
    context.Reply(response);
  };
  services.controller->CreateAcls(std::move(acls), std::move(reply));
}

void HandleDeleteAcls(const BrokerServices& services, RequestContext context) {
  using Response = proto::DeleteAclsResponse;
  proto::DeleteAclsRequest request;
  if (!context.Decode(request)) return;
  if (const auto refusal =
          CheckRight<Response::FilterResult>(services, context, AclOperation::kAlter)) {
    return context.Reply(Response{.filter_results = std::vector(request.filters.size(), *refusal)});
  }
  std::vector<AclFilter> filters;
  filters.reserve(request.filters.size());
  for (const auto& filter : request.filters) filters.push_back(ToFilter(filter));
  context.ReleaseFrame();
  auto reply = [context = std::move(context)](const AclResults& results) mutable {
    AuditChange(context.session(), "deleted", results);
    context.Reply(MakeDeleteResponse(results));
  };
  services.controller->DeleteAcls(std::move(filters), std::move(reply));
}

}  // namespace gyre
