#include "engine/admin/host_names.h"

#include <arpa/inet.h>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace gyre {
namespace {

bool IsAddress(int family, absl::string_view text) {
  in6_addr address;
  return inet_pton(family, std::string(text).c_str(), &address) == 1;
}

bool IsSameName(absl::string_view a, absl::string_view b) {
  return absl::EqualsIgnoreCase(absl::StripSuffix(a, "."), absl::StripSuffix(b, "."));
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ParseAdminHostNames(absl::string_view list) {
  std::vector<std::string> names = absl::StrSplit(list, absl::ByAnyChar(", "), absl::SkipEmpty());
  const auto fits = [](char c) { return absl::ascii_isalnum(c) || absl::StrContains(".-_", c); };
  for (const std::string& name : names) {
    if (absl::c_all_of(name, fits)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("'", name, "' is no host name; give whole names without a scheme or a port"));
  }
  return names;
}

bool IsKnownHost(absl::string_view header, const std::vector<std::string>& names) {
  if (header.empty()) return true;
  if (absl::ConsumePrefix(&header, "[")) {
    return IsAddress(AF_INET6, header.substr(0, header.find_first_of("%]")));
  }
  // Simple clients leave the brackets out.
  if (IsAddress(AF_INET6, header)) return true;
  const absl::string_view host = header.substr(0, header.find(':'));
  return IsAddress(AF_INET, host) || IsSameName(host, "localhost") ||
         absl::c_any_of(names, [&](const std::string& name) { return IsSameName(host, name); });
}

}  // namespace gyre
