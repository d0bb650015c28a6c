#include "engine/broker/security/acl/acl_settings.h"

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "engine/broker/security/acl/acl.h"
#include "glog/logging.h"

namespace gyre {
namespace {

constexpr absl::string_view kAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
constexpr absl::string_view kShortAuthorizer = "StandardAuthorizer";

const char* WhySuperUserIsInvalid(absl::string_view principal) {
  if (!absl::StrContains(principal, ':')) return "has no type; write User:<name>";
  if (absl::StrContains(principal, ",User:") || absl::StrContains(principal, ", User:")) {
    return "is a single principal, since names may hold commas; separate principals by ;";
  }
  return nullptr;
}

}  // namespace

absl::StatusOr<AclSettings> ReadAclSettings(const SecuritySettings& settings) {
  AclSettings read;
  const std::string authorizer = settings.Text("authorizer.class.name");
  read.enabled = !authorizer.empty();
  if (read.enabled && authorizer != kAuthorizer && authorizer != kShortAuthorizer) {
    return absl::InvalidArgumentError(absl::StrCat("authorizer.class.name: the broker cannot load ",
                                                   authorizer, "; its only authorizer is ",
                                                   kAuthorizer));
  }
  const std::string open = settings.Text("allow.everyone.if.no.acl.found");
  if (!open.empty() && !absl::SimpleAtob(open, &read.allows_without_acl)) {
    return absl::InvalidArgumentError("allow.everyone.if.no.acl.found must be true or false");
  }
  const std::string users = settings.Text("super.users");
  for (const absl::string_view user : absl::StrSplit(users, ';', absl::SkipWhitespace())) {
    if (const char* why = WhySuperUserIsInvalid(user)) {
      return absl::InvalidArgumentError(absl::StrCat("super.users: '", user, "' ", why));
    }
    read.super_users.emplace(absl::StripAsciiWhitespace(user));
  }
  return read;
}

void WarnAboutAclSettings(const AclSettings& settings, size_t stored_acl_count,
                          bool has_secure_listener) {
  if (!settings.enabled) {
    const std::string fix =
        absl::StrCat("every client that gets in may do everything; set --authorizer_class_name=",
                     kShortAuthorizer, " and --super_users");
    if (stored_acl_count > 0) {
      LOG(WARNING) << "the stored ACLs (" << stored_acl_count << ") are not enforced: " << fix;
    } else if (has_secure_listener || !settings.super_users.empty()) {
      LOG(WARNING) << "the broker has no authorizer: " << fix;
    }
    return;
  }
  if (settings.allows_without_acl) {
    LOG(WARNING)
        << "allow.everyone.if.no.acl.found is true: a resource without an ACL is open to every "
           "client, and until the cluster has an ACL every client may change ACLs and users";
  } else if (settings.super_users.empty() && stored_acl_count == 0) {
    LOG(WARNING) << "the authorizer has neither super users nor ACLs, so every client will be "
                    "refused; set --super_users=User:<name>";
  }
  for (const std::string& user : settings.super_users) {
    if (absl::StartsWith(user, "User:") && user != kEveryPrincipal) continue;
    LOG(WARNING) << "super.users: '" << user
                 << "' matches no client, as principals are compared exactly; write User:<name>";
  }
}

}  // namespace gyre
