#include "engine/network/connection/ip_limits.h"

#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/network/look_up.h"

namespace gyre {
namespace {

absl::Status WrongLimit(absl::string_view entry, absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat(
      "\"", entry, "\": ", what, "; expected HOST:COUNT, for example 10.0.0.7:100 or [::1]:100"));
}

}  // namespace

absl::StatusOr<IpLimits> ParseIpLimits(absl::string_view text, int32_t least) {
  IpLimits limits;
  if (absl::StripAsciiWhitespace(text).empty()) return limits;
  for (absl::string_view entry : absl::StrSplit(text, ',')) {
    entry = absl::StripAsciiWhitespace(entry);
    const size_t colon = entry.rfind(':');
    if (colon == absl::string_view::npos) return WrongLimit(entry, "no \":\"");
    absl::string_view host = entry.substr(0, colon);
    const absl::string_view count_text = entry.substr(colon + 1);
    int32_t count = 0;
    if (!absl::SimpleAtoi(count_text, &count) || count < least) {
      return WrongLimit(
          entry, absl::StrCat("count \"", count_text, "\" is not within ", least, "..", INT32_MAX));
    }
    if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
      host = host.substr(1, host.size() - 2);
    }
    if (host.empty()) return WrongLimit(entry, "no host");
    const absl::StatusOr<std::vector<SocketAddress>> addresses = LookUpAddresses(std::string(host));
    if (!addresses.ok()) {
      return WrongLimit(entry, absl::StrCat("host ", addresses.status().message()));
    }
    for (const SocketAddress& address : *addresses) {
      const auto [at, inserted] = limits.emplace(KeyOf(address), count);
      if (!inserted && at->second != count) {
        return WrongLimit(entry, "another entry gives its address a different count");
      }
    }
  }
  return limits;
}

}  // namespace gyre
