#include "engine/broker/api/rights.h"

#include <cstdint>

#include "absl/strings/string_view.h"
#include "engine/broker/security/acl/acl_index.h"
#include "engine/broker/security/acl/authorizer.h"

namespace gyre {
namespace {

AclClient ClientOf(const Session& session) { return {session.principal(), session.peer}; }

}  // namespace

bool Rights::Authorize(AclOperation operation, const AclResource& resource) const {
  return authorizer_->Authorize(ClientOf(*session_), api_, operation, resource);
}

bool Rights::WouldAllow(AclOperation operation, const AclResource& resource) const {
  return authorizer_ == nullptr ||
         authorizer_->WouldAuthorize(ClientOf(*session_), operation, resource);
}

bool Rights::AllowsOnClusterOrTopic(AclOperation on_cluster, AclOperation on_topic,
                                    absl::string_view topic) const {
  if (WouldAllow(on_cluster, kClusterResource)) return Allows(on_cluster, kClusterResource);
  return Allows(on_topic, TopicResource(topic));
}

bool Rights::AllowsProducerId() const {
  return authorizer_ == nullptr || authorizer_->AuthorizeProducerId(ClientOf(*session_), api_);
}

int32_t Rights::OperationsOn(const AclResource& resource) const {
  if (authorizer_ == nullptr) return OperationsOf(resource.type);
  const bool is_cluster = resource.type == AclResourceType::kCluster;
  if (is_cluster && !WouldAllow(AclOperation::kDescribe, resource)) return 0;
  return authorizer_->AllowedOperations(ClientOf(*session_), resource);
}

}  // namespace gyre
