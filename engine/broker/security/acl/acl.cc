#include "engine/broker/security/acl/acl.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"

namespace gyre {
namespace {

template <typename Enum>
bool IsAnyOr(Enum wanted, Enum value) {
  return wanted == Enum::kAny || wanted == value;
}

bool IsNullOr(const std::optional<std::string>& wanted, const std::string& value) {
  return !wanted.has_value() || *wanted == value;
}

bool Covers(const Acl& acl, absl::string_view name) {
  if (acl.pattern == AclPattern::kPrefixed) return absl::StartsWith(name, acl.resource_name);
  return acl.resource_name == name || acl.resource_name == kAclWildcard;
}

}  // namespace

int32_t OperationsOf(AclResourceType type) {
  using enum AclOperation;
  constexpr int32_t kOfConfigs = OperationBits(kDescribeConfigs, kAlterConfigs);
  switch (type) {
    case AclResourceType::kTopic:
      return OperationBits(kRead, kWrite, kCreate, kDelete, kAlter, kDescribe) | kOfConfigs;
    case AclResourceType::kGroup:
      return OperationBits(kRead, kDelete, kDescribe) | kOfConfigs;
    case AclResourceType::kCluster:
      return OperationBits(kCreate, kAlter, kDescribe, kClusterAction, kIdempotentWrite) |
             kOfConfigs;
    case AclResourceType::kTransactionalId:
      return OperationBits(kWrite, kDescribe, kTwoPhaseCommit);
    case AclResourceType::kDelegationToken:
      return OperationBits(kDescribe);
    case AclResourceType::kUser:
      return OperationBits(kCreateTokens, kDescribeTokens);
    case AclResourceType::kAny:
      break;
  }
  return 0;
}

bool AclFilter::Matches(const Acl& acl) const {
  if (!IsAnyOr(resource_type, acl.resource_type) || !IsAnyOr(operation, acl.operation) ||
      !IsAnyOr(permission, acl.permission) || !IsNullOr(principal, acl.principal) ||
      !IsNullOr(host, acl.host)) {
    return false;
  }
  if (pattern == AclPattern::kMatch)
    return !resource_name.has_value() || Covers(acl, *resource_name);
  return IsAnyOr(pattern, acl.pattern) && IsNullOr(resource_name, acl.resource_name);
}

}  // namespace gyre
