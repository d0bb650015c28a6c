// The host of an ACL: "*", an IP address, or a range in CIDR notation. Addresses are compared as
// numbers, so all spellings of an address are equal. An IPv4 address that is mapped into IPv6
// counts as IPv4, and a range covers only its own family.
//
// Threads: immutable value.
#ifndef GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_HOST_H_
#define GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_HOST_H_

#include <cstddef>
#include <optional>

#include "absl/strings/string_view.h"
#include "engine/network/endpoint.h"

namespace gyre {

class AclHost {
 public:
  // Null for any other text, such as a host name.
  static std::optional<AclHost> Parse(absl::string_view text);

  bool Covers(const PeerAddress& peer) const;

 private:
  bool is_wildcard_ = false;
  AddressKey network_ = {};
  size_t prefix_bits_ = 0;
};

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_SECURITY_ACL_ACL_HOST_H_
