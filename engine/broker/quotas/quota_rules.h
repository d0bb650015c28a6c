// The quotas that the metadata log stores: entities, keys and valid values (KIP-546).
//
// Threads: any.
#ifndef GYRE_ENGINE_BROKER_QUOTAS_QUOTA_RULES_H_
#define GYRE_ENGINE_BROKER_QUOTAS_QUOTA_RULES_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/network/connection/ip_limits.h"

namespace gyre {

inline constexpr char kUserEntity[] = "user";
inline constexpr char kClientIdEntity[] = "client-id";
inline constexpr char kIpEntity[] = "ip";

// Maps entity types to names. A null name is the default for its type.
using QuotaEntity = std::map<std::string, std::optional<std::string>, std::less<>>;
using QuotaValues = std::map<std::string, double, std::less<>>;
// Every entity has at least one value.
using QuotaRules = std::map<QuotaEntity, QuotaValues>;

// The quotas of users and client ids; indices of kClientQuotaKeys.
enum QuotaType : uint8_t { kProduceQuota, kFetchQuota, kRequestQuota, kMutationQuota };
inline constexpr QuotaType kQuotaTypes[] = {kProduceQuota, kFetchQuota, kRequestQuota,
                                            kMutationQuota};
template <typename T>
using ByQuotaType = std::array<T, std::size(kQuotaTypes)>;

struct QuotaKey {
  absl::string_view name;
  // 0: any positive number is valid. Otherwise whole numbers up to this limit are valid.
  int64_t max_whole = 0;
};
inline constexpr ByQuotaType<QuotaKey> kClientQuotaKeys = {{
    {"producer_byte_rate", INT64_MAX},
    {"consumer_byte_rate", INT64_MAX},
    {"request_percentage"},
    {"controller_mutation_rate"},
}};

// Each check answers INVALID_ARGUMENT with a sentence for the client.
absl::Status CheckQuotaEntityType(absl::string_view type);
absl::Status CheckQuotaEntity(const QuotaEntity& entity);
// Checks that `entity` is valid and can have this quota.
absl::Status CheckQuota(const QuotaEntity& entity, absl::string_view key, double value);

// New connections a second, from the rules of `ip` entities.
struct AddressRates {
  IpLimits by_address;
  std::optional<int32_t> for_others;
};
// Skips the rules that CheckQuota refuses.
AddressRates AddressRatesOf(const QuotaRules& rules);

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_QUOTAS_QUOTA_RULES_H_
