// ACLs and their parts as log lines show them, in Kafka's words.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_TEXT_H_
#define GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_TEXT_H_

#include <string>

#include "absl/strings/string_view.h"
#include "engine/broker/security/acl/acl.h"

namespace gyre {

// Clients choose the names, so a name is escaped, and cut when it is long.
std::string AclNameText(absl::string_view name);
// "DESCRIBE_CONFIGS".
absl::string_view AclOperationText(AclOperation operation);
// "Topic:PREFIXED:pay-".
std::string AclResourceText(const AclResource& resource, AclPattern pattern = AclPattern::kLiteral);
// "(ALLOW READ on Topic:PREFIXED:pay- for User:alice from *)".
std::string AclText(const Acl& acl);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_TEXT_H_
