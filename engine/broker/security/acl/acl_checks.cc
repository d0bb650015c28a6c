#include "engine/broker/security/acl/acl_checks.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "engine/broker/security/acl/acl_host.h"

namespace gyre {
namespace {

template <typename Enum>
bool IsKnown(Enum value, Enum last) {
  return value >= Enum::kAny && value <= last;
}

template <typename AclOrFilter>
const char* WhichNumberIsUnknown(const AclOrFilter& acl) {
  if (!IsKnown(acl.resource_type, AclResourceType::kUser)) return "The resource type is unknown.";
  if (!IsKnown(acl.pattern, AclPattern::kPrefixed)) return "The pattern type is unknown.";
  if (!IsKnown(acl.operation, AclOperation::kTwoPhaseCommit)) return "The operation is unknown.";
  if (!IsKnown(acl.permission, AclPermission::kAllow)) return "The permission type is unknown.";
  return nullptr;
}

bool OperationSuitsResource(const Acl& acl) {
  int32_t operations = OperationsOf(acl.resource_type) | OperationBits(AclOperation::kAll);
  // Kafka does not list this operation, but its DeleteTopics honours it.
  if (acl.resource_type == AclResourceType::kCluster)
    operations |= OperationBits(AclOperation::kDelete);
  return (operations & OperationBits(acl.operation)) != 0;
}

bool CanCoverATopic(absl::string_view name) {
  return name == kAclWildcard || std::ranges::all_of(name, [](unsigned char c) {
           return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
         });
}

}  // namespace

const char* WhyAclIsInvalid(const Acl& acl) {
  if (const char* why = WhichNumberIsUnknown(acl)) return why;
  if (acl.resource_type == AclResourceType::kAny || acl.pattern < AclPattern::kLiteral ||
      acl.operation == AclOperation::kAny || acl.permission == AclPermission::kAny) {
    return "ANY and MATCH are for filters; an ACL needs definite values.";
  }
  if (acl.resource_name.empty()) return "The resource name is empty; * stands for every name.";
  if (acl.resource_type == AclResourceType::kCluster &&
      acl.resource_name != kClusterResource.name) {
    return "The name of the cluster resource must be kafka-cluster.";
  }
  if (!absl::StrContains(acl.principal, ':'))
    return "The principal has no type; write User:<name>.";
  if (!AclHost::Parse(acl.host).has_value()) {
    return "The host must be *, an IP address or a range such as 10.0.0.0/8; names are not looked "
           "up.";
  }
  return nullptr;
}

const char* WhyFilterIsInvalid(const AclFilter& filter) { return WhichNumberIsUnknown(filter); }

const char* WhyAclIsUseless(const Acl& acl) {
  if (const char* why = WhyAclIsInvalid(acl)) return why;
  if (!absl::StartsWith(acl.principal, "User:")) {
    return "Every client has the type User, in this spelling; write User:<name>.";
  }
  if (acl.pattern == AclPattern::kPrefixed && acl.resource_name == kAclWildcard) {
    return "The prefix * covers only names that begin with an asterisk; use the literal *.";
  }
  if (acl.resource_type == AclResourceType::kTopic && !CanCoverATopic(acl.resource_name)) {
    return "No topic can have this name; for pay-*, use the prefixed pattern pay-.";
  }
  if (!OperationSuitsResource(acl)) return "This type of resource has no such operation.";
  return nullptr;
}

}  // namespace gyre
