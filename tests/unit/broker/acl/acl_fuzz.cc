// Any stored ACL can be checked, logged and searched. The input is four bytes with the ACL's
// numbers, then a text that serves as its host, principal and resource name.
//
//   tools/dev/fuzz 60 //tests/unit/broker/acl:acl_fuzz
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "engine/broker/security/acl/acl.h"
#include "engine/broker/security/acl/acl_checks.h"
#include "engine/broker/security/acl/acl_index.h"
#include "engine/broker/security/acl/acl_text.h"
#include "glog/logging.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 4) return 0;
  const std::string text(reinterpret_cast<const char*>(data) + 4, size - 4);
  const gyre::Acl acl = {static_cast<gyre::AclResourceType>(data[0]),
                         text,
                         static_cast<gyre::AclPattern>(data[1]),
                         text,
                         text,
                         static_cast<gyre::AclOperation>(data[2]),
                         static_cast<gyre::AclPermission>(data[3])};
  CHECK(!absl::StrContains(gyre::AclText(acl), '\n'));
  const gyre::AclIndex index(std::make_shared<gyre::AclTable>(gyre::AclTable{{{1, 1}, acl}}));
  const gyre::AclMatch match =
      index.Find({text}, gyre::AclOperation::kRead, {acl.resource_type, text});
  CHECK(match.is_covered || gyre::WhyAclIsInvalid(acl) != nullptr);
  return 0;
}
