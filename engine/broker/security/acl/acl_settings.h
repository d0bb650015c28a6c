// The authorizer's settings, read from Kafka's keys, and the warnings of a start about them.
//
// Threads: a value type.
#ifndef GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_SETTINGS_H_
#define GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_SETTINGS_H_

#include <cstddef>
#include <functional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/broker/config/security_settings.h"

namespace gyre {

struct AclSettings {
  bool enabled = false;                            // authorizer.class.name is set
  std::set<std::string, std::less<>> super_users;  // super.users
  bool allows_without_acl = false;                 // allow.everyone.if.no.acl.found
};

// INVALID_ARGUMENT names the key and the fix.
absl::StatusOr<AclSettings> ReadAclSettings(const SecuritySettings& settings);
inline absl::Status CheckAclSettings(const SecuritySettings& settings) {
  return ReadAclSettings(settings).status();
}

// Logs a warning for each way in which the broker is more open or more closed than it seems.
void WarnAboutAclSettings(const AclSettings& settings, size_t stored_acl_count,
                          bool has_secure_listener);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_SETTINGS_H_
