#include "engine/broker/handlers/served_apis.h"

#include <algorithm>
#include <array>
#include <vector>

#include "engine/broker/handlers/cluster/cluster_apis.h"
#include "engine/broker/handlers/controller/controller_apis.h"
#include "engine/broker/handlers/forwarded/forwarded_apis.h"
#include "engine/broker/handlers/groups/group_apis.h"
#include "engine/broker/handlers/logs/log_apis.h"
#include "engine/broker/handlers/records/record_apis.h"
#include "engine/broker/handlers/sasl/sasl_apis.h"
#include "engine/broker/handlers/share/share_apis.h"
#include "engine/broker/handlers/share_state/share_state_apis.h"
#include "engine/broker/handlers/transactions/transaction_apis.h"

namespace gyre {
namespace {

template <size_t... kSizes>
constexpr auto Merge(const ServedApi (&... tables)[kSizes]) {
  std::array<ServedApi, (kSizes + ...)> all{};
  ServedApi* end = all.data();
  ((end = std::copy_n(tables, kSizes, end)), ...);
  std::ranges::sort(all, {}, &ServedApi::key);
  return all;
}

constexpr auto kAll = Merge(kClusterApis, kControllerApis, kGroupApis, kLogApis, kRecordApis,
                            kSaslApis, kShareApis, kShareStateApis, kTransactionApis);
static_assert(std::ranges::adjacent_find(kAll, {}, &ServedApi::key) == kAll.end(),
              "an API stands in two rows");

std::vector<ServedApi> MergeWithForwarded() {
  std::vector<ServedApi> all(ForwardedApis().begin(), ForwardedApis().end());
  for (const ServedApi& api : kAll) {
    if (FindServedApi(api.key, ForwardedApis()) == nullptr) all.push_back(api);
  }
  std::ranges::sort(all, {}, &ServedApi::key);
  return all;
}

}  // namespace

absl::Span<const ServedApi> ServedApis() { return kAll; }

absl::Span<const ServedApi> ServedApisInCluster() {
  static const auto* const all = new std::vector<ServedApi>(MergeWithForwarded());
  return *all;
}

const ServedApi* FindServedApi(ApiKey key, absl::Span<const ServedApi> apis) {
  const auto found = std::ranges::find(apis, key, &ServedApi::key);
  return found == apis.end() ? nullptr : &*found;
}

}  // namespace gyre
