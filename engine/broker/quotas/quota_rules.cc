#include "engine/broker/quotas/quota_rules.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/status_macros.h"

namespace gyre {
namespace {

constexpr QuotaKey kConnectionRateKey = {"connection_creation_rate", INT32_MAX};

template <typename... Words>
absl::Status Invalid(const Words&... words) {
  return absl::InvalidArgumentError(absl::StrCat(words...));
}

// An answer repeats only the start of a client's text, so that the message fits a protocol string.
std::string Quoted(absl::string_view text) {
  return absl::StrCat("'", absl::CEscape(text.substr(0, 100)), "'");
}

bool IsAddress(const std::string& text) {
  in6_addr address = {};
  return !absl::StrContains(text, '\0') && (inet_pton(AF_INET, text.c_str(), &address) == 1 ||
                                            inet_pton(AF_INET6, text.c_str(), &address) == 1);
}

absl::Status CheckValue(const QuotaKey& key, double value) {
  if (!std::isfinite(value) || value <= 0) {
    return Invalid(key.name, " must be a finite number above 0. Remove a quota to lift its limit.");
  }
  if (key.max_whole > 0 &&
      (value != std::floor(value) || value > static_cast<double>(key.max_whole))) {
    return Invalid(key.name, " must be a whole number up to ", key.max_whole, ".");
  }
  return absl::OkStatus();
}

absl::Status CheckIpQuota(const std::optional<std::string>& name, absl::string_view key,
                          double value) {
  // Looking up a host name would hold up every change of the metadata, and every start.
  if (name.has_value() && !IsAddress(*name)) {
    return Invalid(Quoted(*name), " is no IPv4 or IPv6 address. Give the address of the host.");
  }
  if (key != kConnectionRateKey.name) {
    return Invalid(Quoted(key), " is no quota of an ip. Use ", kConnectionRateKey.name, ".");
  }
  return CheckValue(kConnectionRateKey, value);
}

}  // namespace

absl::Status CheckQuotaEntityType(absl::string_view type) {
  if (type == kUserEntity || type == kClientIdEntity || type == kIpEntity) return absl::OkStatus();
  return Invalid(Quoted(type), " is no entity type. Use user, client-id or ip.");
}

absl::Status CheckQuotaEntity(const QuotaEntity& entity) {
  if (entity.empty()) return Invalid("The entity is empty. Name a user, a client-id or an ip.");
  for (const auto& [type, name] : entity) {
    GYRE_RETURN_IF_ERROR(CheckQuotaEntityType(type));
    if (name == "")
      return Invalid("The ", type, " is empty. Give a name, or null for the default.");
  }
  if (entity.size() > 1 && entity.contains(kIpEntity)) {
    return Invalid("An ip cannot be combined with a user or a client-id.");
  }
  return absl::OkStatus();
}

absl::Status CheckQuota(const QuotaEntity& entity, absl::string_view key, double value) {
  GYRE_RETURN_IF_ERROR(CheckQuotaEntity(entity));
  if (const auto ip = entity.find(kIpEntity); ip != entity.end()) {
    return CheckIpQuota(ip->second, key, value);
  }
  std::string names;
  for (const QuotaKey& known : kClientQuotaKeys) {
    if (known.name == key) return CheckValue(known, value);
    absl::StrAppend(&names, names.empty() ? "" : ", ", known.name);
  }
  return Invalid(Quoted(key), " is no quota of a user or a client-id. Use one of ", names, ".");
}

AddressRates AddressRatesOf(const QuotaRules& rules) {
  AddressRates rates;
  for (const auto& [entity, values] : rules) {
    const auto found = values.find(kConnectionRateKey.name);
    if (found == values.end() || !CheckQuota(entity, found->first, found->second).ok()) continue;
    const auto rate = static_cast<int32_t>(found->second);
    const std::optional<std::string>& address = entity.begin()->second;
    if (address.has_value()) {
      rates.by_address.merge(ParseIpRates(absl::StrCat(*address, ":", rate)).value_or(IpLimits()));
    } else {
      rates.for_others = rate;
    }
  }
  return rates;
}

}  // namespace gyre
