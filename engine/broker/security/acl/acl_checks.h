// Finds the ACLs and filters that the broker refuses, and the ACLs that are probably mistakes.
// Each function returns null or a sentence with static storage.
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_CHECKS_H_
#define GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_CHECKS_H_

#include "engine/broker/security/acl/acl.h"

namespace gyre {

const char* WhyAclIsInvalid(const Acl& acl);
const char* WhyFilterIsInvalid(const AclFilter& filter);

// Also finds the valid ACLs that match no request.
const char* WhyAclIsUseless(const Acl& acl);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_CHECKS_H_
