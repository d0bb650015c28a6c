// An access control entry and its parts, with the numbers of Kafka's protocol. A request or a
// stored record may carry any other number.
//
// Threads: value types.
#ifndef GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_H_
#define GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_H_

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/base/uuid.h"

namespace gyre {

// kAny and kMatch occur only in filters.
enum class AclResourceType : int8_t {
  kAny = 1,
  kTopic,
  kGroup,
  kCluster,
  kTransactionalId,
  kDelegationToken,
  kUser,
};
enum class AclPattern : int8_t { kAny = 1, kMatch, kLiteral, kPrefixed };
enum class AclPermission : int8_t { kAny = 1, kDeny, kAllow };
enum class AclOperation : int8_t {
  kAny = 1,
  kAll,
  kRead,
  kWrite,
  kCreate,
  kDelete,
  kAlter,
  kDescribe,
  kClusterAction,
  kDescribeConfigs,
  kAlterConfigs,
  kIdempotentWrite,
  kCreateTokens,
  kDescribeTokens,
  kTwoPhaseCommit,
};

// Stands for every name in a literal pattern, and for every host.
inline constexpr absl::string_view kAclWildcard = "*";
// Covers principals of every type, as in Kafka.
inline constexpr absl::string_view kEveryPrincipal = "User:*";

struct AclResource {
  AclResourceType type;
  absl::string_view name;
};
inline constexpr AclResource kClusterResource = {AclResourceType::kCluster, "kafka-cluster"};
constexpr AclResource TopicResource(absl::string_view name) {
  return {AclResourceType::kTopic, name};
}
constexpr AclResource GroupResource(absl::string_view id) { return {AclResourceType::kGroup, id}; }

// Sets of operations are bit fields, as in the protocol's authorized-operations fields.
template <typename... Operations>
constexpr int32_t OperationBits(Operations... operations) {
  return ((int32_t{1} << static_cast<int>(operations)) | ...);
}
// The operations that have a meaning for a type of resource.
int32_t OperationsOf(AclResourceType type);

struct Acl {
  AclResourceType resource_type = AclResourceType::kTopic;
  std::string resource_name;
  AclPattern pattern = AclPattern::kLiteral;
  std::string principal;  // "Type:name"
  std::string host;       // see AclHost
  AclOperation operation = AclOperation::kAll;
  AclPermission permission = AclPermission::kDeny;

  std::strong_ordering operator<=>(const Acl&) const = default;
};
// The stored ACLs by the ids of their records.
using AclTable = std::map<Uuid, Acl>;

// Selects ACLs for DescribeAcls and DeleteAcls. A null text matches every text.
struct AclFilter {
  AclResourceType resource_type = AclResourceType::kAny;
  std::optional<std::string> resource_name;
  // kMatch selects every pattern that covers the name.
  AclPattern pattern = AclPattern::kAny;
  std::optional<std::string> principal;
  std::optional<std::string> host;
  AclOperation operation = AclOperation::kAny;
  AclPermission permission = AclPermission::kAny;

  bool Matches(const Acl& acl) const;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_H_
