#include "engine/broker/security/acl/acl_host.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"
#include "engine/broker/security/acl/acl.h"

namespace gyre {
namespace {

constexpr size_t kAddressBits = 128;
constexpr size_t kMappingBits = 96;
constexpr AddressKey kIpv4Mapping = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

bool SharePrefix(const AddressKey& a, const AddressKey& b, size_t bits) {
  const size_t whole_bytes = bits / 8;
  if (!std::equal(a.data(), a.data() + whole_bytes, b.data())) return false;
  return bits % 8 == 0 || (a[whole_bytes] ^ b[whole_bytes]) >> (8 - bits % 8) == 0;
}

// PeerAddress keeps the interface of a link-local address in bytes 4 to 7.
AddressKey WithoutInterface(AddressKey address) {
  if (SharePrefix(address, {0xfe, 0x80}, 10)) std::fill_n(address.begin() + 4, 4, 0);
  return address;
}

}  // namespace

std::optional<AclHost> AclHost::Parse(absl::string_view text) {
  AclHost host;
  host.is_wildcard_ = text == kAclWildcard;
  if (host.is_wildcard_) return host;
  // inet_pton would stop at a NUL, and SimpleAtoi would take signs and spaces.
  if (text.find_first_not_of("0123456789abcdefABCDEF.:/") != absl::string_view::npos)
    return std::nullopt;
  const size_t slash = text.find('/');
  const std::string address(text.substr(0, slash));
  const bool is_ipv6 = absl::StrContains(address, ':');
  const size_t first_bit = is_ipv6 ? 0 : kMappingBits;
  host.network_ = kIpv4Mapping;
  if (inet_pton(is_ipv6 ? AF_INET6 : AF_INET, address.c_str(), &host.network_[first_bit / 8]) !=
      1) {
    return std::nullopt;
  }
  size_t bits = kAddressBits - first_bit;
  if (slash != absl::string_view::npos && !absl::SimpleAtoi(text.substr(slash + 1), &bits)) {
    return std::nullopt;
  }
  if (bits > kAddressBits - first_bit) return std::nullopt;
  host.prefix_bits_ = first_bit + bits;
  return host;
}

bool AclHost::Covers(const PeerAddress& peer) const {
  if (is_wildcard_) return true;
  if (prefix_bits_ < kMappingBits && SharePrefix(peer.address, kIpv4Mapping, kMappingBits))
    return false;
  return SharePrefix(WithoutInterface(peer.address), network_, prefix_bits_);
}

}  // namespace gyre
