#include "engine/broker/config/security_protocol.h"

#include <cstddef>
#include <iterator>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "glog/logging.h"

namespace gyre {

namespace {

constexpr const char* kNames[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};

}  // namespace

const char* SecurityProtocolName(SecurityProtocol protocol) {
  return kNames[static_cast<size_t>(protocol)];
}

std::optional<SecurityProtocol> ParseSecurityProtocol(absl::string_view name) {
  for (size_t i = 0; i < std::size(kNames); ++i) {
    if (absl::EqualsIgnoreCase(name, kNames[i])) return static_cast<SecurityProtocol>(i);
  }
  return std::nullopt;
}

absl::StatusOr<ProtocolMap> ParseProtocolMap(absl::string_view text) {
  ProtocolMap map;
  for (const absl::string_view item : absl::StrSplit(text, ',', absl::SkipWhitespace())) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(item, absl::MaxSplits(':', 1));
    const std::string listener = absl::AsciiStrToUpper(absl::StripAsciiWhitespace(parts.first));
    const std::optional<SecurityProtocol> protocol =
        ParseSecurityProtocol(absl::StripAsciiWhitespace(parts.second));
    if (listener.empty() || !protocol.has_value()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", item,
          "' must be a listener's name, a colon, and PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"));
    }
    if (map.emplace(listener, *protocol).first->second != *protocol) {
      return absl::InvalidArgumentError(
          absl::StrCat("listener ", listener, " has two protocols; remove one of them"));
    }
  }
  return map;
}

SecurityProtocol ProtocolOf(const SecuritySettings& settings, absl::string_view listener) {
  const absl::StatusOr<ProtocolMap> map = ParseProtocolMap(settings.Text(kProtocolMapKey));
  CHECK(map.ok()) << map.status();
  const auto found = map->find(absl::AsciiStrToUpper(listener));
  if (found != map->end()) return found->second;
  return ParseSecurityProtocol(listener).value_or(SecurityProtocol::kPlaintext);
}

}  // namespace gyre
