#include "engine/broker/security/acl/acl_text.h"

#include <cstddef>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace gyre {
namespace {

// Each list begins with the name of number 1.
constexpr absl::string_view kResourceTypes[] = {
    "Any", "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};
constexpr absl::string_view kPatterns[] = {"ANY", "MATCH", "LITERAL", "PREFIXED"};
constexpr absl::string_view kPermissions[] = {"ANY", "DENY", "ALLOW"};
constexpr absl::string_view kOperations[] = {"ANY",
                                             "ALL",
                                             "READ",
                                             "WRITE",
                                             "CREATE",
                                             "DELETE",
                                             "ALTER",
                                             "DESCRIBE",
                                             "CLUSTER_ACTION",
                                             "DESCRIBE_CONFIGS",
                                             "ALTER_CONFIGS",
                                             "IDEMPOTENT_WRITE",
                                             "CREATE_TOKENS",
                                             "DESCRIBE_TOKENS",
                                             "TWO_PHASE_COMMIT"};

template <typename Enum, size_t kCount>
absl::string_view NameOf(Enum value, const absl::string_view (&names)[kCount]) {
  const size_t index = static_cast<size_t>(value) - 1;
  return index < kCount ? names[index] : "UNKNOWN";
}

}  // namespace

std::string AclNameText(absl::string_view name) {
  constexpr size_t kMaxBytes = 256;
  return absl::StrCat(absl::CHexEscape(name.substr(0, kMaxBytes)),
                      name.size() > kMaxBytes ? "…" : "");
}

absl::string_view AclOperationText(AclOperation operation) {
  return NameOf(operation, kOperations);
}

std::string AclResourceText(const AclResource& resource, AclPattern pattern) {
  return absl::StrCat(NameOf(resource.type, kResourceTypes), ":", NameOf(pattern, kPatterns), ":",
                      AclNameText(resource.name));
}

std::string AclText(const Acl& acl) {
  return absl::StrCat("(", NameOf(acl.permission, kPermissions), " ",
                      AclOperationText(acl.operation), " on ",
                      AclResourceText({acl.resource_type, acl.resource_name}, acl.pattern), " for ",
                      AclNameText(acl.principal), " from ", AclNameText(acl.host), ")");
}

}  // namespace gyre
